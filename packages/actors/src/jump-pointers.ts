/**
 * Prefetching for stacks of mail (Luk and Mowry, "Compiler-based prefetching for recursive data
 * structures", ASPLOS 1996). Each slot of a stack is in the cache of its sender's core, and by
 * their links alone they would come one after the other. So a tell also names the slot that its
 * thread sent JUMP messages before, and that many come at once.
 *
 * JUMP-1: a jump pointer is a hint. Its slot may be anybody's by now: what is read there decides
 *   nothing.
 */
import { JUMP, PrivateBlock } from './private-block.js';

const OLDEST = PrivateBlock.plain.jumpOldest;
const SLOTS = PrivateBlock.offset.jumpSlots / 4;
const ACTORS = PrivateBlock.offset.jumpActors / 4;

/** A sender's end. The receiver's is `appendStack` of generated/lists.ts. */
export class JumpPointers {
  private readonly own: Int32Array;

  /** @param own the thread's private block */
  constructor(own: Int32Array) {
    this.own = own;
  }

  /**
   * The jump pointer of a slot that goes to another thread's actor. 0 in place of another actor's
   * slot, which a look would take from the core that needs it.
   */
  next(low: number, slot: number): number {
    const { own } = this;
    const at = own[OLDEST];
    const pointer = own[ACTORS + at] === low ? own[SLOTS + at] : 0;
    own[SLOTS + at] = slot;
    own[ACTORS + at] = low;
    own[OLDEST] = (at + 1) & (JUMP - 1);
    return pointer;
  }
}
