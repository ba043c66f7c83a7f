/**
 * How a thread waits while a cluster's traffic flows (decision 0018), or a worker wakes up (0030):
 * it looks for work again and again, and yields its CPU between two looks.
 *
 * POLLER-1: a wait is polled for at most POLL_MS; then the thread sleeps.
 * POLLER-2: it is a miss if nothing came in that time, or if a yield gave the CPU to a thread that
 *   kept it. After a miss nothing is polled for a pause, which misses double and hits shorten.
 *   A slow yield long after the last pause begins anew.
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
    return this.#yield(beforeMs);
  }

  /** Yields once, unless it pauses: for a caller that bounds its wait itself. */
  offerCpu(): void {
    const beforeMs = this.#clock.monotonicMs();
    if (beforeMs >= this.#notBeforeMs) this.#yield(beforeMs);
  }

  /** A look found work. */
  found(): void {
    if (this.#isWaiting) this.#pauseMs = Math.max(PAUSE.minMs, this.#pauseMs * PAUSE.afterHit);
    this.#isWaiting = false;
  }

  /** The caller expects nothing any more, and is to sleep. Neither a hit nor a miss. */
  giveUp(): false {
    this.#isWaiting = false;
    return false;
  }

  #yield(beforeMs: number): boolean {
    this.#yieldCpu();
    const afterMs = this.#clock.monotonicMs();
    if (afterMs - beforeMs < YIELD_MS_MAX) return true;
    if (beforeMs > this.#notBeforeMs + PAUSE.maxMs) this.#pauseMs = PAUSE.minMs;
    return this.#miss(afterMs);
  }

  #miss(nowMs: number): false {
    this.#isWaiting = false;
    this.#notBeforeMs = nowMs + this.#pauseMs;
    this.#pauseMs = Math.min(PAUSE.maxMs, this.#pauseMs * PAUSE.afterMiss);
    return false;
  }
}
