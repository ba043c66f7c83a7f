import type { Clock } from '@ganglion/runtime/contract';
import type { Lease } from '../contract.js';
import { unlessStopped } from '../unless-stopped.js';

type Settle = (ticket: number, epoch: number) => boolean;

/** The leases that a member's session holds, by epoch; all are valid for as long. */
export class HeldLeases {
  readonly #clock: Clock;
  readonly #settle: Settle;
  readonly #epochs = new Set<number>();
  /** Epochs that their callers have yet to get, by ticket. */
  readonly #granted = new Map<number, number>();
  /** Until then no other can have a lease of this session. */
  #validUntilMs = 0;

  /** @param settle gives a caller its epoch; false if none waits for it */
  constructor(clock: Clock, settle: Settle) {
    this.#clock = clock;
    this.#settle = settle;
  }

  get size(): number {
    return this.#epochs.size;
  }

  get epochs(): readonly number[] {
    return [...this.#epochs];
  }

  /** The group has given a lease. Its caller gets it once it is held for certain. */
  grant(ticket: number, epoch: number): void {
    this.#granted.set(ticket, epoch);
    this.#handOver();
  }

  extend(untilMs: number): void {
    this.#validUntilMs = Math.max(this.#validUntilMs, untilMs);
    this.#handOver();
  }

  clear(): void {
    this.#epochs.clear();
    this.#granted.clear();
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
        if (this.#epochs.delete(epoch)) await release().catch(unlessStopped);
      },
    };
  }

  #handOver(): void {
    if (this.#granted.size === 0 || this.#clock.monotonicMs() >= this.#validUntilMs) return;
    for (const [ticket, epoch] of this.#granted) {
      if (this.#settle(ticket, epoch)) this.#epochs.add(epoch);
    }
    this.#granted.clear();
  }
}
