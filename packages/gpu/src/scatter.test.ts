import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import type { DType, Shape } from './contract.js';
import { cpu } from './cpu/cpu.js';
import { createEager } from './eager.js';
import { element, expression } from './expression.js';
import { scatter } from './scatter.js';
import { createTape } from './tape.js';

const arena = createHostArena({ id: 34, sizeBytes: 2 ** 20 });
const eager = createEager(cpu()({ arenas: [arena], allocator: createAllocator({ arena }) }));
const SQUARE = expression((x) => element.multiply(x, x));

/** The result, and the gradient of its squares by the rows. */
function run(shape: Shape, rows: number[], indices: number[], count: number): unknown {
  const labels = eager.tensor(shape.slice(0, -1), indices, 'i32');
  const results = eager.run([eager.tensor(shape, rows), labels], (tape, a, by) => {
    const sums = scatter(tape, a, by, { count });
    return [sums, ...tape.gradients({ losses: tape.map(SQUARE, [sums]), of: [a] })];
  });
  return results.map((tensor) => [tensor.shape, [...eager.read(tensor)]]);
}

test('rows of one index are added, and each has the gradient of their sum', () => {
  expect(run([2, 2, 2], [1, 2, 3, 4, 5, 6, 7, 8], [2, 0, 2, 3], 4)).toEqual([
    [[4, 2], [3, 4, 0, 0, 6, 8, 7, 8]],
    [[2, 2, 2], [12, 16, 6, 8, 12, 16, 14, 16]],
  ]);
});

test('one row, no rows, and rows of nothing', () => {
  expect(run([2], [1, 2], [1], 2)).toEqual([[[2, 2], [0, 0, 1, 2]], [[2], [2, 4]]]);
  expect(run([0, 2], [], [], 1)).toEqual([[[1, 2], [0, 0]], [[0, 2], []]]);
  expect(run([0, 2], [], [], 0)).toEqual([[[0, 2], []], [[0, 2], []]]);
  expect(run([2, 0], [], [0, 0], 1)).toEqual([[[1, 0], []], [[2, 0], []]]);
});

test('an index beyond the count is refused', () => {
  expect(() => run([1, 1], [1], [2], 2)).toThrow('label 2 of row 0 is outside [0, 2)');
});

test.each<[Shape, DType, Shape, DType, number, string]>([
  [[2, 3], 'f32', [3], 'i32', 4, 'scatter of (2, 3) by (3): each row, along the last axis'],
  [[], 'f32', [], 'i32', 4, 'scatter of () by (): each row'],
  [[2, 3], 'f32', [2], 'i32', 1.5, 'scatter of (2, 3) by (2): count 1.5 is no integer from 0'],
  [[2, 3], 'u8', [2], 'i32', 4, 'scatter of (2, 3) by (2): the tensor (2, 3) is u8, needed is f32'],
  [[2, 3], 'f32', [2], 'f32', 4, 'scatter of (2, 3) by (2): an index is f32, needed is i32'],
])('rows %j of %s, indices %j of %s and a count of %d are refused', (...row) => {
  const [rows, ofRows, indices, ofIndices, count, sentence] = row;
  const tape = createTape();
  const given = [tape.input(rows, ofRows), tape.input(indices, ofIndices)] as const;
  expect(() => scatter(tape, ...given, { count })).toThrow(sentence);
});

test('over several shards it has no gradient', () => {
  const tape = createTape();
  const weight = tape.parameter([3, 3]);
  const rows = tape.matmul(tape.input([2, 3]), weight);
  const losses = scatter(tape, rows, tape.input([2], 'i32'), { count: 2 });
  expect(() => tape.gradients({ losses, of: [weight], edges: [0, 1, 2] }))
    .toThrow(expect.objectContaining({ code: 'GPU_NOT_SUPPORTED' }));
});
