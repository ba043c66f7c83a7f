import type { NumberPromise, Op, Program, ValueSpec } from '../contract.js';
import { OP_KINDS } from '../operands.js';
import { elementCount } from '../shape.js';
import type { Inputs } from './guarded-run.js';
import { operationCases } from './operation-cases.js';
import { caseInputs, holdToOracle, runs } from './operation-conformance.js';
import { input, output, single, value } from './operations.js';
import { inputs, reals } from './order-conformance.js';
import type { BackendSubject, ConformanceCase } from './subject.js';

/** Against the oracle, with inputs that are chosen: small drawn ones hide what these show. */

type Case = ConformanceCase<BackendSubject>;

interface Corner {
  readonly program: Program;
  readonly tolerance: number;
  readonly launches: () => readonly Inputs[];
  readonly needs?: readonly NumberPromise[];
}

function corner(name: string, one: Corner): Case {
  return {
    name: `KERNELS-K4: ${name}`,
    requires: runs(one.program, ...one.needs ?? []),
    run: ({ backend }) => holdToOracle(backend, one, one.launches()),
  };
}

function isPlain({ dtype, part }: ValueSpec): boolean {
  return part === undefined && (dtype === 'f32' || dtype === 'i32');
}

/** Least where every value has some dozens of elements: more than a vector, and cheap. */
function unlikeness({ values }: Program): number {
  return Math.max(...values.map(({ shape }) => Math.abs(Math.log((elementCount(shape) + 1) / 60))));
}

/**
 * A case of the kit once more. Whole numbers would survive factors that are cut to 16 bits, and one
 * launch whatever is kept of a parameter; the parts begin where no vector does.
 */
function fromParts(kind: Op['kind']): Case[] {
  const [one] = operationCases
    .filter(({ program: { ops, values } }) => ops.length === 1 && ops[0]?.kind === kind &&
      (kind === 'pack' || values.every(isPlain)))
    .toSorted((a, b) => unlikeness(a.program) - unlikeness(b.program));
  if (one === undefined) return [];
  const values = [...one.program.values];
  one.program.values.forEach((spec, id) => {
    if (spec.role !== 'input') return;
    values[id] = { ...spec, role: 'parameter', part: { of: values.length, offset: 1 } };
    values.push(value('parameter', [elementCount(spec.shape) + 1], spec.dtype));
  });
  const launch = (seed: number): Inputs => new Map(
    [...caseInputs({ ...one, filling: 'real' }, seed)].map(([id, elements]) =>
      [values[id]?.part?.of ?? id, [1, ...Array.from(elements)]]),
  );
  return [corner(`${kind} of reals in parts of parameters, which change between launches`, {
    program: { values, ops: one.program.ops },
    tolerance: 2 ** -17,
    launches: () => [launch(1), launch(2)],
  })];
}

/** More than the work-items of any workgroup. */
const LONG = 1_030;
const LONG_ROW = [input(1, LONG), output(1, LONG)] as const;
const labelsOf = (rows: number) => value('input', [rows], 'i32');
const LOSS = { kind: 'softmaxCrossEntropy', logits: 0, labels: 1, losses: 2, gradient: 3 } as const;

const farRows = corner('long rows far above and below 0, and with the largest element last', {
  program: {
    values: [
      LONG_ROW[0], labelsOf(1), output(1), LONG_ROW[1], LONG_ROW[1], LONG_ROW[1], output(1),
      value('output', [1], 'i32'),
    ],
    ops: [
      { ...LOSS, scale: 1 },
      { kind: 'softmax', a: 0, out: 4, log: false },
      { kind: 'softmax', a: 0, out: 5, log: true },
      { kind: 'reduce', a: 0, out: 6, how: 'max' },
      { kind: 'argmax', a: 0, out: 7 },
    ],
  },
  tolerance: 2 ** -17,
  launches: () => [
    reals(1, LONG).map((x) => Math.fround(x - 200)), reals(2, LONG).with(LONG - 1, 200),
  ].map((row) => inputs(row, [LONG - 2])),
});

const longSums = corner('sums of long rows in norms and gradients', {
  program: {
    values: [
      LONG_ROW[0], LONG_ROW[0], LONG_ROW[1], output(1), LONG_ROW[1], LONG_ROW[1], output(1),
    ],
    ops: [
      { kind: 'normalize', a: 0, out: 2, scale: 3, centered: true, epsilon: 1e-5 },
      { kind: 'normalizeGradient', gradient: 1, output: 2, scale: 3, out: 4, centered: true },
      { kind: 'softmaxGradient', gradient: 1, output: 0, out: 5, log: false },
      { kind: 'reduce', a: 0, out: 6, how: 'sum' },
    ],
  },
  tolerance: 2 ** -16,
  launches: () => [inputs(reals(3, LONG), reals(4, LONG))],
});

const eighths = (seed: number, length: number): number[] =>
  reals(seed, length).map((x) => Math.floor(8 * x) / 8);

const largeMean = corner('normalize of a row whose mean is far larger than its deviation', {
  program: single(
    { kind: 'normalize', a: 0, out: 1, scale: 2, centered: true, epsilon: 0.125 },
    input(2, 16), output(2, 16), output(2),
  ),
  tolerance: 2 ** -17,
  // The mean is exact, the mean square is not.
  launches: () => [inputs(eighths(5, 32).map((x) => x + 1_000))],
});

const ATTENTION = { qkv: 0, logSum: 3, heads: 1, causal: true, factor: 0.25 } as const;

