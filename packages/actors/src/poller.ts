/**
 * How a thread of a cluster's node waits while traffic flows: it looks for work again and again,
 * and yields its CPU between two looks (decision 0018).
 *
 * POLLER-1: a wait is polled for at most POLL_MS; then the thread sleeps.
 * POLLER-2: it is a miss if nothing came in that time, or if a yield gave the CPU to a thread that
 *   kept it. After a miss nothing is polled for a pause, which misses double and hits shorten.
 */
import type { Clock } from '@ganglion/runtime/contract';

/** More than a round trip between nodes whose threads sleep, or polling would never set in. */
export const POLL_MS = 0.7;
/** Less than the time slice of a thread that computes. A sleeper need not wait for its end. */
const YIELD_MS_MAX = 1;
const PAUSE = Object.freeze({ minMs: 0.05, maxMs: 250, afterMiss: 2, afterHit: 0.95 });

/** See the file's header. */
export class Poller {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #yieldCpu: () => void;
  #isWaiting = false;
  #untilMs = 0;
  #notBeforeMs = 0;
  #pauseMs: number = PAUSE.minMs;

  constructor(clock: Pick<Clock, 'monotonicMs'>, yieldCpu: () => void) {
    this.#clock = clock;
    this.#yieldCpu = yieldCpu;
  }

  /** A look found nothing. True if the caller is to look again, false if it is to sleep. */
  wait(): boolean {
    const beforeMs = this.#clock.monotonicMs();
    if (beforeMs < this.#notBeforeMs) return false;
    if (!this.#isWaiting) this.#untilMs = beforeMs + POLL_MS;
    this.#isWaiting = true;
    if (beforeMs >= this.#untilMs) return this.#miss(beforeMs);
    this.#yieldCpu();
    const afterMs = this.#clock.monotonicMs();
    return afterMs - beforeMs < YIELD_MS_MAX || this.#miss(afterMs);
  }

  /** A look found work. */
  found(): void {
    if (this.#isWaiting) this.#pauseMs = Math.max(PAUSE.minMs, this.#pauseMs * PAUSE.afterHit);
    this.#isWaiting = false;
  }

  #miss(nowMs: number): false {
    this.#isWaiting = false;
    this.#notBeforeMs = nowMs + this.#pauseMs;
    this.#pauseMs = Math.min(PAUSE.maxMs, this.#pauseMs * PAUSE.afterMiss);
    return false;
  }
}
