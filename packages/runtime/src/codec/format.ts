/**
 * What of MessagePack a Ganglion codec writes and reads. Plain data takes MessagePack's own types;
 * Map, Set, negative zero and instances of extended classes are one extension type, `tagged`, which
 * stands before the array [code, payload].
 */

/** MessagePack extension types that a codec writes. */
export interface ExtensionTypes {
  readonly undefined: number;
  readonly bigint: number;
  readonly tagged: number;
  readonly bytes: number;
  readonly date: number;
}

export const EXTENSION: ExtensionTypes = Object.freeze({
  undefined: 0x00,
  bigint: 0x42,
  tagged: 0x47,
  bytes: 0x74,
  date: 0xff,
});

type TypedArrayType =
  | typeof Int8Array | typeof Uint8Array | typeof Uint8ClampedArray | typeof Int16Array
  | typeof Uint16Array | typeof Int32Array | typeof Uint32Array | typeof Float32Array
  | typeof Float64Array | typeof BigInt64Array | typeof BigUint64Array | typeof Float16Array;

/** By the first byte of `EXTENSION.bytes`; the elements follow it, in the machine's byte order. */
export const TYPED_ARRAYS: readonly TypedArrayType[] = Object.freeze([
  Int8Array, Uint8Array, Uint8ClampedArray, Int16Array, Uint16Array, Int32Array, Uint32Array,
  Float32Array, Float64Array, BigInt64Array, BigUint64Array, Float16Array,
]);

/** The same byte of what is no array: all bytes of a buffer follow. */
export const BUFFERS: { readonly arrayBuffer: number; readonly dataView: number } = Object.freeze({
  arrayBuffer: 16, dataView: 17,
});

/** Codes before a payload that belong to the codec; those of extensions are ≥ 0. */
export interface TagCodes {
  /** Before an array of keys and values in turn. */
  readonly map: number;
  /** Before an array of elements. */
  readonly set: number;
  /** Before nil. */
  readonly negativeZero: number;
  /** Before a space and a text that begins with a byte order mark. */
  readonly text: number;
}

export const TAG: TagCodes = Object.freeze({ map: -1, set: -2, negativeZero: -3, text: -4 });

/** Keys of objects that name an object's prototype or lead to it. */
export const PROTOTYPE_KEYS: readonly string[] = Object.freeze([
  '__proto__', 'constructor', 'prototype',
]);

/** A value with its code. */
export class Tagged {
  readonly code: number;
  readonly payload: unknown;

  constructor(code: number, payload: unknown) {
    this.code = code;
    this.payload = payload;
  }
}

/** The elements of a Float16Array, which msgpackr does not know. */
export class Halves {
  readonly bytes: Uint8Array;

  constructor({ buffer, byteOffset, byteLength }: ArrayBufferView) {
    this.bytes = new Uint8Array(buffer, byteOffset, byteLength);
  }
}

/** A large typed array of which only the head is written: its elements stay where they are. */
export class Gap {
  /** Index in TYPED_ARRAYS. */
  readonly kind: number;
  readonly bytes: Uint8Array;
  /** Where the head was written, and where it ends there. */
  buffer: ArrayBufferLike | undefined;
  at = 0;

  constructor(kind: number, { buffer, byteOffset, byteLength }: ArrayBufferView) {
    this.kind = kind;
    this.bytes = new Uint8Array(buffer, byteOffset, byteLength);
  }
}
