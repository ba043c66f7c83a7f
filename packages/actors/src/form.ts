/** A form: the words `message` and `payloadBytes` of a header with an inline payload, as one. */
import { INLINE_BYTES } from './limits.js';

/** Bits of the word `message` that such a header does not use: an inline payload is of kind 0. */
export const BYTES_SHIFT = 16;
export const BYTES_MASK: number = 2 * INLINE_BYTES - 1;
export const MESSAGE_MASK: number = ~(BYTES_MASK << BYTES_SHIFT);

export function formOf(message: number, payloadBytes: number): number {
  return message | (payloadBytes << BYTES_SHIFT);
}
