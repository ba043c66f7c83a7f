/**
 * The word `ready` of an actor: 0, MARKED, or who pushes the actor onto whose ready stack. An actor
 * may move while it is in a stack, and a pusher may have a successor, so neither the owner nor the
 * index of a thread would say after a death whether the push is lost (NOTICE-2).
 */

/** Ready, and in no stack: it had no owner. */
export const MARKED = 1;

/** Bits of a thread's index. The lowest are the stack's, which is no thread below 2. */
const THREAD_BITS = 11;
const LIVES_MASK = 2 ** (31 - 2 * THREAD_BITS) - 1;
const STACK_MASK = 2 ** THREAD_BITS - 1;

/** A mark is this plus the thread of the stack. @param lives threads that had the index before */
export function pusherOf(thread: number, lives: number): number {
  return (((lives & LIVES_MASK) << THREAD_BITS) | thread) << THREAD_BITS;
}

/** True for a mark that this pusher made. */
export function isPushedBy(mark: number, pusher: number): boolean {
  return (mark & ~STACK_MASK) === pusher;
}

/** True for the mark of an actor that is, or was to be, in this worker's stack. */
export function isPushedTo(mark: number, thread: number): boolean {
  return (mark & STACK_MASK) === thread;
}
