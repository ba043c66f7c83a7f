/**
 * The heap's room for answers to other nodes (decision 0079). A large one has its block until it
 * has arrived, and handlers may answer faster than a link carries. They cannot wait for room.
 *
 * ANSWER-ROOM-1: an answer that finds none fails its ask, and not its handler: else a node could
 *   crash the actors of another by asking too much.
 * ANSWER-ROOM-2: large ones leave free a sixteenth of what those on their way have, for all else
 *   that the node sends. So a heap that others have filled is theirs to the last block.
 * ANSWER-ROOM-3: a thread may sleep while its answers arrive, and would keep their room
 *   (SLEEPER-1). All are woken whenever those on their way fall by another eighth of the heap.
 */
import { BLOCK_BYTES_MAX } from '@ganglion/memory';
import { SystemBlock } from './layouts.js';
import type { ActorThread } from './thread.js';

/** From this size on a copy costs more than what an attachment brings with it. */
export const ATTACHED_BYTES_MIN = 16_384;
const SEGMENT_KIB = BLOCK_BYTES_MAX / 1_024;
const SPARED_SHARE = 16;
const WAKING_SHARE = 8;

/**
 * Copies an answer into a new block; 0 if it gets none.
 * @throws ActorsError ACTORS_HEAP_EXHAUSTED for more than any block has
 */
export function storeAnswer(thread: ActorThread, encoded: Uint8Array): number {
  const { heap, memory, words } = thread;
  const { length } = encoded;
  if (length > BLOCK_BYTES_MAX) return heap.store(encoded);
  // First, for it takes in what has come back.
  const block = heap.tryAllocate(length);
  if (block === 0) return 0;
  const leavingKiB = length < ATTACHED_BYTES_MIN ? 0 : Atomics.load(words, leavingWord(thread));
  if (memory.blocks.hasFreeSegments(Math.floor(leavingKiB / SEGMENT_KIB / SPARED_SHARE))) {
    heap.fill(block, encoded);
    return block;
  }
  heap.free(block);
  return 0;
}

/** An answer begins its way out of its block. */
export function countLeaving(thread: ActorThread, answer: Uint8Array): void {
  Atomics.add(thread.words, leavingWord(thread), answer.length >>> 10);
}

/** Its block has been freed. */
export function countArrived(thread: ActorThread, answer: Uint8Array): void {
  const kiB = answer.length >>> 10;
  const before = Atomics.sub(thread.words, leavingWord(thread), kiB);
  const step = thread.memory.sizes.heapMiB * SEGMENT_KIB / WAKING_SHARE;
  if (before % step < kiB) thread.mail.notices.wakeAll();
}

function leavingWord({ memory }: ActorThread): number {
  return memory.region.plan.sections.system.word + SystemBlock.word.answersKiB;
}
