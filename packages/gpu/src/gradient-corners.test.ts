import { describe, expect, test } from 'vitest';
import type { Expression, Shape } from './contract.js';
import { dropout } from './dropout.js';
import { element, expression } from './expression.js';
import { defineOperation } from './operation.js';
import { sum } from './sums.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { runOracle } from './testing/index.js';

/** Where two features of the tape meet, with gradients that are worked out by hand. */

const MULTIPLY = expression((x, y) => element.multiply(x, y));

function one(tape: Tape, of: Expression, inputs: readonly Tensor[], into?: Shape): Tensor {
  return tape.map(of, inputs, into)[0] as Tensor; // one result
}

/** Of the sum of what `record` gives, by a row of these numbers. */
function gradientOf(
  numbers: readonly number[],
  record: (tape: Tape, a: Tensor) => Tensor,
  around = <Result>(_: Tape, act: () => Result): Result => act(),
): number[] {
  const tape = createTape();
  const a = tape.input([1, numbers.length]);
  const losses = record(tape, a);
  const { id } = tape.output(around(tape, () => tape.gradients({ losses, of: [a] })[0] as Tensor));
  return [...(runOracle(tape.program(), new Map([[a.id, numbers]])).get(id) ?? [])];
}

/** By a parameter w of 5, summed over the samples x of 1 and 2. An input that is added is 3. */
function overTwoShards(record: (tape: Tape, x: Tensor, w: Tensor) => Tensor | Tensor[]): number[] {
  const tape = createTape();
  const [x, w] = [tape.input([2, 1]), tape.parameter([1, 1])];
  const request = { losses: record(tape, x, w), of: [w], edges: [0, 1, 2], sum: true };
  const { id, shape } = tape.output(tape.gradients(request)[0] as Tensor);
  expect(shape).toEqual(w.shape);
  const given = new Map([[x.id, [1, 2]], [w.id, [5]]]);
  if (tape.program().values[w.id + 1]?.role === 'input') given.set(w.id + 1, [3]);
  return [...(runOracle(tape.program(), given).get(id) ?? [])];
}

/** By three checkpoints in a loop, which read its variable or a copy of that. */
const fourthPower = (isCopied: boolean) => (tape: Tape, a: Tensor): Tensor => {
  const loop = { h: a };
  for (let n = 0; n < 3; n += 1) {
    const { h } = loop;
    loop.h = tape.checkpoint(() => one(tape, MULTIPLY, [isCopied ? h : loop.h, a]));
  }
  return loop.h;
};

/** A row's number in all of the row, each place with another weight. */
const weighed = (of: Expression) => (tape: Tape, a: Tensor): Tensor =>
  one(tape, MULTIPLY, [one(tape, of, [a], [1, 3]), tape.detach(a)]);

describe('a checkpoint', () => {
  const changed = 'of the first time: does it read a variable that has changed since?';

  test('that reads the variable of its loop is refused; one that reads a copy is right', () => {
    expect(gradientOf([1, 2], fourthPower(true))).toEqual([4, 32]);
    expect(() => gradientOf([1, 2], fourthPower(false)))
      .toThrow(`checkpoint: what is recorded again has a map other than that ${changed}`);
  });

  test('that draws other numbers, or reads another part, is refused', () => {
    let calls = 0;
    expect(() => gradientOf([1, 2], (tape, a) => {
      const draws = tape.input([1, 2], 'i32');
      return tape.checkpoint(() =>
        dropout(tape, a, draws, { rate: 0.5, seed: 1, stream: calls++ }));
    })).toThrow(`has a uniform other than that ${changed}`);
    calls = 0;
    expect(() => gradientOf([1, 2], (tape, a) =>
      tape.checkpoint(() => tape.relu(tape.part(a, calls++, [1, 1])))))
      .toThrow(`has values other than those ${changed}`);
  });

  test('that returns another of its values is refused', () => {
    let calls = 0;
    expect(() => gradientOf([1, 2], (tape, a) =>
      tape.checkpoint(() => [tape.relu(a), tape.add(a, a)][calls++] as Tensor)))
      .toThrow(`has values other than those ${changed}`);
  });

  test('that reads a value of its first time is refused', () => {
    let kept: Tensor | undefined;
    expect(() => gradientOf([1, 2], (tape, a) => tape.checkpoint(() => {
      const twice = tape.add(a, a);
      return tape.relu(kept ??= twice);
    }))).toThrow(`has a map other than that ${changed}`);
  });

  test('has its gradient also if that is asked for within noGrad', () => {
    const found = gradientOf(
      [1, 2],
      (tape, a) => tape.add(tape.checkpoint(() => one(tape, MULTIPLY, [a, a])), a),
      (tape, act) => tape.noGrad(act),
    );
    expect(found).toEqual([3, 5]);
  });
});

