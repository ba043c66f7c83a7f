/**
 * The epoch of a lease, a safe integer above 0, as two words.
 *
 * EPOCH-1: the low word is 0 only without an epoch, so that a turn asks no more than that. It has
 *   the low 31 bits, and is negative if there are others: only then is the high word used.
 */
import { indexOfId } from './actor-id.js';
import { ActorBlock } from './layouts.js';
import type { ActorThread } from './thread.js';

const { epoch: EPOCH } = ActorBlock.plain;
const LOW_END = 2 ** 31;

/** An epoch's two words. */
export function splitEpoch(epoch: number): readonly [low: number, high: number] {
  const high = Math.floor(epoch / LOW_END);
  return [high === 0 ? epoch : (epoch % LOW_END) - LOW_END, high];
}

/** The epoch of two words. */
export function joinEpoch(low: number, high: number): number {
  return low < 0 ? high * LOW_END + (low + LOW_END) : low;
}

/** Of the actor or supervisor whose id has this low word; 0 if it runs under no lease. */
export function epochOf(thread: ActorThread, id: number): number {
  const { words } = thread;
  return joinEpoch(words[thread.blockOf(id) + EPOCH], words[highOf(thread, id)]);
}

/** Before its block is published. */
export function setEpoch(thread: ActorThread, id: number, epoch: number): void {
  const [low, high] = splitEpoch(epoch);
  thread.words[thread.blockOf(id) + EPOCH] = low;
  if (low < 0) thread.words[highOf(thread, id)] = high;
}

function highOf({ memory }: ActorThread, id: number): number {
  return memory.region.plan.sections.epochHighs.word + indexOfId(id);
}
