/**
 * The block of a new actor, from its reservation until everybody can see it.
 *
 * SPAWN-1: from its taking until its `owner` is stored a block is its spawner's alone: its actor's
 *   id was never seen, its owner is none, and a signal to the actor before it has another
 *   generation. So the spawner writes plainly, the start signal too, and the one atomic store of
 *   `owner` publishes all. A spawner that dies before that leaves a block without an owner that
 *   nobody can name.
 * SPAWN-2: who pushed mail to the actor before it in its block, and marked that when the block had
 *   no owner, left the mark. The spawner looks for it after the store of `owner`, as the marker
 *   looks at `owner` after its mark: so one of the two forwards it (NOTICE-1).
 */
import { generationOfId, idHigh } from './actor-id.js';
import { ActorBlock } from './layouts.js';
import { ACTOR_HEAP_SIZE } from './limits.js';
import type { Mailboxes } from './mailbox.js';
import type { SystemMemory, ThreadHeap } from './memory.js';
import { PrivateBlock } from './private-block.js';
import type { IdWords } from './spawn.js';
import type { Placement } from './worker-threads.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each spawn.
const { heapBlock: HEAP_BLOCK, heapWord: HEAP_WORD } = ActorBlock.plain;
const { idHigh: ID_HIGH, idLow: ID_LOW } = ActorBlock.word;
const { newHigh: NEW_HIGH, newLow: NEW_LOW } = PrivateBlock.plain;

/** One thread's end. What is written to a block is in generated/blocks.ts. */
export class NewBlocks {
  private readonly mail: Mailboxes;
  private readonly memory: SystemMemory;
  private readonly heap: ThreadHeap;

  constructor(mail: Mailboxes, memory: SystemMemory, heap: ThreadHeap) {
    this.mail = mail;
    this.memory = memory;
    this.heap = heap;
  }

  /**
   * The index of a block for an actor without a supervisor and arguments, with room for its state.
   * @throws ActorsError ACTORS_ACTORS_EXHAUSTED, ACTORS_HEAP_EXHAUSTED
   */
  reserve(behaviour: number, stateBytes: number): number {
    const { mail: { words, blocks, posts, thread }, memory: { indices }, heap } = this;
    const actor = indices.take(thread);
    posts.prepare(actor, behaviour);
    if (stateBytes <= ACTOR_HEAP_SIZE) return actor;
    const block = blocks + actor * BLOCK_WORDS;
    try {
      words[block + HEAP_BLOCK] = heap.allocate(stateBytes);
    } catch (error) {
      indices.give(thread, actor, generationOfId(words[block + ID_LOW], words[block + ID_HIGH]));
      throw error;
    }
    words[block + HEAP_WORD] = heap.word(words[block + HEAP_BLOCK]);
    return actor;
  }

  /** Gives a reserved block the id that `publish` would. */
  identify(actor: number): IdWords {
    const { words, blocks, node } = this.mail;
    const block = blocks + actor * BLOCK_WORDS;
    words[block + ID_LOW] |= actor;
    words[block + ID_HIGH] ||= idHigh(0, node);
    return { low: words[block + ID_LOW], high: words[block + ID_HIGH] };
  }

  /** SPAWN-1. @param starts its owner has to start it; else it runs at its first message */
  publish(actor: number, { thread, isPinned }: Placement, starts: boolean): IdWords {
    const { own, posts } = this.mail;
    if (posts.publish(actor, thread, Number(isPinned), Number(starts)) === 1)
      this.announce(actor, starts);
    return { low: own[NEW_LOW], high: own[NEW_HIGH] };
  }

  /** SPAWN-2: goes on where a routine has published an actor and returned 1. */
  announce(actor: number, starts: boolean): void {
    this.mail.notices.announce(actor, starts);
    this.mail.notices.leave();
  }
}
