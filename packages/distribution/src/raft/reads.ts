import type { Waiter } from '../abortable.js';
import { DistributionError } from '../errors.js';

interface Read {
  /** What must be applied, once the leader has said it. */
  index: number | undefined;
  /** Since it was first passed to the present leader. */
  ticks: number;
  readonly callers: Waiter<void>[];
}

/** From one repetition of a read to the next, at most. */
const PAUSE_TICKS_MAX = 8;

/**
 * Reads of one member that wait, by their numbers.
 *
 * READS-1: calls share a read until it is first passed on, and no longer: the leader's answer
 *   covers what was committed before each of them.
 */
export class Reads {
  readonly #reads = new Map<number, Read>();
  readonly #max: number;
  #last: number;
  /** Of the read that `take` will give. */
  #fresh: Waiter<void>[] = [];
  #calls = 0;
  #leader: string | undefined;

  /** @param last number that may have been used in an earlier start */
  constructor(last: number, max: number) {
    this.#max = max;
    this.#last = last;
  }

  /** Calls that wait. */
  get size(): number {
    return this.#calls;
  }

  /**
   * The unconfirmed reads to repeat now: all for another leader, otherwise after pauses that
   * double, since each costs a leader that may only be slow a round of heartbeats.
   */
  tick(leader: string | undefined): readonly number[] {
    const isOther = leader !== this.#leader;
    this.#leader = leader;
    const due: number[] = [];
    for (const [number, read] of this.#reads) {
      read.ticks = isOther ? 0 : read.ticks + 1;
      const isDue = read.ticks % PAUSE_TICKS_MAX === 0 || PAUSE_TICKS_MAX % read.ticks === 0;
      if (isDue && read.index === undefined) due.push(number);
    }
    return due;
  }

  /** Whether a read has been repeated in vain. It is so at every other repetition from then on. */
  isOverdue(read: number): boolean {
    const ticks = this.#reads.get(read)?.ticks ?? 0;
    return ticks > 0 && ticks % (2 * PAUSE_TICKS_MAX) === 0;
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
    this.#reads.set(this.#last, { index: undefined, ticks: 0, callers: this.#fresh });
    this.#fresh = [];
    return this.#last;
  }

  /** The leader has said what a read needs; it is resolved if that is applied. */
  confirm(read: number, index: number, applied: number): void {
    const known = this.#reads.get(read);
    if (known === undefined) return;
    known.index ??= index;
    if (known.index <= applied) this.#resolve(read, known);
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