describe('an operation of users', () => {
  const straightThrough = defineOperation({
    name: 'straightThrough',
    forward: (tape, a) => tape.relu(tape.detach(a)),
    backward: (_, { upstream }) => [upstream],
  });
  const once = (tape: Tape, a: Tensor): Tensor => tape.checkpoint(() => straightThrough(tape, a));

  test('has no gradient within noGrad', () => {
    expect(gradientOf([1, 2], (tape, a) => tape.add(straightThrough(tape, a), a))).toEqual([2, 2]);
    expect(gradientOf([1, 2], (tape, a) =>
      tape.add(tape.noGrad(() => straightThrough(tape, a)), a))).toEqual([1, 1]);
  });

  test('whose forward is within noGrad has its own, also as a loss and through a sum', () => {
    const own = defineOperation({
      name: 'own',
      forward: (tape, a) => tape.noGrad(() => tape.relu(a)),
      backward: (_, { upstream }) => [upstream],
    });
    expect(gradientOf([1, 2], (tape, a) => tape.add(sum(tape, own(tape, a)), a))).toEqual([3, 3]);
    expect(gradientOf([1, 2], own)).toEqual([1, 1]);
    expect(gradientOf([1, 2], (tape, a) => tape.checkpoint(() => own(tape, a)))).toEqual([1, 1]);
  });

  test('that detaches has its own within checkpoints', () => {
    expect(gradientOf([1, 2], (tape, a) => tape.add(once(tape, a), a))).toEqual([2, 2]);
    expect(gradientOf([1, 2], (tape, a) =>
      tape.add(tape.checkpoint(() => tape.relu(once(tape, a))), a))).toEqual([2, 2]);
  });

  test('that is a product has its shards summed within a checkpoint', () => {
    const product = defineOperation({
      name: 'product',
      forward: (tape, a, b) => tape.matmul(a, b),
      backward: (tape, { upstream, edges }, a) =>
        [undefined, tape.shardMatmul(a, upstream, edges(2))],
    });
    expect(overTwoShards((tape, x, w) => tape.checkpoint(() => product(tape, x, w)))).toEqual([3]);
  });

  test('that ends in a cross-entropy has its own, also as the losses', () => {
    const own = defineOperation({
      name: 'own',
      forward: (tape, a) => tape.softmaxCrossEntropy(a, tape.argmax(a), { scale: 1 }).losses,
      backward: (tape, _, a) => [tape.add(a, a)],
    });
    expect(gradientOf([1, 2], own)).toEqual([2, 4]);
  });

  test('gives nothing to an input that is detached, or for which it has no gradient', () => {
    const toTwo = defineOperation({
      name: 'toTwo',
      forward: (tape, a, b, c) => tape.add(tape.add(a, b), c),
      backward: (_, { upstream }) => [upstream, upstream, undefined],
    });
    expect(gradientOf([1, 2], (tape, a) => toTwo(tape, a, tape.detach(a), a))).toEqual([1, 1]);
    expect(overTwoShards((tape, x, w) => {
      const ofBatch = tape.matmul(x, w);
      return toTwo(tape, ofBatch, tape.detach(ofBatch), ofBatch);
    })).toEqual([3]);
  });

  test('whose gradient has another shape is refused', () => {
    const odd = defineOperation({
      name: 'odd',
      forward: (tape, a) => tape.relu(a),
      backward: (tape, { upstream }) => [tape.part(upstream, 0, [2, 1])],
    });
    expect(() => gradientOf([1, 2], odd)).toThrow('odd: the gradient by input 0 is (2, 1)');
  });

  test('has one by a part that it detaches', () => {
    expect(gradientOf([1, 2], (tape, a) =>
      tape.add(straightThrough(tape, tape.part(a, 0, [1, 2])), a))).toEqual([2, 2]);
  });

  test.each([
    [undefined, 'apply: backward is undefined, needed is a function'],
    [() => undefined, 'odd: what backward returns is undefined, needed is a list'],
    [() => [1], 'odd: the gradient by input 0 is 1, needed is a tensor'],
  ])('without types is told what is wrong with its backward', (backward, message) => {
    const odd = defineOperation({
      name: 'odd', forward: (tape, a) => tape.relu(a), backward: backward as never,
    });
    expect(() => gradientOf([1, 2], odd)).toThrow(message);
  });
});

