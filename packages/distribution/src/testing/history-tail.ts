/** The end of a store's history that can be checked without what came before. */
import type { Operation } from './history.js';
import type { StoreInput, StoreOutput } from './replica.js';

type History = readonly Operation<StoreInput, StoreOutput>[];

/**
 * Each key begins at its last write before `checkedAt` that overlaps nothing that has returned.
 * Operations of unknown outcome all stay. So the tail of a linearizable history is linearizable;
 * only the whole shows one of those taking effect twice, before that write and after it.
 * @param history in the order of its calls
 * @param checkedAt whatever returned from this time on is in the tail
 */
export function historyTail(history: History, checkedAt: number): History {
  const keys = new Map<string, { from: number; writeAt: number | undefined; busyTo: number }>();
  for (const { input, calledAt, outcome } of history) {
    if (outcome.kind !== 'returned') continue;
    const key = keys.get(input.key) ?? { from: 0, writeAt: undefined, busyTo: -1 };
    keys.set(input.key, key);
    const isIdle = key.busyTo < calledAt;
    if (isIdle) key.from = key.writeAt ?? key.from;
    key.writeAt = isIdle && input.kind === 'write' && outcome.at < checkedAt ? calledAt : undefined;
    key.busyTo = Math.max(key.busyTo, outcome.at);
  }
  return history.filter(({ input, calledAt, outcome }) =>
    outcome.kind === 'unknown' || calledAt >= (keys.get(input.key)?.from ?? 0));
}
