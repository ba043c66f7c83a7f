/** Looks at what nobody announces: room in links and in mailboxes. */
import type { Timer, Timers } from '@ganglion/runtime/contract';

const LOOK_MS = 2;

/** See the file's header. */
export class Looks {
  readonly #timers: Timers;
  readonly #wake: () => void;
  #next: Timer | undefined;
  #isDue = false;

  constructor(timers: Timers, wake: () => void) {
    this.#timers = timers;
    this.#wake = wake;
  }

  /** True when it is time to look. */
  get isDue(): boolean {
    return this.#isDue;
  }

  /** Has the thread look soon. A wake-up alone is lost on one that polls. */
  request(): void {
    this.#isDue = true;
    this.#wake();
  }

  /** This is a look; there is another LOOK_MS after it if something still waits. */
  done(waits: boolean): void {
    this.#isDue = false;
    if (!waits || this.#next !== undefined) return;
    this.#next = this.#timers.after(LOOK_MS, () => {
      this.#next = undefined;
      this.request();
    });
  }

  close(): void {
    this.#next?.cancel();
  }
}
