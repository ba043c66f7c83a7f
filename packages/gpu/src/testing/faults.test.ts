import { expect, it } from 'vitest';
import type { Op, Slot, ValueId } from '../contract.js';
import type { Fault, Step, Values } from '../fixtures/faulty-backend.js';
import { computing, faulty } from '../fixtures/faulty-backend.js';
import { runKitCase } from '../fixtures/kit-case.js';
import { OP_KINDS, operandsOf } from '../operands.js';
import { backendConformance } from './index.js';
import { FORMATS, nearest } from './oracle/cast.js';
import { runOracle } from './oracle/oracle.js';

/** Mistakes of kernels and backends, each with words of the name of the case that finds it. */

type Mistake = readonly [name: string, foundBy: string, fault: Fault];

function results(step: Step, change: (x: number, id: ValueId, at: number) => number): Values {
  return Object.fromEntries(Object.entries(step.run()).map(([id, elements]) =>
    [id, elements.map((x, at) => change(x, Number(id), at))]));
}

/** The first operand is not what it should be. */
function misread(kind: Op['kind'], change: (x: number, at: number) => number): Fault {
  return computing(kind, (step) => {
    const [id = 0] = operandsOf(step.op).reads;
    return step.run({ [id]: step.read(id).map(change) });
  });
}

/** Rounded once, at the end. */
function inF64({ op, program, read }: Step): Values {
  const { reads, writes } = operandsOf(op);
  const values = runOracle({ ...program, ops: [op] }, new Map(reads.map((id) => [id, read(id)])));
  return Object.fromEntries(writes.map((id) => [id, [...values.get(id) ?? []]]));
}

function keeping(kind: Op['kind'], id: ValueId): Fault {
  return (backend) => {
    let first: readonly number[] | undefined;
    return computing(kind, (step) => step.run({ [id]: first ??= step.read(id) }))(backend);
  };
}

function element(kind: string, wrong: (x: number) => number): Mistake {
  const fault = computing('map', ({ read }) => ({ 1: read(0).map(wrong) }));
  return [`${kind} is approximated`, `: ${kind} is within`, fault];
}

const ofReals = (kind: Op['kind']): string => `: ${kind} of reals in parts`;
const { fround } = Math;

const CHAINS = [
  'matmul', 'batchMatmul', 'shardMatmul', 'conv2d', 'conv2dGradient', 'shardConv2d',
  'shardScatter', 'viewGradient',
] as const;

const OF_MEMORY: readonly Mistake[] = [
  ...OP_KINDS.map((kind): Mistake => [
    `${kind} reads a part from the start of its whole`, ofReals(kind),
    computing(kind, (step) => {
      const [id = 0] = operandsOf(step.op).reads;
      return step.run({ [id]: step.read(step.program.values[id]?.part?.of ?? id).slice(0, -1) });
    }),
  ]),
  ['matmul adds to its output', ': matmul 1×5×3 ·', computing('matmul', (step) =>
    results(step, (x, id, at) => x + (step.read(id)[at] ?? 0)))],
  ['no rows write nothing', 'shardMatmul edges 0,0 of 0×5', computing('shardMatmul', (step) =>
    ({ [step.op.out]: step.read(step.op.out) }))],
  ['softmax works in its input', ': softmax of (3, 7)', computing('softmax', (step) =>
    ({ [step.op.a]: step.run()[step.op.out] ?? [] }))],
  ['softmax writes a whole vector', ofReals('softmax'), computing('softmax', (step) =>
    ({ [step.op.out]: [...step.run()[step.op.out] ?? [], 0] }))],
  ['matmul keeps its packed parameter', ofReals('matmul'), keeping('matmul', 1)],
  ['adamw keeps its first hyper', 'large epsilon', keeping('adamw', 4)],
  ['gather moves i32 as f32', 'gather of i32', misread('gather', fround)],
];

const OF_SUMS: readonly Mistake[] = [
  ...CHAINS.flatMap((kind): Mistake[] => [
    [`${kind} sums in f64`, `: ${kind} adds in ascending`, computing<Op['kind']>(kind, inF64)],
    [`${kind} rounds to f16`, ofReals(kind), misread(kind, (x) => nearest(FORMATS.f16, x))],
  ]),
  ['matmul of bf16 sums in f64', 'later of two', computing('matmul', inF64)],
  ['matmul of bf16 keeps small numbers', 'count as 0', computing('matmul', inF64)],
  ['reduce sums in f64', 'reduce has the 16', computing('reduce', inF64)],
  ['rowSum sums in f64', 'rowSum has the 16', computing('map', inF64)],
  ['a map fuses its steps', 'each step once', computing('map', inF64)],
  ...(['shardMatmul', 'shardConv2d'] as const).map((kind): Mistake => [
    `${kind} in sum is one chain`, `${kind} adds shards`,
    computing(kind, (step) => step.run({}, { edges: [0, 8] })),
  ]),
  element('exp', (x) => 2 ** fround(x * Math.LOG2E)),
  element('log', (x) => Math.log(x + 1e-12)),
  element('tanh', (x) => 1 - fround(2 / (Math.exp(2 * x) + 1))),
  element('sin', (x) => Math.sin(x % fround(2 * Math.PI))),
];

