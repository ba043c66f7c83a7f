/**
 * Sleep and wake-up of one thread (ACTORS-T2): it sleeps in libuv, on `waitAsync`, so that sockets,
 * timers and promises go on. A wake-up comes from any thread through Notices.wake, also from this
 * one.
 *
 * SLEEPER-1: a thread takes in what others freed of its heap before it sleeps, and keeps no part
 *   of the heap that is wholly free.
 */
import { ThreadBlock } from './layouts.js';
import type { Mailboxes } from './mailbox.js';
import type { ThreadHeap } from './memory.js';

/** The system's timers make it about twice as long. */
const DOZE_MS = 0.05;

/** The ends of the thread that sleeps. */
export interface SleeperParts {
  readonly mail: Mailboxes;
  readonly heap: Pick<ThreadHeap, 'trim'>;
}

/** See the file's header. */
export class Sleeper {
  readonly #heap: SleeperParts['heap'];
  readonly #words: Int32Array;
  readonly #atomics: Mailboxes['atomics'];
  readonly #ring: Mailboxes['ring'];
  readonly #word: number;
  readonly #inbox: number;
  readonly #ready: number;
  readonly #handed: number;
  readonly #wakeUps: number;

  constructor({ mail, heap }: SleeperParts) {
    this.#heap = heap;
    this.#words = mail.words;
    this.#atomics = mail.atomics;
    this.#ring = mail.ring;
    this.#word = mail.threadBlock + ThreadBlock.word.sleeping;
    this.#inbox = mail.threadBlock + ThreadBlock.word.inbox;
    this.#ready = mail.threadBlock + ThreadBlock.word.readyStack;
    this.#handed = mail.threadBlock + ThreadBlock.word.handed;
    this.#wakeUps = mail.threadBlock + ThreadBlock.word.wakeUps;
  }

  /** True if another thread has left something. */
  get hasWork(): boolean {
    return (
      this.#atomics.load(this.#ready) !== 0 ||
      this.#atomics.load(this.#inbox) !== 0 ||
      this.#atomics.load(this.#handed) !== 0 ||
      this.#ring.hasMail
    );
  }

  /** SLEEPER-1, also for who polls instead of sleeping. */
  trim(): void {
    this.#heap.trim();
  }

  /** Sleeps until woken, unless `hasWork` or `busy` says that there is something to do. */
  async sleep(busy: () => boolean): Promise<void> {
    this.trim();
    Atomics.store(this.#words, this.#word, 1);
    if (this.hasWork || busy()) {
      Atomics.store(this.#words, this.#word, 0);
      return;
    }
    const waiting = Atomics.waitAsync(this.#words, this.#word, 1);
    if (waiting.async) await waiting.value;
    Atomics.add(this.#words, this.#wakeUps, 1);
    Atomics.store(this.#words, this.#word, 0);
  }

  /** Leaves the CPU to others for a moment, libuv's turn included. */
  doze(): void {
    Atomics.wait(this.#words, this.#word, 0, DOZE_MS);
  }
}
