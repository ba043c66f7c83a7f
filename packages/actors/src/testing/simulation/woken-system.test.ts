import { seededRandom } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { Counter } from '../../fixtures/counter.js';
import { supervisor } from '../../supervisor-spec.js';
import { wokenSystem } from './woken-system.js';

function start() {
  const time = virtualTime();
  const woken = wokenSystem({ ...time, random: seededRandom(1) }, { behaviours: [Counter] });
  const isBusy = (): boolean => woken.system.ends.some(({ hasWork }) => hasWork);
  /** True if the control thread starts a tree within 10 ms. */
  const plants = async (): Promise<boolean> => {
    let isStarted = false;
    const spec = supervisor({ children: [] });
    void woken.system.supervise('Tree', spec).then(() => (isStarted = true));
    await time.run(10);
    return isStarted;
  };
  return { ...woken, time, isBusy, plants };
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
