import type { DistributionError } from '../errors.js';

interface Read {
  /** What must be applied, once the leader has said it. */
  index: number | undefined;
  readonly resolve: () => void;
  readonly reject: (error: DistributionError) => void;
}

/** Reads of one member that wait, by their numbers. */
export class Reads {
  readonly #reads = new Map<number, Read>();
  #last: number;

  /** @param last number that may have been used in an earlier start */
  constructor(last: number) {
    this.#last = last;
  }

  get size(): number {
    return this.#reads.size;
  }

  /** Those of which no leader has said anything. */
  get unconfirmed(): readonly number[] {
    if (this.#reads.size === 0) return [];
    return [...this.#reads].flatMap(([read, { index }]) => (index === undefined ? [read] : []));
  }

  add(resolve: Read['resolve'], reject: Read['reject']): number {
    this.#last += 1;
    this.#reads.set(this.#last, { index: undefined, resolve, reject });
    return this.#last;
  }

  /** The leader has said what a read needs. */
  confirm(read: number, index: number): void {
    const known = this.#reads.get(read);
    if (known !== undefined) known.index ??= index;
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
