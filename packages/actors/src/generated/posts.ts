/**
 * Posts: the half of a tell that takes a slot, writes it and links it. A function of its own with
 * numbers for arguments: the half that checks fields is then small enough for V8 to put it into the
 * handler, where the object of the fields is never made.
 *
 * SENDER-2: a post does the steps of Mailboxes.open and send with constants for positions. A tell
 *   to an actor that has ended, or for which there is no slot, goes through the two.
 */
import { ActorBlock, MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { blockOf, indexIn, slotIn, slotWord, takeSlot } from './places.js';

const PAYLOAD = MessageSlot.offset.inline / 4;
const TIMESTAMP = MessageSlot.offset.timestamp / 4;
const block = ActorBlock.plain;
const shared = ActorBlock.word;
const slot = MessageSlot.plain;

/** What goes into a slot. */
export interface Posted {
  /** The header's word `message`. */
  readonly message: number;
  readonly payloadBytes: number;
  /** Statements that write the payload of `slot` at word `at`. */
  readonly writes: string;
  /** Whether it is the request of the ask `ticket`, with `replySlot`. */
  readonly isAsk?: boolean;
}

/** Statements that post to actor `low`, `high` of this thread, or else run `otherwise`. */
export function localPost(mail: Mailboxes, posted: Posted, otherwise: string): string {
  // One condition, not three: V8 would compute `block` anew for each. Nothing of the owner's cache
  // line is read before it, which a look from another thread would take from the owner.
  return `const block = ${blockOf(mail, 'low')};
    if (((words[block + ${shared.owner}] ^ ${mail.thread}) | ${OTHER_ID}) !== 0)
      return ${otherwise};
    if (words[block + ${shared.remoteStack}] !== 0) mail.refill(block);
    const free = freeList[0] || slots.stock();
    if (free === 0 ||
      (words[block + ${block.localDebt}] >= ${mail.localHalf} && !mail.pullCredits(block)))
      return ${otherwise};
    ${slotOf(mail, posted)}
    words[header + ${slot.toLow}] = low;
    words[block + ${block.localDebt}] += 1;
    const tail = words[block + ${block.mailboxTail}];
    if (tail === 0) words[block + ${block.mailboxHead}] = slot;
    else words[${slotWord(mail, slotIn(mail, 'tail'))} + ${slot.next}] = slot;
    words[block + ${block.mailboxTail}] = slot;
    if (words[block + ${block.scheduled}] === 0) mail.schedule(${indexIn(mail, 'low')}, block);`;
}

/** The same to an actor of another thread. */
export function remotePost(mail: Mailboxes, posted: Posted, otherwise: string): string {
  return `const block = ${blockOf(mail, 'low')};
    const free = freeList[0] || slots.stock();
    if (words[block + ${shared.owner}] === ${mail.thread} || (${OTHER_ID}) !== 0 || free === 0)
      return ${otherwise};
    mail.openRemote(low, block);
    ${slotOf(mail, posted)}
    words[header + ${slot.askTicket}] = mail.jumps.next(low, slot);
    if (!mail.sendRemote(low, ${indexIn(mail, 'low')}, block, slot))
      throw scope.takeBack(low, slot);`;
}

/** 0 if the block is that of the actor `low`, `high`. */
const OTHER_ID =
  `(words[block + ${shared.idLow}] ^ low) | (words[block + ${shared.idHigh}] ^ high)`;

/**
 * Statements that take a slot and write all but `toLow`. Two words at a time where they can: each
 * store has a check of its own.
 */
function slotOf(mail: Mailboxes, { message, payloadBytes, writes, isAsk }: Posted): string {
  const ask = isAsk === true
    ? `${pairAt(slot.message)} = ${pairOf(message, mail.thread)};
      words[header + ${slot.askTicket}] = ticket;
      words[header + ${slot.replySlot}] = replySlot;`
    : `${pairAt(slot.message)} = ${pairOf(message, 0)}; ${pairAt(slot.askTicket)} = 0n;`;
  return `${takeSlot(mail)}
    const pairs = header >> 1;
    ${pairAt(slot.next)} = ${pairOf(0, payloadBytes)};
    ${pairAt(TIMESTAMP)} = ${stamped(TIMESTAMP)};
    ${pairAt(slot.idNode)} = ${pairOf(mail.node, mail.thread)};
    ${pairAt(slot.idSequenceLow)} = ${stamped(slot.idSequenceLow)} += 1n;
    words[header + ${slot.fromLow}] = stamp[${slot.fromLow - TIMESTAMP}];
    words[header + ${slot.fromHigh}] = stamp[${slot.fromHigh - TIMESTAMP}];
    words[header + ${slot.toHigh}] = high;
    ${ask}
    const at = header + ${PAYLOAD};
    ${writes}`;
}

/** A word of the header and the one behind it, in the slot and in the stamp. */
const pairAt = (word: number): string => `longs[pairs + ${word / 2}]`;
const stamped = (word: number): string => `stampLongs[${(word - TIMESTAMP) / 2}]`;

/** The literal of a word and the one behind it. */
function pairOf(first: number, second: number): string {
  return `${(BigInt(second) << 32n) | BigInt(first >>> 0)}n`;
}
