/**
 * The runnable actors of one worker, private to it (ARCHITECTURE A3). Indices, each at most once:
 * the new ones on a stack, the others in a queue.
 *
 * RUN-QUEUE-1 (ACTORS-S1): what is pushed first runs next, the last such before all. After
 *   AHEAD_MAX of them in a row, the others that wait by then run, each once. (With only one of the
 *   others after so many, a tree of actors that report upward filled all message slots: its parents
 *   came far later than their children's reports.)
 * RUN-QUEUE-2: the first of the others are in the front, a ring in the thread's private block.
 *   While that is all there is to the queue, routines push to it and pop from it themselves.
 */

import type { ActorQueue } from './contract/scheduling.js';
import { FRONT_ENTRIES, PrivateBlock } from './private-block.js';

/** What a worker needs of its queue; every actor of the system must fit. */
export interface WorkerQueue extends ActorQueue {
  /** How many wait. */
  readonly size: number;
  /** Set while the worker sleeps: called when the queue was empty and gets an entry. */
  onFirst: (() => void) | undefined;
}

/** Actors pushed first that run in a row. */
export const AHEAD_MAX = 64;

const { frontHead: HEAD, frontTail: TAIL, frontLimit: LIMIT } = PrivateBlock.plain;
const FRONT = PrivateBlock.offset.front / 4;
const FRONT_MASK = FRONT_ENTRIES - 1;

/** See the file's header. */
export class RunQueue implements WorkerQueue {
  private readonly mask: number;
  private readonly own: Int32Array;
  /** A ring of those behind the front. */
  private readonly others: Int32Array;
  private head = 0;
  private tail = 0;
  /** A ring as well; pop takes its top, popLast its bottom. */
  private readonly ahead: Int32Array;
  private bottom = 0;
  private top = 0;
  /** How many of those pushed first ran since one of the others did. */
  private inRow = 0;
  /** How many of the others run before the next that was pushed first. */
  private due = 0;
  private listener: (() => void) | undefined = undefined;

  /**
   * @param capacity most entries; every actor of the system must fit.
   * @param own the private block of the thread whose routines use the front
   */
  constructor(capacity: number, own: Int32Array = new Int32Array(PrivateBlock.size / 4)) {
    this.own = own;
    const size = 1 << Math.ceil(Math.log2(Math.max(2, capacity)));
    this.others = new Int32Array(size);
    this.ahead = new Int32Array(size);
    this.mask = size - 1;
  }

  get size(): number {
    return this.inFront + ((this.tail - this.head) | 0) + ((this.top - this.bottom) | 0);
  }

  get onFirst(): (() => void) | undefined {
    return this.listener;
  }

  set onFirst(listener: (() => void) | undefined) {
    this.listener = listener;
    this.own[LIMIT] = 0;
  }

  push(index: number): void {
    const { own } = this;
    if (this.listener !== undefined && this.size === 0) this.listener();
    if (this.head === this.tail && this.inFront <= FRONT_MASK) {
      own[FRONT + (own[TAIL]++ & FRONT_MASK)] = index;
      return;
    }
    own[LIMIT] = 0;
    this.others[this.tail & this.mask] = index;
    this.tail = (this.tail + 1) | 0;
  }

  /** Puts a new actor before all others. */
  pushFirst(index: number): void {
    if (this.listener !== undefined && this.size === 0) this.listener();
    this.own[LIMIT] = 0;
    this.ahead[this.top & this.mask] = index;
    this.top = (this.top + 1) | 0;
  }

  /** The first entry, or 0. */
  pop(): number {
    const { own, head, inFront } = this;
    const hasAhead = this.bottom !== this.top;
    const hasOthers = inFront !== 0 || head !== this.tail;
    if (hasAhead && (this.due === 0 || !hasOthers)) return this.popAhead();
    if (!hasOthers) return 0;
    this.inRow = 0;
    if (this.due !== 0) this.due -= 1;
    else if (head === this.tail && this.listener === undefined) own[LIMIT] = FRONT_MASK + 1;
    if (inFront !== 0) return own[FRONT + (own[HEAD]++ & FRONT_MASK)];
    this.head = (head + 1) | 0;
    // Or the queue would walk through all of its ring, and through the caches.
    if (this.head === this.tail) this.head = this.tail = 0;
    return this.others[head & this.mask];
  }

  /** The last entry, or 0: the last of the others, else the oldest that was pushed first. */
  popLast(): number {
    if (this.head !== this.tail) {
      this.tail = (this.tail - 1) | 0;
      return this.others[this.tail & this.mask];
    }
    if (this.inFront !== 0) return this.own[FRONT + (--this.own[TAIL] & FRONT_MASK)];
    const bottom = this.bottom;
    if (bottom === this.top) return 0;
    this.bottom = (bottom + 1) | 0;
    return this.ahead[bottom & this.mask];
  }

  private get inFront(): number {
    return (this.own[TAIL] - this.own[HEAD]) | 0;
  }

  private popAhead(): number {
    this.inRow += 1;
    this.due = 0;
    if (this.inRow === AHEAD_MAX) {
      this.inRow = 0;
      this.due = this.inFront + ((this.tail - this.head) | 0);
    }
    this.top = (this.top - 1) | 0;
    return this.ahead[this.top & this.mask];
  }
}
