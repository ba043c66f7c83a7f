/**
 * What nodes tell each other about actors, as bytes: nine words, little endian, then a payload and
 * the rest. Frames that travel together follow each other without a gap (pack.ts). Ids are those of
 * the cluster: their node is never 0.
 */
import { joinEpoch, splitEpoch } from '../epoch.js';

/** By its number on the wire. */
export const FrameKind = Object.freeze({
  /** `number` names a behaviour of the sender from now on; payload: its name, rest: its shape. */
  behaviour: 1,
  /**
   * A message for `low`, `high`; `detail` is its word in a slot, rest: behaviours of its refs. With
   * `number`, 1 + its behaviour, the sender is named, who takes letters back.
   */
  tell: 2,
  /** The same with an answer, which names `number`; `fromLow` is the time that remains, in ms. */
  ask: 3,
  /** Answers the ask `number`; `detail` is the reply's word in a slot. */
  reply: 4,
  /** The sender wants to know of the exits of an actor. */
  watch: 5,
  /**
   * An exit of an actor that the receiver watches; `number` is its incarnation, `fromLow` 1 if that
   * start did not complete, payload: text.
   */
  exit: 6,
  /** As `exit`, and the actor has ended for good. It may repeat the last `exit`. */
  end: 7,
  /** Start an actor of behaviour `detail` for the sender's `number`; payload: arguments. */
  spawn: 8,
  /** Find the actor of behaviour `detail` that is called as the payload says. */
  find: 9,
  /** The actor that `spawn` or `find` asked for as `number`; `detail` is 1 if it was started. */
  found: 10,
  /** There is none, for the reason `detail`; payload: text. */
  missing: 11,
  /** Exit signals `detail` for an actor. */
  signal: 12,
  /** Send no more messages to an actor, or go on. */
  pause: 13,
  resume: 14,
  /** A message of `low`, `high` that `fromLow`, `fromHigh` did not handle, for the former. */
  letter: 15,
  /** A `tell` as it was sent: there is no such actor. */
  bounce: 16,
  /**
   * An actor of the sender, of behaviour `number`, is linked to `low`, `high`, or no more. With
   * `detail` the link is broken by that exit (exit-event.ts).
   */
  link: 17,
  unlink: 18,
  /** Who has the name in the payload? With `detail` 1 the sender wants to know each one to come. */
  seek: 19,
  /**
   * `low`, `high`, of behaviour `fromLow`, has the name, by its epoch and then `detail`; with 0
   * nobody has it. rest: that of the `seek` which it answers, or 1 for a new holder.
   */
  located: 20,
  /** The sender hosts sharded actors of the type that the payload names; `detail` 0: no more. */
  host: 21,
  /** It holds shard `detail` of the type in the lease's epoch; `fromLow` 1: beside stragglers. */
  shard: 22,
  /** It gives that shard up, and wants no more mail for its actors. */
  close: 23,
  /** Answers `close`: none follows. */
  closed: 24,
  /** Find or start the sharded actor of behaviour `detail` whose type and key the payload says. */
  open: 25,
  /** `low`, `high`, of behaviour `number`, follows the payload: a key, or if `detail` a name. */
  key: 26,
  /** `low`, `high`, of behaviour `number`, stands for an actor that is not known there yet. */
  unresolved: 27,
  /** That is `fromLow`, `fromHigh`; with 0 there is none, as in `missing`. */
  resolved: 28,
  /** Acknowledges an `unlink`, or a `link` with an exit, of the same two actors (BOND-4). */
  unlinked: 29,
  /** As `link`, to what `spawn` has started as `number`. Without an actor: to nobody any more. */
  tether: 30,
  /** The sender has stragglers in a shard. In answer to `successor`: with its epoch, rest: keys. */
  stragglers: 31,
  /** The sender has that shard's lease now, in the epoch, and asks who they are. */
  successor: 32,
  /**
   * Who has the name in the payload, in the epoch, is about to move and wants no more mail. In
   * epoch 0 it asks only for the answer (HANDOVER-4).
   */
  moving: 33,
  /** Answers `moving`: none follows. */
  kept: 34,
  /** The sender has begun to leave or to stop. */
  departing: 35,
  /** This word and a payload: another `tell` with the head of the one before, which has no rest. */
  repeat: 36,
});

