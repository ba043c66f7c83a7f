/** A key-value store that every member of a group computes from the commands they agree on. */
import type { Consensus, DistributionError } from '@ganglion/distribution';
import type { Storage } from '@ganglion/runtime/contract';
import { decode, encode, fetchSnapshot, partsOf } from './commands.js';
import type { Command, Snapshot } from './commands.js';

export class Store {
  readonly #consensus: Consensus;
  readonly #storage: Storage;
  #values = new Map<string, string>();
  #applied = 0;
  #waiting: (() => void)[] = [];
  #unsavedBytes = 0;
  #saving: Promise<void> | undefined;

  constructor(consensus: Consensus, storage: Storage) {
    this.#consensus = consensus;
    this.#storage = storage;
  }

  /** Applies what is committed, until the consensus stops. */
  async run(): Promise<void> {
    const saved = await this.#storage.read('values.json');
    const recover = async (error: DistributionError): Promise<void> => {
      if (error.code === 'DISTRIBUTION_STOPPED') return;
      if (!/_(COMPACTED|OUTCOME_UNKNOWN)$/.test(error.code)) throw error;
      await fetchSnapshot(this.#consensus).then((got) => got && this.#follow(got)).catch(recover);
    };
    await this.#follow(saved ? decode(saved) : [0, []]).catch(recover);
    await this.#saving;
    await this.#save();
  }

  /** Resolves when a majority has it on disk. */
  async set(key: string, value: string): Promise<void> {
    await this.#propose([{ kind: 'set', key, value }]);
  }

  /** Sees every `set` that resolved before, on any member. */
  async get(key: string): Promise<string | undefined> {
    await this.#consensus.read();
    await this.#reach(this.#consensus.status().committedIndex);
    return this.#values.get(key);
  }

  async #follow([from, entries]: Snapshot): Promise<void> {
    this.#values = new Map(entries);
    this.#advance(from, Infinity); // so that what was fetched is saved at once
    for await (const { index, command: bytes } of this.#consensus.committed(from + 1)) {
      const command = decode<Command>(bytes);
      if (command.kind === 'set') this.#values.set(command.key, command.value);
      // If this fails, the other member asks again.
      if (command.kind === 'want') this.#propose(partsOf(index, this.#values)).catch(() => {});
      this.#advance(index, bytes.length);
    }
  }

  /** Saves after an eighth of what `raft()` retains, 8 MiB or 65,536 commands, and reads on. */
  #advance(index: number, bytes: number): void {
    this.#applied = index;
    for (const resume of this.#waiting.splice(0)) resume();
    if ((this.#unsavedBytes += Math.max(bytes, 128)) < 2 ** 20 || this.#saving) return;
    this.#unsavedBytes = 0;
    this.#saving = this.#save().finally(() => (this.#saving = undefined));
  }

  #save(): Promise<void> {
    return this.#storage.replace('values.json', encode([this.#applied, [...this.#values]]));
  }

  async #propose(commands: readonly Command[]): Promise<void> {
    for (const command of commands) {
      await this.#saving; // or the log could outrun the save by more than is retained
      await this.#reach(await this.#consensus.propose(encode(command)));
    }
  }

  async #reach(index: number): Promise<void> {
    while (this.#applied < index) await new Promise<void>((resume) => this.#waiting.push(resume));
  }
}
