/**
 * The heap's room for answers to other nodes (decision 0079). Each has its block until the control
 * thread has copied it, or until it has arrived. Handlers may answer faster than that, and cannot
 * wait for room.
 *
 * ANSWER-ROOM-1: an answer that finds none fails its ask, and not its handler: else a node could
 *   crash the actors of another by asking too much.
 * ANSWER-ROOM-2: answers leave free a part of what their blocks have together, in whole segments,
 *   for all else that the node sends. So a heap that others have filled is theirs to the last
 *   block. Small ones leave less, and get through beside large ones.
 * ANSWER-ROOM-3: a thread may sleep while its blocks are freed, and would keep their room
 *   (SLEEPER-1). All are woken when an answer finds none, and for each eighth of the heap that
 *   answers give back but the last.
 * ANSWER-ROOM-4: who writes an answer counts it, for the control thread may be far behind. A worker
 *   that dies just then leaves that one counted for good.
 */
import { BLOCK_BYTES_MAX, BLOCK_BYTES_MIN } from '@ganglion/memory';
import { SystemBlock } from './layouts.js';
import { blockBytes } from './memory.js';
import type { ActorThread } from './thread.js';

/** From this size on a copy costs more than what an attachment brings with it. */
export const ATTACHED_BYTES_MIN = 16_384;
/** The count is in granules, the smallest blocks. */
const SEGMENT_GRANULES = BLOCK_BYTES_MAX / BLOCK_BYTES_MIN;
const SPARED_PART = Object.freeze({ large: 1 / 16, small: 1 / 32 });
const WAKING_PART = 1 / 8;

/**
 * Copies an answer into a new block; 0 if it gets none.
 * @throws ActorsError ACTORS_HEAP_EXHAUSTED for more than any block has
 */
export function storeAnswer(thread: ActorThread, encoded: Uint8Array): number {
  const { heap, mail } = thread;
  const { length } = encoded;
  if (length > BLOCK_BYTES_MAX) return heap.store(encoded);
  // First, for it takes in what has come back.
  const block = heap.tryAllocate(length);
  if (block !== 0 && heap.hasFreeSegments(sparedSegments(thread, length))) {
    heap.fill(block, encoded);
    return block;
  }
  if (block !== 0) heap.free(block);
  mail.notices.wakeAll();
  return 0;
}

/** An answer of so many bytes has a block, and goes to the control thread. */
export function countAnswer(thread: ActorThread, bytes: number): void {
  Atomics.add(thread.words, countWord(thread), blockBytes(bytes) / BLOCK_BYTES_MIN);
}

/** It has that block no more. */
export function uncountAnswer(thread: ActorThread, bytes: number): void {
  const granules = blockBytes(bytes) / BLOCK_BYTES_MIN;
  const before = Atomics.sub(thread.words, countWord(thread), granules);
  const step = thread.memory.sizes.heapMiB * SEGMENT_GRANULES * WAKING_PART;
  if (before % step < granules) thread.mail.notices.wakeAll();
}

function sparedSegments(thread: ActorThread, bytes: number): number {
  const part = bytes < ATTACHED_BYTES_MIN ? SPARED_PART.small : SPARED_PART.large;
  return Math.round(part * Atomics.load(thread.words, countWord(thread)) / SEGMENT_GRANULES);
}

function countWord({ memory }: ActorThread): number {
  return memory.region.plan.sections.system.word + SystemBlock.word.answerGranules;
}
