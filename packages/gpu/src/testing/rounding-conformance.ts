import { strict as assert } from 'node:assert';
import type { Op, Program, ValueSpec } from '../contract.js';
import { element, expression } from '../expression.js';
import { compare, runs } from './operation-conformance.js';
import { input, output, single, value } from './operations.js';
import { runOracle } from './oracle/oracle.js';
import { inputs, laneSum, outputOf, reals } from './order-conformance.js';
import type { BackendSubject, ConformanceCase } from './subject.js';
import { BoundProgram, runOnce } from './subject.js';

/** Where the contract says what is rounded when, which no tolerance can tell from another order. */

type Case = ConformanceCase<BackendSubject>;
type Sum = (terms: readonly number[]) => number;

const chain: Sum = (terms) => terms.reduce((sum, x) => Math.fround(sum + x), 0);

const laterFirst: Sum = (terms) => chain(terms.map((x, i) => terms[i ^ 1] ?? x));

const tree: Sum = (terms) => {
  if (terms.length === 1) return chain(terms);
  return chain([terms.slice(0, terms.length / 2), terms.slice(terms.length / 2)].map(tree));
};

/** Longer than the blocks of k that products commonly have. */
const K = 300;

interface Order {
  readonly op: Op;
  /** The terms, then ones or whatever else `op` reads, and last one number, their sum. */
  readonly values: readonly ValueSpec[];
  readonly sum: Sum;
  /** What the second value is full of. @default 1 */
  readonly filled?: number;
}

/** A tuning, which the profile names after a plus, has its own bits in products of bf16. */
function isTuned({ backend }: BackendSubject): boolean {
  return backend.capabilities.numericProfile.includes('+');
}

/** Terms are multiplied by 1, so the bits are the same with fused multiply-adds and without. */
function ordered(name: string, { op, values, sum, filled = 1 }: Order): Case {
  const program = single(op, ...values);
  const isHalf = values[0]?.dtype === 'bf16';
  const count = values[0]?.shape.reduce((all, size) => all * size, 1) ?? 0;
  return {
    name,
    requires: (subject) => runs(program, 'rounding')(subject) && !(isHalf && isTuned(subject)),
    run: ({ backend }) => {
      const bound = new BoundProgram(backend, program);
      if (values.length > 2) bound.write(1, Array<number>(count).fill(filled));
      // Two orders often agree on one sum, the more so of few terms.
      for (let seed = 0; seed < (count < K ? 8 : 3); seed += 1) {
        const terms = reals(seed, count).map((x, i) =>
          Math.floor(128 * x) * 2 ** -((7 * i + seed) % 29));
        bound.write(0, terms);
        bound.launch();
        compare(`sum ${seed}`, bound.read(values.length - 1), [sum(terms)], 0);
      }
      bound.release();
    },
  };
}

const PRODUCT = { a: 0, b: 1, out: 2, transposeA: false, transposeB: false } as const;
const MATMUL = { kind: 'matmul', ...PRODUCT, activation: 'none' } as const;
const POINT = { size: [1, 1], stride: [1, 1], padding: [0, 0], out: 2 } as const;
const ONE = { edges: [0, K], sum: false } as const;
const EIGHT = { edges: [0, 1, 2, 3, 4, 5, 6, 7, 8], sum: true } as const;
const SHARDS = { kind: 'shardMatmul', a: 0, b: 1, out: 2 } as const;
const BY_FILTER = { kind: 'shardConv2d', image: 0, gradient: 1, ...POINT } as const;

