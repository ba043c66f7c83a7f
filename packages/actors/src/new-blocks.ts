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
import { generationOfId, idHigh, idLow } from './actor-id.js';
import { ActorBlock } from './layouts.js';
import { ACTOR_HEAP_SIZE } from './limits.js';
import { freshSignals } from './notices.js';
import { Phase, Signal } from './phases.js';
import type { IdWords } from './spawn.js';
import type { ActorThread } from './thread.js';
import type { Placement } from './worker-threads.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each spawn.
const {
  activation: ACTIVATION,
  argsBlock: ARGS_BLOCK,
  argsBytes: ARGS_BYTES,
  behaviour: BEHAVIOUR,
  epoch: EPOCH,
  heapBlock: HEAP_BLOCK,
  heapWord: HEAP_WORD,
  instance: INSTANCE,
  isNew: IS_NEW,
  isPinned: IS_PINNED,
  parent: PARENT,
  restartType: RESTART_TYPE,
  scheduled: SCHEDULED,
} = ActorBlock.plain;
const {
  exitReason: EXIT_REASON,
  idHigh: ID_HIGH,
  idLow: ID_LOW,
  incarnation: INCARNATION,
  owner: OWNER,
  phase: PHASE,
  signals: SIGNALS,
} = ActorBlock.word;

/** One thread's end. Closures, so that the memory is a constant of their code. */
export interface NewBlocks {
  /**
   * The index of a block for an actor without a supervisor and arguments, with room for its state.
   * @throws ActorsError ACTORS_ACTORS_EXHAUSTED, ACTORS_HEAP_EXHAUSTED
   */
  reserve(behaviour: number, stateBytes: number): number;
  /** Gives back what `reserve` took. */
  cancel(actor: number): void;
  /** SPAWN-1. @param starts its owner has to start it; else it runs at its first message */
  publish(actor: number, placement: Placement, starts: boolean): IdWords;
}

/** See the file's header. */
export function createNewBlocks({ words, mail, memory, heap, relations }: ActorThread): NewBlocks {
  const { blocks, notices, thread } = mail;
  function cancel(actor: number): void {
    const block = blocks + actor * BLOCK_WORDS;
    const heapBlock = words[block + HEAP_BLOCK];
    words[block + HEAP_BLOCK] = 0;
    if (heapBlock !== 0) heap.free(heapBlock);
    const generation = generationOfId(words[block + ID_LOW], words[block + ID_HIGH]);
    memory.indices.give(thread, actor, generation);
  }
  function reserve(behaviour: number, stateBytes: number): number {
    const actor = memory.indices.take(thread);
    const block = blocks + actor * BLOCK_WORDS;
    words[block + HEAP_BLOCK] = 0;
    words[block + HEAP_WORD] = memory.heapWordOf(actor);
    if (stateBytes > ACTOR_HEAP_SIZE) {
      try {
        words[block + HEAP_BLOCK] = heap.allocate(stateBytes);
      } catch (error) {
        cancel(actor);
        throw error;
      }
      words[block + HEAP_WORD] = heap.word(words[block + HEAP_BLOCK]);
    }
    words[block + BEHAVIOUR] = behaviour;
    words[block + ARGS_BLOCK] = 0;
    words[block + ARGS_BYTES] = 0;
    words[block + INSTANCE] = 0;
    words[block + ACTIVATION] = 0;
    words[block + EPOCH] = 0;
    words[block + RESTART_TYPE] = 0;
    words[block + PARENT] = 0;
    return actor;
  }
  function publish(actor: number, placement: Placement, starts: boolean): IdWords {
    const block = blocks + actor * BLOCK_WORDS;
    const isFresh = words[block + ID_LOW] === 0;
    const low = isFresh ? idLow(actor, 0) : words[block + ID_LOW];
    const high = words[block + ID_HIGH] || idHigh(0, memory.node);
    words[block + SCHEDULED] = starts ? 1 : 0;
    words[block + IS_PINNED] = placement.isPinned ? 1 : 0;
    words[block + IS_NEW] = 1;
    words[block + INCARNATION] = starts ? 0 : 1;
    words[block + EXIT_REASON] = 0;
    words[block + SIGNALS] = freshSignals(low, high) | (starts ? Signal.start : 0);
    words[block + ID_LOW] = low;
    words[block + ID_HIGH] = high;
    words[block + PHASE] = starts ? Phase.starting : Phase.running;
    mail.reopen(block);
    relations.reopen(actor);
    if (isFresh && !starts) {
      mail.atomics.store(block + OWNER, placement.thread);
      return { low, high };
    }
    notices.enter(actor);
    mail.atomics.store(block + OWNER, placement.thread);
    notices.announce(actor, starts);
    notices.leave();
    return { low, high };
  }
  return { reserve, cancel, publish };
}
