import { expect, test } from 'vitest';
import { REUSE_DELAY, SURPLUS } from './actor-indices.js';
import { SystemMemory } from './memory.js';
import { FIRST_WORKER_THREAD } from './phases.js';
import { steppedDefaults } from './testing/stepped.js';

const ONE = FIRST_WORKER_THREAD;
const OTHER = ONE + 1;

/** The memory of one system, as two threads have it. */
function memories(maxActors: number): readonly [SystemMemory, SystemMemory] {
  const sizes = { ...steppedDefaults, maxActors, workers: 2, node: 0 };
  const first = new SystemMemory(sizes);
  return [first, new SystemMemory(sizes, first.region.memory)];
}

test('INDICES-1: a worker gets the indices again that it gave back, in their order', () => {
  const taken: number[][] = [[], []];
  const both = memories(10_000);
  for (let life = 0; life < 4 * REUSE_DELAY; life++) {
    for (const [n, { indices }] of both.entries()) {
      const index = indices.take(ONE + n);
      indices.give(ONE + n, index, 1);
      taken[n].push(index);
    }
  }
  for (const [n, own] of taken.entries()) {
    const round = own.indexOf(own[0], 1);
    expect(round).toBeGreaterThan(REUSE_DELAY);
    expect(own.slice(round)).toEqual(own.slice(0, -round));
    expect(own.filter((index) => taken[1 - n].includes(index))).toEqual([]);
  }
});

test('INDICES-2: actors that one thread spawns and another ends use few blocks', () => {
  const [spawner, ender] = memories(10 * SURPLUS);
  for (let life = 0; life < 10 * SURPLUS; life++)
    ender.indices.give(OTHER, spawner.indices.take(ONE), 1);
  expect(spawner.actorsUsed).toBeLessThan(1.1 * SURPLUS);
});

test('free are those that were never used, and those in any queue', () => {
  const [{ indices }] = memories(10);
  const [first, second] = [indices.take(ONE), indices.take(ONE), indices.take(ONE)];
  indices.give(ONE, first, 1);
  indices.give(OTHER, second, 1);
  expect(indices.free).toBe(9);
});

test('INDICES-2: the last free index is found in any queue', () => {
  const [{ indices }] = memories(1);
  for (const thread of [ONE, OTHER]) indices.give(thread, indices.take(ONE), 1);
  expect(indices.take(ONE)).toBe(1);
  expect(() => indices.take(ONE)).toThrow('all 1 actor blocks are in use');
});