describe('a number of a row', () => {
  const rowSum = expression((x) => element.rowSum(x));
  const rowMax = expression((x) => element.rowMax(x));

  test('DERIVATIVE-3: that is written to all of the row has the gradient of all', () => {
    expect(gradientOf([1, 2, 3], weighed(rowSum))).toEqual([6, 6, 6]);
    expect(gradientOf([1, 2, 3], weighed(rowMax))).toEqual([0, 0, 6]);
  });

  test('DERIVATIVE-4: the largest passes NaN on, and not infinity', () => {
    const ways = [
      (tape: Tape, a: Tensor) => tape.reduce(a, 'max'),
      (tape: Tape, a: Tensor) => one(tape, rowMax, [a]),
    ];
    for (const largest of ways) {
      expect(gradientOf([1, NaN, 2], largest)).toEqual([NaN, NaN, NaN]);
      expect(gradientOf([1, Infinity, 2], largest)).toEqual([0, 1, 0]);
    }
  });
});

/** Of a row of 1 and 2, by what `record` gives after the losses, and by the row. */
function gradientsOf(record: (tape: Tape, a: Tensor) => readonly [Tensor, Tensor]): number[][] {
  const tape = createTape();
  const a = tape.input([1, 2]);
  const [losses, value] = record(tape, a);
  const found = tape.gradients({ losses, of: [value, a] }).map((each) => tape.output(each));
  const numbers = runOracle(tape.program(), new Map([[a.id, [1, 2]]]));
  return found.map(({ id }) => [...(numbers.get(id) ?? [])]);
}

const squared = (copy: (tape: Tape, a: Tensor) => Tensor) => (tape: Tape, a: Tensor) => {
  const given = copy(tape, tape.detach(a));
  return [one(tape, MULTIPLY, [a, given]), given] as const;
};

describe('a gradient by a computed value', () => {
  test.each<[string, (tape: Tape, a: Tensor) => Tensor]>([
    ['an operation', (tape, a) => tape.add(a, a)],
    ['a checkpoint', (tape, a) => tape.checkpoint(() => tape.add(a, a))],
  ])('does not go on through %s within noGrad', (_, twice) => {
    expect(gradientsOf((tape, a) => {
      const given = tape.noGrad(() => twice(tape, a));
      return [one(tape, MULTIPLY, [a, given]), given];
    })).toEqual([[1, 2], [2, 4]]);
  });

  test('that shares the memory of another is refused, and told the way', () => {
    expect(() => gradientsOf(squared((_, a) => a))).toThrow(expect.objectContaining({
      code: 'GPU_NOT_SUPPORTED',
      message: "gradients: value 1 is of detach or part; use its copy, which cast(…, 'f32') gives",
    }));
    expect(gradientsOf(squared((tape, a) => tape.cast(a, 'f32')))).toEqual([[1, 2], [1, 2]]);
  });

  test('that is the losses of a cross-entropy is ones', () => {
    const [byLosses, byLogits] = gradientsOf((tape, a) => {
      const { losses } = tape.softmaxCrossEntropy(a, tape.argmax(a), { scale: 1 });
      return [losses, losses];
    });
    expect(byLosses).toEqual([1]);
    expect(byLogits?.[0]).toBeCloseTo(1 / (1 + Math.E), 6);
  });
});

