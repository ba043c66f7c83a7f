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
  return { time, see, turns: new Turns('a', view, time.clock) };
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
