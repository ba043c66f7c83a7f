import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { sweep, SWEPT_MAX } from './sweep.js';

test('a large table is swept a part at a time, to its end', () => {
  const time = virtualTime();
  const table = new Set(Array.from({ length: 2 * SWEPT_MAX + 1 }, (_, entry) => entry));
  sweep(time.timers, table.values(), (entry) => table.delete(entry));
  expect(table.size).toBe(SWEPT_MAX + 1);
  time.advance(0);
  expect([table.size, time.pending]).toEqual([0, 0]);
});
