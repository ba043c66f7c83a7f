import { expect, test } from 'vitest';
import { averagePool2d, maxPool2d } from './convolution.js';
import { dropout } from './dropout.js';
import { mean, sum } from './sums.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { pad } from './views.js';

test.each<[string, (tape: Tape, a: Tensor) => unknown]>([
  ['sum', sum],
  ['mean', mean],
  ['pad', (tape, a) => pad(tape, a, [])],
  ['maxPool2d', (tape, a) => maxPool2d(tape, a, { size: [1, 1] })],
  ['averagePool2d', (tape, a) => averagePool2d(tape, a, { size: [1, 1] })],
  ['dropout', (tape, a) => dropout(tape, a, a, { rate: 0.5, seed: 1, stream: 1 })],
])('GPU_DTYPE_MISMATCH: %s refuses i32 under its own name', (name, record) => {
  const tape = createTape();
  expect(() => record(tape, tape.input([1, 2, 2, 1], 'i32'))).toThrow(expect.objectContaining({
    code: 'GPU_DTYPE_MISMATCH',
    message: `${name}: the tensor (1, 2, 2, 1) is i32, needed is f32, which cast(…, 'f32') gives`,
  }));
});

test('GPU_SHAPE_MISMATCH: a residual is refused under the name of its product', () => {
  const tape = createTape();
  const residual = tape.input([4]);
  expect(() => tape.matmul(tape.input([2, 3]), tape.input([3, 5]), { residual }))
    .toThrow('matmul: (4) is added to (2, 5): aligned at the last axis, sizes are equal or 1');
});
