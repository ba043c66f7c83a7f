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
  /** By key and caller, then by epoch: the rounds of the `first` and the `last` call. */
  #calls = new Map();
  #callCount = 0;
  /** By process: when the last round began that all keys have answered. */
  #answeredMs = new Map();
  #violations = [];
  /** The highest index that was acknowledged. */
  index = 0;
  /** Of the highest epoch: it, its process, and the count of all turns. */
  holder = { epoch: 0, name: undefined, turns: 0 };

  get counts() {
    return { commands: this.#acknowledged.size, calls: this.#callCount, holders: this.#terms.size };
  }

  /** @param name of the process: node and start */
  take(name, { kind, ...facts }) {
    if (kind === 'defect') this.#violations.push(`${name}: ${facts.text}`);
    else if (kind === 'turn') this.#turn(name, facts);
    else if (kind === 'call') this.#call(name, facts);
    else if (kind === 'answered') this.#answeredMs.set(name, facts.atMs);
    else this.#entry(name, kind, facts);
  }

  /** True if the process has written and read beyond an index. */
  isPast(name, index) {
    return this.#written.get(name) > index && this.#read.get(name)?.at(-1) > index;
  }

  /** True if all keys have answered what the process has asked after a time. */
  isAnswered(name, sinceMs) {
    return this.#answeredMs.get(name) > sinceMs;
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
    const overtaken = [...this.#calls].flatMap(([pair, byEpoch]) => {
      const spans = [...byEpoch].toSorted(([one], [other]) => one - other);
      return spans.slice(1)
        .filter(([, { first }], n) => first <= spans[n][1].last)
        .map(([epoch, { first }]) => `${pair} ${first} in epoch ${epoch}, out of order`);
    });
    return [...this.#violations, ...lost, ...overlaps, ...overtaken];
  }

  #entry(name, kind, { index, command }) {
    if (!this.#commands.has(index)) this.#commands.set(index, command);
    if (!this.#indices.has(command)) this.#indices.set(command, index);
    if (this.#commands.get(index) !== command || this.#indices.get(command) !== index)
      this.#violations.push(`${name} has ${command} at ${index}, and others have not`);
    if (kind === 'read') {
      this.#read.getOrInsert(name, []).push(index);
      return;
    }
    this.#acknowledged.add(index);
    this.#written.set(name, index);
    this.index = Math.max(this.index, index);
  }

  /** Only the reports of one process come in order, so epochs are compared at the end. */
  #call(name, { key, epoch, from, round }) {
    const pair = `${key} had from ${from} the call`;
    const span = this.#calls.getOrInsert(pair, new Map())
      .getOrInsert(epoch, { name, first: round, last: -1 });
    if (span.name !== name)
      this.#violations.push(`${name} and ${span.name} held ${key} in epoch ${epoch}`);
    else if (round <= span.last) this.#violations.push(`${pair} ${round} after ${span.last}`);
    span.last = round;
    this.#callCount += 1;
  }

  #turn(name, { epoch, atMs }) {
    const term = this.#terms.get(epoch) ?? { name, firstMs: atMs };
    this.#terms.set(epoch, { ...term, lastMs: atMs });
    if (term.name !== name) this.#violations.push(`${name} and ${term.name} held epoch ${epoch}`);
    if (epoch >= this.holder.epoch) this.holder = { epoch, name, turns: this.holder.turns + 1 };
  }
}
