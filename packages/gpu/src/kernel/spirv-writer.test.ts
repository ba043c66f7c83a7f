import { spawnSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import type { ElementType, Instruction, Kernel } from '../contract/kernel.js';
import type { Compare, Two, Value, Whole } from './builder.js';
import { defineKernel } from './define.js';
import { withInner } from './instructions.js';
import type { SpirvDevice } from './spirv-writer.js';
import { writeSpirv } from './spirv-writer.js';
import { DECORATION, OP } from './spirv-words.js';

/** That modules are valid; what they compute, the conformance of devices says. */

const KINDS: Readonly<Record<Instruction['kind'], true>> = {
  constant: true, uniform: true, place: true, load: true, store: true, variable: true, get: true,
  set: true, if: true, loop: true, barrier: true, select: true, convert: true, bits: true,
  add: true, subtract: true, multiply: true, divide: true, remainder: true, and: true, or: true,
  xor: true, shiftLeft: true, shiftRight: true, multiplyHigh: true, equal: true, notEqual: true,
  less: true, lessOrEqual: true, squareRoot: true, floor: true, absolute: true, negate: true,
  not: true, fma: true, splat: true, element: true, atomic: true, shuffle: true,
};

/** Has every instruction on every type that it takes. */
const every: Kernel = defineKernel({
  name: 'every',
  workgroup: [8, 2],
  buffers: {
    reals: { type: 'f32' },
    whole: { type: 'i32' },
    counts: { type: 'u32', access: 'readWrite' },
    out: { type: 'u32', access: 'write' },
  },
  uniforms: { a: 'f32', b: 'i32', c: 'u32' },
  shared: { tile: { type: 'f32', length: 16 } },
}, (k, { buffers: { reals, whole, counts, out }, uniforms: { a, b, c }, shared: { tile } }) => {
  let kept = 0;
  const keep = (...values: readonly Value[]): void => {
    for (const value of values) {
      const { type, number } = value;
      const bits = type === 'bool'
        ? k.select({ type, number }, k.constant('u32', 1), 0)
        : k.bits('u32', { type, number });
      k.store(out, kept, bits);
      kept += 1;
    }
  };
  const [x, i, u] = [k.load(reals, k.place(1)), k.load(whole, k.group(2)), k.load(counts, 0)];
  const [p, q] = [k.less(x, a), k.less(i, b)];
  for (const kind of ['add', 'subtract', 'multiply', 'divide'] as const) {
    keep(k[kind](x, a), k[kind](i, b), k[kind](u, c));
  }
  const ofWhole: readonly Two<Whole>[] =
    [k.remainder, k.and, k.or, k.xor, k.shiftLeft, k.shiftRight];
  for (const two of ofWhole) keep(two(i, b), two(u, c));
  for (const kind of ['and', 'or', 'xor'] as const) keep(k[kind](p, q));
  const comparisons: readonly Compare<ElementType>[] =
    [k.equal, k.notEqual, k.less, k.lessOrEqual];
  for (const compare of comparisons) keep(compare(x, a), compare(i, b), compare(u, c));
  keep(k.equal(p, q), k.notEqual(p, q));
  for (const kind of ['squareRoot', 'floor', 'absolute', 'negate'] as const) keep(k[kind](x));
  keep(k.not(p), k.multiplyHigh(u, c), k.fma(x, a, 0), k.select(p, q, true));
  keep(k.element(k.splat(4, x), 1), k.shuffle(16, x, u), k.shuffle(8, i, 3), k.shuffle(4, u, 5));
  for (const operator of ['add', 'minimum', 'maximum'] as const) {
    keep(k.atomic(operator, counts, 1, c));
  }
  for (const type of ['f32', 'i32', 'u32'] as const) {
    for (const from of [x, i, u]) keep(k.convert(type, from), k.bits(type, from));
  }
  const [h, half] = [k.convert('f16', x), k.bits('f16', u)];
  for (const kind of ['add', 'subtract', 'multiply', 'divide'] as const) {
    keep(k.convert('f32', k[kind](h, half)));
  }
  for (const kind of ['squareRoot', 'floor', 'absolute', 'negate'] as const) {
    keep(k.convert('i32', k[kind](h)));
  }
  keep(k.less(h, 0.5), k.equal(k.convert('f16', i), 0), k.bits('u32', k.select(p, h, half)));
  const [sum, hasMore] = [k.variable(x), k.variable(p)];
  k.loop({ from: k.item(), to: c, step: 2 }, (at) => {
    k.when(k.get(hasMore), () => {
      k.loop({ to: at }, () => k.set(sum, k.add(k.get(sum), 1)));
    }, () => k.set(hasMore, q));
    k.set(sum, k.multiply(k.get(sum), a));
  });
  k.store(tile, k.item(), k.get(sum));
  k.barrier();
  keep(k.load(tile, 3));
});

/** Just enough to be a kernel. */
const nothing: Kernel =
  { name: 'nothing', workgroup: [1, 1, 1], memories: [], uniforms: [], body: [] };

const FEATURES = ['DenormPreserve', 'SignedZeroInfNanPreserve', 'RoundingModeRTE', 'Float64'];
const EXACT: SpirvDevice['exact'] = ['divide', 'squareRoot', 'fma', 'zero'];

describe('spirv-val accepts', () => {
  const isInstalled = spawnSync('spirv-val', ['--version']).status === 0;

  test.for<readonly [string, Kernel, SpirvDevice]>([
    ['every instruction', every, { features: FEATURES, exact: EXACT }],
    ['what is not exact in f64', every, { features: FEATURES, exact: [] }],
    ['shuffles in subgroups', every, { features: FEATURES, exact: EXACT, subgroupSize: 8 }],
    ['f16', every, { features: [...FEATURES, 'Float16'], exact: [...EXACT, 'f16'] }],
    ['a device without features', every, { features: [], exact: EXACT }],
    ['a kernel without anything', nothing, { features: [], exact: [] }],
  ])('%s', ([, kernel, device], { skip }) => {
    skip(!isInstalled, 'spirv-val is missing: apt-get install spirv-tools');
    const input = writeSpirv(kernel, device);
    const options = ['--target-env', 'vulkan1.2', '-'];
    const { status, stderr } = spawnSync('spirv-val', options, { input });
    expect([stderr.toString(), status]).toEqual(['', 0]);
  });

  test('a kernel that has all there are', () => {
    const kinds = new Set(withInner(every.body).map(({ kind }) => kind));
    expect([...kinds].toSorted()).toEqual(Object.keys(KINDS).toSorted());
  });
});

/** Its shuffles on a device, which are instructions of 6 words. */
function shufflesOn(subgroupSize: number): number {
  const module = writeSpirv(every, { features: [], exact: EXACT, subgroupSize });
  return module.filter((word) => word === ((6 << 16) | OP.GroupNonUniformShuffle)).length;
}

test('PORTABLE-2: what a subgroup has whole it shuffles, the rest goes through memory', () => {
  // Clusters of 4, 8 and 16, in workgroups of 16.
  expect([1, 4, 8, 16, 32].map(shufflesOn)).toEqual([0, 1, 2, 3, 0]);
});

test('in a kernel with a barrier all memory that is written is coherent', () => {
  const module = writeSpirv(every, { features: [], exact: EXACT });
  const coherent = module.filter((word, at) =>
    word === ((4 << 16) | OP.MemberDecorate) && module[at + 3] === DECORATION.Coherent);
  const written = every.memories.filter((of) => of.space === 'device' && of.access !== 'read');
  expect(coherent.length).toBe(written.length);
});

test('an instruction that a device has in no way is refused', () => {
  const device = { features: [], exact: ['divide', 'squareRoot', 'zero'] } as const;
  expect(() => writeSpirv(every, device)).toThrow(expect.objectContaining({
    code: 'GPU_KERNEL_REFUSED',
    message: 'kernel every: this device does not round fma correctly, and has no f64 to do it in',
  }));
});
