/**
 * Addresses at which a node without a cluster has found none (ENTRANCE-1).
 *
 * VACANCIES-1: such a finding is good until the next is overdue. The addresses are asked all the
 *   time, and one that used to refuse at once and now says nothing may have its node back.
 */
import type { Clock } from '@ganglion/runtime/contract';

/** Beyond the time that the last finding took: some questions. */
const GRACE_MS = 1_000;

/** See the file's header. */
export class Vacancies {
  readonly #clock: Clock;
  /** Since when the next finding is awaited, and until when the last is good. */
  readonly #known = new Map<string, { readonly sinceMs: number; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** These are asked now, and no others. */
  ask(addresses: readonly string[]): void {
    for (const address of this.#known.keys())
      if (!addresses.includes(address)) this.#known.delete(address);
    const unknown = { sinceMs: this.#clock.monotonicMs(), untilMs: -Infinity };
    for (const address of addresses) this.#known.set(address, this.#known.get(address) ?? unknown);
  }

  /** Those whose finding has run out since the last call. */
  takeOverdue(): readonly string[] {
    const overdue = [...this.#known]
      .filter(([address, { untilMs }]) => untilMs > -Infinity && !this.has(address));
    for (const [address, { sinceMs }] of overdue)
      this.#known.set(address, { sinceMs, untilMs: -Infinity });
    return overdue.map(([address]) => address);
  }

  /** An address has answered, or a connection to it has failed. */
  found(address: string, isVacant: boolean): void {
    const known = this.#known.get(address);
    if (known === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    const untilMs = isVacant ? nowMs + (nowMs - known.sinceMs) + GRACE_MS : -Infinity;
    this.#known.set(address, { sinceMs: nowMs, untilMs });
  }

  has(address: string): boolean {
    return this.#clock.monotonicMs() < (this.#known.get(address)?.untilMs ?? -Infinity);
  }
}
