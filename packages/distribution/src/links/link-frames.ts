/**
 * What links send each other. The end that connects sends a greeting and then batches; the other
 * sends a welcome, and then acknowledgements and riders (rider.ts).
 *
 * A batch is one frame: its kind, its number, a receipt, then each of its frames behind its length.
 * A large frame is not copied: it follows as it is, behind a head that says its length; so does the
 * attachment of a frame, which is in the head. Numbers are little-endian; those of batches and
 * sessions are floats, exact to 2^53.
 */
import { bytePool, msgpackCodec, RuntimeError } from '@ganglion/runtime';
import {
  FLOAT_BYTES, floatAt, LENGTH_BYTES, lengthAt, setFloat, setLength,
} from '../little-endian.js';

/** The receiving node gives a session its id, unlike that of any other session that it had. */
export interface SessionId {
  /** Of the receiving node. */
  readonly boot: number;
  readonly number: number;
}

export function isSameSession(one: SessionId | undefined, other: SessionId | undefined): boolean {
  return one?.boot === other?.boot && one?.number === other?.number;
}

/** What a link says first. */
export interface Greeting {
  readonly from: string;
  readonly boot: number;
  /** Rises with each greeting of that boot: connections overtake each other. */
  readonly serial: number;
  /** Whom it means to reach: another node may have the address by now. */
  readonly to: string;
  /** The session that it goes on with; undefined for a first one. */
  readonly session: SessionId | undefined;
}

/** The answer to a greeting. */
export interface Welcome {
  readonly session: SessionId;
  /** Number of the last batch that arrived, 0 if none did. */
  readonly received: number;
  /** Bytes of the largest frame that the receiving node takes. */
  readonly frameBytesMax: number;
}

/** What had arrived from the other node when a batch left for it (LINK-3). */
export type Receipt = Pick<Welcome, 'session' | 'received'>;

/** Frames that travel, arrive and are acknowledged together. */
export interface Batch {
  readonly frames: readonly Uint8Array[];
  /** Follows as it is: the attachment of the only frame, or a large frame without others. */
  readonly large?: Uint8Array | undefined;
  /** Bytes of all. */
  readonly bytes: number;
}

/** A batch as it came. The frames share the memory of the frame that brought them. */
export interface ReceivedBatch {
  readonly number: number;
  readonly frames: readonly Uint8Array[];
  /** Length of what follows as it is; undefined if nothing does. */
  readonly large: number | undefined;
  readonly bytes: number;
}

/** A batch that has come over the receiver's own connection. */
export interface ReceivedRider {
  readonly session: SessionId;
  readonly batch: ReceivedBatch;
  /** What that was decoded from. */
  readonly frame: Uint8Array;
}

/** For a node to answer a greeting. */
export const GREETING_MS = 5_000;

/** Every transport under links carries frames of this size. */
export const BATCH_BYTES_MAX = 65_536;
/** From this size on sending a frame alone is cheaper than copying it. */
export const LARGE_BYTES = 16_384;

/** What has an attachment is no larger. */
export const ATTACHING_BYTES_MAX = 16_384;

const KIND = Object.freeze({ batch: 1, large: 2, attached: 3 });
const NUMBER_AT = 1;
const RECEIPT_AT = Object.freeze({ session: 9, received: 17 });
const HEAD_BYTES = 25;
const RIDER_AT = Object.freeze({ boot: 0, number: 8, batch: 16 });
const pool = bytePool(BATCH_BYTES_MAX);

/** Bytes of a batch on its way. */
export function batchBytes(bytes: number, count: number): number {
  return HEAD_BYTES + LENGTH_BYTES * count + bytes;
}

function begin(kind: number, number: number, length: number): Uint8Array {
  const frame = pool.zeros(length);
  frame[0] = kind;
  setFloat(frame, NUMBER_AT, number);
  return frame;
}

/** The batch on its way, but for what follows it as it is. */
export function encodeBatch(number: number, { frames, large, bytes }: Batch): Uint8Array {
  if (large !== undefined) return encodeLargeHead(number, large, frames[0]);
  const whole = begin(KIND.batch, number, batchBytes(bytes, frames.length));
  let at = HEAD_BYTES;
  for (const frame of frames) {
    setLength(whole, at, frame.length);
    whole.set(frame, at + LENGTH_BYTES);
    at += LENGTH_BYTES + frame.length;
  }
  return whole;
}

/** What goes before that which follows as it is: a frame, or the attachment of the given one. */
function encodeLargeHead(number: number, large: Uint8Array, frame?: Uint8Array): Uint8Array {
  const at = HEAD_BYTES + LENGTH_BYTES;
  const kind = frame === undefined ? KIND.large : KIND.attached;
  const head = begin(kind, number, at + (frame?.length ?? 0));
  setLength(head, HEAD_BYTES, large.length);
  if (frame !== undefined) head.set(frame, at);
  return head;
}

