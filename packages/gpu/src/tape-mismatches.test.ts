import { expect, test } from 'vitest';
import type { Shape } from './contract.js';
import { conv2d } from './convolution.js';
import { element, expression } from './expression.js';
import { formatShape } from './shape.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';

const TIMES = expression((x, y) => element.multiply(x, y));

test.each<[string, Shape, Shape, (tape: Tape, a: Tensor, b: Tensor) => unknown]>([
  ['add', [2, 3], [3], (t, a, b) => t.add(a, b)],
  ['map', [2, 3], [3], (t, a, b) => t.map(TIMES, [a, b])],
  ['matmul', [2, 3], [3, 4], (t, a, b) => t.matmul(a, b)],
  ['batchMatmul', [5, 2, 3], [3, 4], (t, a, b) => t.batchMatmul(a, b)],
  ['shardMatmul', [2, 3], [2, 4], (t, a, b) => t.shardMatmul(a, b, [0, 2])],
  ['concat', [2, 3], [2, 4], (t, a, b) => t.concat(a, b, 1)],
  ['conv2d', [1, 4, 4, 1], [9, 2], (t, a, b) => conv2d(t, a, b, { size: [3, 3] })],
  ['softmaxCrossEntropy', [2, 3], [2], (t, a, b) => t.softmaxCrossEntropy(a, b, { scale: 1 })],
])('a mismatch in %s names it and both shapes', (name, first, second, record) => {
  const t = createTape();
  const wrong = {
    GPU_DTYPE_MISMATCH: t.input(second, 'u8'), GPU_SHAPE_MISMATCH: t.input([7, 7, 7]),
  };
  for (const [code, b] of Object.entries(wrong)) {
    const call = (): unknown => record(t, t.input(first), b);
    expect(call).toThrow(expect.objectContaining({ code }));
    for (const part of [name, formatShape(first), formatShape(b.shape)]) expect(call).toThrow(part);
  }
});

test('a part of a head is refused by attention', () => {
  const t = createTape();
  expect(() => t.attention(t.input([1, 4, 9]), { heads: 1.5 }))
    .toThrow('attention: qkv is (1, 4, 9) and heads 1.5');
});

test('relu names itself, not the map that it is', () => {
  const t = createTape();
  expect(() => t.relu(t.input([2], 'u8'))).toThrow('relu: the tensor (2) is u8, needed is f32');
});
