/**
 * Awaiting a promise that is settled lets no timer, socket or other actor have the thread. So a
 * loop of such awaits is one stretch, and would be ended as a turn that takes too long.
 *
 * STRETCH-1: `go` gives a settled promise only within STRETCH_MS from the first call since the
 *   thread's timers had their turn; then one that is settled by them, or by a worker's loop as soon
 *   as libuv has had a turn: a timer may be a millisecond late.
 */
import type { Clock, Timer, Timers } from '@ganglion/runtime/contract';

/** As long as a worker keeps libuv waiting (ACTORS-T2). */
export const STRETCH_MS = 1;
const SETTLED = Promise.resolve();

/** The time of a thread. */
export interface StretchTime {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'after'>;
}

/** One thread's. */
export class Stretch {
  readonly #time: StretchTime;
  readonly #waiting: (() => void)[] = [];
  #timer: Timer | undefined;
  #endMs = 0;

  constructor(time: StretchTime) {
    this.#time = time;
  }

  get isOpen(): boolean {
    return this.#timer !== undefined;
  }

  /** What a call returns that had nothing to wait for. */
  go(): Promise<void> {
    const nowMs = this.#time.clock.monotonicMs();
    if (this.#timer === undefined) {
      this.#timer = this.#time.timers.after(STRETCH_MS, () => this.end());
      this.#endMs = nowMs + STRETCH_MS;
    }
    if (nowMs < this.#endMs) return SETTLED;
    return new Promise((resolve) => void this.#waiting.push(resolve));
  }

  /** Lets all go on, and leaves no timer. */
  end(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
