/**
 * A bounded queue from one producer thread to one consumer thread.
 *
 * Owns `head`, `tail` and the records between them. Positions count records for ever, modulo 2^32.
 *
 * SPSC-QUEUE-1: the producer writes `tail` and the record at `tail`; the consumer writes `head` and
 * reads the record at `head`. Each keeps the last value that it saw of the other's word and looks
 * again only when that says full or empty.
 * SPSC-QUEUE-2: the look is a plain load first, and an atomic one only where the plain one shows
 * something new (Node 20: 1 ns against 18). A stale plain answer is a record seen one look later;
 * no record is touched before the atomic load, which orders the accesses of its words.
 * SPSC-QUEUE-3: a producer that ends before `commit` has queued nothing; a consumer that ends
 * before `release` leaves the record queued.
 */
import assert from 'node:assert/strict';
import type { QueueConsumer, QueueProducer } from './contract.js';
import { QUEUE_NONE } from './contract.js';

const LINE_WORDS = 16;
const HEAD = 0;
const TAIL = LINE_WORDS;
const RECORDS = 2 * LINE_WORDS;

/** Where a queue lies. */
export interface SpscQueueLayout {
  readonly word: number;
  /** A power of two. */
  readonly capacity: number;
  readonly recordWords: number;
}

/** Words that a queue takes. */
export function spscQueueWords(capacity: number, recordWords: number): number {
  return RECORDS + capacity * recordWords;
}

/** The producer's end. */
export function openSpscProducer(words: Int32Array, layout: SpscQueueLayout): QueueProducer {
  return new SpscProducer(words, layout);
}

/** The consumer's end. */
export function openSpscConsumer(words: Int32Array, layout: SpscQueueLayout): QueueConsumer {
  return new SpscConsumer(words, layout);
}

/** Records between the two words; `head` may have passed the `tail` that was seen. */
export function countSpsc(words: Int32Array, word: number): number {
  return Math.max(0, (Atomics.load(words, word + TAIL) - Atomics.load(words, word + HEAD)) | 0);
}

class SpscProducer implements QueueProducer {
  private readonly words: Int32Array;
  private readonly word: number;
  private readonly capacity: number;
  private readonly recordWords: number;
  private tail: number;
  private headSeen: number;

  constructor(words: Int32Array, { word, capacity, recordWords }: SpscQueueLayout) {
    this.words = words;
    this.word = word;
    this.capacity = capacity;
    this.recordWords = recordWords;
    this.tail = Atomics.load(words, word + TAIL);
    this.headSeen = Atomics.load(words, word + HEAD);
  }

  reserve(): number {
    const tail = this.tail;
    if (((tail - this.headSeen) | 0) >= this.capacity) {
      const head = this.word + HEAD;
      if (this.words[head] === this.headSeen) return QUEUE_NONE;
      this.headSeen = Atomics.load(this.words, head);
    }
    return this.word + RECORDS + (tail & (this.capacity - 1)) * this.recordWords;
  }

  commit(): boolean {
    if (((this.tail - this.headSeen) | 0) >= this.capacity) assert.fail('a record is reserved');
    this.tail = (this.tail + 1) | 0;
    Atomics.store(this.words, this.word + TAIL, this.tail);
    return true;
  }
}

class SpscConsumer implements QueueConsumer {
  private readonly words: Int32Array;
  private readonly word: number;
  private readonly capacity: number;
  private readonly recordWords: number;
  private head: number;
  private tailSeen: number;

  constructor(words: Int32Array, { word, capacity, recordWords }: SpscQueueLayout) {
    this.words = words;
    this.word = word;
    this.capacity = capacity;
    this.recordWords = recordWords;
    this.head = Atomics.load(words, word + HEAD);
    this.tailSeen = Atomics.load(words, word + TAIL);
  }

  peek(): number {
    const head = this.head;
    if (head === this.tailSeen) {
      const tail = this.word + TAIL;
      if (this.words[tail] === head) return QUEUE_NONE;
      this.tailSeen = Atomics.load(this.words, tail);
    }
    return this.word + RECORDS + (head & (this.capacity - 1)) * this.recordWords;
  }

  release(): void {
    if (this.head === this.tailSeen) assert.fail('a record was peeked');
    this.head = (this.head + 1) | 0;
    Atomics.store(this.words, this.word + HEAD, this.head);
  }
}
