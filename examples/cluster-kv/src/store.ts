/** A key-value store that every member of a group computes from the commands they agree on. */
import type { Consensus } from '@ganglion/distribution';
import type { Storage } from '@ganglion/runtime/contract';

const FILE = 'values.json';
/** An eighth of the commands that `raft()` retains: a start reads on from the last save. */
const SAVE_AFTER = { commands: 8_192, bytes: 2 ** 20 };

const encode = (data: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(data));
const decode = (bytes: Uint8Array): unknown => JSON.parse(new TextDecoder().decode(bytes));

export class Store {
  readonly #consensus: Consensus;
  readonly #storage: Storage;
  #values = new Map<string, string>();
  #applied = 0;
  #waiting: (() => void)[] = [];
  #unsaved = { commands: 0, bytes: 0 };
  #saving: Promise<void> | undefined;

  constructor(consensus: Consensus, storage: Storage) {
    this.#consensus = consensus;
    this.#storage = storage;
  }

  /** Applies what is committed, until the consensus stops. */
  async run(): Promise<void> {
    const saved = await this.#storage.read(FILE);
    if (saved !== undefined) {
      const [index, entries] = decode(saved) as [number, [string, string][]];
      this.#values = new Map(entries);
      this.#advance(index);
    }
    for await (const { index, command } of this.#consensus.committed(this.#applied + 1)) {
      this.#values.set(...decode(command) as [string, string]);
      this.#advance(index);
      this.#saveIfDue(command.length);
    }
    await this.#saving;
    await this.#save();
  }

  /** Resolves when a majority has it on disk. */
  async set(key: string, value: string): Promise<void> {
    await this.#saving; // or sets could outrun it by more than is retained
    await this.#reach(await this.#consensus.propose(encode([key, value])));
  }

  /** Sees every `set` that resolved before, on any member. */
  async get(key: string): Promise<string | undefined> {
    await this.#consensus.read();
    await this.#reach(this.#consensus.status().committedIndex);
    return this.#values.get(key);
  }

  #advance(index: number): void {
    this.#applied = index;
    for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Commands go on meanwhile: a reader that waits for its disk could fall too far behind. */
  #saveIfDue(bytes: number): void {
    const isDue = (this.#unsaved.bytes += bytes) >= SAVE_AFTER.bytes ||
      ++this.#unsaved.commands >= SAVE_AFTER.commands;
    if (!isDue || this.#saving !== undefined) return;
    this.#unsaved = { commands: 0, bytes: 0 };
    this.#saving = this.#save().finally(() => (this.#saving = undefined));
  }

  #save(): Promise<void> {
    return this.#storage.replace(FILE, encode([this.#applied, [...this.#values]]));
  }

  async #reach(index: number): Promise<void> {
    while (this.#applied < index) await new Promise<void>((resume) => this.#waiting.push(resume));
  }
}
