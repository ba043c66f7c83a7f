/**
 * A pool of `count` equal slots in shared memory. Every thread keeps a private list of free slots
 * and exchanges them with the others in chunks of 64 (ACTORS-O6).
 *
 * Owns the contents of free slots, the holder words and the queue of chunks. Does not own a taken
 * slot's contents, and does not decide what becomes of the slots that a dead thread had in its
 * hands: `adopt` asks.
 *
 * SLOT-POOL-1: a slot is taken by at most one thread at a time; slot 0 is never handed out.
 * SLOT-POOL-2: take and give touch the private list, the slot's link word and its holder word by
 * plain loads and stores; only every 64th operation reaches shared words.
 * SLOT-POOL-3: a slot's holder word says where the slot is: 0 = never used; thread + 1 = free, on
 * that thread's list; with the taken bit = in use, held by that thread; with the queued bit = in a
 * chunk that is being, or has been, queued, and the epoch in which. Who passes a taken slot on to
 * another thread calls `transfer`.
 * SLOT-POOL-4: take returns 0 only if, during the call, no chunk was queued and no slot was unused.
 * Free slots on the lists of other threads (at most 64 × (keep + 1) each) are not seen.
 * SLOT-POOL-5: a thread that ends anywhere stops nobody, and after an adoption no slot is lost. A
 * chunk that the dead thread had taken out of the queue and not yet marked still says queued; an
 * adoption tells it from the chunks that really are queued by giving those a new epoch.
 * SLOT-POOL-6: who takes a chunk follows no link inside its slots (slot-chunks.ts).
 *
 * Threads: one `SlotPoolThread` per thread index, used by that thread only. Holder words may be
 * read by anybody; another thread's words may change under the reader.
 */
import assert from 'node:assert/strict';
import { MemoryError, requireWords } from './errors.js';
import { createIndexQueue, indexQueueCapacity, indexQueueWords } from './index-queue.js';
import { holderOf, putChunk, QUEUED, queuedMark, takeChunk, useNewSlots } from './slot-chunks.js';
import type { PoolMemory } from './slot-chunks.js';
import { SLOT_CHUNK, SlotList } from './slot-list.js';
import type { SlotPoolPlaces } from './slot-list.js';

/** Most slots of one pool: a slot number has 24 bits. */
export const SLOT_COUNT_MAX: number = 2 ** 24 - 1;

/** Most chunks that a thread keeps. */
export const SLOT_KEEP_MAX = 64;

/** Most threads of one pool. */
export const SLOT_THREADS_MAX: number = 2 ** 12;

const LINE_WORDS = 16;
/** One count for each thread, of its entries to and exits from the shared words. */
const PASS_WORDS = SLOT_THREADS_MAX;

/**
 * Where a pool lies. Slots are numbered 1 … count; slot n is at word `slots` + n × `strideWords`.
 */
export interface SlotPoolLayout {
  readonly count: number;
  /** Word of slot 0, which exists as space and is never used. */
  readonly slots: number;
  readonly strideWords: number;
  /** Index, inside a slot, of the word that links free slots. */
  readonly linkWord: number;
  /**
   * First of `slotPoolWords(count)` words for the chunk queue and the holder table, a multiple of
   * 16.
   */
  readonly control: number;
  /**
   * Full chunks that a thread keeps beside its list, so that one whose messages come in bursts does
   * not exchange them. @default 1
   */
  readonly keep?: number;
  /**
   * Index, inside a slot, of 64 words that a free slot has no use for (SLOT-POOL-6). The first is
   * zeroed when a chunk comes from another thread, which fetches its cache line. @default none
   */
  readonly rosterWord?: number;
  /**
   * Index, inside a slot, of its holder word, which only the pool writes. For slots that go from
   * core to core: a line of the table is written by all who have one of its 16. @default none
   */
  readonly holderWord?: number;
}

const { slotMask: SLOT_MASK, one: ONE, chunk: CHUNK_BITS } = SlotList;
const TAKEN = 2 ** 16;

