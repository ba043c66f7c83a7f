/**
 * Series: tells of one message that share a slot, its header, and the work for both. Their payloads
 * lie one behind the other. generated/series.ts makes and handles them.
 *
 * SERIES-1: a tell joins the slot of the one before if that is the last that its thread sent, in
 *   the same turn, and is the last mail of the same actor of this worker. So its receiver has not
 *   seen the slot, and the ids of a series follow that of its header (ACTORS-I2). It joins by one
 *   store, after its payload; it takes a credit and costs a reduction as any message does.
 * SERIES-2: a series stays at the head of its list while a message other than its last is in hand.
 *   Such a message ends by one store, of the position. The last one is a message like all others.
 * SERIES-3: who takes letters back makes no series, for each letter needs a slot (RETURN-1).
 * SERIES-4: a series from another node (BURST-3) may reach the next actor of its block, as any mail
 *   of another thread may. All of it is refused then.
 */
import { MessageSlot } from './layouts.js';
import { INLINE_BYTES } from './limits.js';
import { SERIES } from './phases.js';

/** Most messages of a series. 2^n. */
export const SERIES_MAX = 64;

/** Where the position of the last message is in the word `message` of a series. */
export const LAST_SHIFT = 18;

/** The word of a series with the position of its first message that has not ended. */
export const POSITION: number = MessageSlot.plain.askTicket;

/** Words from one payload of a series to the next, so that fields of 8 bytes stay aligned. */
export function strideOf({ bytes }: { readonly bytes: number }): number {
  return bytes <= 4 ? bytes / 4 : 2 * Math.ceil(bytes / 8);
}

/** Most messages of a series with this stride. */
export function seriesMax(stride: number): number {
  return Math.min(SERIES_MAX, Math.floor(INLINE_BYTES / 4 / stride));
}

/** Where the slots are. */
interface Slots {
  readonly words: Int32Array;
  readonly slotBase: number;
}

const SLOT_WORDS = MessageSlot.size / 4;
const MESSAGE = MessageSlot.plain.message;

/** How many messages follow the present one in the slot at word `at`. */
export function followersAt(words: Int32Array, at: number): number {
  const message = words[at + MESSAGE];
  if ((message & SERIES) === 0) return 0;
  return ((message >> LAST_SHIFT) & (SERIES_MAX - 1)) - words[at + POSITION];
}

/** True for a series whose present message is not its last. */
export function hasFollowers({ words, slotBase }: Slots, slot: number): boolean {
  return followersAt(words, slotBase + slot * SLOT_WORDS) > 0;
}

/** Ends the present message of a slot if another follows in it (SERIES-2). False if none does. */
export function moveToFollower(slots: Slots, slot: number): boolean {
  if (!hasFollowers(slots, slot)) return false;
  slots.words[slots.slotBase + slot * SLOT_WORDS + POSITION] += 1;
  return true;
}
