import { expect, test } from 'vitest';
import { ROUNDS_MAX, shipCorked } from './cork.js';

test.each([
  ['nobody waited', { calls: 0, mail: 9 }, 's'],
  ['the waiter sends nothing', { calls: 1, mail: 0 }, 'syyy'],
  ['the waiter sends twice', { calls: 1, mail: 2 }, 'sysysy'],
  ['it never stops', { calls: 99, mail: 99 }, `s${'ys'.repeat(ROUNDS_MAX)}`],
])('CORK-1: shipments and yields when %s', (_name, { calls, mail }, expected) => {
  let [done, ships] = ['', 0];
  const ship = (): boolean => {
    done += 's';
    return ++ships <= calls;
  };
  const wait = (): boolean => !(done += 'y').endsWith('yyy');
  shipCorked({ ship, hasMail: () => ships <= mail }, { wait, found: () => undefined });
  expect(done).toBe(expected);
});
