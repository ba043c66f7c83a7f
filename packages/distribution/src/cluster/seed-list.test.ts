import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, vi } from 'vitest';
import { NoRecord } from './discovery.js';
import { SeedList } from './seed-list.js';

it('asks again, ever more rarely, a discovery that does not answer', async () => {
  const { clock, run } = virtualTime();
  const askedMs: number[] = [];
  const find = async (): Promise<string[]> =>
    (askedMs.push(clock.monotonicMs()) < 3 ? new Promise(() => undefined) : ['a', 'b']);
  const list = new SeedList({ name: 'slow', find }, 'a', clock);
  while (clock.monotonicMs() <= 30_000) {
    void list.refresh();
    await run(1_000);
  }
  expect(askedMs).toEqual([0, 10_000, 30_000]);
  expect([list.addresses, list.hasFailed]).toEqual([['b'], false]);
});

it('that a name once had no record is no answer to a later question', async () => {
  const { clock, run } = virtualTime();
  const find = vi.fn<() => Promise<string[]>>(() => new Promise(() => undefined))
    .mockRejectedValueOnce(new NoRecord('none')).mockResolvedValueOnce([]);
  const list = new SeedList({ name: 'dns', find }, 'a', clock);
  const failed: boolean[] = [];
  for (let question = 0; question < 3; question += 1) {
    void list.refresh();
    await run(1_000);
    failed.push(list.hasFailed);
  }
  expect(failed).toEqual([false, false, true]);
});

it('nor is it to the very next one', async () => {
  const { clock, run } = virtualTime();
  const find = vi.fn<() => Promise<string[]>>(() => new Promise(() => undefined))
    .mockRejectedValueOnce(new NoRecord('none'));
  const list = new SeedList({ name: 'dns', find }, 'a', clock);
  await list.refresh();
  await run(1_000);
  void list.refresh();
  expect(list.hasFailed).toBe(true);
});

it.for([
  ['b:7420'], [undefined], [[7420]],
])('a discovery that gives %j has failed', async ([found]) => {
  const find = async (): Promise<string[]> => found as never;
  const list = new SeedList({ name: 'mine', find }, 'a', virtualTime().clock);
  await list.refresh();
  expect([list.addresses, list.hasFailed, list.account])
    .toEqual([[], true, 'mine (it has answered with no list of addresses)']);
});
