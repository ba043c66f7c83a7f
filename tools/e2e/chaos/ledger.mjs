/** What the processes of a chaos run have reported, and what of it must not be. */
export class Ledger {
  /** Commands by index, and indices by command, as whoever named them first did. */
  #commands = new Map();
  #indices = new Map();
  #acknowledged = new Set();
  /** By process: the indices that it has read, and the last that it had acknowledged. */
  #read = new Map();
  #written = new Map();
  /** By epoch: `{ name, firstMs, lastMs }`. */
  #terms = new Map();
  #violations = [];
  /** The highest index that was acknowledged. */
  index = 0;
  /** Of the highest epoch: it, its process, and the count of all turns. */
  holder = { epoch: 0, name: undefined, turns: 0 };

  get counts() {
    return { commands: this.#acknowledged.size, holders: this.#terms.size };
  }

  /** @param name of the process: node and start */
  take(name, { kind, ...facts }) {
    if (kind === 'defect') this.#violations.push(`${name}: ${facts.text}`);
    else if (kind === 'turn') this.#turn(name, facts);
    else this.#entry(name, kind, facts);
  }

  /** True if the process has written and read beyond an index. */
  isPast(name, index) {
    return this.#written.get(name) > index && this.#read.get(name)?.at(-1) > index;
  }

  /** One sentence each. */
  violations() {
    const lost = [...this.#read].flatMap(([name, indices]) => {
      const read = new Set(indices);
      return [...this.#acknowledged]
        .filter((index) => index < indices.at(-1) && !read.has(index))
        .map((index) => `${name} has lost the acknowledged command ${index}`);
    });
    const terms = [...this.#terms].toSorted(([one], [other]) => one - other);
    const overlaps = terms.slice(0, -1)
      .filter(([, { lastMs }], n) => lastMs >= terms[n + 1][1].firstMs)
      .map(([epoch, { name }]) => `${name} had a turn of epoch ${epoch} after a later one began`);
    return [...this.#violations, ...lost, ...overlaps];
  }

  #entry(name, kind, { index, command }) {
    if (!this.#commands.has(index)) this.#commands.set(index, command);
    if (!this.#indices.has(command)) this.#indices.set(command, index);
    if (this.#commands.get(index) !== command || this.#indices.get(command) !== index)
      this.#violations.push(`${name} has ${command} at ${index}, and others have not`);
    if (kind === 'read') {
      if (!this.#read.has(name)) this.#read.set(name, []);
      this.#read.get(name).push(index);
      return;
    }
    this.#acknowledged.add(index);
    this.#written.set(name, index);
    this.index = Math.max(this.index, index);
  }

  #turn(name, { epoch, atMs }) {
    const term = this.#terms.get(epoch) ?? { name, firstMs: atMs };
    this.#terms.set(epoch, { ...term, lastMs: atMs });
    if (term.name !== name) this.#violations.push(`${name} and ${term.name} held epoch ${epoch}`);
    if (epoch >= this.holder.epoch) this.holder = { epoch, name, turns: this.holder.turns + 1 };
  }
}
