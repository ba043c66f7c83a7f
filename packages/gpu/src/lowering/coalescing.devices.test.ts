import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, it, onTestFinished } from 'vitest';
import type { Program } from '../contract.js';
import { deviceBackend } from '../device/device-backend.js';
import { BoundMemory } from '../kernel/bound-memory.js';
import { referenceDevice } from '../kernel/reference.js';
import { input, output, single, value } from '../testing/operations.js';
import { runOnce } from '../testing/subject.js';
import { lowerProgram } from './lower.js';

/**
 * What memory bounds in GPT-2 is one kernel on a GPU, whose warps use neighbouring words. Addresses
 * are taken from the reference device, which runs each instruction for all work-items in order.
 */

const [WIDTH, VOCABULARY, TOKENS] = [768, 50_304, 8 * 1_024];
const [WARP, SECTOR_WORDS] = [32, 8];

const PROGRAMS: Readonly<Record<string, (rows: number) => Program>> = {
  normalize: (rows) => single(
    { kind: 'normalize', a: 0, out: 1, scale: 2, centered: true, epsilon: 1e-5 },
    input(rows, WIDTH), output(rows, WIDTH), output(rows),
  ),
  normalizeGradient: (rows) => single(
    { kind: 'normalizeGradient', gradient: 0, output: 1, scale: 2, out: 3, centered: true },
    input(rows, WIDTH), input(rows, WIDTH), input(rows), output(rows, WIDTH),
  ),
  softmaxCrossEntropy: (rows) => single(
    { kind: 'softmaxCrossEntropy', logits: 0, labels: 1, losses: 2, gradient: 3, scale: 1 },
    input(rows, VOCABULARY), value('input', [rows], 'i32'), output(rows), output(rows, VOCABULARY),
  ),
  adamw: (rows) => single(
    {
      kind: 'adamw', hyper: 0, parameter: 1, gradient: 2, first: 3, second: 4,
      nextParameter: 5, nextFirst: 6, nextSecond: 7,
    },
    input(8), ...[input, input, input, input, output, output, output].map((of) => of(rows * WIDTH)),
  ),
};

const kernelsOf = (program: Program) => lowerProgram(program, { vectorWidth: 1 }).steps
  .flatMap((step) => step.kind === 'kernel' ? [step.kernel] : []);

/** The most words, and the most sectors of 32 bytes, that one instruction of one warp uses. */
function widestRequest(program: Program): { words: number; sectors: number } {
  const widest = { words: 0, sectors: 0 };
  const [words, sectors] = [new Set<number>(), new Set<number>()];
  let last = Infinity;
  const note = (item: number, index: number): void => {
    const isSameRequest = item > last && Math.floor(item / WARP) === Math.floor(last / WARP);
    if (!isSameRequest) for (const set of [words, sectors]) set.clear();
    last = item;
    widest.words = Math.max(widest.words, words.add(index).size);
    widest.sectors = Math.max(widest.sectors, sectors.add(Math.floor(index / SECTOR_WORDS)).size);
  };
  // A spy would keep all of a million calls.
  const { load, store } = BoundMemory.prototype;
  onTestFinished(() => void Object.assign(BoundMemory.prototype, { load, store }));
  BoundMemory.prototype.load = function (item, index) {
    note(item, index);
    return load.call(this, item, index);
  };
  BoundMemory.prototype.store = function (item, index, number) {
    note(item, index);
    store.call(this, item, index, number);
  };
  const arena = createHostArena({ id: 33, sizeBytes: 65_536 });
  const parts = { arenas: [arena], allocator: createAllocator({ arena }) };
  const labels = program.values.flatMap(({ role, dtype, shape: [rows = 0] }, id) =>
    role === 'input' && dtype === 'i32' ? [[id, new Int32Array(rows)] as const] : []);
  runOnce(deviceBackend('reference', referenceDevice())(parts), program, new Map(labels));
  return widest;
}

it.each(Object.entries(PROGRAMS))('%s is one coalesced kernel', (_, programOf) => {
  const [whole, few] = [programOf(TOKENS), programOf(4)];
  expect(kernelsOf(whole)).toHaveLength(1);
  expect(kernelsOf(few)).toEqual(kernelsOf(whole));
  expect(widestRequest(few)).toEqual({ words: WARP, sectors: WARP / SECTOR_WORDS });
});

it('argmax, where each work-item has a row, is not coalesced', () => {
  const values = [input(WARP, WIDTH), value('output', [WARP], 'i32')];
  expect(widestRequest(single({ kind: 'argmax', a: 0, out: 1 }, ...values)))
    .toEqual({ words: WARP, sectors: WARP });
});
