import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { averagePool2d, conv2d, maxPool2d } from './convolution.js';
import { cpu } from './cpu/cpu.js';
import { crossEntropy } from './cross-entropy.js';
import { dropout } from './dropout.js';
import { createEager } from './eager.js';
import { GpuError } from './errors.js';
import { element, expression } from './expression.js';
import { RELU } from './named-expressions.js';
import { defineOperation } from './operation.js';
import { mean, sum } from './sums.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { broadcastTo, concat, pad, reshape, slice, transpose } from './views.js';

type Call = [callee: (...of: never[]) => unknown, ...valid: unknown[]];

const arena = createHostArena({ id: 23, sizeBytes: 2 ** 20 });
const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
const eager = createEager(backend);
const t = createTape();
const [a, row, image, qkv] = [[2, 2], [2], [1, 2, 2, 2], [1, 2, 3]].map((shape) => t.input(shape));
const [labels, draws] = [t.input([2], 'i32'), t.input([2, 2], 'i32')];
const edges = [0, 2];
const view = { offset: 0, sizes: [2], strides: [1] };
const windows = { size: [1, 1], stride: [1, 1], padding: [0, 0] };
const attended = { ...t.attention(qkv, { heads: 1 }), heads: 1, causal: true, factor: 1 };
const relu = (tape: Tape, x: Tensor): Tensor => tape.relu(x);
const definition = { name: 'own', forward: relu, backward: () => [] };

const METHODS: Record<keyof Tape, unknown[]> = {
  input: [[2], 'f32'], parameter: [[2]], output: [t.relu(a)], program: [],
  gradients: [{ losses: t.relu(a), of: [a], edges }],
  matmul: [a, a, { bias: row, residual: a }], batchMatmul: [a, a, {}],
  pack: [t.cast(a, 'bf16'), {}], map: [RELU, [a], [2]], add: [a, a], relu: [a],
  shardMatmul: [a, a, edges], shardColumnSum: [a, edges], argmax: [a], reduce: [a, 'sum'],
  softmaxCrossEntropy: [a, labels, { scale: 1 }],
  softmax: [a, {}], softmaxGradient: [a, a, { log: true }],
  normalize: [a, {}], normalizeGradient: [a, { out: a, scale: row, centered: true }],
  gather: [a, labels], shardScatter: [a, labels, { count: 2, edges }],
  attention: [qkv, { heads: 1, mask: a }],
  attentionGradient: [attended.out, qkv, { ...attended, mask: a }],
  conv2d: [image, a, windows], conv2dGradient: [image, a, windows, [2, 2, 2]],
  shardConv2d: [image, image, windows, { edges: [0, 1] }],
  pool2d: [image, { ...windows, how: 'max' }],
  pool2dGradient: [image, image, { ...windows, how: 'max' }],
  view: [a, view, [2]], viewGradient: [a, view, [2]], part: [a, 0, [2]], concat: [a, a, 0],
  uniform: [draws, [2], { seed: 1 }], cast: [a, 'f16'], apply: [definition, [a]],
  checkpoint: [() => t.relu(a)], detach: [a], noGrad: [() => a],
};

const CALLS: readonly Call[] = [
  ...Object.entries(METHODS).map(([name, valid]): Call =>
    [(t[name as keyof Tape] as Call[0]).bind(t), ...valid]),
  [reshape, t, a, [2]], [transpose, t, a, [1, 0]], [broadcastTo, t, a, [2, 2]],
  [slice, t, a, { axis: 0, from: 0, to: 1 }], [pad, t, a, [{ axis: 1, before: 1, after: 1 }]],
  [concat, t, [a, a], 0], [sum, t, a, [0]], [mean, t, a], [crossEntropy, t, a, labels, {}],
  [conv2d, t, image, a, windows], [maxPool2d, t, image, windows],
  [averagePool2d, t, image, windows], [dropout, t, a, draws, { rate: 0.5, seed: 1 }],
  [defineOperation(definition), t, a], [expression, element.relu], [createEager, backend],
  [eager.tensor.bind(eager), [1], [1]], [eager.run.bind(eager), [eager.tensor([], [1])], relu],
  [eager.read.bind(eager), eager.tensor([], [1])], [eager.free.bind(eager), eager.tensor([], [1])],
  [eager.scope.bind(eager), () => 1],
];

/** Copies of lists and options, each with one element or field, at any depth, of a wrong type. */
function spoiled(valid: unknown): unknown[] {
  const wrong = (part: unknown): unknown[] => [undefined, null, 3, {}, ...spoiled(part)];
  if (Array.isArray(valid)) {
    return valid.flatMap((part, index) => wrong(part).map((one) => valid.with(index, one)));
  }
  if (valid?.constructor !== Object || Object.isFrozen(valid) || valid === RELU) return [];
  return Object.entries(valid).flatMap(([key, part]) =>
    wrong(part).map((one) => ({ ...valid, [key]: one })));
}

test('whatever an argument of a wrong type causes is a GpuError', () => {
  const untyped = new Set<string>();
  for (const [callee, ...valid] of CALLS) Reflect.apply(callee, undefined, valid);
  for (const [callee, ...valid] of CALLS) {
    for (const given of spoiled(valid)) {
      try {
        Reflect.apply(callee, undefined, given as unknown[]);
      } catch (error) {
        if (!(error instanceof GpuError)) untyped.add(`${callee.name}: ${String(error)}`);
      }
    }
  }
  expect([...untyped]).toEqual([]);
});

test.each<[string, () => unknown]>([
  ['matmul: a is undefined, needed is a tensor', () => t.matmul(undefined as never, a)],
  ['add: b is 3, needed is a tensor', () => t.add(a, 3 as never)],
  ['sum: tape is an object, needed is a tape', () => sum(a as never, a)],
  ['expression: an operand or result is an object, needed is a term', () =>
    element.exp(a as never)],
  ['input: shape is 3, needed is a list', () => t.input(3 as never)],
  ['run: a result is an object, needed is a tensor', () =>
    eager.run([eager.tensor([1], [1])], (tape, x) => tape.normalize(x) as never)],
  ['a sum: an axis is a string, needed is a number', () => sum(t, a, ['1' as never])],
  ['pad: axis is a string, needed is a number', () =>
    pad(t, a, [{ axis: '0' as never, before: 1, after: 0 }])],
  ['softmax: log is a string, needed is a boolean', () => t.softmax(a, { log: 'no' as never })],
  ['attention: causal is 2, needed is a boolean', () =>
    t.attention(qkv, { heads: 1, causal: 2 as never })],
  ['read: a is a list, needed is a tensor', () => eager.read([1] as never)],
])('%s', (message, call) => {
  expect(call).toThrow(expect.objectContaining({ code: 'GPU_ARGUMENT_INVALID', message }));
});
