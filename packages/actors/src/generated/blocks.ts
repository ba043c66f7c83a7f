/**
 * The routines of a thread for the two ends of an actor's life: what a spawn writes to its block
 * (new-blocks.ts), and what its end for good does there (final-end.ts).
 */
import { STACK_CLOSED } from '@ganglion/memory';
import { GENERATION_LOW_BITS, INDEX_BITS, NODE_SHIFT } from '../actor-id.js';
import { ActorBlock, ActorRelations } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { SIGNAL_BITS } from '../notices.js';
import { Phase, Signal } from '../phases.js';
import { MARKED } from '../ready-mark.js';
import { actor, blockOf, own, threadWord } from './places.js';

/** See the file's header. `isPinned` and `starts` are 0 or 1. */
export interface BlockRoutines {
  /** Makes a free block that of an actor without a supervisor, with its state in its own heap. */
  prepare(index: number, behaviour: number): number;
  /**
   * SPAWN-1; the id is then `newLow` and `newHigh` of the private block. Returns 1 if the actor has
   * to be announced (SPAWN-2), and is then within what SENDING-1 covers; else 0.
   */
  publish(index: number, owner: number, isPinned: number, starts: number): number;
  /** `prepare`, then `publish`. */
  place(index: number, behaviour: number, owner: number, isPinned: number, starts: number): number;
  /**
   * Ends the id, and returns the next generation. If the actor leaves nothing behind, it closes its
   * relations and its mailbox and goes on with `release`; else the result is negative.
   */
  retire(index: number): number;
  /** Leaves a block without an owner. */
  release(index: number): number;
}

/** The first words of the sections that have an element for each actor. */
export interface ActorSections {
  readonly actorRelations: number;
  readonly nameHints: number;
}

const { word } = ActorBlock;
const { ends, news, unread } = ActorRelations.word;
const GENERATION = `((high & ${2 ** NODE_SHIFT - 1}) << ${GENERATION_LOW_BITS} |
  (low >> ${INDEX_BITS}) & ${2 ** GENERATION_LOW_BITS - 1})`;
const UNSET = [
  'heapBlock', 'argsBlock', 'argsBytes', 'instance', 'activation', 'epoch', 'restartType', 'parent',
] as const;
const PREPARE = `${actor.heapWord} = block + ${ActorBlock.offset.heap / 4};
  ${actor.behaviour} = behaviour;
  ${UNSET.map((field) => `${actor[field]} = 0;`).join(' ')}`;
const RELEASE = `${actor.scheduled} = 0; ${actor.heir} = 0; ${actor.owner} = 0;`;

/** The text of the BlockRoutines. */
export function blocksText(mail: Mailboxes, sections: ActorSections): string {
  const block = `const block = ${blockOf(mail, 'index')};`;
  const head = `const head = ${sections.actorRelations} + index * ${ActorRelations.size / 4};`;
  const publish = `${head} ${publishOf(mail)}`;
  return `function prepare(index, behaviour) { ${block} ${PREPARE} return 0; }
    function publish(index, owner, isPinned, starts) { ${block} ${publish} }
    function place(index, behaviour, owner, isPinned, starts) { ${block} ${PREPARE} ${publish} }
    function retire(index) { ${block} ${head} ${retireOf(sections)} }
    function release(index) { ${block} ${RELEASE} return 0; }`;
}

/** Nobody can have marked a block that never had an actor. */
function publishOf(mail: Mailboxes): string {
  const sendPasses = threadWord(mail, 'sendPasses');
  const sendActor = threadWord(mail, 'sendActor');
  return `const before = ${actor.idLow};
    const low = before | index;
    let high = ${actor.idHigh};
    if (high === 0) high = ${mail.node << NODE_SHIFT};
    ${own.newLow} = low;
    ${own.newHigh} = high;
    ${actor.scheduled} = starts;
    ${actor.isPinned} = isPinned;
    ${actor.isNew} = 1;
    ${actor.incarnation} = 1 - starts;
    ${actor.exitReason} = 0;
    ${actor.signals} = ${GENERATION} << ${SIGNAL_BITS} | starts * ${Signal.start};
    ${actor.idLow} = low;
    ${actor.idHigh} = high;
    if (starts === 0) ${actor.phase} = ${Phase.running};
    else ${actor.phase} = ${Phase.starting};
    ${actor.remoteStack} = 0;
    if (words[head + ${ends}] === ${STACK_CLOSED}) words[head + ${ends}] = 0;
    if ((before | starts) === 0) {
      atomics.store(block + ${word.owner}, owner);
      return 0;
    }
    ${sendPasses} += 1;
    ${sendActor} = index;
    atomics.store(block + ${word.owner}, owner);
    if (starts === 1 || atomics.load(block + ${word.ready}) === ${MARKED}) return 1;
    ${sendActor} = 0;
    ${sendPasses} += 1;
    return 0;`;
}

/** True if the stack at a word was empty, and is closed now. */
function closes(stack: string): string {
  return `atomics.compareExchange(${stack}, 0, ${STACK_CLOSED}) === 0`;
}

/** The high word first: whoever finds the two torn and takes the next id meets no earlier one. */
function retireOf({ nameHints }: ActorSections): string {
  return `const low = ${actor.idLow};
    const high = ${actor.idHigh};
    const next = ${GENERATION} + 1;
    ${actor.phase} = ${Phase.free};
    ${actor.idHigh} = next >> ${GENERATION_LOW_BITS} | high & ${-1 << NODE_SHIFT};
    atomics.store(block + ${word.idLow}, index | next << ${INDEX_BITS});
    ${actor.signals} = next << ${SIGNAL_BITS};
    if (words[index + ${nameHints}] === 0 &&
      ${closes(`head + ${ends}`)} && (words[head + ${news}] | words[head + ${unread}]) === 0 &&
      ${closes(`block + ${word.remoteStack}`)} && ${actor.localDebt} >= 0 &&
      ${actor.mailboxHead} === 0 &&
      (${actor.argsBlock} | ${actor.exitDetail} | ${actor.heapBlock}) === 0) {
      ${RELEASE}
      return next;
    }
    return 0 - next;`;
}
