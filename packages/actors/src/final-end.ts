/**
 * The end of an actor for good: its id, names, relations and mail, and the return of its block.
 * Runs on its owner's thread. What comes before that, of an actor that runs, is in worker/lives.ts.
 */
import { generationOfId } from './actor-id.js';
import type { ExitReason } from './contract/behaviour.js';
import { textOf } from './errors.js';
import { ActorBlock } from './layouts.js';
import { freshSignals } from './notices.js';
import { Phase } from './phases.js';
import { refuseRequest } from './reply.js';
import { nextId } from './spawn.js';
import type { ActorThread } from './thread.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each end.
const {
  argsBlock: ARGS_BLOCK, behaviour: BEHAVIOUR, heapBlock: HEAP_BLOCK, mailboxHead: HEAD,
  scheduled: SCHEDULED,
} = ActorBlock.plain;
const {
  exitDetail: EXIT_DETAIL, heir: HEIR, idHigh: ID_HIGH, idLow: ID_LOW, owner: OWNER, phase: PHASE,
  signals: SIGNALS,
} = ActorBlock.word;

/**
 * Ends an actor for good. `idLow` is stored and the mailbox closed atomically: who reaches the
 * block meanwhile finds its id gone, or its mailbox closed. All else here nobody looks at before
 * the return of its index publishes it (SPAWN-1).
 * @param exit of its relations, 0 if they were told before
 */
export type FinalEnd = (index: number, reason: ExitReason, error: unknown, exit?: number) => void;

/** One thread's. A closure, so that the memory is a constant of its code. */
export function createFinalEnd(thread: ActorThread): FinalEnd {
  const { words, mail, memory, programs, relations } = thread;
  const nameHints = memory.region.plan.sections.nameHints.word;
  return (index, reason, error, exit = 0) => {
    const block = mail.blocks + index * BLOCK_WORDS;
    const id = { low: words[block + ID_LOW], high: words[block + ID_HIGH] };
    const next = nextId(index, id.low, id.high);
    words[block + PHASE] = Phase.free;
    // The high word first: whoever finds the two torn and takes the next id meets no earlier one.
    words[block + ID_HIGH] = next.high;
    mail.atomics.store(block + ID_LOW, next.low);
    words[block + SIGNALS] = freshSignals(next.low, next.high);
    if (words[nameHints + index] !== 0) thread.names.ended(index);
    relations.exits.ended(id, exit);
    if (programs[words[block + BEHAVIOUR]]?.drops === true) thread.dropped.clear(index);
    mail.close(block);
    // MAILBOX-5
    while (words[block + HEAD] !== 0) {
      const text = failureText(reason, error);
      refuseRequest(thread, mail.take(block), 'ACTORS_EXITED', text, 'waiting');
    }
    mail.returnCredits(block);
    freeArgs(thread, block);
    freeDetail(thread, block);
    const heapBlock = words[block + HEAP_BLOCK];
    words[block + HEAP_BLOCK] = 0;
    if (heapBlock !== 0) thread.heap.free(heapBlock);
    words[block + SCHEDULED] = 0;
    words[block + HEIR] = 0;
    words[block + OWNER] = 0;
    memory.indices.give(thread.index, index, generationOfId(next.low, next.high));
  };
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
