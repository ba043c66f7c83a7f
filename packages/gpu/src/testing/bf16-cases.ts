import type { OperationCase } from './operation-cases.js';
import { input, output, single, value } from './operations.js';

/** Products of shards and attention over factors of bf16. */

const bf16 = (...shape: number[]): ReturnType<typeof value> => value('input', shape, 'bf16');

const shardProducts = [false, true].map((sum): OperationCase => ({
  name: `shardMatmul of bf16${sum ? ' in sum' : ''}`,
  program: single(
    { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges: [0, 3, 3, 10, 19], sum },
    bf16(19, 5), bf16(19, 7), sum ? output(5, 7) : output(4, 5, 7),
  ),
  filling: 'whole',
  tolerance: 0,
}));

const FIELDS = { heads: 3, causal: true, factor: 0.75 } as const;
const REAL = { filling: 'real', tolerance: 2 ** -17 } as const;

export const bf16Cases: readonly OperationCase[] = Object.freeze([
  ...shardProducts,
  {
    name: 'shardMatmul of bf16, a part at an odd place with itself',
    program: single(
      { kind: 'shardMatmul', a: 1, b: 1, out: 2, edges: [0, 2, 5], sum: false },
      bf16(17), { ...bf16(5, 3), part: { of: 0, offset: 1 } }, output(2, 3, 3),
    ),
    filling: 'whole',
    tolerance: 0,
  },
  {
    name: 'attention of bf16',
    program: single(
      { kind: 'attention', qkv: 0, out: 1, logSum: 2, ...FIELDS },
      bf16(2, 9, 27), output(2, 9, 9), output(2, 3, 9),
    ),
    ...REAL,
  },
  {
    name: 'attentionGradient of bf16',
    program: single(
      { kind: 'attentionGradient', gradient: 0, qkv: 1, output: 2, logSum: 3, out: 4, ...FIELDS },
      bf16(2, 9, 9), bf16(2, 9, 27), input(2, 9, 9), input(2, 3, 9), output(2, 9, 27),
    ),
    ...REAL,
  },
]);