/** One thread's end of a pool. */
export interface SlotPoolThread {
  readonly places: SlotPoolPlaces;
  /** Fills this thread's list if it is empty. Returns `places.list[0]`: 0 if no slot is free. */
  stock(): number;
  /** A slot, now held by this thread, or 0 if there is none. */
  take(): number;
  /** Gives back a slot that this thread holds. @throws AssertionError if it is free already. */
  give(slot: number): void;
  /** Hands all free slots of this thread to the others. */
  flush(): void;
  /**
   * Adopting a dead thread's slots takes three calls, of one adopter at a time, which may be the
   * dead thread's successor. After each of the first two, the adopter waits until every living
   * thread has left the exchange that it was in (`SlotPool.passes`). `openAdoption` begins a new
   * epoch.
   */
  openAdoption(): void;
  /** Moves every queued chunk into the new epoch. */
  recirculate(): void;
  /**
   * Frees the dead thread's free slots, and passes each slot that it had taken to `inHand`, which
   * gives it back or keeps it: it is then held by this thread. Returns the number of both. In a
   * successor `inHand` does not take a slot once it has given one that is still to be passed.
   * @throws AssertionError in a successor that has taken or given a slot: it is not told from the
   *   dead one's
   */
  adopt(dead: number, inHand: (slot: number) => void): number;
}

/** A pool, seen from any thread. */
export interface SlotPool {
  readonly count: number;
  /**
   * This thread's end. At most one for each index at a time.
   * @param list a zeroed word of the thread's own, which becomes `places.list`
   */
  thread(index: number, list?: Int32Array): SlotPoolThread;
  /** Records that `slot`, which the caller holds, is now held by another thread. */
  transfer(slot: number, thread: number): void;
  /** The thread that has a slot in use or on its list, or −1 if the slot is queued or unused. */
  holder(slot: number): number;
  /** True if the slot is in use. */
  isTaken(slot: number): boolean;
  /** Slots that were never used. */
  unused(): number;
  /**
   * Rises when a thread begins or ends an exchange with the others: odd = it is in one. The next
   * end for a dead thread's index begins with an even one.
   */
  passes(thread: number): number;
}

/** Words of control memory that a pool of `count` slots needs. @throws as `createSlotPool` */
export function slotPoolWords(count: number): number {
  if (!Number.isSafeInteger(count) || count < 1) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `a slot pool's count is ${count}, must be an integer from 1`);
  }
  if (count > SLOT_COUNT_MAX) {
    throw new MemoryError('MEMORY_LIMIT',
      `a slot pool's count is ${count}, the limit is ${SLOT_COUNT_MAX}`);
  }
  const queue = indexQueueWords(indexQueueCapacity(count + 1));
  return LINE_WORDS + PASS_WORDS + queue + 2 * tableWords(count);
}

/** Of a table with a word for each slot. */
function tableWords(count: number): number {
  return Math.ceil((count + 1) / LINE_WORDS) * LINE_WORDS;
}

/** Words that lie on each other would have a slot handed out twice (SLOT-POOL-1). */
function checkPlaces(layout: SlotPoolLayout, controlEnd: number, slotsEnd: number): void {
  const { control, slots, strideWords, linkWord, holderWord, rosterWord } = layout;
  const fits = (word: number, count = 1): boolean =>
    Number.isInteger(word) && word >= 0 && word + count <= strideWords;
  if (!Number.isSafeInteger(strideWords) || !fits(linkWord)
    || (holderWord !== undefined && (!fits(holderWord) || holderWord === linkWord))
    || (rosterWord !== undefined && !fits(rosterWord, SLOT_CHUNK))) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `a slot of ${strideWords} words with its link at ${linkWord}, holder at ${holderWord} and `
      + `roster at ${rosterWord}; each has its own place inside the slot`);
  }
  const first = slots + strideWords;
  const areWords = [control, first].every((word) => Number.isSafeInteger(word) && word >= 0);
  if (areWords && (controlEnd <= first || slotsEnd <= control)) return;
  throw new MemoryError('MEMORY_OPTION_INVALID',
    `a slot pool's control at words ${control} to ${controlEnd} and slots at ${first} to `
    + `${slotsEnd}; both begin at an integer from 0 and do not overlap`);
}

