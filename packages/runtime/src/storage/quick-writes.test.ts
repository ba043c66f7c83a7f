import { expect, it } from 'vitest';

import { quickWrites } from './quick-writes.js';

/** A disk whose writes take as many milliseconds as their first byte says; 5 are not quick. */
function disk(takenMax = Infinity) {
  const calls: string[] = [];
  let nowMs = 0;
  const note = (way: string, bytes: Uint8Array, offset: number): number => {
    nowMs += bytes[0] ?? 0;
    calls.push(`${way} ${bytes.length} at ${offset}`);
    return Math.min(bytes.length, takenMax);
  };
  const write = quickWrites({
    blocking: (bytes, offset) => note('blocking', bytes, offset),
    pooled: async (bytes, offset) => void note('pooled', bytes, offset),
  }, 5, { monotonicMs: () => nowMs });
  return { write, calls, ways: () => calls.map((call) => call.split(' ')[0]) };
}

it('invariant 1: a slow disk holds the thread once, until it is quick again', async () => {
  const { write, ways } = disk();
  for (const ms of [1, 4, 5, 90, 1, 1]) await write(Uint8Array.of(ms), 0);
  expect(ways()).toEqual(['pooled', 'blocking', 'blocking', 'pooled', 'pooled', 'blocking']);
});

it('a large write goes to the pool, and its time does not count', async () => {
  const { write, ways } = disk();
  for (const bytes of [Uint8Array.of(1), new Uint8Array(131_073).fill(90), Uint8Array.of(1)]) {
    await write(bytes, 0);
  }
  expect(ways()).toEqual(['pooled', 'pooled', 'blocking']);
});

it('invariant 2: the event loop comes first', async () => {
  const { write, calls, ways } = disk();
  await write(Uint8Array.of(1), 0);
  setImmediate(() => calls.push('loop'));
  await write(Uint8Array.of(1), 0);
  expect(ways()).toEqual(['pooled', 'loop', 'blocking']);
});

it('the rest of a short write is written too', async () => {
  const { write, calls } = disk(3);
  await write(Uint8Array.of(1), 0);
  await write(new Uint8Array(8), 100);
  expect(calls.slice(1)).toEqual(['blocking 8 at 100', 'pooled 5 at 103']);
});
