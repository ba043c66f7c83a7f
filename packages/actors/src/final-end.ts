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
  argsBlock: ARGS_BLOCK, behaviour: BEHAVIOUR, heapBlock: HEAP_BLOCK, scheduled: SCHEDULED,
} = ActorBlock.plain;
const {
  exitDetail: EXIT_DETAIL, heir: HEIR, idHigh: ID_HIGH, idLow: ID_LOW, owner: OWNER, phase: PHASE,
  signals: SIGNALS,
} = ActorBlock.word;

/** One thread's end. */
export class FinalEnd {
  private readonly thread: ActorThread;
  private readonly words: Int32Array;
  private readonly blocks: number;
  private readonly nameHints: number;

  constructor(thread: ActorThread) {
    this.thread = thread;
    this.words = thread.words;
    this.blocks = thread.mail.blocks;
    this.nameHints = thread.memory.region.plan.sections.nameHints.word;
  }

  /**
   * Ends an actor for good. `idLow` is stored and the mailbox closed atomically: who reaches the
   * block meanwhile finds its id gone, or its mailbox closed. All else here nobody looks at before
   * the return of its index publishes it (SPAWN-1).
   * @param exit of its relations, 0 if they were told before
   */
  end(index: number, reason: ExitReason, error: unknown, exit = 0): void {
    const words = this.words;
    const block = this.blocks + index * BLOCK_WORDS;
    const id = { low: words[block + ID_LOW], high: words[block + ID_HIGH] };
    const next = nextId(index, id.low, id.high);
    words[block + PHASE] = Phase.free;
    // The high word first: whoever finds the two torn and takes the next id meets no earlier one.
    words[block + ID_HIGH] = next.high;
    this.thread.mail.atomics.store(block + ID_LOW, next.low);
    words[block + SIGNALS] = freshSignals(next.low, next.high);
    if (words[this.nameHints + index] !== 0) this.thread.names.ended(index);
    this.thread.relations.exits.ended(id, exit);
    const program = this.thread.programs[words[block + BEHAVIOUR]];
    if (program?.code.mailbox === 'dropNewest') this.thread.dropped.clear(index);
    this.discardMail(block, reason, error);
    freeArgs(this.thread, block);
    this.freeDetail(block);
    const heapBlock = words[block + HEAP_BLOCK];
    words[block + HEAP_BLOCK] = 0;
    if (heapBlock !== 0) this.thread.heap.free(heapBlock);
    words[block + SCHEDULED] = 0;
    words[block + HEIR] = 0;
    words[block + OWNER] = 0;
    this.thread.memory.indices.give(this.thread.index, index, generationOfId(next.low, next.high));
  }

  /** Frees the text of the last exit. */
  freeDetail(block: number): void {
    // Only the owner stores one; the control thread may take it away meanwhile.
    if (this.words[block + EXIT_DETAIL] === 0) return;
    const detail = this.thread.mail.atomics.exchange(block + EXIT_DETAIL, 0);
    if (detail !== 0) this.thread.heap.free(detail);
  }

  /** Closes the mailbox of an actor that has ended, and refuses what waits in it (MAILBOX-5). */
  private discardMail(block: number, reason: ExitReason, error: unknown): void {
    const { mail } = this.thread;
    mail.close(block);
    for (let slot = mail.take(block); slot !== 0; slot = mail.take(block))
      refuseRequest(this.thread, slot, 'ACTORS_EXITED', failureText(reason, error), 'waiting');
    mail.returnCredits(block);
  }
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
