/**
 * Large payloads between nodes, as the control thread counts them for the workers.
 *
 * BULK-1: a worker does not poll for work for a while after much has crossed between two of its
 *   waits. A wake-up is short next to those copies, and they need the CPUs (decision 0067).
 */
import { SystemBlock } from './layouts.js';
import type { ActorThread } from './thread.js';

/** A link takes the blocks of a stream several at a time, a few milliseconds apart. */
const HEAVY = Object.freeze({ kiB: 512, forMs: 5 });

/** One thread's view of the count. */
export class BulkTraffic {
  readonly #words: Int32Array;
  readonly #word: number;
  #seenKiB = 0;
  #heavyUntilMs = 0;

  constructor({ words, memory }: ActorThread) {
    this.#words = words;
    this.#word = memory.region.plan.sections.system.word + SystemBlock.word.bulkKiB;
  }

  /** So many bytes leave or come. */
  add(bytes: number): void {
    Atomics.add(this.#words, this.#word, bytes >>> 10);
  }

  /** BULK-1, for a wait that begins now. */
  isHeavy(nowMs: number): boolean {
    const kiB = Atomics.load(this.#words, this.#word);
    if ((kiB - this.#seenKiB) >>> 0 >= HEAVY.kiB) this.#heavyUntilMs = nowMs + HEAVY.forMs;
    this.#seenKiB = kiB;
    return nowMs < this.#heavyUntilMs;
  }
}
