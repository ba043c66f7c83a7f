/**
 * Frames on their way out, put together: the small ones that one callback sends to a node travel as
 * one, so that what a frame costs on its way is paid once for many.
 *
 * PACK-1: a pack is open for one node at a time, and whatever else is sent to the node closes it
 *   first, so the frames for a node keep their order.
 */
import { bytePool } from '@ganglion/runtime';
import { ActorsError, textOf } from '../errors.js';
import {
  encodeFrame, frameBytes, FrameReader, HEAD_BYTES, isKnown, REPEAT_HEAD_BYTES, writeFrame,
  writePlainTell, writeRepeats,
} from './frame.js';
import type { Frame, PlainTell } from './frame.js';

/** From a half of it on links send what they are given without a copy. */
export const PACK_BYTES = 32_768;
/** Larger frames travel alone. */
const PACKED_BYTES_MAX = 4_096;
/** Small packs share so much memory until they have arrived. */
const SLAB_BYTES = 4_096;

/** Frames that travel together, or one with its payload as an attachment. */
export interface Parcel {
  readonly frames: Uint8Array;
  readonly attachment?: Uint8Array | undefined;
}

/** Where a pack goes. */
export interface PackTarget {
  /** Takes bytes, which are its own from then on. */
  push(parcel: Parcel): void;
}

/** See the file's header. */
export class Pack {
  readonly #bytes = new Uint8Array(PACK_BYTES);
  readonly #view = new DataView(this.#bytes.buffer);
  readonly #pool = bytePool(SLAB_BYTES);
  readonly #closeLater = (): void => this.close();
  #end = 0;
  #target: PackTarget | undefined;

  get isOpen(): boolean {
    return this.#target !== undefined;
  }

  /** Sends a frame, at the latest when the present callback is over. */
  add(target: PackTarget, kind: number, given: Partial<Frame>, attachment?: Uint8Array): void {
    const length = frameBytes(given);
    if (length > PACKED_BYTES_MAX || attachment !== undefined) {
      this.close();
      target.push({ frames: encodeFrame(kind, given), attachment });
      return;
    }
    writeFrame(this.#view, this.#reserve(target, length), kind, given);
  }

  /** The same for the most frequent frame. */
  addPlainTell(target: PackTarget, tell: PlainTell): void {
    writePlainTell(this.#view, this.#reserve(target, HEAD_BYTES + tell.bytes), tell);
  }

  /** Sends tells with the head of the one that was added last. Their fields follow each other. */
  repeat(target: PackTarget, tell: PlainTell, count: number): void {
    const { low, high, detail, words, bytes } = tell;
    const stride = REPEAT_HEAD_BYTES + bytes;
    const room = target === this.#target ? Math.floor((PACK_BYTES - this.#end) / stride) : 0;
    const fitting = Math.min(count, room);
    writeRepeats(this.#view, this.#end, tell, fitting);
    this.#end += fitting * stride;
    if (fitting === count) return;
    // Not spread: that would be another shape to V8.
    const from = (index: number): PlainTell =>
      ({ low, high, detail, words, word: tell.word + index * (bytes >> 2), bytes });
    this.addPlainTell(target, from(fitting));
    this.repeat(target, from(fitting + 1), count - fitting - 1);
  }

  /** Where the next frame for a node is to be written. */
  #reserve(target: PackTarget, length: number): number {
    if (target !== this.#target || this.#end + length > PACK_BYTES) this.close();
    if (this.#end === 0) {
      this.#target = target;
      void Promise.resolve().then(this.#closeLater);
    }
    this.#end += length;
    return this.#end - length;
  }

  /** Sends what was put together. */
  close(): void {
    const target = this.#target;
    if (target === undefined) return;
    const frames = this.#pool.copyOf(this.#bytes.subarray(0, this.#end));
    this.#target = undefined;
    this.#end = 0;
    target.push({ frames });
  }
}

/**
 * Handles the frames of a parcel; what is wrong with one is no harm to the others.
 * @returns false if one was malformed; an ActorsError is this node's own want of room
 */
export function unpack(
  { frames, attachment }: Parcel,
  handle: (frame: FrameReader) => void,
  failed: (text: string) => void,
): boolean {
  const frame = new FrameReader(frames, attachment);
  let isSound = true;
  while (frame.next()) {
    try {
      if (!isKnown(frame)) throw new RangeError(`no frame with a head has the kind ${frame.kind}`);
      handle(frame);
    } catch (error) {
      isSound &&= error instanceof ActorsError;
      failed(textOf(error));
    }
  }
  if (frame.bytesLeft > 0) failed(`${frame.bytesLeft} bytes are no whole frame`);
  return isSound && frame.bytesLeft === 0;
}