test('logits without the batch are refused over several shards, also where gradients start', () => {
  const tape = createTape();
  const [logits, labels] = [tape.parameter([2, 3]), tape.input([2], 'i32')];
  const { losses } = tape.softmaxCrossEntropy(logits, labels, { scale: 1 });
  expect(() => tape.gradients({ losses, of: [logits], edges: [0, 1, 2] }))
    .toThrow('has no gradient rule for a parameter in the place of a batch over several shards');
});

function gradientOver(edges: readonly number[]): number[] {
  const tape = createTape();
  const [x, offset] = [tape.input([0, 3]), tape.parameter([])];
  const losses = tape.add(sum(tape, x), offset);
  const { id } = tape.output(tape.gradients({ losses, of: [offset], edges })[0] as Tensor);
  return [...(runOracle(tape.program(), new Map([[x.id, []], [offset.id, [5]]])).get(id) ?? [])];
}

describe('an empty batch whose sum meets a parameter', () => {
  test('has its gradient over one shard', () => {
    expect(gradientOver([0, 0])).toEqual([1]);
  });

  test('is refused over several, as any batch is', () => {
    expect(() => gradientOver([0, 0, 0]))
      .toThrow('map has no gradient rule for rows that are no samples over several shards');
  });

  test.each([[[]], [[0]], [[1, 2]], [[0, 2, 1]], [[0, 0.5]]])('edges %j are refused', (edges) => {
    expect(() => gradientOver(edges))
      .toThrow(`gradients: edges (${edges.join(', ')}) are not two or more whole numbers`);
  });
});

test('a computed weight and its parameter both have their sum over several shards', () => {
  const tape = createTape();
  const [x, w] = [tape.input([2, 1]), tape.parameter([1, 1])];
  const weight = one(tape, MULTIPLY, [w, w]);
  const request = { losses: tape.matmul(x, weight), edges: [0, 1, 2], sum: true };
  const found = tape.gradients({ ...request, of: [w, weight] }).map((each) => tape.output(each));
  const numbers = runOracle(tape.program(), new Map([[x.id, [1, 2]], [w.id, [5]]]));
  expect(found.map(({ id }) => numbers.get(id)?.[0])).toEqual([30, 3]);
});

describe('over several shards', () => {
  test('a detached loss adds nothing', () => {
    expect(overTwoShards((tape, x, w) => {
      const losses = tape.matmul(x, w);
      return [losses, tape.detach(losses)];
    })).toEqual([3]);
  });

  test('GRADIENTS-3: an input of rank 0 is no batch', () => {
    expect(overTwoShards((tape, x, w) =>
      tape.matmul(x, one(tape, MULTIPLY, [w, tape.input([])])))).toEqual([9]);
  });

  test('GRADIENTS-5: samples that are added into one table are refused', () => {
    expect(() => overTwoShards((tape, x, w) =>
      tape.shardScatter(tape.matmul(x, w), tape.argmax(x), { count: 2, edges: [0, 2] })))
      .toThrow('sums of samples over several shards');
  });
});

test('the gradient that a cross-entropy gives is not taken for its losses', () => {
  expect(() => gradientOf([1, 2], (tape, a) =>
    tape.softmaxCrossEntropy(a, tape.argmax(a), { scale: 1 }).gradient))
    .toThrow('a result beside its first');
});
