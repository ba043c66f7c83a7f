/**
 * The repeats of a tell, taken out of a stand-in's mailbox together (decision 0022).
 *
 * REPEAT-1: a repeat is the same plain tell from the same sender to the same receiver. Its slot
 *   owns nothing; that of a timer may be kept, and is none.
 * REPEAT-2: no word says which repeats are in hand, so this is for the control thread alone, which
 *   has no successor.
 */
import { SlotList } from '@ganglion/memory';
import { COUNT_SHIFT } from '../generated/repeats.js';
import { MessageSlot } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { PrivateBlock } from '../private-block.js';
import { seriesMax } from '../series.js';
import type { PlainTell } from './frame.js';
import type { Peer } from './peer.js';

const INLINE_WORD = MessageSlot.offset.inline / 4;
const REPEATS_WORD = PrivateBlock.offset.repeats / 4;

/** Which repeats may leave. */
export interface RepeatLimits {
  readonly most: number;
  /** Their serials are less than so much above that of the tell. */
  readonly span: number;
}

/** Sends the repeats of the last tell, from the mailbox at `block`. Returns how many. */
export function sendRepeats(
  { own, posts, slots }: Mailboxes,
  block: number,
  peer: Pick<Peer, 'repeat'>,
  { low, high, detail, word, bytes }: PlainTell,
  { most, span }: RepeatLimits,
): number {
  const repeats = { low, high, detail, words: own, word: REPEATS_WORD, bytes };
  const size = bytes >> 2;
  for (let sent = 0; ;) {
    const room = Math.min(seriesMax(size), most - sent);
    const taken = posts.takeRepeats(block, word - INLINE_WORD, size, room, span);
    if (taken === 0) return sent;
    const slot = taken & SlotList.slotMask;
    if (slot !== 0) slots.give(slot);
    peer.repeat(repeats, taken >> COUNT_SHIFT);
    sent += taken >> COUNT_SHIFT;
  }
}