const farScores = corner('attention with scores far above and below 0', {
  program: single(
    { kind: 'attention', out: 1, ...ATTENTION, logSum: 2 },
    input(1, 5, 6), output(1, 5, 2), output(1, 1, 5),
  ),
  tolerance: 2 ** -17,
  // The first numbers of a query and a key move its scores by ±256, exactly.
  launches: () => [32, -32].map((far) => inputs(eighths(6, 30).map((x, i) => {
    if (i % 6 === 0) return far;
    return i % 6 === 2 ? 32 : x;
  }))),
});

/** Beyond the 128 that tiles of attention commonly end at. */
const largeAttentions = ([[2, 130], [130, 1]] as const).map(([tokens, size]) => {
  const [narrow, wide] = [[1, tokens, size], [1, tokens, 3 * size]];
  return corner(`attention and its gradient of ${tokens} tokens, a head of ${size}`, {
    program: {
      values: [
        input(...wide), input(...narrow), output(...narrow), output(1, 1, tokens), output(...wide),
      ],
      ops: [
        { kind: 'attention', out: 2, ...ATTENTION },
        { kind: 'attentionGradient', gradient: 1, output: 2, out: 4, ...ATTENTION },
      ],
    },
    tolerance: 2 ** -17,
    launches: () => [inputs(reals(7, 3 * tokens * size), reals(8, tokens * size))],
  });
});

const nearTie = corner('argmax of elements that differ in their last bit', {
  program: single({ kind: 'argmax', a: 0, out: 1 }, input(3, 7), value('output', [3], 'i32')),
  tolerance: 0,
  launches: () => [inputs(Array<number>(21).fill(1).with(12, 1 + 2 ** -23))],
});

const IGNORING = {
  program: single(
    { ...LOSS, scale: 0.25, ignoreLabel: 0 }, input(3, 7), labelsOf(3), output(3), output(3, 7),
  ),
  tolerance: 2 ** -20,
} as const;

const ignoredClass = corner('softmaxCrossEntropy that ignores class 0', {
  ...IGNORING,
  launches: () => [inputs(reals(9, 21), [3, 0, 6])],
});

const ignoredNaN = corner('softmaxCrossEntropy passes on no NaN of an ignored row', {
  ...IGNORING,
  needs: ['nonFinite'],
  launches: () => [inputs(reals(9, 21).with(8, Number.NaN), [3, 0, 6])],
});

const TABLE_ROWS = 2 ** 16 + 2;

const largeIndices = corner('gather and shardScatter by indices that 16 bits do not hold', {
  program: {
    values: [input(TABLE_ROWS, 1), labelsOf(2), output(2, 1), output(1, TABLE_ROWS, 1)],
    ops: [
      { kind: 'gather', table: 0, indices: 1, out: 2 },
      { kind: 'shardScatter', gradient: 2, indices: 1, out: 3, edges: [0, 2] },
    ],
  },
  tolerance: 0,
  launches: () => [inputs(Array.from({ length: TABLE_ROWS }, (_, i) => i), [TABLE_ROWS - 1, 257])],
});

const [GIVEN, FOUND] = [input(17), output(17)];

const hyperParameters = corner('sgd and adamw with a large epsilon, and another at each step', {
  program: {
    values: [GIVEN, GIVEN, GIVEN, GIVEN, input(8), input(4), FOUND, FOUND, FOUND, FOUND, FOUND],
    ops: [
      {
        kind: 'adamw', parameter: 0, gradient: 1, first: 2, second: 3, hyper: 4, nextParameter: 6,
        nextFirst: 7, nextSecond: 8,
      },
      {
        kind: 'sgd', parameter: 0, gradient: 1, velocity: 2, hyper: 5, nextParameter: 9,
        nextVelocity: 10,
      },
    ],
  },
  tolerance: 2 ** -19,
  launches: () => [0.25, 0.75].map((x) => inputs(
    reals(10, 17), reals(11, 17), reals(12, 17), reals(13, 17).map(Math.abs),
    [x / 2, x, 1 - x / 4, x, x / 4, 1 + x, 2 + x, 0], [x / 2, x, x / 4, 0],
  )),
});

/** The least and the largest number of each, and the largest subnormal one. */
const HALF_ENDS = {
  f16: [2 ** -24, 1_023 * 2 ** -24, 2 ** -14, 65_504],
  bf16: [2 ** -133, 127 * 2 ** -133, 2 ** -126, 255 * 2 ** 120],
} as const;

const halfEnds = (['f16', 'bf16'] as const).map((dtype) => {
  const ends = [0, ...HALF_ENDS[dtype], Infinity, Number.NaN].flatMap((x) => [x, -x]);
  return corner(`cast of ${dtype} to f32: zeros, subnormal numbers, and what is not finite`, {
    program: single({ kind: 'cast', a: 0, out: 1 }, value('input', [3, 5], dtype), output(3, 5)),
    tolerance: 0,
    needs: ['nonFinite', 'subnormal'],
    launches: () => [inputs([...ends, 1])],
  });
});

const anyByte = corner('cast of bool: any byte but 0 is 1', {
  program: {
    values: [value('input', [5], 'bool'), output(5), value('output', [5], 'i32')],
    ops: [{ kind: 'cast', a: 0, out: 1 }, { kind: 'cast', a: 0, out: 2 }],
  },
  tolerance: 0,
  launches: () => [inputs([0, 1, 2, 128, 255])],
});

export const cornerConformance: readonly Case[] = Object.freeze([
  ...OP_KINDS.flatMap(fromParts),
  farRows,
  longSums,
  largeMean,
  farScores,
  ...largeAttentions,
  nearTie,
  ignoredClass,
  ignoredNaN,
  largeIndices,
  hyperParameters,
  ...halfEnds,
  anyByte,
]);
