/**
 * The end of an actor for good: its id, names, relations and mail, and the return of its block.
 * Runs on its owner's thread. What comes before that, of an actor that runs, is in worker/lives.ts.
 */
import { indexOfId } from './actor-id.js';
import type { ExitReason } from './contract/behaviour.js';
import { textOf } from './errors.js';
import { ActorBlock, ActorRelations, ThreadBlock } from './layouts.js';
import { Phase } from './phases.js';
import { refuseRequest } from './reply.js';
import type { IdWords } from './spawn.js';
import type { ActorThread } from './thread.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each end.
const {
  argsBlock: ARGS_BLOCK, behaviour: BEHAVIOUR, heapBlock: HEAP_BLOCK, mailboxHead: HEAD,
} = ActorBlock.plain;
const { exitDetail: EXIT_DETAIL, idHigh: ID_HIGH, idLow: ID_LOW, phase: PHASE } = ActorBlock.word;
const { endingExit: OWN_EXIT, endingHigh: OWN_HIGH, endingLow: OWN_LOW } = ThreadBlock.word;
const RELATIONS_WORDS = ActorRelations.size / 4;

/**
 * Ends an actor for good. `idLow` is stored and the mailbox closed atomically: who reaches the
 * block meanwhile finds its id gone, or its mailbox closed. All else here nobody looks at before
 * the return of its index publishes it (SPAWN-1).
 * @param exit of its relations, 0 if they were told before
 */
export type FinalEnd = (index: number, reason: ExitReason, error: unknown, exit?: number) => void;

/** One thread's. A closure, so that the memory is a constant of its code. See BlockRoutines. */
export function createFinalEnd(thread: ActorThread): FinalEnd {
  const { words, mail: { blocks, posts, ring, threadBlock: own }, memory, programs } = thread;
  const { indices, region: { plan: { sections } } } = memory;
  const ends = sections.actorRelations.word + ActorRelations.word.ends;
  return (index, reason, error, exit = 0) => {
    const block = blocks + index * BLOCK_WORDS;
    const low = words[block + ID_LOW];
    const high = words[block + ID_HIGH];
    // SUCCESSION-8: the block will say neither.
    if (exit !== 0 && words[ends + index * RELATIONS_WORDS] > 0) {
      words[own + OWN_LOW] = low;
      words[own + OWN_HIGH] = high;
      words[own + OWN_EXIT] = exit;
    }
    ring.exclude(block);
    const next = posts.retire(index);
    if (next < 0) {
      clearAway(thread, { low, high }, exit, failureText(reason, error));
      posts.release(index);
    }
    if (programs[words[block + BEHAVIOUR]]?.drops === true) thread.dropped.clear(index);
    indices.give(thread.index, index, Math.abs(next));
  };
}

/** What an actor whose id has ended leaves behind. */
function clearAway(thread: ActorThread, id: IdWords, exit: number, text: string): void {
  const { words, mail, memory } = thread;
  const index = indexOfId(id.low);
  const block = mail.blocks + index * BLOCK_WORDS;
  if (words[memory.region.plan.sections.nameHints.word + index] !== 0) thread.names.ended(index);
  tellRelations(thread, id, exit);
  mail.close(block);
  // MAILBOX-5
  while (words[block + HEAD] !== 0)
    refuseRequest(thread, mail.take(block), 'ACTORS_EXITED', text, 'waiting');
  mail.returnCredits(block);
  freeArgs(thread, block);
  freeDetail(thread, block);
  const heapBlock = words[block + HEAP_BLOCK];
  words[block + HEAP_BLOCK] = 0;
  if (heapBlock !== 0) thread.heap.free(heapBlock);
}

/** Of the exit that was noted, if one was: this may be a successor, which knows no other. */
function tellRelations({ words, mail, relations }: ActorThread, id: IdWords, exit: number): void {
  const own = mail.threadBlock;
  const noted = words[own + OWN_EXIT];
  if (noted === 0) return relations.exits.ended(id, exit);
  relations.exits.ended({ low: words[own + OWN_LOW], high: words[own + OWN_HIGH] }, noted);
  words[own + OWN_EXIT] = 0;
}

/**
 * Of a successor, before it ends any actor: finishes an end that the dead thread has noted, or
 * forgets the note if nobody can have seen that end.
 */
export function resumeFinalEnd(thread: ActorThread, endForGood: (index: number) => void): void {
  const { words, mail: { threadBlock: own } } = thread;
  const low = words[own + OWN_LOW];
  if (words[own + OWN_EXIT] !== 0 && words[thread.blockOf(low) + PHASE] === Phase.free)
    endForGood(indexOfId(low));
  words[own + OWN_EXIT] = 0;
}

/** Frees the text of an actor's last exit. */
export function freeDetail({ words, mail, heap }: ActorThread, block: number): void {
  // Only the owner stores one; the control thread may take it away meanwhile.
  if (words[block + EXIT_DETAIL] === 0) return;
  const detail = mail.atomics.exchange(block + EXIT_DETAIL, 0);
  if (detail !== 0) heap.free(detail);
}

/** Frees the arguments that an actor keeps for its starts. */
export function freeArgs({ words, heap }: ActorThread, block: number): void {
  const args = words[block + ARGS_BLOCK];
  words[block + ARGS_BLOCK] = 0;
  if (args !== 0) heap.free(args);
}

/** What an asker is told of an exit. */
export function failureText(reason: ExitReason, error: unknown): string {
  return error === undefined ? `exited (${reason})` : `exited (${reason}: ${textOf(error)})`;
}
