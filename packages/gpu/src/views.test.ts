import { expect, test } from 'vitest';
import { recordSegment } from './segment.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { runOracle } from './testing/index.js';
import { concat, pad, reshape, slice, transpose } from './views.js';

type Build = (tape: Tape, a: Tensor) => Tensor;

/** Two samples of (2, 3): 0 to 5 and 10 to 15. */
const SAMPLES = [0, 1, 2, 3, 4, 5, 10, 11, 12, 13, 14, 15];

function run(build: Build): { shape: readonly number[]; elements: readonly number[] } {
  const tape = createTape();
  const a = tape.input([2, 2, 3]);
  const out = tape.output(build(tape, a));
  const values = runOracle(tape.program(), new Map([[a.id, SAMPLES]]));
  return { shape: out.shape, elements: [...(values.get(out.id) ?? [])] };
}

test.each<[string, Build, readonly number[], readonly number[]]>([
  ['reshape', (tape, a) => reshape(tape, a, [3, 2]), [2, 3, 2], SAMPLES],
  [
    'transpose', (tape, a) => transpose(tape, a, [2, 1]), [2, 3, 2],
    [0, 3, 1, 4, 2, 5, 10, 13, 11, 14, 12, 15],
  ],
  [
    'slice', (tape, a) => slice(tape, a, { axis: 2, from: 0, to: 3, step: 2 }), [2, 2, 2],
    [0, 2, 3, 5, 10, 12, 13, 15],
  ],
  ['slice of nothing', (tape, a) => slice(tape, a, { axis: 1, from: 2, to: 2 }), [2, 0, 3], []],
  [
    'pad', (tape, a) => pad(tape, slice(tape, a, { axis: 1, from: 1, to: 2 }), [
      { axis: 1, before: 0, after: 1 }, { axis: 2, before: 1, after: 0 },
    ]), [2, 2, 4], [0, 3, 4, 5, 0, 0, 0, 0, 0, 13, 14, 15, 0, 0, 0, 0],
  ],
  [
    'reshape of all', (tape, a) => reshape(tape, a, [12], 'all'), [12], SAMPLES,
  ],
  [
    'transpose of all axes', (tape, a) => transpose(tape, a, [2, 0, 1]), [3, 2, 2],
    [0, 3, 10, 13, 1, 4, 11, 14, 2, 5, 12, 15],
  ],
  [
    'slice of the batch', (tape, a) => slice(tape, a, { axis: 0, from: 1, to: 2 }), [1, 2, 3],
    [10, 11, 12, 13, 14, 15],
  ],
  [
    'concat along the batch',
    (tape, a) => concat(tape, [a, slice(tape, a, { axis: 0, from: 0, to: 1 })], 0), [3, 2, 3],
    [...SAMPLES, 0, 1, 2, 3, 4, 5],
  ],
  [
    'concat', (tape, a) => concat(tape, [a, slice(tape, a, { axis: 2, from: 2, to: 3 })], 2),
    [2, 2, 4], [0, 1, 2, 2, 3, 4, 5, 5, 10, 11, 12, 12, 13, 14, 15, 15],
  ],
  [
    'transpose with axis 0', (tape, a) => transpose(tape, a, [2, 0, 1]), [3, 2, 2],
    [0, 3, 10, 13, 1, 4, 11, 14, 2, 5, 12, 15],
  ],
  [
    'slice along axis 0', (tape, a) => slice(tape, a, { axis: 0, from: 1, to: 2 }), [1, 2, 3],
    SAMPLES.slice(6),
  ],
  [
    'pad along axis 0',
    (tape, a) => pad(tape, slice(tape, a, { axis: 1, from: 0, to: 1 }), [
      { axis: 0, before: 1, after: 0 }, { axis: 2, before: 0, after: 1 },
    ]), [3, 1, 4], [0, 0, 0, 0, 0, 1, 2, 0, 10, 11, 12, 0],
  ],
  [
    'concat along axis 0',
    (tape, a) => concat(tape, [slice(tape, a, { axis: 0, from: 1, to: 2 }), a], 0), [3, 2, 3],
    [...SAMPLES.slice(6), ...SAMPLES],
  ],
])('%s', (_, build, shape, elements) => {
  expect(run(build)).toEqual({ shape, elements });
});

const RANGE = 'they are integers, 0 ≤ from ≤ to ≤ 2, and the step is 1 or more';

