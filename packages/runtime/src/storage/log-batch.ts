import { RECORD_HEADER_BYTES, writeRecord } from './log-format.js';
import { BLOCK_BYTES } from './open-file.js';

/** A buffer that has grown beyond this is not kept for the next batch. */
const KEPT_BYTES_MAX = 1_048_576;
/** Every batch is written with a witness, and the zeros before that. */
const WITNESS_ROOM_BYTES = BLOCK_BYTES + RECORD_HEADER_BYTES;

/** The records of one sync, as the file will have them, in a buffer that is used again. */
export class LogBatch {
  /** Where each record begins. */
  readonly offsets: number[] = [];
  #buffer = new Uint8Array();
  #size = 0;

  /** Of all records with their headers. */
  get sizeBytes(): number {
    return this.#size;
  }

  /** Copies the payload. @param index of the record in its log, which has this salt */
  add(payload: Uint8Array, index: number, salt: number): void {
    this.#reserve(RECORD_HEADER_BYTES + payload.length + WITNESS_ROOM_BYTES);
    const place = { salt, index, batchStart: index - this.offsets.length };
    this.offsets.push(this.#size);
    this.#size += writeRecord(this.#buffer.subarray(this.#size), payload, place);
  }

  /** A copy; undefined beyond the last record. */
  payloadAt(position: number): Uint8Array | undefined {
    const offset = this.offsets[position];
    if (offset === undefined) return undefined;
    const end = this.offsets[position + 1] ?? this.#size;
    return this.#buffer.slice(offset + RECORD_HEADER_BYTES, end);
  }

  /** The records and so many zeros after them; good until the batch is changed. */
  padded(zeros: number): Uint8Array {
    this.#reserve(zeros);
    return this.#buffer.subarray(0, this.#size + zeros).fill(0, this.#size);
  }

  /** Keeps so many records at most. */
  truncate(length: number): void {
    this.#size = this.offsets[length] ?? this.#size;
    this.offsets.length = Math.min(length, this.offsets.length);
    if (length === 0 && this.#buffer.length > KEPT_BYTES_MAX) this.#buffer = new Uint8Array();
  }

  #reserve(bytes: number): void {
    if (this.#size + bytes <= this.#buffer.length) return;
    const buffer = new Uint8Array(2 * this.#size + bytes);
    buffer.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = buffer;
  }
}
