import { expect, test } from 'vitest';
import { element, expression } from './expression.js';
import { createTape } from './tape.js';
import type { Tape } from './tensor.js';

test('a tape records what was called, with shapes worked out', () => {
  const tape = createTape();
  const x = tape.input([3, 4]);
  const w = tape.parameter([2, 4]);
  const y = tape.matmul(x, w, { transposeB: true, activation: 'relu' });
  const best = tape.output(tape.argmax(y));
  expect([y.shape, best.shape, best.dtype]).toEqual([[3, 2], [3], 'i32']);
  expect(tape.program()).toEqual({
    values: [
      { shape: [3, 4], dtype: 'f32', role: 'input' },
      { shape: [2, 4], dtype: 'f32', role: 'parameter' },
      { shape: [3, 2], dtype: 'f32', role: 'temporary' },
      { shape: [3], dtype: 'i32', role: 'output' },
    ],
    ops: [
      {
        kind: 'matmul', a: 0, b: 1, out: 2, transposeA: false, transposeB: true,
        activation: 'relu',
      },
      { kind: 'argmax', a: 2, out: 3 },
    ],
  });
});

test('a program is plain data', () => {
  const tape = createTape();
  tape.output(tape.relu(tape.input([2])));
  const program = tape.program();
  expect(JSON.parse(JSON.stringify(program))).toEqual(program);
  expect(structuredClone(program)).toEqual(program);
});

test('a part of a part is a part of the whole, and becomes an output with it', () => {
  const tape = createTape();
  const whole = tape.relu(tape.input([4, 3]));
  const inner = tape.part(tape.part(whole, 3, [3, 3]), 3, [2, 3]);
  tape.output(tape.relu(inner));
  tape.output(whole);
  expect(tape.program().values[inner.id]).toEqual({
    shape: [2, 3], dtype: 'f32', role: 'output', part: { of: whole.id, offset: 6 },
  });
});

const refusals: readonly [string, (tape: Tape) => unknown, string, string][] = [
  [
    'inner sizes that differ',
    (tape) => tape.matmul(tape.input([2, 3]), tape.input([4, 5])),
    'GPU_SHAPE_MISMATCH',
    'matmul: (2, 3) · (4, 5): 3 is not 4, and the axes that are summed over have one size',
  ],
  [
    'a bias of another length',
    (tape) => tape.matmul(tape.input([2, 3]), tape.input([3, 5]), { bias: tape.input([4]) }),
    'GPU_SHAPE_MISMATCH',
    'matmul: bias is (4), needed is (5): one number for each column of the product; it was ' +
      'given (2, 3) and (3, 5)',
  ],
  [
    'batches of other sizes',
    (tape) => tape.batchMatmul(tape.input([2, 4, 3]), tape.input([3, 3, 5])),
    'GPU_SHAPE_MISMATCH',
    'batchMatmul: (2, 4, 3) and (3, 3, 5), all axes but the last two are equal or 1, aligned at ' +
      'the last',
  ],
  [
    'a batch of products whose inner sizes differ',
    (tape) => tape.batchMatmul(tape.input([2, 4, 3]), tape.input([2, 3, 5]), { transposeB: true }),
    'GPU_SHAPE_MISMATCH',
    'batchMatmul: (2, 4, 3) · (2, 3, 5): 3 is not 5, and the axes that are summed over have one ' +
      'size',
  ],
  [
    'a gradient of softmax in another shape',
    (tape) => tape.softmaxGradient(tape.input([2, 4]), tape.input([2, 5]), { log: false }),
    'GPU_SHAPE_MISMATCH',
    'softmaxGradient: gradient is (2, 4), needed is (2, 5)',
  ],
  [
    'a vector in a product',
    (tape) => tape.matmul(tape.input([3]), tape.input([3, 5])),
    'GPU_SHAPE_MISMATCH',
    'matmul: a is (3), it has two dimensions or more; it was given (3) and (3, 5)',
  ],
  [
    'a sum of unequal shapes',
    (tape) => tape.add(tape.input([3]), tape.input([2, 1, 2])),
    'GPU_SHAPE_MISMATCH',
    'add: (2, 1, 2) is added to (3): aligned at the last axis, sizes are equal or 1',
  ],
  [
    'labels that are f32',
    (tape) => tape.softmaxCrossEntropy(tape.input([3, 2]), tape.input([3]), { scale: 1 }),
    'GPU_DTYPE_MISMATCH',
    'softmaxCrossEntropy of logits (3, 2): labels is f32, needed is i32, which ' +
      "cast(…, 'i32') gives; it was given (3, 2) and (3)",
  ],
  [
    'a label too many',
    (tape) => tape.softmaxCrossEntropy(tape.input([2, 5]), tape.input([3], 'i32'), { scale: 1 }),
    'GPU_SHAPE_MISMATCH',
    'softmaxCrossEntropy of logits (2, 5): labels is (3), needed is (2)',
  ],
  [
    'no head',
    (tape) => tape.attention(tape.input([1, 2, 6]), { heads: -1 }),
    'GPU_SHAPE_MISMATCH',
    'attention: qkv is (1, 2, 6) and heads -1, needed is (batch, tokens, 3 · heads · n) and ' +
      'one whole head or more',
  ],
  [
    'a part past the end',
    (tape) => tape.part(tape.input([3, 2]), 5, [2]),
    'GPU_SHAPE_MISMATCH',
    'part: elements 5 to 7 of (3, 2)',
  ],
  [
    'nine dimensions',
    (tape) => tape.input([1, 1, 1, 1, 1, 1, 1, 1, 1]),
    'GPU_SHAPE_MISMATCH',
    'input: (1, 1, 1, 1, 1, 1, 1, 1, 1) has 9 dimensions, the limit is 8',
  ],
  [
    'too many elements',
    (tape) => tape.parameter([2 ** 15, 2 ** 15]),
    'GPU_SHAPE_MISMATCH',
    'parameter: shape (32768, 32768) has more than 1073741823 elements',
  ],
  [
    'a tensor of another tape',
    (tape) => tape.relu(createTape().input([1])),
    'GPU_PROGRAM_INVALID',
    'relu: a: a tensor of another tape',
  ],
  [
    'an input as output',
    (tape) => tape.output(tape.input([1])),
    'GPU_PROGRAM_INVALID',
    'value 0 is an input, it cannot be an output',
  ],
  [
    'a part as output',
    (tape) => tape.output(tape.part(tape.relu(tape.input([2])), 0, [1])),
    'GPU_PROGRAM_INVALID',
    'value 2 is a part, it cannot be an output',
  ],
];

test.each(refusals)('%s: refused in one sentence', (_, record, code, message) => {
  expect(() => record(createTape())).toThrow(expect.objectContaining({ code, message }));
});

test('a result of functions of rows is one number for each row, or as wide as is said', () => {
  const tape = createTape();
  const x = tape.input([4, 6]);
  const of = expression((a) => [element.rowSum(a), element.subtract(a, element.rowMax(a)), 2]);
  expect(tape.map(of, [x]).map(({ shape }) => shape)).toEqual([[4, 1], [4, 6], [4, 1]]);
  expect(tape.map(of, [x], [1, 6]).map(({ shape }) => shape)).toEqual([[4, 6], [4, 6], [4, 6]]);
  expect(tape.map(of, [tape.input([])]).map(({ shape }) => shape)).toEqual([[], [], []]);
});