const CHAINS: readonly (readonly [Op, ...ValueSpec[]])[] = [
  [MATMUL, input(1, K), input(K, 1), output(1, 1)],
  [{ kind: 'batchMatmul', ...PRODUCT }, input(1, 1, K), input(1, K, 1), output(1, 1, 1)],
  [{ ...SHARDS, ...ONE }, input(K, 1), input(K, 1), output(1, 1, 1)],
  [
    { kind: 'conv2d', image: 0, filter: 1, activation: 'none', ...POINT },
    input(1, 1, 1, K), input(K, 1), output(1, 1, 1, 1),
  ],
  [
    { kind: 'conv2dGradient', gradient: 0, filter: 1, ...POINT },
    input(1, 1, 1, K), input(1, K), output(1, 1, 1, 1),
  ],
  [{ ...BY_FILTER, ...ONE }, input(K, 1, 1, 1), input(K, 1, 1, 1), output(1, 1, 1)],
  [
    { kind: 'viewGradient', gradient: 0, out: 1, offset: 0, sizes: [K], strides: [0] },
    input(1, K), output(1, 1),
  ],
];

const ROW_SUM = expression((x) => element.rowSum(x));

const orders: readonly Case[] = [
  ...CHAINS.map(([op, ...values]) =>
    ordered(`NUMERICS-N1: ${op.kind} adds in ascending order`, { op, values, sum: chain })),
  ordered('NUMERICS-N1: shardScatter adds in ascending order', {
    op: { kind: 'shardScatter', gradient: 0, indices: 1, out: 2, edges: ONE.edges },
    values: [input(K, 1), value('input', [K], 'i32'), output(1, 1, 1)],
    sum: chain,
    filled: 0,
  }),
  ordered('NUMERICS-N1: matmul of bf16 adds the later of two terms first', {
    op: MATMUL,
    values: [value('input', [1, K], 'bf16'), value('input', [K, 1], 'bf16'), output(1, 1)],
    sum: laterFirst,
  }),
  ordered('NUMERICS-N2: reduce has the 16-lane order', {
    op: { kind: 'reduce', a: 0, out: 1, how: 'sum' },
    values: [input(1, K), output(1)],
    sum: laneSum,
  }),
  ordered('NUMERICS-N2: a reduce of columns has the 16-lane order', {
    op: { kind: 'reduce', a: 0, out: 1, how: 'sum', columns: true },
    values: [input(1, K, 1), output(1, 1)],
    sum: laneSum,
  }),
  ordered('NUMERICS-N2: pool2d has the 16-lane order', {
    op: { kind: 'pool2d', image: 0, how: 'average', ...POINT, size: [32, 8], out: 1 },
    values: [input(1, 32, 8, 1), output(1, 1, 1, 1)],
    sum: (terms) => laneSum(terms) / 256,
  }),
  ordered('NUMERICS-N1: pool2dGradient adds in ascending order', {
    op: {
      kind: 'pool2dGradient', gradient: 0, out: 1, how: 'average',
      size: [16, 16], stride: [1, 1], padding: [15, 15],
    },
    values: [input(1, 16, 16, 1), output(1, 1, 1, 1)],
    sum: (terms) => chain(terms) / 256,
  }),
  ordered('NUMERICS-N2: rowSum has the 16-lane order', {
    op: { kind: 'map', expression: ROW_SUM, inputs: [0], outs: [1] },
    values: [input(1, K), output(1, 1)],
    sum: laneSum,
  }),
  ordered('NUMERICS-N4: shardMatmul adds shards in the order of the tree', {
    op: { ...SHARDS, ...EIGHT }, values: [input(8, 1), input(8, 1), output(1, 1)], sum: tree,
  }),
  ordered('NUMERICS-N4: shardConv2d adds shards in the order of the tree', {
    op: { ...BY_FILTER, ...EIGHT },
    values: [input(8, 1, 1, 1), input(8, 1, 1, 1), output(1, 1)],
    sum: tree,
  }),
];

const HALF_PRODUCT = single(
  MATMUL, value('input', [2, 1], 'bf16'), value('input', [1, 2], 'bf16'), output(2, 2),
);

