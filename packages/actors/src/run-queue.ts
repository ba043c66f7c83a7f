/**
 * The runnable actors of one worker, private to it (ARCHITECTURE A3). Indices: the new ones on a
 * stack, the others in a queue. That of an actor which has ended stays (SCHEDULER-1), so there may
 * be more than there are actors.
 *
 * RUN-QUEUE-1 (ACTORS-S1): what is pushed first runs next, the last such before all. After
 *   AHEAD_MAX of them in a row, the others that wait by then run, each once. (With only one of the
 *   others after so many, a tree of actors that report upward filled all message slots: its parents
 *   came far later than their children's reports.)
 * RUN-QUEUE-2: the first of the others are in the front, a ring in the thread's private block.
 *   While that is all there is to the queue, routines push to it and pop from it themselves.
 * RUN-QUEUE-3: the last of the new ones are in the top, a stack in that block. Routines push to it
 *   while it has room, and turns pop from it for as long as none of the others is due.
 * RUN-QUEUE-4: after every AGING_ROWS such rows the oldest of the new ones joins the others, or a
 *   chain of actors that spawn the next would keep it waiting for ever. Seldom, since in a tree it
 *   begins another branch: under such a chain the k-th oldest waits k × 8,192 turns of new actors,
 *   which is more than SCHEDULING-2 allows another queue (docs/decisions/0036).
 */

import type { ActorQueue } from './contract/scheduling.js';
import { FRONT_ENTRIES, PrivateBlock, TOP_ENTRIES } from './private-block.js';

/** What a worker needs of its queue; every actor of the system must fit. */
export interface WorkerQueue extends ActorQueue {
  /** How many wait. */
  readonly size: number;
  /** Set while the worker sleeps: called when the queue was empty and gets an entry. */
  onFirst: (() => void) | undefined;
}

/** Actors pushed first that run in a row. */
export const AHEAD_MAX = 64;
const AGING_ROWS = 128;

const { frontHead: HEAD, frontTail: TAIL, frontLimit: LIMIT } = PrivateBlock.plain;
const { topCount: TOP_COUNT, topLimit: TOP_LIMIT, inRow: IN_ROW, due: DUE } = PrivateBlock.plain;
const TOP = PrivateBlock.offset.top / 4;
const FRONT = PrivateBlock.offset.front / 4;
const FRONT_MASK = FRONT_ENTRIES - 1;

/** See the file's header. */
export class RunQueue implements WorkerQueue {
  private mask: number;
  private readonly own: Int32Array;
  /** A ring of those behind the front. */
  private others: Int32Array;
  private head = 0;
  private tail = 0;
  /** A ring of the new ones below the top; pop takes its newest, popLast its oldest. */
  private ahead: Int32Array;
  private oldest = 0;
  private newest = 0;
  private rows = 0;
  private listener: (() => void) | undefined = undefined;

  /**
   * @param capacity entries for which it has room at first
   * @param own the private block of the thread whose routines use the front
   */
  constructor(capacity: number, own: Int32Array = new Int32Array(PrivateBlock.size / 4)) {
    this.own = own;
    const size = 1 << Math.ceil(Math.log2(Math.max(2, capacity)));
    this.others = new Int32Array(size);
    this.ahead = new Int32Array(size);
    this.mask = size - 1;
    own[TOP_LIMIT] = TOP_ENTRIES;
  }

  get size(): number {
    const { own } = this;
    return own[LIMIT] === 0 ? this.countAll() : (own[TAIL] - own[HEAD]) | 0;
  }

  /** No getter: V8 would take it for frequent, and put it into every caller of `size`. */
  private countAll(): number {
    return this.inFront + ((this.tail - this.head) | 0) + this.inAhead;
  }

  get onFirst(): (() => void) | undefined {
    return this.listener;
  }

  set onFirst(listener: (() => void) | undefined) {
    this.listener = listener;
    this.own[LIMIT] = 0;
    this.own[TOP_LIMIT] = listener === undefined ? TOP_ENTRIES : 0;
  }

  push(index: number): void {
    const { own } = this;
    if (this.listener !== undefined && this.size === 0) this.listener();
    if (this.head === this.tail && this.inFront <= FRONT_MASK) {
      own[FRONT + (own[TAIL]++ & FRONT_MASK)] = index;
      return;
    }
    own[LIMIT] = 0;
    if (((this.tail - this.head) | 0) > this.mask) this.grow();
    this.others[this.tail & this.mask] = index;
    this.tail = (this.tail + 1) | 0;
  }

  /** Puts a new actor before all others. */
  pushFirst(index: number): void {
    const { own } = this;
    if (this.listener !== undefined && this.size === 0) this.listener();
    own[LIMIT] = 0;
    if (own[TOP_COUNT] === TOP_ENTRIES) this.sink();
    own[TOP + own[TOP_COUNT]++] = index;
  }

  /** The first entry, or 0. */
  pop(): number {
    const { own } = this;
    if (own[LIMIT] === 0) return this.popAny();
    return own[HEAD] === own[TAIL] ? 0 : own[FRONT + (own[HEAD]++ & FRONT_MASK)];
  }

  private popAny(): number {
    const { own, head, inFront } = this;
    const hasAhead = this.inAhead !== 0;
    const hasOthers = inFront !== 0 || head !== this.tail;
    if (hasAhead && (own[DUE] === 0 || !hasOthers)) return this.popAhead();
    if (!hasOthers) return 0;
    own[IN_ROW] = 0;
    if (own[DUE] !== 0) own[DUE] -= 1;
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
    return this.popOldest();
  }

  /** The oldest that was pushed first, or 0. */
  private popOldest(): number {
    this.sink();
    const { oldest } = this;
    if (oldest === this.newest) return 0;
    this.oldest = (oldest + 1) | 0;
    return this.ahead[oldest & this.mask];
  }

  private get inFront(): number {
    return (this.own[TAIL] - this.own[HEAD]) | 0;
  }

  private get inAhead(): number {
    return this.own[TOP_COUNT] + ((this.newest - this.oldest) | 0);
  }

  /** Empties the top into the ring below it. */
  private sink(): void {
    const { own } = this;
    const count = own[TOP_COUNT];
    while (this.inAhead > this.ahead.length) this.grow();
    for (let n = 0; n < count; n++) this.ahead[(this.newest + n) & this.mask] = own[TOP + n];
    this.newest = (this.newest + count) | 0;
    own[TOP_COUNT] = 0;
  }

  private grow(): void {
    this.others = doubled(this.others);
    this.ahead = doubled(this.ahead);
    this.mask = 2 * this.mask + 1;
  }

  private popAhead(): number {
    const { own } = this;
    own[IN_ROW] += 1;
    own[DUE] = 0;
    if (own[IN_ROW] === AHEAD_MAX) {
      own[IN_ROW] = 0;
      this.rows = (this.rows + 1) % AGING_ROWS;
      if (this.rows === 0 && this.inAhead > 1) this.push(this.popOldest());
      own[DUE] = this.inFront + ((this.tail - this.head) | 0);
    }
    if (own[TOP_COUNT] !== 0) return own[TOP + --own[TOP_COUNT]];
    this.newest = (this.newest - 1) | 0;
    return this.ahead[this.newest & this.mask];
  }
}

/** The ring twice over: each position has the entry that it had. */
function doubled(ring: Int32Array): Int32Array {
  const twice = new Int32Array(2 * ring.length);
  twice.set(ring);
  twice.set(ring, ring.length);
  return twice;
}
