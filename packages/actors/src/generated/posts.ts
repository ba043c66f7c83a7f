/**
 * Posts: the routines of a thread that take a slot, write it and link it.
 *
 * SENDER-2: a post does the usual steps of Mailboxes.open and send, in their order, and returns
 *   where it meets anything else. Its caller then goes on with `finishPost`, or begins anew with
 *   those two.
 */
import { compileRoutines, STACK_CLOSED } from '@ganglion/memory';
import { indexOfId } from '../actor-id.js';
import { BYTES_MASK, BYTES_SHIFT, MESSAGE_MASK } from '../form.js';
import { Handoff } from '../handoffs.js';
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import { JUMP, PrivateBlock } from '../private-block.js';
import type { Mailboxes } from '../mailbox.js';
import { CONTROL_THREAD } from '../phases.js';
import { SERIAL, serialWord } from '../serial.js';
import { blocksText } from './blocks.js';
import type { ActorSections, BlockRoutines } from './blocks.js';
import { appendList, appendStack, refill, scheduleIdle } from './lists.js';
import {
  actor, blockOf, header, indexIn, own, stamped, takeSlot, threadWord, untakeSlot,
} from './places.js';
import { readyText } from './ready.js';
import type { ReadyRoutines } from './ready.js';
import { repeatsText } from './repeats.js';
import type { RepeatRoutines } from './repeats.js';
import { headCell, pushOf, ringText } from './ring.js';
import type { RingRoutines } from './ring.js';
import { slotsText } from './slots.js';
import type { SlotRoutines } from './slots.js';

/** Posts go to the actor `low`, `high`, and return a `Posted`. Five arguments go in registers. */
export interface Posts
  extends ReadyRoutines, RepeatRoutines, RingRoutines, BlockRoutines, SlotRoutines {
  /** Tells a message whose payload, if it has one, is in the thread's first free slot already. */
  tell(low: number, high: number, form: number): number;
  /** Tells a message whose payload is these two words. */
  tellWords(low: number, high: number, form: number, first: number, second: number): number;
  /** As `tell`, the request of an ask; only to an actor of this thread. */
  request(low: number, high: number, form: number, ticket: number, replySlot: number): number;
  /** Mailboxes.refill, without what that does about the ring. */
  refill(block: number): number;
  /** Owner only: appends what came off a remote stack, which is not nothing. */
  appendStack(block: number, newest: number): number;
}

/**
 * How far a post came. Above 0: that slot is written, and the remote stack did not take it. Below
 * `unowned`: the owner is asleep; it is the thread `unowned` − this.
 */
export const Posted =
  Object.freeze({ done: 0, notBegun: -1, unscheduled: -2, unowned: -3 } as const);

const PAYLOAD = MessageSlot.offset.inline / 4;
const TIMESTAMP = MessageSlot.offset.timestamp / 4;
const BLOCK_WORDS = ActorBlock.size / 4;
const { word } = ActorBlock;
const { idNode, idSequenceLow, idSequenceHigh, fromLow, fromHigh } = MessageSlot.plain;
const NOT_BEGUN = `return ${Posted.notBegun};`;
const NO_ASK = `${header.askThread} = 0; ${header.askTicket} = 0; ${header.replySlot} = 0;`;

/** Texts by the numbers in them: an exploration makes the same threads thousands of times. */
const texts = new Map<string, string>();
const TEXTS_MAX = 64;

/** The posts of a thread. */
export function compilePosts(mail: Mailboxes, sections: ActorSections): Posts {
  const parts: unknown[] = [...Object.values(mail), ...Object.values(mail.slots.places)];
  parts.push(mail.notices.pusher, ...Object.values(sections));
  const key = parts.filter((part) => typeof part === 'number').join();
  const text = texts.get(key) ?? textOf(mail) + blocksText(mail, sections);
  if (texts.size === TEXTS_MAX) texts.clear();
  texts.set(key, text);
  return compileRoutines(text, { words: mail.words, own: mail.own });
}

