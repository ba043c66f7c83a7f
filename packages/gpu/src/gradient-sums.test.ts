import { expect, test } from 'vitest';
import type { Program, Shape } from './contract.js';
import { cpuTemporaryBytes } from './cpu/cpu.js';
import { eagerBackends } from './fixtures/eager-backends.js';
import { sliceOf } from './gradient-sums.js';
import { MULTIPLY } from './named-expressions.js';
import { operandsOf } from './operands.js';
import { elementCount } from './shape.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { Draws } from './testing/draws.js';
import { runOracle } from './testing/index.js';
import { slice } from './views.js';

const STEPS = 256;
const SEQUENCE = [2, STEPS, 16];

type Take = (tape: Tape, x: Tensor, at: number) => Tensor;

function gradientOfSteps(shape: Shape, take: Take): Program {
  const tape = createTape();
  const x = tape.input(shape);
  const sums = Array.from({ length: STEPS }, (_, at) => tape.reduce(take(tape, x, at), 'sum'));
  for (const gradient of tape.gradients({ losses: sums, of: [x] })) tape.output(gradient);
  return tape.program();
}

test.for<[string, Shape, Take]>([
  ['steps', SEQUENCE, (tape, x, from) => slice(tape, x, { axis: 1, from, to: from + 1 })],
  ['samples', [STEPS, 8], (tape, x, from) => slice(tape, x, { axis: 0, from, to: from + 1 })],
  ['columns', [2, 3, STEPS], (tape, x, from) => slice(tape, x, { axis: 2, from, to: from + 1 })],
  ['parts', [STEPS, 8], (tape, x, at) => tape.part(x, 8 * at, [8])],
  ['windows that overlap', SEQUENCE, (tape, x, from) =>
    slice(tape, x, { axis: 1, from, to: Math.min(from + 2, STEPS) })],
])('the gradients of T %s write far less than T times the tensor', ([, shape, take]) => {
  const { values, ops } = gradientOfSteps(shape, take);
  const written = ops.flatMap((op) => operandsOf(op).writes)
    .reduce((sum, id) => sum + elementCount(values[id]?.shape ?? []), 0);
  expect(written / elementCount(shape)).toBeLessThan(5 * Math.log2(STEPS));
});

test('the gradients of all prefixes do not wait in memory together', () => {
  const program = gradientOfSteps(SEQUENCE, (tape, x, last) =>
    slice(tape, x, { axis: 1, from: 0, to: last + 1 }));
  expect(cpuTemporaryBytes(program) / 4 / elementCount(SEQUENCE)).toBeLessThan(STEPS / 8);
});

test.for([
  ['all', [3, 4], [4, 1]], ['nothing', [0], [1]], ['some rows', [2, 2], [4, 1]],
  ['a transpose', [2, 3], [1, 4]], ['copies', [3], [0]],
] as const)('%s is no slice', ([, sizes, strides]) => {
  expect(sliceOf({ offset: 0, sizes, strides }, 12)).toBeUndefined();
});

test('an element of random slices has a gradient of each that has it', () => {
  const shape = [11, 19, 13];
  const numbers = Array.from({ length: elementCount(shape) }, (_, index) => index + 1);
  for (let seed = 1; seed <= 200; seed += 1) {
    const [draws, tape] = [new Draws(seed), createTape()];
    const x = tape.input(shape);
    const taken = Array.from({ length: 1 + draws.below(12) }, () => {
      const of = draws.below(8) === 0 ? tape.part(x, draws.below(99), [draws.below(4), 19, 13]) : x;
      const axis = (draws.below(6) === 0 ? draws.below(3) : seed) % 3;
      const to = draws.below((of.shape[axis] ?? 0) + 1);
      return tape.output(slice(tape, of, { axis, from: Math.max(to - 1 - draws.below(3), 0), to }));
    });
    const losses = taken.flatMap((y) => tape.map(MULTIPLY, [y, y]));
    const { id } = tape.output(tape.gradients({ losses, of: [x] })[0] as Tensor);
    const found = runOracle(tape.program(), new Map([[x.id, numbers]]));
    const read = taken.flatMap((y) => [...found.get(y.id) ?? []]);
    const expected = numbers.map(() => 0);
    for (const own of read) expected[own - 1] += 2 * own;
    expect([...found.get(id) ?? []], `seed ${seed}`).toEqual(expected);
  }
});

test('a slice of a second result is refused as all of it is', () => {
  const tape = createTape();
  const x = tape.input([2, 3, 4]);
  const losses = slice(tape, tape.normalize(x).scale, { axis: 1, from: 0, to: 1 });
  expect(() => tape.gradients({ losses, of: [x] })).toThrow('a result beside its first');
});

test('an empty part of a parameter gives it zeros for each shard', () => {
  const tape = createTape();
  const [x, weight] = [tape.input([2, 0]), tape.parameter([3])];
  const losses = tape.add(x, tape.part(weight, 1, [0]));
  const [gradient] = tape.gradients({ losses, of: [weight], edges: [0, 1, 2] });
  expect(gradient?.shape).toEqual([2, 3]);
});

test.for(await eagerBackends())('GRADIENTS-2: five slices are added by halves, %s', ([, eager]) => {
  const weights = [1, 1, 0, 0, 2 ** 24].map((weight) => eager.tensor([], [weight]));
  const of = (order: readonly number[]): unknown => eager.read(eager.run(
    [eager.tensor([2, 2, 8], new Float32Array(32)), ...weights], (tape, x, ...by) => {
      // Some of them take the same rows for other samples.
      const losses = order.flatMap((weight, at) => {
        const rows = at < 2 ? tape.part(x, 0, [4, 1, 8]) : x;
        const column = slice(tape, rows, { axis: 2, from: 0, to: 1 });
        return tape.map(MULTIPLY, [column, by[weight] as Tensor]);
      });
      return tape.gradients({ losses, of: [x] })[0] as Tensor;
    }))[0];
  // Ones count beside 2^24 only if they have met before.
  expect([of([0, 1, 2, 3, 4]), of([2, 0, 1, 3, 4])]).toEqual([2 ** 24 + 2, 2 ** 24]);
});
