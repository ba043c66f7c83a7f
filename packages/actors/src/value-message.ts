/**
 * Untyped values as messages: encoded into the slot, or into a block that the slot names. Those by
 * reference are in references.ts.
 */
import type { EncodedParts } from '@ganglion/runtime/contract';
import { ActorsError, textOf } from './errors.js';
import { MessageSlot, ZeroCopyPayload } from './layouts.js';
import { INLINE_BYTES } from './limits.js';
import { nameOwner } from './payload-owner.js';
import { BY_REFERENCE, HOLDS_REFS, payloadKind, PayloadKind } from './phases.js';
import type { ActorThread } from './thread.js';

const KIND_SHIFT = 16;
const INLINE_WORD = MessageSlot.offset.inline / 4;
const PAYLOAD_BYTES = MessageSlot.plain.payloadBytes;
const MESSAGE = MessageSlot.plain.message;
const { pointer, generation, length: LENGTH } = ZeroCopyPayload.plain;

/** Bit of a message's word: its payload is in a block. */
export const IN_BLOCK: number = PayloadKind.zeroCopy << KIND_SHIFT;

/** Takes a slot; `kind` are the bits of the payload in the message's word. */
export type OpenSlot = (kind: number, payloadBytes: number) => number;

/** Says that the codec has refused a value. */
export function unsendable(subject: string, cause: unknown): ActorsError {
  const text = `a value for ${subject} cannot be sent: ${textOf(cause)}`;
  return new ActorsError('ACTORS_VALUE_INVALID', text, { cause });
}

/** A value for an actor, as `Codec.encodeParts` has it. @throws ActorsError ACTORS_VALUE_INVALID */
export function encodeFor(thread: ActorThread, low: number, given: unknown): EncodedParts {
  try {
    return thread.codec.encodeParts(given);
  } catch (cause) {
    throw unsendable(thread.describe(low), cause);
  }
}

/**
 * Encodes a value for an actor and writes it into the slot that `open` takes. Nothing is left if
 * one of them throws. @throws ActorsError ACTORS_VALUE_INVALID, ACTORS_HEAP_EXHAUSTED
 */
export function writeValue(
  thread: ActorThread,
  low: number,
  given: unknown,
  open: OpenSlot,
): number {
  const before = thread.refsEncoded;
  const encoded = encodeFor(thread, low, given);
  return writeEncoded(thread, encoded, thread.refsEncoded === before ? 0 : HOLDS_REFS, open);
}

/**
 * The same for a value that is encoded; `holds` is HOLDS_REFS or 0.
 * @throws ActorsError ACTORS_HEAP_EXHAUSTED
 */
export function writeEncoded(
  thread: ActorThread,
  encoded: EncodedParts,
  holds: number,
  open: OpenSlot,
): number {
  if (encoded.length <= INLINE_BYTES) {
    const slot = open(holds, encoded.length);
    thread.bytes.set(encoded.parts[0], thread.payloadWord(slot) * 4);
    return slot;
  }
  const block = thread.heap.gather(encoded);
  let slot: number;
  try {
    slot = open(holds, 0);
  } catch (error) {
    thread.heap.free(block);
    throw error;
  }
  nameBlock(thread, slot, block, encoded.length);
  return slot;
}

/** Gives a block to a slot. Its word says so last: a successor frees what that names. */
export function nameBlock(thread: ActorThread, slot: number, block: number, bytes: number): void {
  const { words, heap } = thread;
  const payload = thread.payloadWord(slot);
  words[payload + pointer] = block;
  words[payload + generation] = heap.generation(block);
  words[payload + LENGTH] = bytes;
  nameOwner(words, payload - INLINE_WORD, 0, 0);
  words[payload - INLINE_WORD + PAYLOAD_BYTES] = bytes;
  words[payload - INLINE_WORD + MESSAGE] |= IN_BLOCK;
}

/** The block of a slot's payload; 0 if it has none. */
export function blockIn(thread: ActorThread, slot: number): number {
  const payload = thread.payloadWord(slot);
  const kind = payloadKind(thread.words[payload - INLINE_WORD + MESSAGE]);
  return kind === PayloadKind.zeroCopy ? thread.words[payload + pointer] : 0;
}

/**
 * The value of a message or reply; if it is lent, its bytes last until the payload is dropped
 * (LENT-1). @throws UnknownBehaviours; ActorsError ACTORS_VALUE_INVALID (REFERENCE-2)
 */
export function readValue(thread: ActorThread, slot: number, isLent: boolean): unknown {
  const { words } = thread;
  const payload = thread.payloadWord(slot);
  const header = words[payload - INLINE_WORD + MESSAGE];
  if ((header & BY_REFERENCE) !== 0) return thread.references.read(slot, words[payload]);
  const encoded = payloadIn(thread, slot);
  if (!isLent || payloadKind(header) !== PayloadKind.zeroCopy) return thread.decode(encoded);
  return thread.decode(thread.references.lent.copy(slot, encoded), true);
}

/** What a slot carries, where it is: shared memory, until the slot or its payload is given back. */
export function payloadIn(thread: ActorThread, slot: number): Uint8Array {
  const block = blockIn(thread, slot);
  const at = block === 0 ? thread.payloadWord(slot) * 4 : thread.heap.byteOffset(block);
  return thread.bytes.subarray(at, at + payloadBytes(thread, slot));
}

/** Bytes of what a slot carries. */
export function payloadBytes(thread: ActorThread, slot: number): number {
  return thread.words[thread.payloadWord(slot) - INLINE_WORD + PAYLOAD_BYTES];
}

/** Takes the block of a slot's payload, of which the slot keeps nothing. */
export function takeBlock(thread: ActorThread, slot: number): number {
  const { words } = thread;
  const payload = thread.payloadWord(slot);
  const at = payload - INLINE_WORD;
  words[at + MESSAGE] &= ~IN_BLOCK;
  words[at + PAYLOAD_BYTES] = 0;
  return words[payload + pointer];
}

/** Frees what a slot's payload owns; the slot itself stays with the caller. */
export function dropPayload(thread: ActorThread, slot: number): void {
  const { words } = thread;
  const payload = thread.payloadWord(slot);
  const at = payload - INLINE_WORD + MESSAGE;
  if ((words[at] & BY_REFERENCE) !== 0) thread.references.drop(slot);
  thread.buffers.endOfMessage(slot);
  if (payloadKind(words[at]) !== PayloadKind.zeroCopy) return;
  thread.references.lent.end(slot);
  // First: a successor that gave up a share again would give up another's.
  words[at] &= (1 << KIND_SHIFT) - 1;
  thread.heap.free(words[payload + pointer], words[payload + generation]);
}
