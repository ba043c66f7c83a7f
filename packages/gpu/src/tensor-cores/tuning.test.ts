import { expect, it } from 'vitest';
import type { Program } from '../contract.js';
import { referenceDevice } from '../kernel/reference.js';
import { lowerProgram } from '../lowering/lower.js';
import { input, output, single, value } from '../testing/operations.js';
import { attentionCase, productCase, shardCase } from '../testing/tile-cases.js';
import { ATTENTION_KERNELS } from './attention-kernels.js';
import { tensorCoreTuning } from './tuning.js';

const lowered = (program: Program, architecture: string) =>
  lowerProgram(program, { vectorWidth: 1 }, tensorCoreTuning(architecture));

const namesOf = (program: Program, architecture = 'sm_80'): string[] =>
  lowered(program, architecture).steps.flatMap((step) =>
    step.kind === 'kernel' ? [step.kernel.name] : []);

const product = (...sizes: [number, number, number]): Program =>
  productCase(sizes, [false, false], { bias: 3, activation: 'relu' }).program;

it.each([
  ['sm_75', 'matmul'], ['sm_80', 'mmaProductNN'], ['sm_89', 'mmaProductNN'],
  ['sm_90', 'wgmmaProductNN'], ['sm_120', 'mmaProductNN'], ['gfx90a', 'matmul'],
])('NUMERICS-N3: on %s a product with its epilogue is %s, for any batch', (architecture, name) => {
  for (const rows of [1, 7, 8_192]) {
    expect(namesOf(product(rows, 3_072, 768), architecture)).toEqual([name]);
  }
});

it('equal shards are one launch', () => {
  expect(namesOf(shardCase([0, 1_024, 2_048], true).program))
    .toEqual(['mmaProductTN', 'addShards']);
});

it('attention keeps one number for each query, and no scores', () => {
  const { program } = attentionCase([8, 1_024, 12], true);
  expect(namesOf(program)).toEqual(['flashAttention', 'flashQueryGradient', 'flashKeyGradient']);
  expect(lowered(program, 'sm_80').scratchBytes).toBe(4 * 8 * 1_024 * 12);
});

const SQUARE = {
  kind: 'matmul', a: 0, b: 0, out: 1, transposeA: false, transposeB: false, activation: 'none',
} as const;

const attention = (heads: number, masked: { mask?: 3 }): Program => single(
  { kind: 'attention', qkv: 0, out: 1, logSum: 2, heads, causal: false, factor: 1, ...masked },
  value('input', [1, 4, 192], 'bf16'), output(1, 4, 64), output(1, heads, 4), input(4, 4),
);

it.each([
  ['f32', single(SQUARE, input(8, 8), output(8, 8))],
  ['rows of a that are no whole chunks', product(8, 8, 12)],
  ['rows of b that are no whole chunks', product(8, 12, 8)],
  ['an empty sum', product(8, 8, 0)],
  ['more tiles than a grid has', product(1, 2 ** 20, 8)],
  ['a part that begins inside a chunk', single(
    SQUARE, { ...value('input', [8, 8], 'bf16'), part: { of: 2, offset: 4 } }, output(8, 8),
    value('input', [68], 'bf16'),
  )],
  ['heads of 32', attention(2, {})],
  ['a mask', attention(1, { mask: 3 })],
])('leaves %s to the portable kernels', (_, program) => {
  expect(lowered(program, 'sm_80')).toEqual(lowerProgram(program, { vectorWidth: 1 }));
});

it('a device of another language refuses a kernel in CUDA C++', () => {
  const device = referenceDevice()();
  expect(() => ATTENTION_KERNELS.attention.map((kernel) => device.load(kernel)))
    .toThrow(/flashAttention.*it is written in CUDA C\+\+/);
});