function textOf(mail: Mailboxes): string {
  const tell = (writes: string): string => post(mail, writes, remotePost(mail, writes));
  const ask = `${header.askThread} = ${mail.thread};
    ${header.askTicket} = ticket;
    ${header.replySlot} = replySlot;`;
  return `function tell(low, high, form) { ${tell(NO_ASK)} }
    function tellWords(low, high, form, first, second) {
      ${tell(`${NO_ASK} words[at + ${PAYLOAD}] = first; words[at + ${PAYLOAD + 1}] = second;`)}
    }
    function request(low, high, form, ticket, replySlot) { ${post(mail, ask, NOT_BEGUN)} }
    function refill(block) { ${refill(mail)} return 0; }
    function appendStack(block, newest) { ${appendStack(mail)} return 0; }
    ${readyText(mail)}
    ${repeatsText(mail)}
    ${ringText(mail)}
    ${slotsText(mail)}`;
}

/** Does the rest of a post that has begun. False as from Mailboxes.send: `posted` is the slot. */
export function finishPost(mail: Mailboxes, low: number, posted: number): boolean {
  const index = indexOfId(low);
  const block = mail.blocks + index * BLOCK_WORDS;
  if (posted > 0) return mail.sendRemote(low, index, block, posted);
  if (posted === Posted.unscheduled) mail.schedule(index, block);
  else {
    if (posted === Posted.unowned) mail.notices.makeReady(index);
    else mail.notices.wake(Posted.unowned - posted);
    mail.notices.leave();
  }
  return true;
}

/** Only the owner reads the block's first line, which a look would take from its core. */
function post(mail: Mailboxes, writes: string, remote: string): string {
  return `if (${own.handoff} !== ${Handoff.closed}) {
      if (${own.handoff} === ${Handoff.made}) ${NOT_BEGUN}
      ${own.handoff} = ${Handoff.closed};
    }
    const block = ${blockOf(mail, 'low')};
    const free = ${own.freeSlots};
    if (${actor.idLow} !== low || ${actor.idHigh} !== high || free === 0) ${NOT_BEGUN}
    if (${actor.owner} !== ${mail.thread}) { ${remote} }
    if (${actor.remoteStack} !== 0) ${NOT_BEGUN}
    if ((${threadWord(mail, 'turnSequence')} & 1) === 0 && ${actor.ring} !== 0 &&
      words[${headCell(mail)}] > 0) ${NOT_BEGUN}
    let debt = ${actor.localDebt};
    if (debt >= ${mail.ringLimit}) {
      if (${actor.ring} !== 0) ${NOT_BEGUN}
      if (debt >= ${mail.localHalf}) { ${pullCredits(mail)} }
    }
    ${actor.localDebt} = debt + 1;
    ${writeSlot(mail)}
    ${writes}
    ${header.next} = 0;
    ${header.toLow} = low;
    ${appendList(mail, 'slot', 'slot')}
    ${own.seriesLow} = low & ${own.seriesMask};
    ${own.seriesSlot} = slot;
    ${own.seriesWord} = form & ${MESSAGE_MASK};
    ${scheduleIdle(indexIn(mail, 'low'), `return ${Posted.unscheduled};`)}
    return ${Posted.done};`;
}

/** One try for a whole batch. */
function pullCredits({ batch, remoteHalf }: Mailboxes): string {
  const credits = batch || 1;
  return `const used = ${actor.remoteDebt};
    if (used > ${remoteHalf - credits} ||
      atomics.compareExchange(block + ${word.remoteDebt}, used, used + ${credits}) !== used)
      ${NOT_BEGUN}
    debt -= ${credits};`;
}

/** All within SENDING-1. */
function remotePost(mail: Mailboxes, writes: string): string {
  const sendPasses = threadWord(mail, 'sendPasses');
  const sendActor = threadWord(mail, 'sendActor');
  const sendSlot = threadWord(mail, 'sendSlot');
  const leave = `${sendSlot} = 0; ${sendActor} = 0; ${sendPasses} += 1;`;
  return `${sendPasses} += 1;
    ${sendActor} = ${indexIn(mail, 'low')};
    const worker = ${mail.ringLimit === 0 ? 0 : actor.ring};
    if (worker !== 0 && ${actor.remoteStack} === 0) { ${ringPost(mail, writes, leave)} }
    const used = ${actor.remoteDebt};
    if (used >= ${mail.remoteHalf} ||
      atomics.compareExchange(block + ${word.remoteDebt}, used, used + 1) !== used) {
      ${leave}
      ${NOT_BEGUN}
    }
    ${writeSlot(mail)}
    ${writes}
    ${own.seriesLow} = 0;
    ${jumpPointer()}
    ${giveSerial(mail)}
    ${sendSlot} = slot;
    ${header.toLow} = low;
    const below = ${actor.remoteStack};
    if (below === ${STACK_CLOSED}) return slot;
    ${header.next} = below;
    if (atomics.compareExchange(block + ${word.remoteStack}, below, slot) !== below) return slot;
    if (below === 0) { ${makeReady(mail)} }
    ${leave}
    return ${Posted.done};`;
}

