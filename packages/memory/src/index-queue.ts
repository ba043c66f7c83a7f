/**
 * A bounded first-in-first-out queue of indices for any number of threads, over 32-bit words.
 *
 * Owns a head, a tail and `capacity` cells. Does not own what the indices name. Each index is below
 * `capacity` and is in the queue at most once, so the queue is full only if the caller breaks that
 * rule or holds every index in it.
 *
 * A cell packs (full bit, round, value). Its state only moves forward: empty(r), full(r, v),
 * empty(r + 1), ... where r is the number of times that the ring has been round. One
 * compare-and-swap on the cell is the whole operation; head and tail only follow, and whoever sees
 * one lag moves it. The ring of D. Vyukov, which claims a position before it fills it, is stopped
 * for ever by a producer that dies in between; here there is nothing to die holding.
 *
 * INDEX-QUEUE-1: an index put once is taken once, by one thread, in the order of the puts'
 * compare-and-swaps.
 * INDEX-QUEUE-2: NONE is returned only if the queue was empty at a moment within the call; false
 * only if it was full.
 * INDEX-QUEUE-3: a thread that ends inside put or take stops nobody. Its own index is either in the
 * queue or not.
 * INDEX-QUEUE-4: round × capacity = 2^31: a thread must not sleep inside a call while others do
 * 2^31 operations.
 *
 * INDEX-QUEUE-5: looks at words are plain loads where the compare-and-swap that follows refuses
 * what was stale; an answer without one, NONE or false, is looked up again with atomic loads.
 *
 * Threads: put and take may be called by every thread at any time.
 */
import assert from 'node:assert/strict';
import { MemoryError, requireWords } from './errors.js';
import { compileRoutines } from './routines/routines.js';
import { atomicsOf } from './word-atomics.js';
import type { WordAtomics } from './word-atomics.js';

/** What `take` returns when the queue is empty. */
export const INDEX_NONE = -1;

/** Most indices of one queue. */
export const INDEX_QUEUE_CAPACITY_MAX: number = 2 ** 26;

const LINE_WORDS = 16;
const HEAD = 0;
const TAIL = LINE_WORDS;
const CELLS = 2 * LINE_WORDS;
const FULL = 1 << 31;

/** Declares the cell at the position in word `end`. Its round is its bits above `mask`. */
const cellAt = (end: number): string => `const at = words[queue + ${end}];
  const cell = queue + (at & mask) + ${CELLS};
  const rounds = mask ^ ${~FULL};
  const empty = at & rounds;
  const seen = words[cell];
  const state = seen & (mask ^ -1);`;

const advance = (end: number): string =>
  `atomics.compareExchange(queue + ${end}, at, (at + 1) | 0);`;

const ROUTINES = `
  function put(queue, mask, index) {
    while (0 === 0) {
      ${cellAt(TAIL)}
      if (seen === empty) {
        if (atomics.compareExchange(cell, empty, ${FULL} | empty | index) === empty) {
          ${advance(TAIL)}
          return 1;
        }
      } else if (state === (${FULL} | ((at - mask - 1) & rounds))) {
        if (atomics.load(queue + ${TAIL}) === at && atomics.load(cell) === seen) return 0;
      } else ${advance(TAIL)}
    }
  }
  function take(queue, mask) {
    while (0 === 0) {
      ${cellAt(HEAD)}
      if (seen === empty) {
        if (atomics.load(queue + ${HEAD}) === at && atomics.load(cell) === empty)
          return ${INDEX_NONE};
      } else if (state === (${FULL} | empty)) {
        if (atomics.compareExchange(cell, seen, (at + mask + 1) & rounds) === seen) {
          ${advance(HEAD)}
          return seen & mask;
        }
      } else ${advance(HEAD)}
    }
  }`;

/** Of the queue at word `queue`, whose capacity is `mask` + 1. `put` returns 0 if it is full. */
interface QueueRoutines {
  put(queue: number, mask: number, index: number): number;
  take(queue: number, mask: number): number;
}

const bound = new WeakMap<Int32Array, QueueRoutines>();

/** Where a queue lies. */
export interface IndexQueueLayout {
  /** First word. At a multiple of 16 its head and tail have cache lines of their own. */
  readonly word: number;
  /** Number of cells, a power of two from 2. Indices are below it. */
  readonly capacity: number;
}

/** The operations of one queue; see the file header for their rules. */
export interface IndexQueue {
  readonly capacity: number;
  /** False if the queue is full. */
  put(index: number): boolean;
  /** The oldest index, or INDEX_NONE. */
  take(): number;
  /**
   * About how many indices are queued; off by at most one for each call under way or broken off.
   * For reports.
   */
  count(): number;
}

/** Smallest legal capacity for indices 0 … count − 1. */
export function indexQueueCapacity(count: number): number {
  return Math.max(2, 2 ** Math.ceil(Math.log2(count)));
}

/** Words that a queue of this capacity takes. */
export function indexQueueWords(capacity: number): number {
  return CELLS + capacity;
}

/**
 * Operations over a queue. Zeroed words are an empty queue, so whoever comes first need not
 * initialise it.
 * @throws MemoryError MEMORY_OPTION_INVALID or MEMORY_LIMIT for a capacity that is not a power of
 * two in [2, 2^26], or a place that is not inside the words.
 */
export function createIndexQueue(words: Int32Array, layout: IndexQueueLayout): IndexQueue {
  const { word, capacity } = layout;
  if (!(capacity >= 2) || !Number.isInteger(Math.log2(capacity))) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `an index queue's capacity is ${capacity}, must be a power of two from 2`);
  }
  if (capacity > INDEX_QUEUE_CAPACITY_MAX) {
    throw new MemoryError('MEMORY_LIMIT',
      `an index queue's capacity is ${capacity}, the limit is ${INDEX_QUEUE_CAPACITY_MAX}`);
  }
  if (!Number.isSafeInteger(word) || word < 0) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `an index queue's word is ${word}, must be an integer from 0`);
  }
  requireWords('an index queue', words, word + indexQueueWords(capacity));
  const routines = bound.get(words) ?? compileRoutines<QueueRoutines>(ROUTINES, { words });
  bound.set(words, routines);
  return new Ring(routines, atomicsOf(words), layout);
}

/** A class, because V8 knows nothing of what the closures of several queues enclose. */
class Ring implements IndexQueue {
  readonly capacity: number;
  private readonly word: number;
  private readonly routines: QueueRoutines;
  private readonly atomics: WordAtomics;

  constructor(routines: QueueRoutines, atomics: WordAtomics, { word, capacity }: IndexQueueLayout) {
    this.capacity = capacity;
    this.word = word;
    this.routines = routines;
    this.atomics = atomics;
  }

  put(index: number): boolean {
    if (!(index >= 0 && index < this.capacity))
      assert.fail('an index is below the capacity of its queue');
    return this.routines.put(this.word, this.capacity - 1, index) === 1;
  }

  take(): number {
    return this.routines.take(this.word, this.capacity - 1);
  }

  count(): number {
    const { atomics, word } = this;
    return Math.max(0, (atomics.load(word + TAIL) - atomics.load(word + HEAD)) | 0);
  }
}
