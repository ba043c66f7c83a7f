/** A key-value store that each member of a group computes from what the group commits. */
import type { Consensus, Topic } from '../contract.js';
import type { KeyValueInput, RegisterOutput } from './model.js';

export type StoreInput = KeyValueInput<number>;
export type StoreOutput = RegisterOutput<number>;

/** What a client is told; of a read, without an index. */
export interface Answer {
  readonly output: StoreOutput;
  readonly index?: number;
}

/** Commands whose results are kept for those who have proposed them. */
const RESULTS_MAX = 10_000;

/** One of so many values is written by a command so long that a notice goes before it. */
const LONG_SHARE = 32;
const LONG_LENGTH = 12_000;

/** What stands for a change in the log. */
export function commandOf(input: StoreInput): string {
  const isLong = input.kind === 'write' && (input.value + 1) % LONG_SHARE === 0;
  return JSON.stringify(input).padEnd(isLong ? LONG_LENGTH : 0);
}

/** See the file's header. */
export class Replica {
  readonly #consensus: Consensus | Topic;
  readonly #values = new Map<string, number>();
  readonly #results = new Map<number, StoreOutput>();
  #waiting: { readonly index: number; readonly resolve: () => void }[] = [];
  readonly #decoder = new TextDecoder();
  /** The last command that it has applied, or passed as another topic's (TOPIC-1). */
  applied = 0;

  constructor(consensus: Consensus | Topic) {
    this.#consensus = consensus;
  }

  /** Applies what is committed, until the consensus stops. @param each is told of each command */
  async run(each: (index: number, text: string, output: StoreOutput) => void): Promise<void> {
    const log = this.#consensus;
    for await (const { index, command } of 'entries' in log ? log.entries(1) : log.committed(1)) {
      if (command !== undefined) {
        const text = this.#decoder.decode(command);
        const output = this.#apply(JSON.parse(text) as StoreInput); // its own text
        this.#results.set(index, output);
        each(index, text, output);
      }
      this.#results.delete(index - RESULTS_MAX);
      this.applied = index;
      if (this.#waiting.some((waiter) => waiter.index <= index)) this.#wake();
    }
  }

  async do(input: StoreInput): Promise<Answer> {
    if (input.kind === 'read') {
      await this.#consensus.read();
      await this.#reach(this.#consensus.status().committedIndex);
      return { output: this.#values.get(input.key) };
    }
    const index = await this.#consensus.propose(new TextEncoder().encode(commandOf(input)));
    await this.#reach(index);
    return { output: this.#results.get(index), index };
  }

  /** The same for equal stores. */
  contents(): string {
    return JSON.stringify([...this.#values].toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  #apply(input: StoreInput): StoreOutput {
    const { key } = input;
    if (input.kind === 'compareAndSet') {
      if (this.#values.get(key) !== input.expected) return false;
      this.#values.set(key, input.value);
      return true;
    }
    if (input.kind === 'write') this.#values.set(key, input.value);
    else if (input.kind === 'delete') this.#values.delete(key);
    return undefined;
  }

  #wake(): void {
    const waiting = this.#waiting;
    this.#waiting = waiting.filter(({ index }) => index > this.applied);
    for (const { index, resolve } of waiting) if (index <= this.applied) resolve();
  }

  async #reach(index: number): Promise<void> {
    if (this.applied >= index) return;
    await new Promise<void>((resolve) => {
      this.#waiting.push({ index, resolve });
    });
  }
}
