/** The owner that a `zero_copy` payload names (SPEC Message). */
import { MessageSlot, ZeroCopyPayload } from './layouts.js';
import { payloadKind, PayloadKind } from './phases.js';

const PAYLOAD = MessageSlot.offset.inline / 4;
const { message, toHigh, toLow } = MessageSlot.plain;
const { ownerHigh, ownerLow } = ZeroCopyPayload.plain;

/** Of the payload of the slot at word `at`; 0 and 0 for a thread. */
export function nameOwner(words: Int32Array, at: number, low: number, high: number): void {
  words[at + PAYLOAD + ownerLow] = low;
  words[at + PAYLOAD + ownerHigh] = high;
}

/** Completes the target of the slot at word `at` (MAILBOX-6), who owns its block from now on. */
export function address(words: Int32Array, at: number, low: number): void {
  if (payloadKind(words[at + message]) === PayloadKind.zeroCopy)
    nameOwner(words, at, low, words[at + toHigh]);
  words[at + toLow] = low;
}
