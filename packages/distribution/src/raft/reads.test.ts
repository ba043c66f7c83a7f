import { expect, it } from 'vitest';
import { DistributionError } from '../errors.js';
import { Reads } from './reads.js';

it('a read is repeated ever more seldom, at once for another leader, until it is confirmed', () => {
  const reads = new Reads(0, 1);
  const repeats = (leader: string, length: number): readonly number[] =>
    Array.from({ length }, (_, at) => at + 1).filter(() => reads.tick(leader) !== undefined);
  reads.tick('a');
  reads.add({ resolve: () => undefined, reject: () => undefined });
  const read = reads.take() ?? 0;
  expect(repeats('a', 28)).toEqual([1, 2, 4, 8, 16, 24]);
  expect(repeats('b', 6)).toEqual([1, 2, 3, 5]);
  reads.confirm(read, 1, 0);
  expect(repeats('c', 10)).toEqual([]);
});

it('an old read is overdue at every other repetition, so that it tries both ways', () => {
  const reads = new Reads(0, 1);
  reads.add({ resolve: () => undefined, reject: () => undefined });
  const overdue = Array.from({ length: 50 }, (_, ticks) => ticks).filter((ticks) => {
    if (ticks === 0) reads.take();
    return reads.tick('a')?.isOverdue;
  });
  expect(overdue).toEqual([16, 32, 48]);
});

it('a read that is confirmed resolves only when its index is applied', () => {
  const reads = new Reads(0, 2);
  const resolved: number[] = [];
  for (const index of [5, 4]) {
    reads.add({ resolve: () => void resolved.push(index), reject: () => undefined });
    reads.confirm(reads.take() ?? 0, index, 4);
  }
  reads.settle(4);
  expect(resolved).toEqual([4]);
  reads.settle(5);
  expect([resolved, reads.size]).toEqual([[4, 5], 0]);
});

it('READS-1: calls share a read until it is passed on, and each counts for the limit', () => {
  const reads = new Reads(0, 3);
  const ends: string[] = [];
  const call = (name: string): void =>
    reads.add({ resolve: () => void ends.push(name), reject: () => void ends.push(`no ${name}`) });
  call('a');
  call('b');
  expect([reads.take(), reads.take()]).toEqual([1, undefined]);
  call('late');
  expect(() => call('more')).toThrow('3 reads of this member wait');
  reads.confirm(1, 0, 0);
  expect([ends, reads.size]).toEqual([['a', 'b'], 1]);
  reads.end(new DistributionError('DISTRIBUTION_STOPPED', 'stopped'));
  expect(ends).toEqual(['a', 'b', 'no late']);
});

it('READS-2: the latest read is repeated when the oldest is due, and confirms those before', () => {
  const reads = new Reads(10, 100);
  const resolved: number[] = [];
  reads.tick('a');
  const repeated = Array.from({ length: 16 }, (_, n) => {
    reads.add({ resolve: () => void resolved.push(n), reject: () => undefined });
    reads.take();
    return reads.tick('a') ?? [];
  }).flat();
  expect(repeated.map(({ read }) => read)).toEqual([11, 12, 14, 18, 26]);
  expect(repeated.at(-1)?.isOverdue).toBe(true);
  for (const unknown of [10, 27]) reads.confirm(unknown, 0, 0);
  expect(resolved).toEqual([]);
  for (const read of [13, 12]) reads.confirm(read, 0, 0);
  expect([resolved, reads.size]).toEqual([[0, 1, 2], 13]);
});

it('SOURCE-4: a read awaits the log from the word of the leader until that is applied', () => {
  const reads = new Reads(0, 9);
  const add = (): number => {
    reads.add({ resolve: () => undefined, reject: () => undefined });
    const read = reads.take() ?? 0;
    reads.tick('a');
    return read;
  };
  const seen = [reads.awaitedTicks];
  const [first, second] = [add(), add()];
  seen.push(reads.awaitedTicks);
  reads.confirm(first, 5, 4);
  reads.confirm(second, 6, 4);
  for (const applied of [4, 5, 6]) {
    reads.settle(applied);
    seen.push(reads.awaitedTicks);
  }
  expect(seen).toEqual([0, 0, 2, 1, 0]);
});
