/**
 * Checks bytes before msgpackr reads them: exactly one value of the types of `format.ts`, within
 * the depth limit, whole, with no prototype key. What passes cannot make the reader allocate more
 * than an object for each byte, nor call anything but the codec's own extension.
 */
import { isUtf8 } from 'node:buffer';

import { RuntimeError } from '../errors.js';
import { BUFFERS, EXTENSION, PROTOTYPE_KEYS, TAG, TYPED_ARRAYS } from './format.js';

/** Bytes after the token of 0xca to 0xd3: f32, f64, u8 to u64, i8 to i64. */
const NUMBER_BYTES: readonly number[] = Object.freeze([4, 8, 1, 2, 4, 8, 1, 2, 4, 8]);

function malformed(at: number, what: string): RuntimeError {
  return new RuntimeError('RUNTIME_CODEC_MALFORMED', `byte ${at}: ${what}`);
}

/** Whether a value that begins with `token` can follow the code of a tag. */
function isPayload(code: number, token: number): boolean {
  switch (code) {
    case TAG.map:
    case TAG.set: return (token >= 0x90 && token < 0xa0) || token === 0xdc || token === 0xdd;
    case TAG.negativeZero: return token === 0xc0;
    case TAG.text: return (token >= 0xa0 && token < 0xc0) || (token >= 0xd9 && token <= 0xdb);
    default: return code >= 0;
  }
}

/** What a reader takes. */
export interface WireLimits {
  readonly depthMax: number;
  /** Has the codes of its extensions. */
  readonly codes: Pick<ReadonlySet<number>, 'has'>;
}

/** Walks the bytes of one encoded value; used once. */
export class WireCheck {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #limits: WireLimits;
  #at = 0;

  constructor(bytes: Uint8Array, limits: WireLimits) {
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#limits = limits;
  }

  /** @throws RuntimeError RUNTIME_CODEC_MALFORMED or RUNTIME_CODEC_LIMIT */
  run(): void {
    this.#value(0);
    if (this.#at !== this.#bytes.length) {
      throw malformed(this.#at, `${this.#bytes.length - this.#at} bytes follow the value`);
    }
  }

  /** Moves on and returns where the skipped bytes begin. */
  #skip(count: number): number {
    const from = this.#at;
    if (count > this.#bytes.length - from) {
      const text = `needs ${count} bytes, ${this.#bytes.length - from} are left`;
      throw malformed(from, text);
    }
    this.#at = from + count;
    return from;
  }

