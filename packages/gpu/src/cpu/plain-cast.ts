import type { DType } from '../contract.js';

/** Casts in plain TypeScript, with the contract's roundings. */

/** Numbers as memory holds them: the bits of bf16 and f16, else the numbers. */
export type Held = Float32Array | Int32Array | Uint16Array | Uint8Array;

const scratch = new Float32Array(1);
const scratchBits = new Uint32Array(scratch.buffer);
const half = new Float16Array(1);
const halfBits = new Uint16Array(half.buffer);

function bitsOf(x: number): number {
  scratch[0] = x;
  return scratchBits[0] as number; // one element, always there
}

function fromBits(bits: number): number {
  scratchBits[0] = bits;
  return scratch[0] as number; // one element, always there
}

/** The bits of the bf16 nearest to x. */
export function toBf16(x: number): number {
  return nearestBf16(bitsOf(x));
}

function nearestBf16(bits: number): number {
  if ((bits & 0x7fffffff) > 0x7f800000) return (bits >>> 16) | 0x40; // NaN
  return (bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16;
}

export function fromBf16(bits: number): number {
  return fromBits(bits << 16);
}

export function toF16(x: number): number {
  if (Number.isNaN(x)) return ((bitsOf(x) >>> 16) & 0x8000) | 0x7e00;
  half[0] = Math.fround(x);
  return halfBits[0] as number; // one element, always there
}

export function fromF16(bits: number): number {
  if ((bits & 0x7fff) > 0x7c00) return Number.NaN;
  halfBits[0] = bits;
  return half[0] as number; // one element, always there
}

function toWhole(x: number, least: number, most: number): number {
  return Number.isNaN(x) ? 0 : Math.trunc(Math.min(Math.max(x, least), most));
}

type Conversion = (x: number) => number;

const FROM_F32: Readonly<Record<Exclude<DType, 'f32'>, Conversion>> = Object.freeze({
  bf16: toBf16,
  f16: toF16,
  i32: (x: number) => toWhole(x, -(2 ** 31), 2 ** 31 - 1),
  u8: (x: number) => toWhole(x, 0, 255),
  bool: (x: number) => (x === 0 ? 0 : 1),
});

const TO_F32: Readonly<Record<Exclude<DType, 'f32'>, Conversion>> = Object.freeze({
  bf16: fromBf16,
  f16: fromF16,
  i32: Math.fround,
  u8: Number,
  bool: FROM_F32.bool,
});

export function conversionOf(from: DType, to: DType): Conversion {
  if (from === to) return Number;
  if (from === 'f32') return FROM_F32[to as Exclude<DType, 'f32'>];
  const [widen, narrow] = [TO_F32[from], to === 'f32' ? undefined : FROM_F32[to]];
  return narrow === undefined ? widen : (x) => narrow(widen(x));
}

export function castElements(
  a: ArrayLike<number>,
  out: Held,
  count: number,
  conversion: Conversion,
): void {
  for (let i = 0; i < count; i += 1) out[i] = conversion(a[i] as number); // in range: validated
}

type Cast = (a: Held, out: Held, count: number) => void;

/** Those of every training step have loops of their own: a call for each element takes 30 ns. */
export function castOf(from: DType, to: DType): Cast {
  if (from === to || (to === 'f32' && (from === 'i32' || from === 'u8'))) {
    return (a, out, count) => out.set(a.subarray(0, count));
  }
  if (from === 'f32' && to === 'bf16') return allToBf16;
  if (from === 'bf16' && to === 'f32') return allFromBf16;
  const conversion = conversionOf(from, to);
  return (a, out, count) => castElements(a, out, count, conversion);
}

const allToBf16: Cast = (a, out, count) => {
  const words = new Int32Array(a.buffer, a.byteOffset, count);
  for (let i = 0; i < count; i += 1) out[i] = nearestBf16(words[i] as number); // in range
};

const allFromBf16: Cast = (a, out, count) => {
  const words = new Int32Array(out.buffer, out.byteOffset, count);
  for (let i = 0; i < count; i += 1) words[i] = (a[i] as number) << 16; // in range
};
