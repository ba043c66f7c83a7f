/**
 * Lets the callers of a burst go on one after the other, with pauses for the links and timers.
 *
 * PACE-1 (ACTORS-T1): callers go on in the order of their calls. Once they have had the control
 *   thread for SLICE_MS, its event loop has a turn: heartbeats go on in a burst. Also if they
 *   come one by one: a port delivers all messages that wait in one turn.
 */
import type { ActorThread } from '../thread.js';

const SLICE_MS = 10;
/** After so long without a caller a new slice begins. */
const REST_MS = 2;
/** So many go on together: what they send and post in one microtask travels as one. */
const GROUP = 32;

/** See the file's header. */
export class Pace {
  readonly #thread: Pick<ActorThread, 'clock' | 'timers'>;
  readonly #waiting: (() => void)[] = [];
  #isRunning = false;
  #sinceMs = 0;
  #endedMs = -Infinity;

  constructor(thread: Pick<ActorThread, 'clock' | 'timers'>) {
    this.#thread = thread;
  }

  /** Resolves when it is the caller's turn. */
  turn(): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (!this.#isRunning) void this.#run();
    });
  }

  async #run(): Promise<void> {
    const { clock, timers } = this.#thread;
    this.#isRunning = true;
    if (clock.monotonicMs() - this.#endedMs >= REST_MS) this.#sinceMs = clock.monotonicMs();
    while (this.#waiting.length > 0) {
      const waiting = this.#waiting.splice(0);
      for (let first = 0; first < waiting.length; first += GROUP) {
        if (clock.monotonicMs() - this.#sinceMs >= SLICE_MS) {
          await timers.sleep(0);
          this.#sinceMs = clock.monotonicMs();
        }
        for (const resume of waiting.slice(first, first + GROUP)) resume();
        await Promise.resolve(); // while they do their work
      }
    }
    this.#endedMs = clock.monotonicMs();
    this.#isRunning = false;
  }
}
