/**
 * The repeats of a tell, taken out of a stand-in's mailbox together (decision 0022).
 *
 * REPEAT-1: a repeat is the same plain tell from the same sender to the same receiver. Its slot
 *   owns nothing; that of a timer may be kept, and is none.
 * REPEAT-2: the mailbox is right again only at the end, so this is for the control thread alone,
 *   which has no successor.
 */
import { indexOfId } from '../actor-id.js';
import { ActorBlock, MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { TIMER_MESSAGE } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { PlainTell } from './frame.js';
import type { Peer } from './peer.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const SLOT_WORDS = MessageSlot.size / 4;
const INLINE_WORD = MessageSlot.offset.inline / 4;
const {
  next: NEXT, message: MESSAGE, toLow: TO_LOW, toHigh: TO_HIGH, askThread: ASK_THREAD,
  fromLow: FROM_LOW, fromHigh: FROM_HIGH,
} = MessageSlot.plain;
const { mailboxHead: HEAD, mailboxTail: TAIL, localDebt: LOCAL_DEBT } = ActorBlock.plain;

/** Sends up to `most` repeats behind the tell that was sent last. Returns how many. */
export function sendRepeats(
  { words, slots, slotBase, blocks }: Mailboxes,
  { peer, low, high }: IdWords & { readonly peer: Pick<Peer, 'repeat'> },
  first: PlainTell,
  most: number,
): number {
  const block = blocks + indexOfId(low) * BLOCK_WORDS;
  const head = first.word - INLINE_WORD;
  const message = words[head + MESSAGE] & ~TIMER_MESSAGE;
  const fromLow = words[head + FROM_LOW];
  const fromHigh = words[head + FROM_HIGH];
  let slot = words[block + HEAD];
  let count = 0;
  for (; count < most && slot !== 0; count++) {
    const at = slotBase + slot * SLOT_WORDS;
    const differs = (words[at + MESSAGE] ^ message) | words[at + ASK_THREAD] |
      (words[at + FROM_LOW] ^ fromLow) | (words[at + FROM_HIGH] ^ fromHigh) |
      (words[at + TO_LOW] ^ low) | (words[at + TO_HIGH] ^ high);
    if (differs !== 0) break;
    peer.repeat(first, at + INLINE_WORD);
    const next = words[at + NEXT];
    words[at + TO_LOW] = 0;
    slots.give(slot);
    slot = next;
  }
  words[block + HEAD] = slot;
  if (slot === 0) words[block + TAIL] = 0;
  words[block + LOCAL_DEBT] -= count;
  return count;
}