/** One frame. What its kind does not use is 0. */
export interface Frame {
  readonly kind: number;
  readonly low: number;
  readonly high: number;
  readonly number: number;
  readonly detail: number;
  readonly fromLow: number;
  readonly fromHigh: number;
  readonly payload: Uint8Array;
  readonly rest: Uint8Array;
}

/** True for the kinds that a reader gives; `repeat` is the last, and none of them. */
export function isKnown({ kind }: Frame): boolean {
  return kind > 0 && kind < FrameKind.repeat;
}

/** True if a frame asks for an actor. */
export function isRequest({ kind }: Frame): boolean {
  return kind === FrameKind.spawn || kind === FrameKind.find || kind === FrameKind.open;
}

/** Where `located` and the frames about a shard have the epoch of a lease. */
export function epochFields(epoch: number): Pick<Frame, 'number' | 'fromHigh'> {
  const [number, fromHigh] = splitEpoch(epoch);
  return { number, fromHigh };
}

/** What `epochFields` has made. */
export function epochIn({ number, fromHigh }: Frame): number {
  return joinEpoch(number, fromHigh);
}

const NOTHING = new Uint8Array(0);
/** Of a frame before its payload. */
export const HEAD_BYTES: number = 9 * 4;
/** The same of a `repeat`. */
export const REPEAT_HEAD_BYTES = 4;
/** A loop copies so many bytes in the time that it takes to make an array for `set`. */
const LOOPED_BYTES_MAX = 64;

/** Bytes of a frame with these fields. */
export function frameBytes({ payload = NOTHING, rest = NOTHING }: Partial<Frame>): number {
  return HEAD_BYTES + payload.length + rest.length;
}

/**
 * Writes a frame, where there is room for it; what is not given is 0 or empty. Frequent ones name
 * their fields: to make and read an object that begins with a spread takes microseconds.
 */
export function writeFrame(view: DataView, at: number, kind: number, given: Partial<Frame>): void {
  const { payload = NOTHING, rest = NOTHING } = given;
  view.setInt32(at, kind, true);
  view.setInt32(at + 4, given.low ?? 0, true);
  view.setInt32(at + 8, given.high ?? 0, true);
  view.setInt32(at + 12, given.number ?? 0, true);
  view.setInt32(at + 16, given.detail ?? 0, true);
  view.setInt32(at + 20, given.fromLow ?? 0, true);
  view.setInt32(at + 24, given.fromHigh ?? 0, true);
  view.setInt32(at + 28, payload.length, true);
  view.setInt32(at + 32, rest.length, true);
  copy(payload, view, at + HEAD_BYTES);
  copy(rest, view, at + HEAD_BYTES + payload.length);
}

/** A tell that names no sender and whose fields hold no references, where they are in its slot. */
export interface PlainTell extends Pick<Frame, 'low' | 'high' | 'detail'> {
  readonly words: Int32Array;
  readonly word: number;
  /** A multiple of 4. */
  readonly bytes: number;
}

/** What `writeFrame` writes for it, without an array for its payload. */
export function writePlainTell(view: DataView, at: number, tell: PlainTell): void {
  view.setInt32(at, FrameKind.tell, true);
  view.setInt32(at + 4, tell.low, true);
  view.setInt32(at + 8, tell.high, true);
  view.setInt32(at + 12, 0, true);
  view.setInt32(at + 16, tell.detail, true);
  view.setInt32(at + 20, 0, true);
  view.setInt32(at + 24, 0, true);
  view.setInt32(at + 28, tell.bytes, true);
  view.setInt32(at + 32, 0, true);
  for (let n = 0; n < tell.bytes >> 2; n++)
    view.setInt32(at + HEAD_BYTES + 4 * n, tell.words[tell.word + n], true);
}