test.each<[string, Build, string]>([
  [
    'an axis named twice', (tape, a) => transpose(tape, a, [1, 1]),
    'transpose of (2, 2, 3): order (1, 1) is not each axis from 1 once',
  ],
  [
    'two margins of an axis',
    (tape, a) => pad(tape, a, [{ axis: 1, before: 1, after: 0 }, { axis: 1, before: 0, after: 1 }]),
    'pad of (2, 2, 3): an axis has two margins',
  ],
  [
    'too few axes', (tape, a) => transpose(tape, a, [1, 0]),
    'transpose of (2, 2, 3): order (1, 0) is not each axis from 0 once',
  ],
  [
    'an index past the end', (tape, a) => slice(tape, a, { axis: 1, from: 1, to: 3 }),
    `slice of (2, 2, 3): indices from 1 to 3 by 1 of axis 1; ${RANGE}`,
  ],
  [
    'a step of 0', (tape, a) => slice(tape, a, { axis: 1, from: 0, to: 1, step: 0 }),
    `slice of (2, 2, 3): indices from 0 to 1 by 0 of axis 1; ${RANGE}`,
  ],
  [
    'an axis that is not there', (tape, a) => slice(tape, a, { axis: 3, from: 0, to: 1 }),
    'slice of (2, 2, 3): it has no axis 3',
  ],
  [
    'zeros around no axis', (tape, a) => pad(tape, a, [{ axis: 3, before: 1, after: 0 }]),
    'pad of (2, 2, 3): it has no axis 3',
  ],
  [
    'a negative margin', (tape, a) => pad(tape, a, [{ axis: 2, before: -1, after: 0 }]),
    'pad of (2, 2, 3): -1 before and 0 after axis 2; they are integers from 0',
  ],
  [
    'other sizes side by side',
    (tape, a) => concat(tape, [a, slice(tape, a, { axis: 1, from: 0, to: 1 })], 2),
    'concat: (2, 2, 3) and (2, 1, 3) along axis 2, all other axes are the same',
  ],
  [
    'a third of other sizes', (tape, a) => concat(tape, [a, a, tape.input([4, 5, 3])], 0),
    'concat: (2, 2, 3) and (4, 5, 3) along axis 0, all other axes are the same',
  ],
  [
    'one along no axis', (tape, a) => concat(tape, [a], 7),
    'concat of (2, 2, 3): it has no axis 7',
  ],
  [
    'a negative margin of axis 0', (tape, a) => pad(tape, a, [{ axis: 0, before: -1, after: 0 }]),
    'pad of (2, 2, 3): -1 before and 0 after axis 0; they are integers from 0',
  ],
  [
    'two along an axis from the end', (tape, a) => concat(tape, [a, a], -1),
    'concat of (2, 2, 3): it has no axis -1',
  ],
  ['nothing side by side', (tape) => concat(tape, [], 1), 'concat of no tensors'],
  [
    'another number of elements', (tape, a) => reshape(tape, a, [4, 2]),
    'reshape of (2, 2, 3) to (4, 2): that is the shape of one sample, without axis 0, unless ' +
      "'all' is given",
  ],
  [
    'another number of all elements', (tape, a) => reshape(tape, a, [6], 'all'),
    'reshape of (2, 2, 3) to (6): both have as many elements',
  ],
  [
    'elements outside', (tape, a) => tape.view(a, { offset: 1, sizes: [6], strides: [1] }),
    'view of (2, 2, 3): elements 1 to 6 of 6',
  ],
  [
    'sizes without strides', (tape, a) => tape.view(a, { offset: 1, sizes: [2], strides: [] }),
    'view of (2, 2, 3): 1 sizes and 0 strides, they are as many and below 8',
  ],
  [
    'half a stride', (tape, a) => tape.view(a, { offset: 0, sizes: [2], strides: [0.5] }),
    'view of (2, 2, 3): offset 0 and strides (0.5) are no integers up to 1073741823',
  ],
  [
    'a view of too many empty rows',
    (tape) => tape.viewGradient(
      tape.input([2, 0]), { offset: 0, sizes: [2 ** 40, 0], strides: [0, 0] }, [6],
    ),
    'viewGradient in (6): sizes (1099511627776, 0) are no integers from 0 of at most ' +
      '1073741823 elements, a size of 0 counting as 1; it was given (2, 0)',
  ],
  [
    'a gradient that does not fit',
    (tape, a) => tape.viewGradient(a, { offset: 0, sizes: [5], strides: [1] }, [6]),
    'viewGradient: a view of (5) elements in (2, 3); it was given (2, 2, 3)',
  ],
])('%s is refused', (_, build, message) => {
  const tape = createTape();
  expect(() => build(tape, tape.input([2, 2, 3]))).toThrow(
    expect.objectContaining({ code: 'GPU_SHAPE_MISMATCH', message }),
  );
});

test('in a segment axis 0 is the batch and stays', () => {
  expect(() => recordSegment({
    inputShape: [3],
    build: (builder, x) => transpose(builder, x, [1, 0]),
  })).toThrow('a view along axis 0, which is the batch of a segment');
});

test('a view is of samples or of all, and of nothing else', () => {
  const tape = createTape();
  const a = tape.input([2, 6]);
  const view = { offset: 0, sizes: [6], strides: [1] };
  expect(() => reshape(tape, a, [12], 'All' as never)).toThrow('reshape: of is a string, needed');
  expect(() => tape.view(a, view, [6], 'All' as never)).toThrow("needed is 'samples' or 'all'");
});
