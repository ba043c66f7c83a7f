import { DistributionError } from '../errors.js';

interface Read {
  /** What must be applied, once the leader has said it. */
  index: number | undefined;
  /** Since it was first passed to the present leader. */
  ticks: number;
  readonly resolve: () => void;
  readonly reject: (error: DistributionError) => void;
}

/** From one repetition of a read to the next, at most. */
const PAUSE_TICKS_MAX = 8;

/** Reads of one member that wait, by their numbers. */
export class Reads {
  readonly #reads = new Map<number, Read>();
  readonly #max: number;
  #last: number;
  #leader: string | undefined;

  /** @param last number that may have been used in an earlier start */
  constructor(last: number, max: number) {
    this.#max = max;
    this.#last = last;
  }

  get size(): number {
    return this.#reads.size;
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

  /** @throws DistributionError DISTRIBUTION_READS_FULL */
  add(resolve: Read['resolve'], reject: Read['reject']): number {
    if (this.#reads.size >= this.#max) {
      throw new DistributionError('DISTRIBUTION_READS_FULL',
        `${this.#max} reads of this member wait for the group`);
    }
    this.#last += 1;
    this.#reads.set(this.#last, { index: undefined, ticks: 0, resolve, reject });
    return this.#last;
  }

  /** The leader has said what a read needs; it is resolved if that is applied. */
  confirm(read: number, index: number, applied: number): void {
    const known = this.#reads.get(read);
    if (known === undefined) return;
    known.index ??= index;
    if (known.index > applied) return;
    this.#reads.delete(read);
    known.resolve();
  }

  /** Resolves those for which enough is applied. */
  settle(applied: number): void {
    for (const [read, { index = Infinity, resolve }] of this.#reads) {
      if (index > applied) continue;
      this.#reads.delete(read);
      resolve();
    }
  }

  end(error: DistributionError): void {
    for (const { reject } of this.#reads.values()) reject(error);
    this.#reads.clear();
  }
}
