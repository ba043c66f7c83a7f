import { strict as assert } from 'node:assert';
import type { Backend, Slot } from '../contract.js';
import { addOp, input, output, single } from './operations.js';
import type { BackendSubject, ConformanceCase } from './subject.js';

/** What a backend takes from the host and gives to it, and when. */

type Case = ConformanceCase<BackendSubject>;

const DOUBLE = single(addOp(0, 0, 1), input(4), output(4));

function slotOf(backend: Backend, ...elements: readonly number[]): Slot {
  const slot = backend.allocate(4 * elements.length);
  backend.write(slot, new Uint8Array(Float32Array.from(elements).buffer));
  return slot;
}

function numbersOf(backend: Backend, slot: Slot, count: number): number[] {
  const found = new Float32Array(count);
  backend.read(slot, new Uint8Array(found.buffer));
  return [...found];
}

const callersBytes: Case = {
  name: 'BACKEND-2: write and read take any part of an array, which is free when they return',
  run: ({ backend }) => {
    const slot = backend.allocate(4);
    const bytes = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);
    backend.write(slot, bytes.subarray(1, 5));
    bytes.fill(0);
    backend.read(slot, bytes.subarray(3, 7));
    assert.deepEqual([...bytes], [0, 0, 0, 2, 3, 4, 5, 0]);
  },
};

const writeAfterLaunch: Case = {
  name: 'BACKEND-1: a launch does not see what is written after it',
  run: ({ backend }) => {
    const [source, target] = [slotOf(backend, 1, 2, 3, 4), backend.allocate(16)];
    backend.launch(backend.compile(DOUBLE), [source, target]);
    backend.write(source, new Uint8Array(16));
    assert.deepEqual(numbersOf(backend, target, 4), [2, 4, 6, 8]);
  },
};

const changedHostMemory: Case = {
  name: 'BACKEND-2: each launch reads what wrapped memory holds then',
  run: ({ backend, arena, allocator }) => {
    const block = allocator.allocate(16);
    const host = new Float32Array(arena.memory.buffer, block.offset, 4);
    const [source, target] = [backend.wrap({ ...block, sizeBytes: 16 }), backend.allocate(16)];
    const executable = backend.compile(DOUBLE);
    for (const x of [1, 5]) {
      host.fill(x);
      backend.launch(executable, [source, target]);
      assert.deepEqual(numbersOf(backend, target, 4), [2 * x, 2 * x, 2 * x, 2 * x]);
    }
    backend.free(source);
    allocator.free(block);
  },
};

const overlappingBlocks: Case = {
  name: 'BACKEND: an output is refused where its slot wraps bytes that another slot wraps too',
  run: ({ backend, allocator }) => {
    const block = allocator.allocate(28);
    const slots = [0, 12].map((from) =>
      backend.wrap({ ...block, offset: block.offset + from, sizeBytes: 16 }));
    const executable = backend.compile(DOUBLE);
    assert.throws(() => backend.launch(executable, slots), { code: 'GPU_SHAPE_MISMATCH' });
    for (const slot of slots) backend.free(slot);
    allocator.free(block);
  },
};

const foreignArena: Case = {
  name: 'BACKEND: a block of an arena that the backend was not given is refused',
  run: ({ backend, allocator }) => {
    const block = allocator.allocate(16);
    const foreign = { ...block, arena: block.arena + 1 };
    assert.throws(() => backend.wrap(foreign), { code: 'GPU_NOT_SUPPORTED' });
    allocator.free(block);
  },
};

const oblongProduct: Case = {
  name: 'KERNELS-D1: matmul tells m from n',
  run: ({ backend }) => {
    const [a, b] = [slotOf(backend, 1, 2), slotOf(backend, 1, 10, 100)];
    const out = backend.allocate(24);
    backend.matmul({ a, b, out, m: 2, n: 3, k: 1, transposeA: false, transposeB: false });
    assert.deepEqual(numbersOf(backend, out, 6), [1, 10, 100, 2, 20, 200]);
  },
};

export const hostConformance: readonly Case[] = Object.freeze([
  callersBytes,
  writeAfterLaunch,
  changedHostMemory,
  overlappingBlocks,
  foreignArena,
  oblongProduct,
]);
