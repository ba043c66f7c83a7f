import { afterEach, expect, it, vi } from 'vitest';
import { attachRegion, createRegion, planRegion } from './region.js';
import { atomicsOf } from './word-atomics.js';

const PLAN = planRegion([{ name: 'words', count: 2 ** 30, elementBytes: 4 }]);
const LAST = 2 ** 30 - 1;

afterEach(() => void vi.unstubAllGlobals());

/** What every operation in turn returns of one word; then that word and the one before. */
function results(words: Int32Array, word: number): number[] {
  const atomics = atomicsOf(words);
  atomics.store(word, 2 ** 31 - 1);
  return [
    atomics.add(word, 1), atomics.exchange(word, -5), atomics.compareExchange(word, 4, 9),
    atomics.compareExchange(word, -5, 7), atomics.load(word), words[word], words[word - 1],
  ];
}
const RESULTS = [2 ** 31 - 1, -(2 ** 31), -5, -5, 7, 7, 0];

function refuse(): never {
  throw new RangeError('could not allocate memory');
}

it('WORD-ATOMICS-1, REGION-5: those of a region reach its last word, without Atomics', () => {
  const { words } = attachRegion(PLAN, structuredClone(createRegion(PLAN).memory));
  vi.stubGlobal('Atomics', undefined);
  expect(results(words, 1)).toEqual(RESULTS);
  expect(results(words, LAST)).toEqual(RESULTS);
});

it('WORD-ATOMICS-1: a part of a region has its own indices', () => {
  expect(results(createRegion(PLAN).words.subarray(16), 1)).toEqual(RESULTS);
});

it('REGION-5: a process that is refused a WebAssembly memory gets a region all the same', () => {
  vi.stubGlobal('WebAssembly', { Memory: refuse });
  const region = createRegion(PLAN);
  expect(results(attachRegion(PLAN, structuredClone(region.memory)).words, LAST)).toEqual(RESULTS);
  expect(region.words[LAST]).toBe(7);
});