const smallHalves: Case = {
  name: 'KERNELS-K5: in a matmul of bf16, factors and sums below 2^-126 count as 0',
  requires: (subject) => runs(HALF_PRODUCT, 'rounding')(subject) && !isTuned(subject),
  run: ({ backend }) => {
    const given = inputs([2 ** -130, 2 ** -100], [2 ** 100, 2 ** -30]);
    compare('products', outputOf(runOnce(backend, HALF_PRODUCT, given), 2), [0, 0, 1, 0], 0);
  },
};

const POINTS = 64;
const [GIVEN, FOUND] = [input(POINTS), output(POINTS)];
const { add, divide, multiply } = element;

const STEPS = single(
  {
    kind: 'map', inputs: [0, 1], outs: [2, 3],
    expression: expression((x, y) => [add(multiply(x, y), x), divide(x, y)]),
  },
  GIVEN, GIVEN, FOUND, FOUND,
);

const singleSteps: Case = {
  name: 'NUMERICS-N2: a map rounds each step once: no fused multiply-add, no reciprocal',
  requires: runs(STEPS, 'rounding'),
  run: ({ backend }) => {
    const [xs, ys] = [reals(1, POINTS), reals(2, POINTS)];
    const outputs = runOnce(backend, STEPS, inputs(xs, ys));
    const each = (of: (x: number, y: number) => number) => xs.map((x, i) => of(x, ys[i] ?? 0));
    compare('x · y + x', outputOf(outputs, 2), each((x, y) => Math.fround(x * y) + x), 0);
    compare('x / y', outputOf(outputs, 3), each((x, y) => x / y), 0);
  },
};

/** A function, and its argument for a number of [−1, 1). */
const RANGES = [
  ['exp', (x: number) => 87 * x],
  ['log', (x: number) => 2 ** (120 * x)],
  ['tanh', (x: number) => 60 * x ** 9],
  ['erf', (x: number) => 6 * x ** 9],
  ['sin', (x: number) => 51_000 * x],
  ['cos', (x: number) => 51_000 * x],
] as const;

const ranges = RANGES.map(([kind, argument]): Case => {
  const of = expression((x) => element[kind](x));
  const program = single({ kind: 'map', expression: of, inputs: [0], outs: [1] }, GIVEN, FOUND);
  return {
    name: `KERNELS-K4: ${kind} is within 2 ulp, of small and of large numbers`,
    requires: runs(program, 'rounding'),
    run: ({ backend }) => {
      const given = inputs(reals(3, POINTS).map((x) => Math.fround(argument(x))));
      const found = outputOf(runOnce(backend, program, given), 1);
      runOracle(program, given).get(1)?.forEach((y, i) => {
        const unit = 2 ** (Math.floor(Math.log2(Math.abs(y))) - 23);
        const message = `${kind}(${given.get(0)?.[i]}) is ${found[i]}, the oracle says ${y}`;
        assert.ok(Math.abs((found[i] ?? Number.NaN) - y) <= 2 * unit, message);
      });
    },
  };
});

const HALVES: Program = {
  values: [input(4), value('output', [4], 'bf16'), value('output', [4], 'f16')],
  ops: [{ kind: 'cast', a: 0, out: 1 }, { kind: 'cast', a: 0, out: 2 }],
};

const everyNaN: Case = {
  name: 'KERNELS-K5: a NaN stays one in 16 bits, where rounding its bits would carry or drop them',
  requires: runs(HALVES, 'nonFinite'),
  run: ({ backend }) => {
    const bound = new BoundProgram(backend, HALVES);
    const words = Uint32Array.of(0x7fff_ffff, 0xffff_ffff, 0x7f80_0001, 0xff80_0001);
    backend.write(bound.slot(0), new Uint8Array(words.buffer));
    bound.launch();
    for (const id of [1, 2]) compare(`value ${id}`, bound.read(id), [NaN, NaN, NaN, NaN], 0);
    bound.release();
  },
};

export const roundingConformance: readonly Case[] = Object.freeze([
  ...orders,
  smallHalves,
  singleSteps,
  ...ranges,
  everyNaN,
]);
