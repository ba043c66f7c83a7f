import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { turnKey } from './group-keys.js';
import { GroupView } from './group-view.js';
import { TURN_MS, Turns } from './turns.js';

function line() {
  const time = virtualTime();
  const view = new GroupView('/g', { retainedMax: 9, retainedBytesMax: 99 });
  const see = (id: string, revision: number, isIn = true): void => view.apply(
    [{ key: turnKey(id), value: isIn ? Buffer.alloc(0) : undefined, revision, session: '1' }]);
  const seeWish = (id: string, revision: number, wish: string): void => view.apply(
    [{ key: turnKey(id), value: Buffer.from(wish), revision, session: '1' }]);
  return { time, see, seeWish, turns: new Turns('a', view, time.clock, 10_000) };
}

it('TURNS-1: who has lost writes again after those who were in line before', () => {
  const { see, turns } = line();
  const steps = [
    () => undefined, () => turns.written(true), () => turns.queued(2), () => see('z', 1),
    () => see('a', 2), () => see('b', 3), () => see('z', 4, false), () => turns.written(false),
    () => see('a', 5, false),
  ].map((happen) => {
    happen();
    return turns.next();
  });
  expect(steps.join(' ')).toBe('write queue wait wait wait wait write write queue');
});

it('TURNS-2: one that does not write is passed over, until it gets in line anew', async () => {
  const { time, see, turns } = line();
  see('z', 1);
  expect(turns.next()).toBe('queue');
  turns.queued(0);
  await time.run(TURN_MS - 1);
  expect(turns.next()).toBe('wait');
  await time.run(1);
  expect(turns.next()).toBe('write');
  see('z', 2);
  expect(turns.next()).toBe('wait');
});

it.each([
  ['3000', 3_000], ['999999', 10_000], ['1', TURN_MS], ['what', TURN_MS],
])('TURNS-3: one that wants %s ms is passed over after %i', async (wish, waitMs) => {
  const { time, seeWish, turns } = line();
  seeWish('z', 1, wish);
  turns.queued(0);
  expect(turns.next()).toBe('wait');
  await time.run(waitMs - 1);
  expect(turns.next()).toBe('wait');
  await time.run(1);
  expect(turns.next()).toBe('write');
});

it('TURNS-4: three slow nodes in line have the bound together, anew for each write', async () => {
  const { time, seeWish, turns } = line();
  for (const first of [1, 4]) {
    for (const [n, id] of [...'xyz'].entries()) seeWish(id, first + n, '8000');
    turns.queued(0);
    const sinceMs = time.clock.monotonicMs();
    while (turns.next() === 'wait') await time.run(TURN_MS);
    expect(time.clock.monotonicMs() - sinceMs).toBe(10_000 + TURN_MS);
    turns.written(false);
  }
});

it('TURNS-3: a node wants twice what its last transaction took, if that can be had', () => {
  const { turns } = line();
  const wishes = [20, 1_400, 7_000, 10_000, 1_400, undefined].map((tookMs) => {
    turns.written(false, tookMs);
    return turns.wantedMs;
  });
  expect(wishes).toEqual([TURN_MS, 2_800, 10_000, TURN_MS, 2_800, TURN_MS]);
});

it('TURNS-3: and twice a turn that it has lost, but the longest only twice in a row', () => {
  const { turns } = line();
  turns.written(true, 20);
  const wishes = Array.from({ length: 13 }, (_, place) => {
    const { wantedMs } = turns;
    turns.queued(place + 1);
    turns.written(true, 20);
    return wantedMs;
  });
  const cycle = [1_000, 2_000, 4_000, 8_000, 10_000, 10_000];
  expect(wishes).toEqual([...cycle, ...cycle, 1_000]);
});
