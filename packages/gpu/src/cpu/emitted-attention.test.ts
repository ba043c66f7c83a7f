import { createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import { arenaScratch } from '../fixtures/arena-scratch.js';
import { Draws } from '../testing/draws.js';
import type { AttentionSize } from './plain-attention.js';
import { plainKernels } from './plain-kernels.js';
import { WasmKernels } from './wasm-kernels.js';

const arena = createHostArena({ id: 41, sizeBytes: 2 ** 25 });
const { buffer } = arena.memory;
const VALUES_END = 2 ** 24;
/** Numbers around every value; what is written there is seen. */
const GUARD = 16;
const SPECIAL = [Number.NaN, Infinity, -Infinity, 0, -0, 1e30, -1e30, 2 ** -140] as const;

function kernelsOn(): WasmKernels {
  const { scratch } = arenaScratch(arena, VALUES_END);
  return new WasmKernels({ arenas: [arena], scratch, always: true });
}

interface Values {
  readonly qkv: Float32Array;
  readonly mask: Float32Array;
  readonly out: Float32Array;
  readonly logSum: Float32Array;
  readonly gradient: Float32Array;
  readonly back: Float32Array;
}

/** All values one after the other from byte `first` on, with numbers of `seed`. */
function valuesFrom(first: number, size: AttentionSize, seed: number, special: boolean) {
  const { batch, tokens, heads } = size;
  const count = batch * tokens * heads * size.size;
  const masks = size.mask === undefined ? 0 : heads * tokens * tokens;
  const draws = new Draws(seed);
  const draw = (): number =>
    (special && draws.below(60) === 0 ? draws.of(SPECIAL) : 4 * draws.unit() - 2);
  let at = first + 4 * GUARD;
  const view = (length: number, isDrawn: boolean): Float32Array => {
    const made = new Float32Array(buffer, at, length);
    at += 4 * (length + GUARD);
    if (isDrawn) made.set(Array.from(made, draw));
    return made;
  };
  new Float32Array(buffer, first, 12 * count + masks + 2_000).fill(7);
  const values: Values = {
    qkv: view(3 * count, true),
    mask: view(masks, true),
    gradient: view(count, true),
    out: view(count, false),
    logSum: view(batch * heads * tokens, false),
    back: view(3 * count, false),
  };
  values.mask.forEach((_, i) => { if (draws.below(3) === 0) values.mask[i] = -Infinity; });
  return { values, whole: new Float32Array(buffer, first, (at - first) / 4) };
}

/** Numbers of the two that differ, guards included; NaN has many bit patterns. */
function differing(x: Float32Array, y: Float32Array): number {
  return x.reduce((count, value, i) => count + (Object.is(value, y[i]) ? 0 : 1), 0);
}

const SIZES: readonly (readonly [tokens: number, size: number])[] = [
  [1, 4], [2, 8], [15, 4], [16, 16], [17, 12], [31, 32], [33, 36], [64, 32], [70, 128],
  [3, 1_024],
];

/** For a mask of every head, and of none. */
const HOWS = [
  { causal: true }, { causal: false },
  { causal: true, masked: true }, { causal: false, masked: true },
] as const;

describe('KERNELS-K6: emitted attention and its gradient', () => {
  it.each(SIZES.flatMap(([tokens, size]) => HOWS.flatMap((how) => [false, true].map((special) =>
    [tokens, size, special, how] as const))))(
    'have the bits of TypeScript: %i tokens of %i numbers, special ones %s, %o',
    (tokens, headSize, special, { causal, ...how }) => {
      const strides = 'masked' in how ? { mask: [0, tokens * tokens, tokens, 1] } : {};
      const sizes = { batch: 2, tokens, heads: 3, size: headSize };
      const size = { ...sizes, factor: headSize ** -0.5, causal, ...strides };
      const kernels = kernelsOn();
      const [plain, emitted] = [0, VALUES_END / 2].map((first) =>
        valuesFrom(first, size, tokens, special)) as [
        ReturnType<typeof valuesFrom>, ReturnType<typeof valuesFrom>,
      ];
      for (const [of, { values }] of [[plainKernels, plain], [kernels, emitted]] as const) {
        const { qkv, out, logSum, gradient, back } = values;
        const mask = 'masked' in how ? values.mask : undefined;
        of.attention(size)({ qkv, mask }, out, logSum);
        of.attentionGradient(size)({ gradient, qkv, mask, output: out, logSum }, back);
      }
      expect(differing(plain.whole, emitted.whole)).toBe(0);
      expect(emitted.values.back.some((x) => x !== 0)).toBe(true);
    },
  );

  it('stay in TypeScript for heads whose numbers are no whole vectors', () => {
    const size = { batch: 1, tokens: 5, heads: 2, size: 3, factor: 0.5, causal: true };
    const [plain, other] = [valuesFrom(0, size, 1, false), valuesFrom(2 ** 20, size, 1, false)];
    plainKernels.attention(size)(plain.values, plain.values.out, plain.values.logSum);
    kernelsOn().attention(size)(other.values, other.values.out, other.values.logSum);
    expect(differing(plain.whole, other.whole)).toBe(0);
  });
});
