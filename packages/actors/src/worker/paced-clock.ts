/**
 * The clock of a worker's loop: looked at only every few passes while passes are short, because a
 * look costs as much as a short turn (ACTORS-T3).
 *
 * PACE-1: after a pass, or some, of more than LOOK_MS in all, every pass has a look again.
 * PACE-2 (ACTORS-T2): a turn in which the watchdog finds the worker is followed by a look. So turns
 *   that become slow all at once go unnoticed for one of its intervals, not for so many passes.
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { Stamp } from '../stamp.js';

const LOOK_MS = 0.2;
const PASSES_PER_LOOK_MAX = 16;
/** Looks that follow each other this closely are up to a tenth of the time: there are fewer. */
const DENSE = { withinMs: 0.016, passesMax: 256 } as const;
const MICROSECONDS = 1_000;

/** What of a thread the clock reads and sets. */
export interface PacedThread {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly mail: { readonly stamp: Pick<Stamp, 'setTime'> };
  readonly asks: { setDeadlines(): void };
  coarseMs: number;
}

/** See the file's header. */
export class PacedClock {
  private readonly thread: PacedThread;
  private passesPerLook = 1;
  /** Passes until the next look, from 1. */
  untilLook = 1;
  /** The time of the last look. */
  lookedMs = 0;
  /** Whether a look has shown the time of `setDue`. No number, which V8 would allocate. */
  isDue = false;
  private dueMs = Infinity;

  constructor(thread: PacedThread) {
    this.thread = thread;
  }

  /** Sets the time at which the loop's stretch ends, counted from the last look. */
  setDue(afterMs: number): void {
    this.dueMs = this.lookedMs + afterMs;
    this.isDue = false;
  }

  /** From the last look to that time. */
  get leftMs(): number {
    return this.dueMs - this.lookedMs;
  }

  /** Passes have ended. */
  pass(count: number): void {
    if ((this.untilLook -= count) <= 0) this.pace();
  }

  private pace(): void {
    const beforeMs = this.lookedMs;
    const tookMs = this.look() - beforeMs;
    const most = tookMs < DENSE.withinMs ? DENSE.passesMax : PASSES_PER_LOOK_MAX;
    this.passesPerLook = tookMs > LOOK_MS ? 1 : Math.min(most, this.passesPerLook * 2);
    this.untilLook = this.passesPerLook;
  }

  /** The time now, which is the thread's coarse time until the next look. */
  look(): number {
    const nowMs = this.thread.clock.monotonicMs();
    this.lookedMs = nowMs;
    this.isDue = nowMs >= this.dueMs;
    this.thread.coarseMs = nowMs;
    this.thread.mail.stamp.setTime(Math.floor(nowMs * MICROSECONDS));
    return nowMs;
  }

  /** The loop lets libuv run: what runs then finds no coarse time, but the clock. */
  leave(): void {
    this.thread.coarseMs = 0;
    this.untilLook = 1;
    this.thread.asks.setDeadlines();
  }
}
