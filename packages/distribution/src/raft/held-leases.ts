import type { Clock } from '@ganglion/runtime/contract';
import type { Lease } from '../contract.js';

/** The leases that a member's session holds, by epoch; all are valid for as long. */
export class HeldLeases {
  readonly #clock: Clock;
  readonly #epochs = new Set<number>();
  /** Until then no other can have a lease of this session. */
  #validUntilMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get size(): number {
    return this.#epochs.size;
  }

  get epochs(): readonly number[] {
    return [...this.#epochs];
  }

  add(epoch: number): void {
    this.#epochs.add(epoch);
  }

  extend(untilMs: number): void {
    this.#validUntilMs = Math.max(this.#validUntilMs, untilMs);
  }

  clear(): void {
    this.#epochs.clear();
  }

  /** @param release tells the group; called once at most */
  lease(name: string, epoch: number, release: () => Promise<unknown>): Lease {
    const validForMs = (): number =>
      (this.#epochs.has(epoch) ? Math.max(0, this.#validUntilMs - this.#clock.monotonicMs()) : 0);
    return {
      name,
      epoch,
      isHeld: () => validForMs() > 0,
      validForMs,
      release: async () => {
        if (this.#epochs.delete(epoch)) await release();
      },
    };
  }
}
