/**
 * Frames on a byte stream: a length of 4 bytes, little-endian, then the frame's bytes. Lengths that
 * no frame can have are marks: how an end says that it sends no more, and why.
 *
 * Invariant: nothing is allocated for a frame before its length was checked.
 */

import assert from 'node:assert/strict';

import { bytePool } from '../byte-pool.js';

/** Marks in place of a length. */
export const MARK: { readonly closed: number; readonly refused: number } = Object.freeze({
  closed: 0xffff_ffff, refused: 0xffff_fffe,
});

const HEADER_BYTES = 4;
/** Larger frames are written from where they are; copying smaller ones costs less than a write. */
const COPIED_BYTES_MAX = 32_768;
const BATCH_BYTES = 65_536;
/** A large frame is given out in pieces, so that one can see a slow peer take them. */
const PIECE_BYTES_MAX = 1_048_576;
/** Small frames that have come share so much memory. */
const SLAB_BYTES = 4_096;

/** Frames that wait for the socket, as pieces to write. */
export class FrameWriter {
  #batch = new Uint8Array();
  /** The part of the batch that is filled and not yet a piece. */
  #start = 0;
  #end = 0;
  #pieces: Uint8Array[] = [];
  #given = 0;
  #bytes = 0;

  /** Of all that was added and not taken. */
  get bytes(): number {
    return this.#bytes;
  }

  /** True if one `take` gives all. */
  get isOnePiece(): boolean {
    return this.#pieces.length === 0;
  }

  add(frame: Uint8Array): void {
    if (frame.length <= COPIED_BYTES_MAX) {
      this.#number(frame.length, frame.length);
      this.#batch.set(frame, this.#end);
      this.#end += frame.length;
    } else {
      this.#number(frame.length, 0);
      this.#seal();
      for (let at = 0; at < frame.length; at += PIECE_BYTES_MAX) {
        this.#pieces.push(frame.subarray(at, at + PIECE_BYTES_MAX));
      }
    }
    this.#bytes += frame.length;
  }

  addMark(mark: number): void {
    this.#number(mark, 0);
  }

  /**
   * Lends all that waits, which is one piece, to who takes some of it at once. Its memory is used
   * again if that is all.
   * @param write returns how many bytes it has taken
   */
  offer(write: (bytes: Uint8Array, at: number, length: number) => number): void {
    if (this.#bytes === 0) return;
    const taken = write(this.#batch, this.#start, this.#bytes);
    this.#bytes -= taken;
    if (this.#bytes === 0) this.#end = this.#start;
    else this.#start += taken;
  }

  /** The next bytes to write; the caller may keep them. Empty if nothing waits. */
  take(): Uint8Array {
    if (this.#given === this.#pieces.length) this.#seal();
    const piece = this.#pieces[this.#given];
    if (piece === undefined) return new Uint8Array();
    this.#given += 1;
    this.#bytes -= piece.length;
    // Not only when all are given: a sender may stay ahead of its peer for ever.
    if (2 * this.#given >= this.#pieces.length) {
      this.#pieces = this.#pieces.slice(this.#given);
      this.#given = 0;
    }
    return piece;
  }

  /** Writes a length or mark into the batch, and makes room for bytes that follow it there. */
  #number(value: number, following: number): void {
    if (this.#end + HEADER_BYTES + following > this.#batch.length) {
      this.#seal();
      this.#batch = new Uint8Array(Buffer.allocUnsafeSlow(BATCH_BYTES).buffer);
      this.#start = 0;
      this.#end = 0;
    }
    for (let shift = 0; shift < 32; shift += 8) this.#batch[this.#end++] = value >>> shift;
    this.#bytes += HEADER_BYTES;
  }

  #seal(): void {
    if (this.#start === this.#end) return;
    this.#pieces.push(this.#batch.subarray(this.#start, this.#end));
    this.#start = this.#end;
  }
}

/** Why no more frames come: a mark, or a length over the limit. */
export type FramesEnd = 'closed' | 'refused' | 'tooLarge';

/** What a reader finds. `onEnd` comes once and is the last call. */
export interface FrameEvents {
  /** The receiver owns the bytes. */
  onFrame(frame: Uint8Array): void;
  /** As in `ConnectionHandler`. */
  allocate(length: number): Uint8Array | undefined;
  onProgress(): void;
  onEnd(end: FramesEnd): void;
}

/** Finds frames in a stream, however it is cut into chunks. */
export class FrameReader {
  readonly #frameBytesMax: number;
  readonly #events: FrameEvents;
  readonly #pool = bytePool(SLAB_BYTES);
  /** The length, as far as its bytes have come. */
  #header = 0;
  #headerFilled = 0;
  #frame: Uint8Array | undefined;
  #frameFilled = 0;
  #isOver = false;

  constructor(frameBytesMax: number, events: FrameEvents) {
    this.#frameBytesMax = frameBytesMax;
    this.#events = events;
  }

  /** Whether a part of a frame has come and the rest has not. */
  get isInFrame(): boolean {
    return this.#headerFilled > 0;
  }

  /** Where a frame that has come in part goes on: the next bytes may be written there. */
  get room(): Uint8Array | undefined {
    return this.#frame?.subarray(this.#frameFilled);
  }

  /** So many bytes were written into `room`. */
  advance(count: number): void {
    const frame = this.#frame;
    this.#frameFilled += count;
    if (frame?.length !== this.#frameFilled) return this.#events.onProgress();
    this.#frame = undefined;
    this.#headerFilled = 0;
    this.#events.onFrame(frame);
  }

  /** Takes the next bytes, and keeps none of them where they are. */
  push(chunk: Uint8Array): void {
    let at = 0;
    while (at < chunk.length && !this.#isOver) {
      at += this.#frame === undefined ? this.#readHeader(chunk, at) : this.#fill(chunk, at);
    }
  }

  /** Gives the number of bytes that it has read. */
  #readHeader(chunk: Uint8Array, from: number): number {
    let at = from;
    while (this.#headerFilled < HEADER_BYTES && at < chunk.length) {
      this.#header = (this.#header >>> 8) | ((chunk[at++] as number) << 24); // inside the chunk
      this.#headerFilled += 1;
    }
    if (this.#headerFilled < HEADER_BYTES) return at - from;
    const length = this.#header >>> 0;
    if (length > this.#frameBytesMax) {
      this.#end(length);
      return at - from;
    }
    const end = at + length;
    if (end > chunk.length) {
      const given = this.#events.allocate(length);
      assert(given === undefined || given.length === length, 'memory of another length');
      this.#frame = given ?? new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
      this.#frameFilled = 0;
      return at - from;
    }
    this.#headerFilled = 0;
    this.#events.onFrame(this.#pool.copyOf(chunk.subarray(at, end)));
    return end - from;
  }

  #fill(chunk: Uint8Array, from: number): number {
    const { buffer, byteOffset, length } = this.room as Uint8Array; // the caller has looked
    const part = chunk.subarray(from, from + length);
    // The receiver's memory may be shared, where V8's `set` takes 20 times as long.
    Buffer.from(buffer, byteOffset, part.length).fill(part);
    this.advance(part.length);
    return part.length;
  }

  #end(length: number): void {
    this.#isOver = true;
    if (length === MARK.closed) this.#events.onEnd('closed');
    else this.#events.onEnd(length === MARK.refused ? 'refused' : 'tooLarge');
  }
}