  /** Reads an unsigned length of 1, 2 or 4 bytes. */
  #length(width: number): number {
    const at = this.#skip(width);
    if (width === 1) return this.#view.getUint8(at);
    return width === 2 ? this.#view.getUint16(at) : this.#view.getUint32(at);
  }

  #value(depth: number): void {
    const at = this.#skip(1);
    const token = this.#view.getUint8(at);
    if (token < 0x80 || token >= 0xe0) return;
    if (token < 0x90) return this.#map(token & 0x0f, depth + 1);
    if (token < 0xa0) return this.#array(token & 0x0f, depth + 1);
    if (token < 0xc0) return void this.#text(token & 0x1f);
    if (token === 0xc0 || token === 0xc2 || token === 0xc3) return;
    if (token >= 0xc7 && token <= 0xc9) return this.#extension(this.#length(1 << (token - 0xc7)));
    if (token >= 0xca && token <= 0xd3) {
      this.#skip(NUMBER_BYTES[token - 0xca] as number); // the table has the ten tokens of the range
      return;
    }
    if (token === 0xd4) return this.#fixed1(depth + 1);
    if (token >= 0xd5 && token <= 0xd8) return this.#extension(2 << (token - 0xd5));
    if (token >= 0xd9 && token <= 0xdb) return void this.#text(this.#length(1 << (token - 0xd9)));
    if (token === 0xdc || token === 0xdd) {
      return this.#array(this.#length(token === 0xdc ? 2 : 4), depth + 1);
    }
    if (token === 0xde || token === 0xdf) {
      return this.#map(this.#length(token === 0xde ? 2 : 4), depth + 1);
    }
    throw malformed(at, `no value begins with 0x${token.toString(16)}`);
  }

  #enter(depth: number, values: number): void {
    const { depthMax } = this.#limits;
    if (depth > depthMax) {
      const message = `the bytes nest deeper than ${depthMax}, the codec's limit`;
      throw new RuntimeError('RUNTIME_CODEC_LIMIT', message);
    }
    const left = this.#bytes.length - this.#at;
    if (values > left) throw malformed(this.#at, `${values} values in ${left} bytes`);
  }

  #array(count: number, depth: number): void {
    this.#enter(depth, count);
    for (let index = 0; index < count; index += 1) this.#value(depth);
  }

  #map(count: number, depth: number): void {
    this.#enter(depth, 2 * count);
    for (let index = 0; index < count; index += 1) {
      this.#key();
      this.#value(depth);
    }
  }

  /** Checks a text of `length` bytes; returns where it begins. */
  #text(length: number): number {
    const from = this.#skip(length);
    const end = from + length;
    let at = from;
    // Most texts are short and ASCII: a loop is cheaper than the call.
    while (at < end && this.#view.getUint8(at) < 0x80) at += 1;
    if (at < end && !isUtf8(this.#bytes.subarray(at, end))) {
      throw malformed(from, 'the text is not UTF-8');
    }
    return from;
  }

  #key(): void {
    const at = this.#skip(1);
    const token = this.#view.getUint8(at);
    let length: number;
    if (token >= 0xa0 && token < 0xc0) length = token & 0x1f;
    else if (token >= 0xd9 && token <= 0xdb) length = this.#length(1 << (token - 0xd9));
    else throw malformed(at, 'a key is not text');
    const from = this.#text(length);
    for (const key of PROTOTYPE_KEYS) {
      if (key.length === length && this.#spells(key, from)) {
        throw malformed(at, `the key ${key} is refused`);
      }
    }
  }

  #spells(ascii: string, from: number): boolean {
    for (let at = 0; at < ascii.length; at += 1) {
      if (this.#bytes[from + at] !== ascii.charCodeAt(at)) return false;
    }
    return true;
  }

  /** An extension of one byte: undefined, an invalid date, or a tag before [code, payload]. */
  #fixed1(depth: number): void {
    const at = this.#skip(2);
    const type = this.#view.getUint8(at);
    if (type === EXTENSION.undefined || type === EXTENSION.date) return;
    if (type === EXTENSION.tagged) return this.#tagged(depth);
    throw malformed(at, `unknown extension type ${type}`);
  }

  #tagged(depth: number): void {
    this.#enter(depth, 3);
    const at = this.#skip(1);
    if (this.#view.getUint8(at) !== 0x92) throw malformed(at, 'a tag has no [code, payload]');
    const code = this.#code();
    this.#enter(depth, 1);
    if (code >= 0 && !this.#limits.codes.has(code)) {
      throw malformed(at, `no extension has the code ${code}`);
    }
    const payload = this.#at;
    if (!isPayload(code, this.#view.getUint8(payload))) {
      throw malformed(payload, `no payload of tag ${code}`);
    }
    this.#value(depth);
    if (code === TAG.map && this.#countAt(payload) % 2 !== 0) {
      throw malformed(payload, 'a Map has a key without a value');
    }
  }

  /** Elements of the array that begins there, which is whole. */
  #countAt(at: number): number {
    const token = this.#view.getUint8(at);
    if (token === 0xdc) return this.#view.getUint16(at + 1);
    return token === 0xdd ? this.#view.getUint32(at + 1) : token & 0x0f;
  }

  /** A tag's code in the one form that the writer gives it. */
  #code(): number {
    const at = this.#skip(1);
    const token = this.#view.getUint8(at);
    if (token < 0x80 || token >= 0xe0) return this.#view.getInt8(at);
    if (token === 0xcc || token === 0xcd) return this.#length(1 << (token - 0xcc));
    throw malformed(at, 'the code of a tag is not a small integer');
  }

  #extension(length: number): void {
    const type = this.#length(1);
    const from = this.#skip(length);
    if (type === EXTENSION.bigint && length > 0) return;
    if (type === EXTENSION.date && (length === 4 || length === 8 || length === 12)) return;
    if (type === EXTENSION.bytes && length > 0) {
      const kind = this.#view.getUint8(from);
      const width = TYPED_ARRAYS[kind]?.BYTES_PER_ELEMENT ?? 1;
      const known = kind < TYPED_ARRAYS.length || Object.values(BUFFERS).includes(kind);
      if (known && (length - 1) % width === 0) return;
    }
    throw malformed(from, `unknown extension type ${type} of ${length} bytes`);
  }
}
