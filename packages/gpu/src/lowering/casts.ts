import type { DType, Op } from '../contract.js';
import type { KernelBuilder, Value } from '../kernel/builder.js';
import { fromF16, toF16 } from '../kernel/half.js';
import { replaceWidenable } from '../precision.js';
import { runElementKernel } from './element-kernel.js';
import { elementsOf, readBits, writeWord } from './elements.js';
import type { Lowering } from './step.js';

/** Casts, with the contract's roundings. */

type Word = Value<'u32'>;
type Real = Value<'f32'>;

export function lowerCast(to: Lowering, { a, out }: Op & { kind: 'cast' }): void {
  const [read, written] = [elementsOf(to, a), elementsOf(to, out)];
  const [from, into] = [to.dtypeOf(a), to.dtypeOf(out)];
  const access = written.perWord === 1 ? 'write' : 'readWrite';
  const buffers = { a: { type: 'u32' }, out: { type: 'u32', access } } as const;
  const total = to.countOf(out);
  runElementKernel(to, {
    name: `cast_${from}_${into}`, buffers, uniforms: { count: 'u32', total: 'u32' },
    values: { a, out }, numbers: { count: Math.ceil(total / written.perWord), total },
  }, (k, { buffers: { a: source, out: target }, uniforms }, word) =>
    writeWord(k, target, written.perWord, uniforms.total, word, (index) => {
      const bits = readBits(k, source, read, index);
      return from === into ? bits : narrow(k, into, widen(k, from, bits));
    }));
}

/** `op` for kernels that read f32 alone: its factors of bf16 are cast into scratch first. */
export function widened(to: Lowering, op: Op): Op {
  return replaceWidenable(op, (a) => {
    if (to.dtypeOf(a) === 'f32') return a;
    const out = to.scratchOf(to.shapeOf(a));
    lowerCast(to, { kind: 'cast', a, out });
    return out;
  });
}

/** The f32 of an element's bits. */
export function widen(k: KernelBuilder, dtype: DType, bits: Word): Real {
  switch (dtype) {
    case 'f32':
      return k.bits('f32', bits);
    case 'bf16':
      return k.bits('f32', k.shiftLeft(bits, 16));
    case 'f16':
      return fromF16(k, bits);
    case 'i32':
      return k.convert('f32', k.bits('i32', bits));
    case 'u8':
      return k.convert('f32', bits);
    case 'bool':
      return k.select<'f32'>(k.equal(bits, 0), k.constant('f32', 0), 1);
  }
}

/** The bits of an element, of an f32. */
function narrow(k: KernelBuilder, dtype: DType, x: Real): Word {
  switch (dtype) {
    case 'f32':
      return k.bits('u32', x);
    case 'bf16':
      return toBf16(k, x);
    case 'f16':
      return toF16(k, x);
    case 'i32': {
      const held = k.convert('i32', whole(k, x, -(2 ** 31), LARGEST_I32));
      const isAbove = k.lessOrEqual<'f32'>(2 ** 31, x);
      return k.bits('u32', k.select(isAbove, k.constant('i32', 2 ** 31 - 1), held));
    }
    case 'u8':
      return k.convert('u32', whole(k, x, 0, 255));
    case 'bool':
      return k.select(k.equal(x, 0), k.constant('u32', 0), 1);
  }
}

/** The largest f32 that an i32 has. */
const LARGEST_I32 = 2 ** 31 - 128;

/** x within a range, and 0 for NaN. */
function whole(k: KernelBuilder, x: Real, least: number, most: number): Real {
  const above = k.select(k.less(x, least), k.constant('f32', least), x);
  const within = k.select(k.less<'f32'>(most, above), k.constant('f32', most), above);
  return k.select(k.equal(x, x), within, 0);
}

/** Of two equally near the even one; a carry goes into the exponent, as it must. */
function toBf16(k: KernelBuilder, x: Real): Word {
  const bits = k.bits('u32', x);
  const upper = k.shiftRight(bits, 16);
  const rounded = k.shiftRight(k.add(k.add(bits, 0x7fff), k.and(upper, 1)), 16);
  return k.select(k.equal(x, x), rounded, k.or(upper, 0x40));
}
