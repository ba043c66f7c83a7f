/** The other worker that this one has woken last, and since when it is up (LOOP-2). */
import { ThreadBlock } from '../layouts.js';
import { FIRST_WORKER_THREAD } from '../phases.js';
import type { ActorThread } from '../thread.js';

const THREAD_WORDS = ThreadBlock.size / 4;

/** See the file's header. */
export class WokenWorker {
  readonly #thread: ActorThread;
  /** The word that counts its wake-ups, or 0 if there is no such worker. */
  #word = 0;
  #wakeUps = 0;
  #upMs: number | undefined;

  constructor(thread: ActorThread) {
    this.#thread = thread;
    const { notices, threads } = thread.mail;
    notices.onWoken = (other, wakeUps) => {
      if (other < FIRST_WORKER_THREAD || other === thread.index) return;
      this.#word = threads + other * THREAD_WORDS + ThreadBlock.word.wakeUps;
      this.#wakeUps = wakeUps;
      this.#upMs = undefined;
    };
  }

  get exists(): boolean {
    return this.#word !== 0;
  }

  /** Of one that exists; counted from the first call that finds it up. */
  isUpFor(ms: number): boolean {
    const { clock, mail } = this.#thread;
    if (mail.atomics.load(this.#word) === this.#wakeUps) return false;
    const nowMs = clock.monotonicMs();
    this.#upMs ??= nowMs;
    return nowMs - this.#upMs >= ms;
  }

  forget(): void {
    this.#word = 0;
  }
}
