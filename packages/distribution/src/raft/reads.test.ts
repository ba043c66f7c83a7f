import { expect, it } from 'vitest';
import { Reads } from './reads.js';

it('a read is repeated ever more seldom, at once for another leader, until it is confirmed', () => {
  const reads = new Reads(0, 1);
  const repeats = (leader: string, length: number): readonly number[] =>
    Array.from({ length }, (_, at) => at + 1).filter(() => reads.tick(leader).length > 0);
  reads.tick('a');
  const read = reads.add(() => undefined, () => undefined);
  expect(repeats('a', 28)).toEqual([1, 2, 4, 8, 16, 24]);
  expect(repeats('b', 6)).toEqual([1, 2, 3, 5]);
  reads.confirm(read, 1, 0);
  expect(repeats('c', 10)).toEqual([]);
});

it('a read that is confirmed resolves only when its index is applied', () => {
  const reads = new Reads(0, 2);
  const resolved: number[] = [];
  for (const index of [5, 4])
    reads.confirm(reads.add(() => void resolved.push(index), () => undefined), index, 4);
  reads.settle(4);
  expect(resolved).toEqual([4]);
  reads.settle(5);
  expect([resolved, reads.size]).toEqual([[4, 5], 0]);
});
