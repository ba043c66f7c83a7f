import type { Shape } from '../contract.js';
import { averagePool2d, maxPool2d } from '../convolution.js';
import { crossEntropy } from '../cross-entropy.js';
import { dropout } from '../dropout.js';
import { element, expression } from '../expression.js';
import { scatter } from '../scatter.js';
import { mean, sum } from '../sums.js';
import type { Tape, Tensor } from '../tensor.js';
import * as oracle from './oracle/composed.js';

/** An operation that is recorded as several others, on numbers `a` and whole numbers `labels`. */
export interface ComposedCase {
  readonly name: string;
  readonly a: Shape;
  /** @default none */
  readonly labels?: Shape;
  record(tape: Tape, a: Tensor, labels: Tensor): Tensor;
  expected(a: Float64Array, labels: Float64Array): readonly number[];
}

/** Labels are below it, and it is the length of a row. */
export const CLASSES = 37;
const MATRIX = [200, CLASSES] as const;
const IMAGE = { side: 9, channels: 3 };
const IMAGES = [4, IMAGE.side, IMAGE.side, IMAGE.channels];
const WINDOW = { size: 3, stride: 2, padding: 1 };
const WINDOWS = { size: [3, 3], stride: [2, 2], padding: [1, 1] } as const;
const DROPOUT = { rate: 0.25, seed: 7, stream: 3 };
const IGNORED = 5;

const rows = (a: Float64Array): readonly number[][] => oracle.rowsOf(a, CLASSES);

const mapCase = (
  name: 'sigmoid' | 'silu' | 'gelu' | 'rowSum' | 'rowMax',
  expected: ComposedCase['expected'],
): ComposedCase => ({
  name,
  a: MATRIX,
  record: (tape, a) => tape.map(expression((x) => element[name](x)), [a])[0] as Tensor,
  expected,
});

export const composedCases: readonly ComposedCase[] = [
  mapCase('sigmoid', (a) => [...a].map(oracle.sigmoid)),
  mapCase('silu', (a) => [...a].map(oracle.silu)),
  mapCase('gelu', (a) => [...a].map(oracle.gelu)),
  mapCase('rowSum', (a) => rows(a).map(oracle.total)),
  mapCase('rowMax', (a) => rows(a).map(oracle.largest)),
  {
    name: 'sum',
    a: MATRIX,
    record: (tape, a) => sum(tape, a, [0]),
    expected: (a) => oracle.scattered(rows(a), new Float64Array(MATRIX[0]), 1),
  },
  {
    name: 'mean',
    a: MATRIX,
    record: (tape, a) => mean(tape, a, [1]),
    expected: (a) => rows(a).map((row) => oracle.total(row) / CLASSES),
  },
  {
    name: 'crossEntropy',
    a: MATRIX,
    labels: [MATRIX[0]],
    record: (tape, a, labels) => crossEntropy(tape, a, labels, { ignoreLabel: IGNORED }),
    expected: (a, labels) => [oracle.meanLoss(rows(a), labels, IGNORED)],
  },
  {
    name: 'maxPool2d',
    a: IMAGES,
    record: (tape, a) => maxPool2d(tape, a, WINDOWS),
    expected: (a) => oracle.windowsOf(a, IMAGE, WINDOW).map(oracle.largest),
  },
  {
    name: 'averagePool2d',
    a: IMAGES,
    record: (tape, a) => averagePool2d(tape, a, WINDOWS),
    expected: (a) =>
      oracle.windowsOf(a, IMAGE, WINDOW).map((window) => oracle.total(window) / WINDOW.size ** 2),
  },
  {
    name: 'scatter',
    a: MATRIX,
    labels: [MATRIX[0]],
    record: (tape, a, labels) => scatter(tape, a, labels, { count: CLASSES + 1 }),
    expected: (a, labels) => oracle.scattered(rows(a), labels, CLASSES + 1),
  },
  {
    name: 'dropout',
    a: MATRIX,
    labels: [MATRIX[0], 2],
    record: (tape, a, draws) => dropout(tape, a, draws, DROPOUT),
    expected: (a, draws) => oracle.dropped(rows(a), draws, DROPOUT),
  },
];