/** A slot that the ring does not take is the first free one again. */
function ringPost(mail: Mailboxes, writes: string, leave: string): string {
  const sleeping = `worker * ${ThreadBlock.size / 4} + ${mail.threads + ThreadBlock.word.sleeping}`;
  return `${writeSlot(mail)}
    ${writes}
    ${own.seriesLow} = 0;
    ${header.next} = 0;
    ${threadWord(mail, 'sendSlot')} = slot;
    ${header.toLow} = low;
    ${pushOf(mail, `if (atomics.load(${sleeping}) !== 0) return ${Posted.unowned} - worker;
      ${leave}
      return ${Posted.done};`)}
    ${header.toLow} = 0;
    ${untakeSlot(mail)}
    ${leave}
    ${NOT_BEGUN}`;
}

/** SERIAL-1. */
function giveSerial(mail: Mailboxes): string {
  return `if (${actor.owner} === ${CONTROL_THREAD})
    words[at + ${SERIAL}] = atomics.add(${serialWord(mail)}, 1);`;
}

/** JumpPointers.next. */
function jumpPointer(): string {
  const { jumpSlots, jumpActors } = PrivateBlock.offset;
  return `const oldest = ${own.jumpOldest};
    if (own[oldest + ${jumpActors / 4}] === low)
      ${header.askTicket} = own[oldest + ${jumpSlots / 4}];
    own[oldest + ${jumpSlots / 4}] = slot;
    own[oldest + ${jumpActors / 4}] = low;
    ${own.jumpOldest} = (oldest + 1) & ${JUMP - 1};`;
}

/** Notices.makeReady. It tries for an empty stack: a look first would fetch the line twice. */
function makeReady(mail: Mailboxes): string {
  const { hintSender, hintSlot, readyStack, sleeping } = ThreadBlock.word;
  return `const owner = atomics.load(block + ${word.owner});
  if (owner === 0) return ${Posted.unowned};
  if (atomics.compareExchange(block + ${word.ready}, 0, owner + ${mail.notices.pusher}) === 0) {
    const thread = ${mail.threads} + owner * ${ThreadBlock.size / 4};
    words[thread + ${hintSlot}] = slot;
    words[thread + ${hintSender}] = ${stamped(fromLow)};
    let expected = -1;
    let seen = 0;
    while (seen !== expected) {
      expected = seen;
      ${actor.readyNext} = seen;
      seen = atomics.compareExchange(thread + ${readyStack}, seen, ${indexIn(mail, 'low')});
    }
    if (atomics.load(thread + ${sleeping}) !== 0) return ${Posted.unowned} - owner;
  }`;
}

/** Takes a slot, and writes its stamp (Stamp.write), its form and half of its target. */
function writeSlot(mail: Mailboxes): string {
  const copied = [TIMESTAMP, TIMESTAMP + 1, idNode, idSequenceHigh, fromLow, fromHigh];
  return `${takeSlot(mail)}
    const sequence = (${stamped(idSequenceLow)} + 1) | 0;
    ${stamped(idSequenceLow)} = sequence;
    if (sequence === 0) ${stamped(idSequenceHigh)} += 1;
    ${header.idSequenceLow} = sequence;
    ${copied.map((n) => `words[at + ${n}] = ${stamped(n)};`).join(' ')}
    ${header.toHigh} = high;
    ${header.message} = form & ${MESSAGE_MASK};
    ${header.payloadBytes} = (form >> ${BYTES_SHIFT}) & ${BYTES_MASK};`;
}
