import type { Op, ValueSpec } from '../contract.js';
import type { OperationCase } from './operation-cases.js';
import { input, output, single, value } from './operations.js';

/** Operations on bf16 of the shapes that matrix units take: rows of whole 16 bytes, heads of 64. */

const bf16 = (...shape: number[]): ValueSpec => value('input', shape, 'bf16');
const EXACT = { filling: 'whole', tolerance: 0 } as const;

/** `sizes` are m, n and k. */
export function productCase(
  [m, n, k]: readonly [number, number, number],
  [transposeA, transposeB]: readonly [boolean, boolean],
  epilogue: { readonly bias?: 3; readonly activation: 'none' | 'relu' },
): OperationCase {
  return {
    name: `matmul of bf16 tiles ${m}×${n}×${k} ${transposeA ? 'ᵀ' : ''}·${transposeB ? 'ᵀ' : ''}`,
    program: single(
      { kind: 'matmul', a: 0, b: 1, out: 2, transposeA, transposeB, ...epilogue },
      transposeA ? bf16(k, m) : bf16(m, k), transposeB ? bf16(n, k) : bf16(k, n), output(m, n),
      ...(epilogue.bias === undefined ? [] : [input(n)]),
    ),
    ...EXACT,
  };
}

export function shardCase(edges: readonly number[], sum: boolean): OperationCase {
  const [rows, m, n] = [edges.at(-1) ?? 0, 8, 16];
  return {
    name: `shardMatmul of bf16 tiles, edges ${edges.join(' ')}${sum ? ', in sum' : ''}`,
    program: single(
      { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges, sum },
      bf16(rows, m), bf16(rows, n), sum ? output(m, n) : output(edges.length - 1, m, n),
    ),
    ...EXACT,
  };
}

/** Attention and then its gradient, which so has the shares of a true softmax. */
export function attentionCase(
  [samples, length, heads]: readonly [number, number, number],
  causal: boolean,
  factor: number = 0.125,
): OperationCase {
  const [one, three] = [[samples, length, 64 * heads], [samples, length, 192 * heads]];
  const fields = { qkv: 0, logSum: 3, heads, causal, factor };
  const ops: Op[] = [
    { kind: 'attention', out: 2, ...fields },
    { kind: 'attentionGradient', gradient: 1, output: 2, out: 4, ...fields },
  ];
  const outputs = [output(...one), output(samples, heads, length), output(...three)];
  return {
    name: `attention of bf16 tiles and its gradient ${samples}×${length}×${heads}` +
      `${causal ? ' causal' : ''}, factor ${factor}`,
    program: { values: [bf16(...three), bf16(...one), ...outputs], ops },
    filling: 'real',
    // A weight may be rounded to bf16, by 2^-8 of it, and multiplies numbers of up to 2.
    tolerance: 2 ** -7,
  };
}

export const tileCases: readonly OperationCase[] = Object.freeze([
  productCase([5, 24, 72], [false, false], { bias: 3, activation: 'relu' }),
  productCase([9, 7, 72], [false, true], { bias: 3, activation: 'none' }),
  productCase([24, 8, 67], [true, false], { activation: 'relu' }),
  productCase([8, 11, 72], [true, true], { activation: 'none' }),
  shardCase([0, 0, 3, 3, 70], false),
  shardCase([0, 64, 128], true),
  attentionCase([1, 7, 2], false),
  attentionCase([2, 9, 1], true),
]);