/**
 * A pool over zeroed words (a zeroed pool has all its slots free and untouched).
 * @throws MemoryError MEMORY_LIMIT for more slots than SLOT_COUNT_MAX or than the words hold,
 * MEMORY_OPTION_INVALID for none, and for places that are not possible.
 */
export function createSlotPool(words: Int32Array, layout: SlotPoolLayout): SlotPool {
  const { count, control, holderWord } = layout;
  const controlEnd = control + slotPoolWords(count);
  const keep = layout.keep ?? 1;
  if (!Number.isInteger(keep) || keep < 1 || keep > SLOT_KEEP_MAX) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `a slot pool's keep is ${keep}, must be an integer from 1 to ${SLOT_KEEP_MAX}`);
  }
  const slotsEnd = layout.slots + (count + 1) * layout.strideWords;
  checkPlaces(layout, controlEnd, slotsEnd);
  requireWords('a slot pool', words, Math.max(controlEnd, slotsEnd));
  const capacity = indexQueueCapacity(count + 1);
  const queueEnd = control + LINE_WORDS + PASS_WORDS + indexQueueWords(capacity);
  const shared: PoolMemory = {
    words, count, keep,
    link: layout.slots + layout.linkWord,
    roster: layout.rosterWord === undefined ? 0 : layout.slots + layout.rosterWord,
    stride: layout.strideWords,
    used: control,
    epoch: control + 1,
    passes: control + LINE_WORDS,
    chunks: createIndexQueue(words, { word: control + LINE_WORDS + PASS_WORDS, capacity }),
    queuedLinks: queueEnd,
    holders: holderWord === undefined ? queueEnd + tableWords(count) : layout.slots + holderWord,
    holderStride: holderWord === undefined ? 1 : layout.strideWords,
  };
  return Object.freeze({
    count,
    thread(index: number, list: Int32Array = new Int32Array(new ArrayBuffer(4))): SlotPoolThread {
      requireThread(index);
      return new ThreadEnd(shared, index, list);
    },
    transfer(slot: number, thread: number): void {
      words[holderOf(shared, slot)] = TAKEN | (thread + 1);
    },
    holder(slot: number): number {
      const holder = words[holderOf(shared, slot)];
      return (holder & QUEUED) === 0 ? (holder & ~TAKEN) - 1 : -1;
    },
    isTaken(slot: number): boolean {
      return (words[holderOf(shared, slot)] & TAKEN) !== 0;
    },
    unused(): number {
      return count - Atomics.load(words, shared.used);
    },
    passes(thread: number): number {
      return Atomics.load(words, shared.passes + thread);
    },
  });
}

/** @throws MemoryError MEMORY_LIMIT for what is no thread's index */
export function requireThread(index: number): void {
  if (Number.isSafeInteger(index) && index >= 0 && index < SLOT_THREADS_MAX) return;
  throw new MemoryError('MEMORY_LIMIT',
    `thread index ${index} of a slot pool, the limit is ${SLOT_THREADS_MAX - 1}`);
}

/** A class, because its fields are read twice as fast as the variables of a closure (Node 20). */
class ThreadEnd implements SlotPoolThread {
  private readonly words: Int32Array;
  private readonly link: number;
  private readonly stride: number;
  private readonly free: number;
  private readonly taken: number;
  private readonly pass: number;
  private readonly memory: PoolMemory;
  /** The free slots. */
  private readonly list: Int32Array;
  readonly places: SlotPoolPlaces;
  /** Full chunks kept back, so that a thread at the edge does not exchange at every operation. */
  private readonly kept: number[] = [];
  private usedAtOpen: number;
  private hasRefilled = false;

  constructor(memory: PoolMemory, index: number, list: Int32Array) {
    this.list = list;
    this.words = memory.words;
    this.link = memory.link;
    this.stride = memory.stride;
    this.free = index + 1;
    this.taken = TAKEN | (index + 1);
    this.pass = memory.passes + index;
    this.memory = memory;
    this.places = Object.freeze({ list, taken: this.taken, free: this.free });
    this.usedAtOpen = 0;
    if ((Atomics.load(memory.words, this.pass) & 1) !== 0) this.passed();
  }