const mean = (row: readonly number[]) => row.reduce((all, x) => fround(all + x)) / row.length;
const cut = (length: number) => (x: number, at: number): number => (at < length ? x : 0);

const OF_CORNERS: readonly Mistake[] = [
  ['the largest of softmax starts at 0', 'long rows far', computing('softmax', ({ op, read }) => {
    const most = Math.max(0, ...read(op.a));
    const exps = read(op.a).map((x) => fround(Math.exp(x - most)));
    const sum = exps.reduce((all, x) => all + x);
    return op.log ? {} : { [op.out]: exps.map((x) => x / sum) };
  })],
  ['argmax ends at 1,024', 'long rows far', misread('argmax', cut(1_024))],
  ['argmax compares f16', 'last bit', misread('argmax', (x) => nearest(FORMATS.f16, x))],
  ['normalize ends at 1,024', 'sums of long rows', misread('normalize', cut(1_024))],
  ['the variance is of one pass', 'mean is far larger', computing('normalize', ({ op, rows }) => {
    const variances = rows(op.a).map((row) => mean(row.map((x) => x * x)) - mean(row) ** 2);
    return { [op.scale]: variances.map((x) => 1 / Math.sqrt(x + op.epsilon)) };
  })],
  ['attention subtracts no largest score', 'scores far above', computing('attention', (step) =>
    results(step, (x, id) => (id === step.op.logSum ? Math.log(fround(Math.exp(x))) : x)))],
  ['attention ends at 128 tokens', 'of 130 tokens', misread('attention', cut(3 * 128))],
  ['a head ends at 128', 'head of 130', misread('attention', (x, at) => cut(128)(x, at % 130))],
  ['a label of 0 is never ignored', 'ignores class 0', computing('softmaxCrossEntropy', (step) =>
    step.run({}, { ignoreLabel: -1 }))],
  ['ignored rows are times 0', 'NaN of an ignored', computing('softmaxCrossEntropy', (step) =>
    results(step, (x, id, at) => (id === step.op.gradient ? x + 0 * (step.read(0)[at] ?? 0) : x)))],
  ['indices have 16 bits', '16 bits do not hold', computing('gather', ({ op, read, run }) =>
    run({ [op.indices]: read(op.indices).map((index) => index % 2 ** 16) }))],
  ['adamw has no epsilon', 'large epsilon', computing('adamw', ({ op, read, run }) =>
    run({ [op.hyper]: read(op.hyper).with(3, 0) }))],
  ['subnormal f16 are 0', 'f16 to f32: zeros', misread('cast', (x) =>
    (Math.abs(x) < 2 ** -14 ? 0 * x : x))],
  ['a bool is its byte', 'any byte', computing('cast', ({ op, read }) => ({ [op.out]: read(0) }))],
  ['rounding carries out of a NaN', 'NaN stays one', misread('cast', () => -0)],
];

const OF_HOSTS: readonly Mistake[] = [
  ['write takes the start of the buffer', 'any part of an array', (backend) => ({
    write: (slot, { buffer, length }) => backend.write(slot, new Uint8Array(buffer, 0, length)),
  })],
  ['a write overtakes a launch', 'written after it', (backend) => {
    const queued: (() => void)[] = [];
    return {
      launch: (...given) => void queued.push(() => backend.launch(...given)),
      read(...given) {
        for (const launch of queued.splice(0)) launch();
        backend.read(...given);
      },
    };
  }],
  ['wrapped memory is copied once', 'wrapped memory holds then', keeping('map', 0)],
  ['sharing is judged by slots', 'another slot wraps too', (backend) => ({
    wrap: ({ sizeBytes }): Slot => backend.allocate(sizeBytes),
  })],
  ['every arena is the first', 'was not given', (backend) => ({
    wrap: (block) => backend.wrap({ ...block, arena: block.arena - 1 }),
  })],
  ['matmul swaps m and n', 'tells m from n', (backend) => ({
    matmul: (call) => backend.matmul({ ...call, a: call.b, b: call.a, m: call.n, n: call.m }),
  })],
];

it.for([...OF_MEMORY, ...OF_SUMS, ...OF_CORNERS, ...OF_HOSTS])(
  'the kit finds that %s',
  ([, foundBy, fault]) => {
    const one = backendConformance.find(({ name }) => name.includes(foundBy));
    expect.assert(one !== undefined);
    runKitCase(faulty(() => ({})), one, expect.unreachable);
    expect(() => runKitCase(faulty(fault), one, expect.unreachable))
      .toThrow(expect.objectContaining({ code: 'ERR_ASSERTION' }));
  },
);
