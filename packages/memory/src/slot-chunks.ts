/**
 * Chunks of free slots on their way between threads: the shared steps of a slot pool, whose rules
 * slot-pool.ts states.
 *
 * SLOT-POOL-6: who takes a chunk follows no link inside its slots, whose cache lines would come
 * from the other thread one after the other. The links of a queued chunk are in a table as well; or
 * in a row in its first slot, the roster, where the layout has one: the table's lines are shared
 * with other chunks as soon as slots have mixed.
 */
import { INDEX_NONE } from './index-queue.js';
import type { IndexQueue } from './index-queue.js';
import { SLOT_CHUNK, SlotList } from './slot-list.js';

/** Bit of the holder word of a queued slot. */
export const QUEUED: number = 2 ** 17;
const EPOCHS = 2 ** 12;
const { slotMask: SLOT_MASK, one: ONE } = SlotList;

/** Where a pool lies, in words. */
export interface PoolMemory {
  readonly words: Int32Array;
  readonly count: number;
  readonly keep: number;
  readonly link: number;
  /** As `link`, of the first word of a roster; 0 if slots have none. */
  readonly roster: number;
  readonly stride: number;
  /** Word that counts the slots ever used: 1 … used. */
  readonly used: number;
  /** Word that counts adoptions. */
  readonly epoch: number;
  /** First of the words that count each thread's passes. */
  readonly passes: number;
  readonly chunks: IndexQueue;
  /** First word of the table of queued slots' links (SLOT-POOL-6). */
  readonly queuedLinks: number;
  /** The holder word of slot 0, and the words from one slot's to the next. */
  readonly holders: number;
  readonly holderStride: number;
}

/** Where a slot's holder word is. */
export function holderOf({ holders, holderStride }: PoolMemory, slot: number): number {
  return holders + slot * holderStride;
}

/** The holder word of the slots that are queued in this epoch. */
export function queuedMark({ words, epoch }: PoolMemory): number {
  return QUEUED * (1 + 2 * (Atomics.load(words, epoch) & (EPOCHS - 1)));
}

/** Where the link of a queued `slot` is, which has this position in the chunk of `first`. */
function queuedLink(memory: PoolMemory, first: number, position: number, slot: number): number {
  const { roster, stride, queuedLinks } = memory;
  return roster === 0 ? queuedLinks + slot : roster + first * stride + position;
}

/** Takes a chunk out of the queue and makes its slots this holder's; 0 if none is queued. */
export function takeChunk(memory: PoolMemory, holder: number): number {
  const { words, chunks, link, stride, roster } = memory;
  const first = chunks.take();
  if (first === INDEX_NONE) return 0;
  const list = first | ((words[queuedLink(memory, first, 0, first)] & ~SLOT_MASK) + ONE);
  for (let rest = list, position = 0; rest !== 0; position++) {
    const slot = rest & SLOT_MASK;
    rest = words[queuedLink(memory, first, position, slot)];
    words[link + slot * stride] = rest;
    if (roster !== 0) words[roster + slot * stride] = 0;
    words[holderOf(memory, slot)] = holder;
  }
  return list;
}

/** Marks the slots of a list as queued and queues it. */
export function putChunk(memory: PoolMemory, list: number): void {
  const { words, link, stride } = memory;
  const queued = queuedMark(memory);
  const first = list & SLOT_MASK;
  for (let rest = list, position = 0; rest !== 0; position++) {
    const slot = rest & SLOT_MASK;
    rest = words[link + slot * stride];
    words[queuedLink(memory, first, position, slot)] = rest;
    words[holderOf(memory, slot)] = queued;
  }
  memory.chunks.put(first);
}

/** Makes a list of up to 64 slots that nobody used before; 0 if there are none. */
export function useNewSlots(memory: PoolMemory, holder: number): number {
  const { words, count, used, link, stride } = memory;
  for (;;) {
    const first = Atomics.load(words, used);
    const last = Math.min(count, first + SLOT_CHUNK);
    if (first === last) return 0;
    if (Atomics.compareExchange(words, used, first, last) !== first) continue;
    let list = 0;
    for (let slot = last; slot > first; slot--) {
      words[link + slot * stride] = list;
      words[holderOf(memory, slot)] = holder;
      list = slot | ((list & ~SLOT_MASK) + ONE);
    }
    return list;
  }
}
