import { expect, test } from 'vitest';
import type { Shape } from './contract.js';
import { conv2d } from './convolution.js';
import { element, expression } from './expression.js';
import type { SegmentBuilder } from './segment.js';
import { recordSegment } from './segment.js';
import { linkForward } from './stage.js';
import type { Tensor } from './tensor.js';
import { runOracle } from './testing/index.js';
import { concat, pad, reshape, transpose } from './views.js';

const linear = recordSegment({
  inputShape: [4],
  build: (builder, x) => {
    const weight = builder.parameter('weight', [3, 4]);
    const bias = builder.parameter('bias', [3]);
    return builder.relu(builder.add(builder.matmul(x, weight, { transposeB: true }), bias));
  },
});

test('NUMERICS-N8: a segment is plain data that knows no batch size', () => {
  expect(linear.inputShape).toEqual([4]);
  expect(linear.outputShape).toEqual([3]);
  expect(linear.parameters.map(({ name, shape }) => [name, shape])).toEqual([
    ['weight', [3, 4]],
    ['bias', [3]],
  ]);
  expect(linear.ops.map(({ kind }) => kind)).toEqual(['matmul', 'map', 'map']);
  expect(structuredClone(linear)).toEqual(linear);
  expect(JSON.parse(JSON.stringify(linear))).toEqual(linear);
});

test('whole numbers are computed with once they are cast', () => {
  const whole = recordSegment({
    inputShape: [3],
    inputDtype: 'i32',
    build: (builder, x) => builder.relu(builder.cast(x, 'f32')),
  });
  const { program, x, logits } = linkForward({ segments: [whole], rows: 2 });
  const found = runOracle(program, new Map([[x, [1, -2, 3, -4, 5, 2 ** 24]]])).get(logits);
  expect(Array.from(found ?? [])).toEqual([1, 0, 3, 0, 5, 2 ** 24]);
  expect(() => recordSegment({ ...whole, build: (builder, i) => builder.relu(i) })).toThrow(
    "relu: the tensor (1, 3) is i32, needed is f32, which cast(…, 'f32') gives",
  );
});

const BELOW_MOST = expression((x) => element.subtract(x, element.rowMax(x)));

type Build = (builder: SegmentBuilder, x: Tensor) => Tensor;

const refusals: readonly [string, Shape, Build, string, RegExp][] = [
  ['a name twice', [2], (builder, x) => {
    builder.parameter('w', [2, 2]);
    return builder.matmul(x, builder.parameter('w', [2, 2]));
  }, 'GPU_PROGRAM_INVALID', /^segment parameter name "w" is taken$/],
  ['the input as output', [2], (_, x) => x, 'GPU_PROGRAM_INVALID', /^segment output \(1, 2\)/],
  ['a parameter as output', [2], (builder) => builder.parameter('w', [2, 2]),
    'GPU_PROGRAM_INVALID', /^segment output \(2, 2\)/],
  ['a batch that a parameter gives another axis', [2],
    (builder, x) => builder.add(x, builder.parameter('w', [1, 1, 2])),
    'GPU_NOT_SUPPORTED', /^map in a segment: the batch is not the first axis of its result$/],
  ['an output of parameters alone', [2],
    (builder) => builder.relu(builder.parameter('w', [1, 2])),
    'GPU_NOT_SUPPORTED', /^its output in a segment: it depends on parameters alone$/],
  ['dropout of a parameter', [2],
    (builder, x) => builder.add(x, builder.dropout(builder.parameter('w', [1, 2]), 0.5)),
    'GPU_NOT_SUPPORTED', /^dropout in a segment: a parameter in the place of the batch$/],
  ['a right factor of the batch', [1], (builder, x) => builder.matmul(x, builder.relu(x)),
    'GPU_NOT_SUPPORTED', /^matmul in a segment: a value of the batch in the place of a parameter$/],
  ['a left factor without the batch', [1],
    (builder, x) => builder.matmul(builder.parameter('w', [1, 1]), x),
    'GPU_NOT_SUPPORTED', /^matmul in a segment: a parameter in the place of the batch$/],
  ['a filter of the batch', [1],
    (builder, x) => conv2d(builder, reshape(builder, x, [1, 1, 1]), builder.relu(x),
      { size: [1, 1] }),
    'GPU_NOT_SUPPORTED', /^conv2d in a segment: a value of the batch in the place of a parameter$/],
  ['samples in another order', [2],
    (builder, x) => transpose(builder, transpose(builder, x, [1, 0]), [1, 0]),
    'GPU_NOT_SUPPORTED', /^a view along axis 0, which is the batch of a segment$/],
  ['samples one after the other', [2],
    (builder, x) => builder.matmul(builder.parameter('w', [1, 2]), concat(builder, [x, x], 0)),
    'GPU_NOT_SUPPORTED', /^concat in a segment: along axis 0, which is the batch$/],
  ['zeros around the batch', [2],
    (builder, x) => pad(builder, x, [{ axis: 0, before: 1, after: 0 }]),
    'GPU_NOT_SUPPORTED', /^a view along axis 0, which is the batch of a segment$/],
  ['a sum over the batch', [], (builder, x) => builder.add(x, builder.reduce(x, 'sum')),
    'GPU_NOT_SUPPORTED', /^reduce in a segment: the batch as a row$/],
  ['a softmax of the batch', [],
    (builder, x) => builder.map(BELOW_MOST, [x])[0] as Tensor,
    'GPU_NOT_SUPPORTED', /^map in a segment: the batch as a row$/],
  ['attention with a mask', [1, 3],
    (builder, x) => builder.attention(x, { heads: 1, mask: x } as never).out,
    'GPU_OPTION_INVALID', /^attention in a segment has no option mask; its options are heads,/],
  ['shapes that do not fit', [2],
    (builder, x) => builder.matmul(x, builder.parameter('w', [3, 2])),
    'GPU_SHAPE_MISMATCH', /^matmul: \(1, 2\) · \(3, 2\)/],
  ['a negative size', [-2], (builder, x) => builder.relu(x), 'GPU_SHAPE_MISMATCH', /-2/],
];

test.each(refusals)('%s: refused in one sentence', (_, inputShape, build, code, message) => {
  expect(() => recordSegment({ inputShape, build })).toThrow(
    expect.objectContaining({ code, message: expect.stringMatching(message) }),
  );
});
