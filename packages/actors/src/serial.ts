/**
 * Serials: one order of all mail for other nodes, whichever mailbox it waits in (decision 0090).
 *
 * SERIAL-1: a message for a block of the control thread takes the next serial just before it is
 *   pushed. So if a sender has sent one message before another, wherever it ran, the first and all
 *   that is before it in its mailbox have lower serials than the second. What the control thread
 *   passes on for other nodes has the serial 0.
 * SERIAL-2: a serial has 32 bits, and is read as the last with those bits. Mail that waits while
 *   2^31 other messages are sent may lose its place, and nothing else.
 */
import { ActorBlock, MessageSlot, ThreadBlock } from './layouts.js';
import type { Mailboxes } from './mailbox.js';
import { CONTROL_THREAD } from './phases.js';

const OWNER = ActorBlock.word.owner;
const HEAD = ActorBlock.plain.mailboxHead;
const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
/** In memory an id's node is always this one, so its word is free. */
export const SERIAL: number = MessageSlot.plain.idNode;

/** The most by which two serials are compared in 32 bits. */
export const SPAN_MAX: number = 2 ** 31 - 1;

/** Where the next serial is. */
export function serialWord({ threads }: Mailboxes): number {
  return threads + CONTROL_THREAD * (ThreadBlock.size / 4) + ThreadBlock.word.nextSerial;
}

/** SERIAL-1, for a slot that goes to a block. generated/posts.ts does the same. */
export function giveSerial(mail: Mailboxes, block: number, slot: number): void {
  if (mail.words[block + OWNER] === CONTROL_THREAD)
    mail.words[mail.slotBase + slot * SLOT_WORDS + SERIAL] =
      mail.atomics.add(serialWord(mail), 1);
}

/** The control thread's view: numbers that do not wrap. */
export class Serials {
  readonly #mail: Mailboxes;
  #next = 0;

  constructor(mail: Mailboxes) {
    this.#mail = mail;
  }

  /** Above all that have been taken. */
  get next(): number {
    this.#next += (this.#mail.atomics.load(serialWord(this.#mail)) - this.#next) >>> 0;
    return this.#next;
  }

  /** Of the first message of a stand-in, which is in its list then. */
  firstAt(index: number): number | undefined {
    const mail = this.#mail;
    const { words, slotBase } = mail;
    const block = mail.blocks + index * BLOCK_WORDS;
    if (words[block + HEAD] === 0) mail.refill(block);
    const slot = words[block + HEAD];
    if (slot === 0) return undefined;
    const last = this.next - 1;
    return last - ((last - words[slotBase + slot * SLOT_WORDS + SERIAL]) >>> 0);
  }
}
