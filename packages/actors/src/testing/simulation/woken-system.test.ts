import assert from 'node:assert/strict';
import { seededRandom } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test, vi } from 'vitest';
import { Counter } from '../../fixtures/counter.js';
import { supervisor } from '../../supervisor-spec.js';
import { withPreemption } from '../preemption.js';
import { wokenSystem } from './woken-system.js';
import type { Steps } from './woken-system.js';

function start(steps?: Steps) {
  const time = virtualTime();
  const woken = wokenSystem({ ...time, random: seededRandom(1) }, { behaviours: [Counter] }, steps);
  const isBusy = (): boolean => woken.system.ends.some(({ hasWork }) => hasWork);
  /** True if the control thread starts a tree within 10 ms. */
  const plants = async (): Promise<boolean> => {
    let isStarted = false;
    const spec = supervisor({ children: [] });
    void woken.system.supervise('Tree', spec).then(() => (isStarted = true));
    await time.run(10);
    return isStarted;
  };
  return { ...woken, woken, time, isBusy, plants };
}

test('WOKEN-1: every tell wakes its worker, those of generated code too', async () => {
  const { system, time, isBusy } = start();
  const counter = system.spawn(0, Counter);
  for (let tell = 0; tell < 100; tell += 1) {
    await time.run(10);
    expect(isBusy(), `after ${tell} tells`).toBe(false);
    counter.tell.increment({ by: 1 });
  }
});

test('WOKEN-1: what is posted to the control thread wakes it', async () => {
  const { plants } = start();
  expect(await plants()).toBe(true);
});

test('WOKEN-1: while the workers stall the others are woken, and they after it', async () => {
  const { system, time, stall, isBusy, plants } = start();
  stall(1_000);
  system.spawn(0, Counter).tell.increment({ by: 1 });
  await time.run(10);
  expect([await plants(), isBusy()]).toEqual([true, true]);
  await time.run(1_000);
  expect(isBusy()).toBe(false);
});

test('WOKEN-2: preempted threads go on in the steps of others, as programs do', async () => {
  const { woken, time } = start('preempted');
  const { system } = woken;
  const counter = system.spawn(0, Counter);
  const seen = { tells: 0, inStep: 0 };
  const step = vi.spyOn(system.workers[0].scheduler, 'step');
  const tell = (): void => {
    if (step.mock.results.at(-1)?.type === 'incomplete') seen.inStep += 1;
    seen.tells += 1;
    counter.tell.increment({ by: 1 });
  };
  await withPreemption(async () => {
    for (let n = 0; n < 100; n++) woken.act(tell);
    expect(seen.tells).toBe(0);
    await time.run(1_000);
  });
  const count = counter.ask.get();
  await time.run(100);
  expect([seen.tells, await count]).toEqual([100, 100]);
  expect(Math.min(seen.inStep, woken.preemptions)).toBeGreaterThan(0);
});

test('WOKEN-2: what a deed throws is not thrown in the thread that stands still', async () => {
  const { woken, time } = start('preempted');
  const counter = woken.system.spawn(0, Counter);
  const real = Atomics;
  woken.act(() => assert.fail('of the deed'));
  for (let n = 0; n < 100; n++) counter.tell.increment({ by: 1 });
  await expect(withPreemption(() => time.run(1_000))).rejects.toThrow('of the deed');
  expect([woken.system.exits, Atomics]).toEqual([[], real]);
});