/** The batch that a frame brings, or undefined if it is none or not whole. */
export function decodeBatch(whole: Uint8Array): ReceivedBatch | undefined {
  if (whole.length < HEAD_BYTES || whole.length > BATCH_BYTES_MAX) return undefined;
  const number = floatAt(whole, NUMBER_AT);
  const kind = whole[0];
  const rest = whole.length - HEAD_BYTES - LENGTH_BYTES;
  const isAttached = kind === KIND.attached && rest >= 0 && rest <= ATTACHING_BYTES_MAX;
  if (isAttached || (kind === KIND.large && rest === 0)) {
    const large = lengthAt(whole, HEAD_BYTES);
    const frames = isAttached ? [whole.subarray(whole.length - rest)] : [];
    return { number, frames, large, bytes: large + rest };
  }
  if (kind !== KIND.batch) return undefined;
  const frames: Uint8Array[] = [];
  let at = HEAD_BYTES;
  while (at + LENGTH_BYTES <= whole.length) {
    const length = lengthAt(whole, at);
    at += LENGTH_BYTES;
    if (length > whole.length - at) return undefined;
    frames.push(new Uint8Array(whole.buffer, whole.byteOffset + at, length));
    at += length;
  }
  const bytes = whole.length - HEAD_BYTES - LENGTH_BYTES * frames.length;
  return at === whole.length ? { number, frames, large: undefined, bytes } : undefined;
}

/** Puts a receipt into an encoded batch. Without one it names session 0, which there is not. */
export function writeReceipt(batch: Uint8Array, { session, received }: Receipt): void {
  setFloat(batch, RECEIPT_AT.session, session.number);
  setFloat(batch, RECEIPT_AT.received, received);
}

/** The receipt in a whole batch. @param boot of the node that sent it */
export function readReceipt(batch: Uint8Array, boot: number): Receipt {
  const session = { boot, number: floatAt(batch, RECEIPT_AT.session) };
  return { session, received: floatAt(batch, RECEIPT_AT.received) };
}

/** The id of a session, then one of its batches. */
export function encodeRider({ boot, number }: SessionId, batch: Uint8Array): Uint8Array {
  const frame = pool.zeros(RIDER_AT.batch + batch.length);
  setFloat(frame, RIDER_AT.boot, boot);
  setFloat(frame, RIDER_AT.number, number);
  frame.set(batch, RIDER_AT.batch);
  return frame;
}

/** Undefined for a frame that is none, as an acknowledgement is. */
export function decodeRider(whole: Uint8Array): ReceivedRider | undefined {
  const frame = whole.subarray(RIDER_AT.batch);
  const batch = decodeBatch(frame);
  if (batch === undefined || batch.large !== undefined) return undefined;
  const session = { boot: floatAt(whole, RIDER_AT.boot), number: floatAt(whole, RIDER_AT.number) };
  return { session, batch, frame };
}

/** Says that every batch up to this number arrived. */
export function encodeAcknowledgement(number: number): Uint8Array {
  const frame = pool.zeros(FLOAT_BYTES);
  setFloat(frame, 0, number);
  return frame;
}

export function decodeAcknowledgement(frame: Uint8Array): number | undefined {
  return frame.length === FLOAT_BYTES ? floatAt(frame, 0) : undefined;
}

/** Ids of the longest options take less. */
const codec = msgpackCodec({ bytesMax: 2_048, depthMax: 1 });

function decodeFields(frame: Uint8Array): readonly unknown[] {
  try {
    const fields = codec.decode(frame);
    return Array.isArray(fields) ? fields : [];
  } catch (error) {
    if (!(error instanceof RuntimeError)) throw error;
    return [];
  }
}

function isCount(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}

export function encodeGreeting({ from, boot, serial, to, session }: Greeting): Uint8Array {
  return codec.encode([from, to, boot, serial, session?.boot ?? 0, session?.number ?? 0]);
}

export function decodeGreeting(frame: Uint8Array): Greeting | undefined {
  const [from, to, ...counts] = decodeFields(frame);
  if (typeof from !== 'string' || typeof to !== 'string') return undefined;
  if (counts.length !== 4 || !counts.every(isCount)) return undefined;
  const [boot = 0, serial = 0, sessionBoot = 0, number = 0] = counts;
  const session = number === 0 ? undefined : { boot: sessionBoot, number };
  return { from, boot, serial, to, session };
}

export function encodeWelcome({ session, received, frameBytesMax }: Welcome): Uint8Array {
  return codec.encode([session.boot, session.number, received, frameBytesMax]);
}

export function decodeWelcome(frame: Uint8Array): Welcome | undefined {
  const counts = decodeFields(frame);
  if (counts.length !== 4 || !counts.every(isCount)) return undefined;
  const [boot = 0, number = 0, received = 0, frameBytesMax = 0] = counts;
  return { session: { boot, number }, received, frameBytesMax };
}
