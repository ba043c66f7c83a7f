import type { Waiter } from '../abortable.js';
import { DistributionError } from '../errors.js';

interface Read {
  /** What must be applied, once the leader has said it. */
  index: number | undefined;
  /** At which it was first passed on. */
  readonly tick: number;
  readonly callers: Waiter<void>[];
}

export interface Repetition {
  readonly read: number;
  /** It has been repeated in vain. That is said at every other repetition from then on. */
  readonly isOverdue: boolean;
}

/** From one repetition of a read to the next, at most. */
const PAUSE_TICKS_MAX = 8;

/**
 * Reads of one member that wait, by their numbers.
 *
 * READS-1: calls share a read until it is first passed on, and no longer: the leader's answer
 *   covers what was committed before each of them.
 * READS-2: so it also confirms all earlier reads, and only the latest is repeated. Were each one,
 *   a delay would bring so many that they keep it up.
 */
export class Reads {
  readonly #reads = new Map<number, Read>();
  readonly #max: number;
  #last: number;
  /** All reads up to this one have their index. */
  #confirmed: number;
  /** Of the read that `take` will give. */
  #fresh: Waiter<void>[] = [];
  #calls = 0;
  #leader: string | undefined;
  #ticks = 0;
  /** At which that leader became known. */
  #leaderTick = 0;

  /** @param last number that may have been used in an earlier start */
  constructor(last: number, max: number) {
    this.#max = max;
    this.#last = last;
    this.#confirmed = last;
  }

  /** Calls that wait. */
  get size(): number {
    return this.#calls;
  }

  /** The age of the oldest that has the leader's word and waits for the log; 0 without one. */
  get awaitedTicks(): number {
    const [oldest] = this.#reads.values();
    return oldest?.index === undefined ? 0 : this.#ticks - oldest.tick;
  }

  /**
   * The read to repeat now: for another leader, otherwise after pauses that double, since each
   * costs a leader that may only be slow a round of heartbeats. The oldest sets the time (READS-2).
   */
  tick(leader: string | undefined): Repetition | undefined {
    this.#ticks += 1;
    if (leader !== this.#leader) this.#leaderTick = this.#ticks;
    this.#leader = leader;
    const oldest = this.#reads.get(this.#confirmed + 1);
    if (oldest === undefined) return undefined;
    const ticks = this.#ticks - Math.max(oldest.tick, this.#leaderTick);
    if (ticks % PAUSE_TICKS_MAX !== 0 && PAUSE_TICKS_MAX % ticks !== 0) return undefined;
    return { read: this.#last, isOverdue: ticks > 0 && ticks % (2 * PAUSE_TICKS_MAX) === 0 };
  }

  /** @throws DistributionError DISTRIBUTION_READS_FULL */
  add(caller: Waiter<void>): void {
    if (this.#calls >= this.#max) {
      throw new DistributionError('DISTRIBUTION_READS_FULL',
        `${this.#max} reads of this member wait for the group`);
    }
    this.#calls += 1;
    this.#fresh.push(caller);
  }

  /** The number of a read for the calls since the last, if there were any. */
  take(): number | undefined {
    if (this.#fresh.length === 0) return undefined;
    this.#last += 1;
    this.#reads.set(this.#last, { index: undefined, tick: this.#ticks, callers: this.#fresh });
    this.#fresh = [];
    return this.#last;
  }

  /** The leader has said what a read needs; it is resolved if that is applied. */
  confirm(read: number, index: number, applied: number): void {
    if (!this.#reads.has(read)) return;
    while (this.#confirmed < read) {
      const known = this.#reads.get(++this.#confirmed) as Read; // none leaves without its index
      known.index = index;
      if (index <= applied) this.#resolve(this.#confirmed, known);
    }
  }

  /** Resolves those for which enough is applied. */
  settle(applied: number): void {
    for (const [read, known] of this.#reads) {
      if ((known.index ?? Infinity) <= applied) this.#resolve(read, known);
    }
  }

  end(error: DistributionError): void {
    this.take();
    for (const { callers } of this.#reads.values()) for (const { reject } of callers) reject(error);
    this.#reads.clear();
    this.#calls = 0;
  }

  #resolve(read: number, { callers }: Read): void {
    this.#reads.delete(read);
    this.#calls -= callers.length;
    for (const { resolve } of callers) resolve();
  }
}
