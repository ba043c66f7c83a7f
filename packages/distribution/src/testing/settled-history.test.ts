import { expect, it } from 'vitest';
import type { Operation } from './history.js';
import { checkLinearizable } from './linearizability.js';
import { keyValueModel } from './model.js';
import { commandOf } from './replica.js';
import type { StoreInput, StoreOutput } from './replica.js';
import { settledHistory } from './settled-history.js';

type Call = Operation<StoreInput, StoreOutput>;

const WRITE = { kind: 'write', key: 'k', value: 1 } as const;
const open = (calledAt: number): Call =>
  ({ client: 'c', input: WRITE, calledAt, outcome: { kind: 'unknown' } });
const read = (calledAt: number, output?: number): Call => ({
  client: 'c',
  input: { kind: 'read', key: 'k' },
  calledAt,
  outcome: { kind: 'returned', at: calledAt + 1, output },
});

it.each([
  ['was never applied is left out', [open(0), read(2)], [], [3]],
  ['was applied ends with the next call', [open(0), read(2), read(4)], [2], [4, 3, 5]],
  ['was applied after the last call stays', [open(0), read(2)], [2], ['unknown', 3]],
  ['equals a later one stands for it', [open(0), open(1), read(2)], [2], [2, 3]],
])('an open call that %s', (_name, history, calls, ends) => {
  const commits = calls.map((count) =>
    ({ command: commandOf(WRITE), output: undefined, calls: count }));
  expect(settledHistory(history, commits).map(({ outcome }) =>
    (outcome.kind === 'returned' ? outcome.at : outcome.kind))).toEqual(ends);
});

it.each([[1, true], [undefined, false]])(
  'a read of %s after a write was applied is linearizable: %s',
  (seen, isLinearizable) => {
    const commit = { command: commandOf(WRITE), output: undefined, calls: 1 };
    const history = settledHistory([open(0), read(2), read(4, seen)], [commit]);
    expect(checkLinearizable(keyValueModel<number>(), history).linearizable).toBe(isLinearizable);
  },
);
