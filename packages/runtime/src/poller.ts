/**
 * How a thread waits while a cluster's traffic flows (decision 0018), or a worker wakes up (0030):
 * it looks for work again and again, and yields its CPU between two looks.
 *
 * POLLER-1: a wait is polled for at most POLL_MS; then the thread sleeps.
 * POLLER-2: it is a miss if nothing came in that time, or if a yield gave the CPU to a thread that
 *   kept it. After a miss nothing is polled for a pause, which misses of its kind double and hits
 *   shorten. A slow yield long after the last pause begins anew.
 * POLLER-3: a pause for want of work ends when DENSE_WAITS sleeps in a row would have been hits.
 */
import type { Clock } from './contract.js';

/** More than a round trip between nodes whose threads sleep, or polling would never set in. */
export const POLL_MS = 0.7;
/** Less than the time slice of a thread that computes. A sleeper need not wait for its end. */
const YIELD_MS_MAX = 1;
const PAUSE = Object.freeze({ minMs: 0.05, maxMs: 250, afterMiss: 2, afterHit: 0.95 });
/** More than a single request and its answers make. */
const DENSE_WAITS = 16;

/** POLLER-2, for one kind of miss. */
class Pause {
  untilMs = 0;
  nextMs: number = PAUSE.minMs;

  begin(nowMs: number): void {
    this.untilMs = nowMs + this.nextMs;
    this.nextMs = Math.min(PAUSE.maxMs, this.nextMs * PAUSE.afterMiss);
  }

  shortenNext(): void {
    this.nextMs = Math.max(PAUSE.minMs, this.nextMs * PAUSE.afterHit);
  }
}

/** See the file's header. */
export class Poller {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #yieldCpu: () => void;
  /** After nothing came. */
  readonly #quiet = new Pause();
  /** After a slow yield. */
  readonly #crowded = new Pause();
  /** The present wait; it is skipped during the pause `quiet`. */
  #wait: 'none' | 'polled' | 'skipped' = 'none';
  #untilMs = 0;
  #denseWaits = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>, yieldCpu: () => void) {
    this.#clock = clock;
    this.#yieldCpu = yieldCpu;
  }

  /** A look found nothing. True if the caller is to look again, false if it is to sleep. */
  wait(): boolean {
    const beforeMs = this.#clock.monotonicMs();
    if (beforeMs < this.#crowded.untilMs) return false;
    const wait = beforeMs < this.#quiet.untilMs ? 'skipped' : 'polled';
    if (wait !== this.#wait) this.#untilMs = beforeMs + POLL_MS;
    this.#wait = wait;
    if (wait === 'skipped') return false;
    return beforeMs < this.#untilMs ? this.#yield(beforeMs) : this.#miss(this.#quiet, beforeMs);
  }

  /** Yields once, unless it pauses: for a caller that bounds its wait itself. */
  offerCpu(): void {
    const beforeMs = this.#clock.monotonicMs();
    if (beforeMs >= Math.max(this.#crowded.untilMs, this.#quiet.untilMs)) this.#yield(beforeMs);
  }

  /** A look found work, also after a sleep. */
  found(): void {
    if (this.#wait === 'polled') {
      this.#quiet.shortenNext();
      this.#crowded.shortenNext();
    } else if (this.#wait === 'skipped') {
      this.#denseWaits = this.#clock.monotonicMs() < this.#untilMs ? this.#denseWaits + 1 : 0;
      if (this.#denseWaits === DENSE_WAITS) this.#quiet.untilMs = 0;
    }
    this.#wait = 'none';
  }

  /** The caller expects nothing any more, and is to sleep. Neither a hit nor a miss. */
  giveUp(): false {
    this.#wait = 'none';
    return false;
  }

  #yield(beforeMs: number): boolean {
    this.#yieldCpu();
    const afterMs = this.#clock.monotonicMs();
    if (afterMs - beforeMs < YIELD_MS_MAX) return true;
    if (beforeMs > this.#crowded.untilMs + PAUSE.maxMs) this.#crowded.nextMs = PAUSE.minMs;
    return this.#miss(this.#crowded, afterMs);
  }

  #miss(pause: Pause, nowMs: number): false {
    pause.begin(nowMs);
    this.#denseWaits = 0;
    return this.giveUp();
  }
}