  stock(): number {
    return (this.list[0] ||= this.refill());
  }

  take(): number {
    let list = this.list[0];
    if (list === 0) {
      list = this.refill();
      if (list === 0) return 0;
    }
    const words = this.words;
    const slot = list & SLOT_MASK;
    this.list[0] = words[this.link + slot * this.stride];
    words[holderOf(this.memory, slot)] = this.taken;
    return slot;
  }

  give(slot: number): void {
    const words = this.words;
    if ((words[holderOf(this.memory, slot)] & TAKEN) === 0)
      assert.fail(`slot ${slot} is free already`);
    this.giveFree(slot);
  }

  flush(): void {
    this.passed();
    for (const chunk of this.kept.splice(0)) putChunk(this.memory, chunk);
    if (this.list[0] !== 0) putChunk(this.memory, this.list[0]);
    this.list[0] = 0;
    this.passed();
  }

  openAdoption(): void {
    this.usedAtOpen = Atomics.load(this.words, this.memory.used);
    Atomics.add(this.words, this.memory.epoch, 1);
  }

  recirculate(): void {
    const memory = this.memory;
    // One more than the count, which a broken-off put may leave one short. First in, first out:
    // after so many takes by anybody, no chunk is left that was queued before.
    for (let turns = memory.chunks.count() + 1; turns > 0; turns--) {
      const chunk = takeChunk(memory, this.free);
      if (chunk === 0) return;
      putChunk(memory, chunk);
    }
  }

  adopt(dead: number, inHand: (slot: number) => void): number {
    requireThread(dead);
    const words = this.words;
    const isUnused = !this.hasRefilled && this.list[0] === 0;
    assert(isUnused || dead + 1 !== this.free, 'a successor adopts before it takes or gives');
    const present = queuedMark(this.memory);
    const taken = TAKEN | (dead + 1);
    const held: number[] = [];
    let found = 0;
    for (let slot = 1; slot <= this.usedAtOpen; slot++) {
      const holder = words[holderOf(this.memory, slot)];
      if (holder === taken) held.push(slot);
      if (holder !== dead + 1 && !isLost(holder, present)) continue;
      this.giveFree(slot);
      found += 1;
    }
    // After the walk: what `inHand` takes or gives in a successor looks like the dead one's.
    for (const slot of held) {
      if (words[holderOf(this.memory, slot)] !== taken) continue;
      // A successor's is right as it is, and who was sent the slot may be giving it back.
      if (taken !== this.taken) words[holderOf(this.memory, slot)] = this.taken;
      inHand(slot);
      found += 1;
    }
    return found;
  }

  private giveFree(slot: number): void {
    const words = this.words;
    let list = this.list[0];
    if (list >= CHUNK_BITS) {
      if (this.kept.length === this.memory.keep) this.share(list);
      else this.kept.push(list);
      list = 0;
    }
    words[this.link + slot * this.stride] = list;
    words[holderOf(this.memory, slot)] = this.free;
    this.list[0] = slot | ((list & ~SLOT_MASK) + ONE);
  }

  /** Gives the newest chunk to the others, so that few slots go round, and few lines of tables. */
  private share(list: number): void {
    this.passed();
    putChunk(this.memory, list);
    this.passed();
  }

  private refill(): number {
    const kept = this.kept.pop();
    if (kept !== undefined) return kept;
    this.hasRefilled = true;
    this.passed();
    const chunk = takeChunk(this.memory, this.free);
    const list = chunk === 0 ? useNewSlots(this.memory, this.free) : chunk;
    this.passed();
    return list;
  }

  /** Counts the begin or the end of an exchange. */
  private passed(): void {
    Atomics.add(this.words, this.pass, 1);
  }
}

/** A slot that says neither whose it is nor that it is queued: it was in the hands of the dead. */
function isLost(holder: number, present: number): boolean {
  // 0: counted as used and not yet marked. The living were past both states at the quiescent
  // points.
  return holder === 0 || ((holder & QUEUED) !== 0 && holder !== present);
}
