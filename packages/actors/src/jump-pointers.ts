/**
 * Prefetching for stacks of mail (Luk and Mowry, "Compiler-based prefetching for recursive data
 * structures", ASPLOS 1996). Each slot of a stack is in the cache of its sender's core, and by
 * their links alone they would come one after the other. So a tell also names the slot that its
 * thread sent JUMP messages before, and that many come at once.
 *
 * JUMP-1: a jump pointer is a hint. Its slot may be anybody's by now: what is read there decides
 *   nothing.
 */
import { MessageSlot } from './layouts.js';

/** About the loads that a core has under way at once. A power of two. */
export const JUMP = 8;
const MASK = JUMP - 1;
const SLOT_WORDS = MessageSlot.size / 4;
const PAYLOAD = MessageSlot.offset.inline / 4;
const { askThread: ASK_THREAD, askTicket: POINTER, next: NEXT } = MessageSlot.plain;

/** One thread's end. */
export class JumpPointers {
  private readonly words: Int32Array;
  private readonly slotBase: number;
  /** A ring of the last slots sent, and of their actors. */
  private readonly slots = new Int32Array(new ArrayBuffer(4 * JUMP));
  private readonly actors = new Int32Array(new ArrayBuffer(4 * JUMP));
  private oldest = 0;
  /** What was read ahead, kept so that no compiler drops the loads. */
  fetched = 0;

  constructor(words: Int32Array, slotBase: number) {
    this.words = words;
    this.slotBase = slotBase;
  }

  /**
   * The jump pointer of a slot that goes to another thread's actor. 0 in place of another actor's
   * slot, which a look would take from the core that needs it.
   */
  next(low: number, slot: number): number {
    const at = this.oldest & MASK;
    const pointer = this.actors[at] === low ? this.slots[at] : 0;
    this.slots[at] = slot;
    this.actors[at] = low;
    this.oldest = at + 1;
    return pointer;
  }

  /** Brings the headers and the first bytes of a stack that was taken into this core's cache. */
  prefetch(newest: number): void {
    const { words, slotBase } = this;
    let fetched = 0;
    for (let slot = newest; slot !== 0;) {
      const at = slotBase + slot * SLOT_WORDS;
      fetched ^= words[at + PAYLOAD];
      const pointer = words[at + POINTER];
      if (pointer !== 0 && words[at + ASK_THREAD] === 0)
        fetched ^= words[slotBase + pointer * SLOT_WORDS];
      slot = words[at + NEXT];
    }
    this.fetched = fetched & 1;
  }
}
