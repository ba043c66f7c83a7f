import { expect, it } from 'vitest';
import { historyTail } from './history-tail.js';
import type { Operation } from './history.js';
import type { StoreInput, StoreOutput } from './replica.js';

/** A write from a time to another, or without an end. */
const write = (calledAt: number, at?: number, key = 'k'): Operation<StoreInput, StoreOutput> => ({
  client: 'c',
  input: { kind: 'write', key, value: calledAt },
  calledAt,
  outcome: at === undefined ? { kind: 'unknown' } : { kind: 'returned', at, output: undefined },
});

it.each([
  ['begins at the last checked write', [write(0, 1), write(2, 3), write(10, 11)], [2, 10]],
  ['has all that is new', [write(0, 1), write(10, 11), write(12, 13)], [0, 10, 12]],
  ['cuts no overlap', [write(0, 1), write(2, 4), write(3, 5), write(10, 11)], [0, 2, 3, 10]],
  ['keeps what may yet take effect', [write(0), write(2, 3), write(10, 11)], [0, 2, 10]],
  ['cuts each key by itself', [write(0, 1, 'j'), write(2, 3), write(10, 11)], [0, 2, 10]],
])('the tail of a history %s', (_name, history, calls) => {
  expect(historyTail(history, 10).map(({ calledAt }) => calledAt)).toEqual(calls);
});
