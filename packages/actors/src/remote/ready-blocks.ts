/**
 * Blocks of the control thread that have become ready: new stand-ins, and those with mail or
 * signals. Other threads make them faster than this one looks at them.
 *
 * READY-1 (ACTORS-T1): a step looks at LOOKS_MAX of them, the oldest first, so that heartbeats go
 *   on in a burst. Their marks are cleared at once: none that waits here is in doubt (SENDING-1).
 * READY-2: a stand-in that ends gives up its place. The next in its block would come before those
 *   that it refers to, and a chain of such would be adopted by recursion.
 * READY-3: what an actor has done to its links is told before its answer and its end. An end that
 *   came before an unlink would take the other actor with it.
 * READY-4 (ACTORS-T1): answers and ends wait while more than LINKS_MAX stand-ins have links to
 *   tell, which are told a part at a time. That lasts for twice as many looks as there were such
 *   stand-ins at most: workers may never stop.
 */
import { ActorBlock } from '../layouts.js';
import { RELATED, Signal } from '../phases.js';
import type { ActorThread } from '../thread.js';
import type { StandIns } from './stand-ins.js';

const { owner, signals } = ActorBlock.word;
/** Some milliseconds, if each is a request. */
export const LOOKS_MAX = 256;
/** Some milliseconds too. */
export const LINKS_MAX = 1_024;
/** The index of no block. */
const FENCE = 0;

/** See the file's header. */
export class ReadyBlocks {
  readonly #thread: ActorThread;
  readonly #standIns: StandIns;
  readonly #look: (index: number) => void;
  readonly #waiting = new Set<number>();
  /** Those of them that are stand-ins whose relations have changed. */
  readonly #related = new Set<number>();
  /** Looks of `step` so far, at the first that waited. */
  #stepped = 0;
  /** Looks of `thinOutLinks` so far. */
  #thinned = 0;
  /** Of what waits for them: `thinned` when it began to, and how many were `related` at most. */
  readonly #behind = { answers: { since: 0, most: 0 }, ends: { since: 0, most: 0 } };

  constructor(thread: ActorThread, standIns: StandIns, look: (index: number) => void) {
    this.#thread = thread;
    this.#standIns = standIns;
    this.#look = look;
  }

  /** True while some wait that no thread will announce again. */
  get waits(): boolean {
    return this.#waiting.size > 0;
  }

  /** See READY-1. */
  step(): void {
    this.#take();
    this.#stepped += Math.min(LOOKS_MAX, this.#waiting.size);
    this.#lookAtFirst(LOOKS_MAX, this.#waiting);
  }

  /** @returns whether all have been looked at that are ready now, however many come after them */
  mark(): () => boolean {
    this.#take();
    const last = this.#stepped + this.#waiting.size;
    return () => !this.waits || this.#stepped >= last;
  }

  /** Looks at all that wait now, however many: once for a worker's death. */
  catchUp(): void {
    this.#take();
    const all = [...this.#waiting];
    for (const index of all) if (this.#waiting.has(index)) this.#lookAt(index);
  }

  /** See READY-3. */
  tellLinks(): void {
    this.#take();
    for (const index of this.#related) this.#lookAt(index);
  }

  /** See READY-4. True if those may be told now; else it has told some links. */
  thinOutLinks(before: 'answers' | 'ends'): boolean {
    this.#take();
    const { size } = this.#related;
    const wait = this.#behind[before];
    if (wait.most === 0) wait.since = this.#thinned;
    wait.most = Math.max(wait.most, size);
    if (size <= LINKS_MAX || this.#thinned - wait.since >= 2 * wait.most) {
      wait.most = 0;
      return true;
    }
    this.#thinned += LINKS_MAX;
    this.#lookAtFirst(LINKS_MAX, this.#related);
    return false;
  }

  /** A block is to be looked at once more, after all that wait. */
  postpone(index: number): void {
    this.#waiting.add(index);
  }

  /** `isFenced` until all have been looked at that are ready now. One fence at a time. */
  fence(): void {
    this.#take();
    if (this.waits) this.#waiting.add(FENCE);
  }

  /** See `fence`. */
  get isFenced(): boolean {
    return this.#waiting.has(FENCE);
  }

  /** True for a stand-in that a thread has made, until it is looked at. */
  isNew(index: number): boolean {
    return this.#isOwn(index) && this.#hasSignal(index, Signal.start);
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
    this.#remove(index);
  }

  #take(): void {
    const { notices } = this.#thread.mail;
    for (let index = notices.takeReady(); index !== 0;) {
      const next = notices.nextReady(index);
      if (notices.receive(index)) this.#add(index);
      index = next;
    }
  }

  #add(index: number): void {
    this.#waiting.add(index);
    if (this.#hasSignal(index, RELATED) && this.#standIns.at(index) !== undefined)
      this.#related.add(index);
  }

  #remove(index: number): void {
    this.#waiting.delete(index);
    this.#related.delete(index);
  }

  #lookAtFirst(count: number, indices: ReadonlySet<number>): void {
    // A look may take more: those are the next step's (WATCH-3).
    let left = Math.min(count, indices.size);
    for (const index of indices) {
      this.#lookAt(index);
      if (--left === 0) return;
    }
  }

  #lookAt(index: number): void {
    this.#remove(index);
    // It may have ended while it waited, and left its block to an actor of a worker.
    if (this.#isOwn(index)) this.#look(index);
  }

  #hasSignal(index: number, bits: number): boolean {
    return (Atomics.load(this.#thread.words, this.#thread.blockOf(index) + signals) & bits) !== 0;
  }

  #isOwn(index: number): boolean {
    const { words, index: own } = this.#thread;
    return Atomics.load(words, this.#thread.blockOf(index) + owner) === own;
  }
}
