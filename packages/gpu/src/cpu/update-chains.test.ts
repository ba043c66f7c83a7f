import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { counterUniform } from '../counter-random.js';
import { adamwHyper, sgdHyper } from '../hyper.js';
import { plainKernels } from './plain-kernels.js';
import { Scratch } from '../binding/scratch.js';
import { WasmKernels } from './wasm-kernels.js';

/** WASM-1: optimiser steps as chains have the bits of the loops in plain-update.ts. */

const arena = createHostArena({ id: 28, sizeBytes: 2 ** 20 });
const allocator = createAllocator({ arena });
const COUNT = 1_003;

const kernels = new WasmKernels({
  arenas: [arena],
  scratch: new Scratch(() => {
    throw new Error('optimiser steps need no scratch');
  }),
  always: true,
});

function numbers(stream: number, count = COUNT): Float32Array {
  const { offset } = allocator.allocate(4 * count);
  const view = new Float32Array(arena.memory.buffer, offset, count);
  for (let i = 0; i < count; i += 1) view[i] = counterUniform(stream, i) - 0.5;
  return view;
}

function copied(values: Float32Array): Float32Array {
  const view = numbers(0, values.length);
  view.set(values);
  return view;
}

test('sgd with momentum and decay', () => {
  const hyper = copied(sgdHyper({ learningRate: 0.1, momentum: 0.9, weightDecay: 0.01 }));
  const given = { parameter: numbers(1), gradient: numbers(2), velocity: numbers(3), hyper };
  const wasm = { ...given, nextParameter: numbers(4), nextVelocity: numbers(5) };
  const plain = { ...given, nextParameter: numbers(6), nextVelocity: numbers(7) };
  kernels.sgd(COUNT)(wasm);
  plainKernels.sgd(COUNT)(plain);
  expect(wasm.nextParameter).toEqual(plain.nextParameter);
  expect(wasm.nextVelocity).toEqual(plain.nextVelocity);
  expect(wasm.nextParameter).not.toEqual(given.parameter);
});

test('adamw, in its first step and in a later one', () => {
  const options = { learningRate: 0.01, beta1: 0.9, beta2: 0.999, epsilon: 1e-8, weightDecay: 0.1 };
  const squares = numbers(4).map((x) => x * x);
  for (const step of [1, 30]) {
    const hyper = copied(adamwHyper(options, step));
    const given = {
      parameter: numbers(1), gradient: numbers(2), first: numbers(3),
      second: copied(squares), hyper,
    };
    const room = () =>
      ({ nextParameter: numbers(5), nextFirst: numbers(6), nextSecond: numbers(7) });
    const [wasm, plain] = [{ ...given, ...room() }, { ...given, ...room() }];
    kernels.adamw(COUNT)(wasm);
    plainKernels.adamw(COUNT)(plain);
    expect(wasm.nextParameter).toEqual(plain.nextParameter);
    expect(wasm.nextFirst).toEqual(plain.nextFirst);
    expect(wasm.nextSecond).toEqual(plain.nextSecond);
    expect(plain.nextParameter.some(Number.isNaN)).toBe(false);
  }
});

test('state on both sides of the least normal number', () => {
  const tiny = (stream: number) => copied(numbers(stream).map((x) => x * 2 ** -124));
  const options = { learningRate: 0.01, beta1: 0.9, beta2: 0.9, epsilon: 1e-8, weightDecay: 0 };
  const read = { parameter: numbers(1), gradient: numbers(2).fill(0), nextParameter: numbers(3) };
  const [wasm, plain] = [kernels, plainKernels].map((of) => {
    const next = { nextVelocity: numbers(4), nextFirst: numbers(4), nextSecond: numbers(4) };
    const hyper = copied(sgdHyper({ learningRate: 0.1, momentum: 0.9, weightDecay: 0 }));
    of.sgd(COUNT)({ ...read, ...next, hyper, velocity: tiny(5) });
    const moments = { first: tiny(5), second: copied(tiny(6).map(Math.abs)) };
    of.adamw(COUNT)({ ...read, ...next, ...moments, hyper: copied(adamwHyper(options, 1)) });
    return next;
  });
  expect(wasm).toEqual(plain);
  expect(plain?.nextSecond).toContain(0);
});
