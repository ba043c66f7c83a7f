/**
 * Statements of routines that ask for cache lines ahead.
 *
 * PREFETCH-1: a line of another core that is read and then written comes twice, and an atomic
 *   operation waits for each. Asked for as to be written, it comes once, and beside the others.
 * PREFETCH-2: a line is named by a word that never reaches 2^24 (ROUTINE-3): a flag, a thread's
 *   index, the upper half of a time in microseconds. So it may be anybody's by now.
 */
import { ActorBlock, MessageSlot, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { own, slotIn, slotWord } from './places.js';

const PAYLOAD = MessageSlot.offset.inline / 4;
const TIME_HIGH = MessageSlot.offset.timestamp / 4 + 1;

/** The line that senders write of the thread's own block. */
export function prefetchThread({ threadBlock }: Mailboxes): string {
  return `prefetchWrite(${threadBlock + ThreadBlock.word.sleeping});`;
}

/** The same of the actor whose block is at this word. */
export function prefetchActor(block: string): string {
  return `prefetchWrite(${block} + ${ActorBlock.word.heir});`;
}

/** A message: its header, which its receiver writes, and the first line of its payload. */
export function prefetchMessage(mail: Mailboxes, slot: string): string {
  return `{
    const at = ${slotWord(mail, slotIn(mail, slot))};
    prefetchWrite(at + ${TIME_HIGH});
    prefetchRead(at + ${PAYLOAD});
  }`;
}

/** The slot that the thread's next message will have, which is its own to write. */
export function prefetchFreeSlot(mail: Mailboxes): string {
  return `if (${own.freeSlots} !== 0) {
    const at = ${slotWord(mail, slotIn(mail, own.freeSlots))};
    prefetchWrite(at + ${TIME_HIGH});
    words[at + ${PAYLOAD}] = 0;
  }`;
}
