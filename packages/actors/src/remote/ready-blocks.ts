/**
 * Blocks of the control thread that have become ready: new stand-ins, and those with mail or
 * signals. Other threads make them faster than this one looks at them.
 *
 * READY-1 (ACTORS-T1): a step looks at LOOKS_MAX of them, the oldest first, so that heartbeats go
 *   on in a burst. Their marks are cleared at once: none that waits here is in doubt (SENDING-1).
 * READY-2: a stand-in that ends gives up its place. The next in its block would come before those
 *   that it refers to, and a chain of such would be adopted by recursion.
 */
import { ActorBlock } from '../layouts.js';
import { Signal } from '../phases.js';
import type { ActorThread } from '../thread.js';

const { owner, signals } = ActorBlock.word;
/** Some milliseconds, if each is a request. */
export const LOOKS_MAX = 256;

/** See the file's header. */
export class ReadyBlocks {
  readonly #thread: ActorThread;
  readonly #look: (index: number) => void;
  readonly #waiting = new Set<number>();

  constructor(thread: ActorThread, look: (index: number) => void) {
    this.#thread = thread;
    this.#look = look;
  }

  /** True while some wait that no thread will announce again. */
  get waits(): boolean {
    return this.#waiting.size > 0;
  }

  /** See READY-1. */
  step(): void {
    this.#take();
    let left = LOOKS_MAX;
    for (const index of this.#waiting) {
      this.#lookAt(index);
      if (--left === 0) return;
    }
  }

  /** True for a stand-in that a thread has made, until it is looked at. */
  isNew(index: number): boolean {
    if (!this.#isOwn(index)) return false;
    const { words } = this.#thread;
    return (Atomics.load(words, this.#thread.blockOf(index) + signals) & Signal.start) !== 0;
  }

  /** Looks at a new one now, after all before it: it may refer to those. */
  adopt(index: number): void {
    this.#take();
    // The actor before it in its block may have left that in the stack of a worker.
    if (!this.#waiting.has(index) && this.isNew(index)) return this.#look(index);
    for (const earlier of this.#waiting) {
      if (!this.isNew(index)) return;
      this.#lookAt(earlier);
    }
  }

  /** Before the block of a stand-in is given back (READY-2). */
  forget(index: number): void {
    this.#take();
    this.#waiting.delete(index);
  }

  #take(): void {
    const { notices } = this.#thread.mail;
    for (let index = notices.takeReady(); index !== 0;) {
      const next = notices.nextReady(index);
      if (notices.receive(index)) this.#waiting.add(index);
      index = next;
    }
  }

  #lookAt(index: number): void {
    this.#waiting.delete(index);
    // It may have ended while it waited, and left its block to an actor of a worker.
    if (this.#isOwn(index)) this.#look(index);
  }

  #isOwn(index: number): boolean {
    const { words, index: own } = this.#thread;
    return Atomics.load(words, this.#thread.blockOf(index) + owner) === own;
  }
}
