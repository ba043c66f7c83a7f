import type { DType, Op, ValueSpec } from '../contract.js';
import type { OperationCase } from './operation-cases.js';
import { input, output, single, value } from './operations.js';

/** What NaN and infinities among the operands reach, in every operation that computes. */

type Broken = readonly [Op, readonly ValueSpec[]];

const PRODUCT = { a: 0, b: 1, out: 2, transposeA: false, transposeB: false } as const;
const ROWS = 40;
const PADDED = { size: [2, 2], stride: [1, 1], padding: [1, 1] } as const;

/** Operations over rows: of fewer and of more elements than a sum has lanes. */
function ofRows(n: number): readonly Broken[] {
  const [given, found] = [input(ROWS, n), output(ROWS, n)];
  const [numbers, sums] = [value('input', [ROWS], 'i32'), output(ROWS)];
  return [
    [{ kind: 'reduce', a: 0, out: 1, how: 'sum' }, [given, sums]],
    [{ kind: 'reduce', a: 0, out: 1, how: 'max' }, [given, sums]],
    ...(['sum', 'max'] as const).map((how): Broken =>
      [{ kind: 'reduce', a: 0, out: 1, how, columns: true }, [input(1, n, ROWS), output(1, ROWS)]]),
    [{ kind: 'argmax', a: 0, out: 1 }, [given, value('output', [ROWS], 'i32')]],
    [
      { kind: 'softmaxCrossEntropy', logits: 0, labels: 1, losses: 2, gradient: 3, scale: 0.5 },
      [given, numbers, sums, found],
    ],
    ...[false, true].flatMap((log): readonly Broken[] => [
      [{ kind: 'softmax', a: 0, out: 1, log }, [given, found]],
      [{ kind: 'softmaxGradient', gradient: 0, output: 1, out: 2, log }, [given, given, found]],
    ]),
    ...[false, true].flatMap((centered): readonly Broken[] => [
      [{ kind: 'normalize', a: 0, out: 1, scale: 2, centered, epsilon: 1 }, [given, found, sums]],
      [
        { kind: 'normalizeGradient', gradient: 0, output: 1, scale: 2, out: 3, centered },
        [given, given, input(ROWS), found],
      ],
    ]),
  ];
}

function product(dtype: DType): Broken {
  const factors = [value('input', [20, 9], dtype), value('input', [9, 50], dtype)];
  return [{ kind: 'matmul', ...PRODUCT, activation: 'relu' }, [...factors, output(20, 50)]];
}

const [GIVEN, FOUND] = [input(90), output(90)];

const OTHERS: readonly Broken[] = [
  product('f32'),
  product('bf16'),
  [{ kind: 'batchMatmul', ...PRODUCT }, [input(3, 7, 5), input(3, 5, 18), output(3, 7, 18)]],
  [
    { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges: [0, 5, 12], sum: true },
    [input(12, 9), input(12, 21), output(9, 21)],
  ],
  [{ kind: 'shardColumnSum', a: 0, out: 1, edges: [0, 5, 12] }, [input(12, 40), output(2, 40)]],
  [
    { kind: 'shardScatter', gradient: 0, indices: 1, out: 2, edges: [0, 5, 12] },
    [input(12, 9), value('input', [12], 'i32'), output(2, 4, 9)],
  ],
  [
    { kind: 'viewGradient', gradient: 0, out: 1, offset: 0, sizes: [8, 3], strides: [1, 1] },
    [input(3, 24), output(3, 10)],
  ],
  [
    { kind: 'conv2d', image: 0, filter: 1, out: 2, activation: 'none', ...PADDED },
    [input(4, 2, 3, 2), input(8, 21), output(4, 3, 4, 21)],
  ],
  [
    { kind: 'conv2dGradient', gradient: 0, filter: 1, out: 2, ...PADDED },
    [input(4, 3, 4, 3), input(36, 3), output(4, 2, 3, 9)],
  ],
  [
    { kind: 'shardConv2d', image: 0, gradient: 1, out: 2, edges: [0, 1, 2], sum: false, ...PADDED },
    [input(2, 2, 3, 2), input(2, 3, 4, 9), output(2, 8, 9)],
  ],
  [
    { kind: 'attention', qkv: 0, out: 1, logSum: 2, heads: 2, causal: true, factor: 0.25 },
    [input(2, 19, 24), output(2, 19, 8), output(2, 2, 19)],
  ],
  [
    {
      kind: 'attentionGradient', gradient: 0, qkv: 1, output: 2, logSum: 3, out: 4, heads: 2,
      causal: true, factor: 0.25,
    },
    [input(2, 19, 8), input(2, 19, 24), input(2, 19, 8), input(2, 2, 19), output(2, 19, 24)],
  ],
  [
    {
      kind: 'attention', qkv: 0, out: 1, logSum: 2, mask: 3, heads: 2, causal: false, factor: 0.25,
    },
    [input(5, 19, 24), output(5, 19, 8), output(5, 2, 19), input(5, 1, 1, 19)],
  ],
  [
    {
      kind: 'sgd', parameter: 0, gradient: 1, velocity: 2, hyper: 3, nextParameter: 4,
      nextVelocity: 5,
    },
    [GIVEN, GIVEN, GIVEN, input(4), FOUND, FOUND],
  ],
  [
    {
      kind: 'adamw', parameter: 0, gradient: 1, first: 2, second: 3, hyper: 4, nextParameter: 5,
      nextFirst: 6, nextSecond: 7,
    },
    [GIVEN, GIVEN, GIVEN, GIVEN, input(8), FOUND, FOUND, FOUND],
  ],
];

export const brokenCases: readonly OperationCase[] = Object.freeze(
  [...ofRows(5), ...ofRows(37), ...OTHERS].map(([op, values]): OperationCase => ({
    name: `${op.kind} of NaN and infinities, ${values[0]?.dtype} (${values[0]?.shape.join(', ')})`,
    program: single(op, ...values),
    filling: 'broken',
    tolerance: 2 ** -18,
  })),
);