/** The same of tells behind one with their head. Their fields follow each other. */
export function writeRepeats(view: DataView, from: number, tell: PlainTell, count: number): void {
  const { words, word, bytes } = tell;
  const { repeat } = FrameKind;
  const size = bytes >> 2;
  const step = REPEAT_HEAD_BYTES + bytes;
  const end = from + count * step;
  for (let at = from; at < end; at += step) view.setInt32(at, repeat, true);
  for (let field = 0; field < size; field++) {
    let at = from + REPEAT_HEAD_BYTES + 4 * field;
    for (let source = word + field; at < end; at += step, source += size)
      view.setInt32(at, words[source], true);
  }
}

function copy(source: Uint8Array, view: DataView, at: number): void {
  const { length } = source;
  if (length > LOOPED_BYTES_MAX) new Uint8Array(view.buffer, view.byteOffset + at).set(source);
  else for (let n = 0; n < length; n++) view.setUint8(at + n, source[n]);
}

/** The bytes of a frame that travels alone. */
export function encodeFrame(kind: number, given: Partial<Frame>): Uint8Array {
  const bytes = new Uint8Array(frameBytes(given));
  writeFrame(new DataView(bytes.buffer), 0, kind, given);
  return bytes;
}

/** The frame in such bytes, which it shares. */
export function readFrame(bytes: Uint8Array): Frame {
  const frame = new FrameReader(bytes);
  frame.next();
  return frame;
}

/** Messages for one actor that follow each other. */
export interface FrameRun {
  readonly reader: FrameReader;
  /** What the reader reads. */
  readonly bytes: Uint8Array;
  readonly frames: number;
}

/**
 * The frames in some bytes, which they share, one after the other: each call of `next` makes this
 * the next frame. A `repeat` is read as the `tell` that it stands for.
 */
export class FrameReader implements Frame {
  kind = 0;
  low = 0;
  high = 0;
  number = 0;
  detail = 0;
  fromLow = 0;
  fromHigh = 0;
  /** The payload, if it did not travel with the frame. */
  readonly attachment: Uint8Array | undefined;
  readonly #view: DataView;
  /** Of the view, whose getters are calls in V8 11. */
  readonly #buffer: ArrayBufferLike;
  readonly #offset: number;
  readonly #length: number;
  #payload = 0;
  #rest = 0;
  #end = 0;
  #count = 0;

  constructor({ buffer, byteOffset, byteLength }: Uint8Array, attachment?: Uint8Array) {
    this.#view = new DataView(buffer, byteOffset, byteLength);
    this.#buffer = buffer;
    this.#offset = byteOffset;
    this.#length = byteLength;
    this.attachment = attachment;
  }

  /** Frames that were read, with this one. */
  get count(): number {
    return this.#count;
  }

  /** Of all frames and the attachment. */
  get bytes(): number {
    return this.#length + (this.attachment?.length ?? 0);
  }

  /** Bytes behind this frame. */
  get bytesLeft(): number {
    return this.#length - this.#end;
  }

  get payload(): Uint8Array {
    return this.attachment ?? this.#bytes(this.#payload, this.#rest);
  }

  get payloadBytes(): number {
    return this.attachment?.length ?? this.#rest - this.#payload;
  }

  /**
   * Copies a payload of whole words that is no attachment; or those of `count` repeats from so far
   * ahead, `stride` words apart.
   */
  copyPayload(words: Int32Array, word: number, ahead = 0, count = 1, stride = 0): void {
    const view = this.#view;
    const step = this.#repeatBytes();
    for (let first = this.#payload, field = word; first < this.#rest; first += 4, field++) {
      let at = first + ahead * step;
      for (let n = 0, to = field; n < count; n++, at += step, to += stride)
        words[to] = view.getInt32(at, true);
    }
  }

  get rest(): Uint8Array {
    return this.#bytes(this.#rest, this.#end);
  }

  /** False if there is no other, or what follows is none. */
  next(): boolean {
    if (this.countRepeats(1) === 1) {
      this.skipRepeats(1);
      return true;
    }
    const view = this.#view;
    const at = this.#end;
    const isAlone = this.attachment !== undefined && at > 0;
    if (isAlone || at + HEAD_BYTES > this.#length) return false;
    const payloadBytes = view.getUint32(at + 28, true);
    const restBytes = view.getUint32(at + 32, true);
    const end = at + HEAD_BYTES + payloadBytes + restBytes;
    if (end > this.#length) return false;
    this.kind = view.getInt32(at, true);
    this.low = view.getInt32(at + 4, true);
    this.high = view.getInt32(at + 8, true);
    this.number = view.getInt32(at + 12, true);
    this.detail = view.getInt32(at + 16, true);
    this.fromLow = view.getInt32(at + 20, true);
    this.fromHigh = view.getInt32(at + 24, true);
    this.#payload = at + HEAD_BYTES;
    this.#rest = this.#payload + payloadBytes;
    this.#end = end;
    this.#count += 1;
    return true;
  }

  /** How many repeats follow this frame, up to a limit. */
  countRepeats(max: number): number {
    const isBare = this.#rest === this.#end && this.attachment === undefined;
    if (this.kind !== FrameKind.tell || !isBare) return 0;
    const stride = this.#repeatBytes();
    const most = Math.min(max, Math.floor(this.bytesLeft / stride));
    const view = this.#view;
    const { repeat } = FrameKind;
    let count = 0;
    for (let at = this.#end; count < most && view.getInt32(at, true) === repeat; at += stride)
      count += 1;
    return count;
  }

  /** Goes on by repeats that were counted. */
  skipRepeats(count: number): void {
    const bytes = count * this.#repeatBytes();
    this.#payload += bytes;
    this.#rest += bytes;
    this.#end += bytes;
    this.#count += count;
  }

  /** No getter: a private one is a call into the runtime in V8 11. */
  #repeatBytes(): number {
    return REPEAT_HEAD_BYTES + this.#rest - this.#payload;
  }

  /**
   * Takes this frame and those after it that are messages for the same actor, with bytes of their
   * own. The reader is at the last of them then, the one that is returned at the first.
   * @param hold gives what the first has as its attachment from now on
   * @param allocate gives those bytes
   */
  takeRun(
    hold: (attachment: Uint8Array) => Uint8Array,
    allocate: (length: number) => Uint8Array,
  ): FrameRun {
    const { kind, low, high, number, detail, fromLow, fromHigh, rest, count } = this;
    // The first may be a repeat, so it is written anew.
    const payload = this.#bytes(this.#payload, this.#rest);
    const first = { low, high, number, detail, fromLow, fromHigh, payload, rest };
    const from = this.#end;
    do this.skipRepeats(this.countRepeats(this.#length));
    while (this.#isMessageNext(low, high) && this.next());
    const bytes = allocate(frameBytes(first) + this.#end - from);
    bytes.set(this.#bytes(from, this.#end), frameBytes(first));
    const reader = new FrameReader(bytes, this.attachment && hold(this.attachment));
    writeFrame(reader.#view, 0, kind, first);
    reader.next();
    return { reader, bytes, frames: 1 + this.#count - count };
  }

  /** True if the next frame is a message for an actor. */
  #isMessageNext(low: number, high: number): boolean {
    const view = this.#view;
    const at = this.#end;
    if (at + HEAD_BYTES > this.#length) return false;
    const kind = view.getInt32(at, true);
    const isMessage = kind === FrameKind.tell || kind === FrameKind.ask;
    return isMessage && view.getInt32(at + 4, true) === low && view.getInt32(at + 8, true) === high;
  }

  #bytes(from: number, to: number): Uint8Array {
    return from === to ? NOTHING : new Uint8Array(this.#buffer, this.#offset + from, to - from);
  }
}
