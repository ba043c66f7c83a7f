/** When a busy loop lets libuv run. Its clock is moved by the handlers alone. */
import { setImmediate } from 'node:timers/promises';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { steppedSystem } from '../testing/index.js';
import { WorkerLoop } from './loop.js';

/** So that a loop which never yields fails the test and does not hang. */
const MESSAGES_MAX = 100_000;
/** The loop counts between steps of so many messages. */
const STEP_MESSAGES = 512;
let handled = 0;

const Busy = actor(import.meta.url, 'Busy', {
  state: {},
  messages: { again: {} },
  receive: {
    again: (self) => {
      handled += 1;
      if (handled < MESSAGES_MAX) self.ref.tell.again();
    },
  },
});

/** The messages that are handled before each of three turns of libuv. */
async function stretches(messageMs: number): Promise<number[]> {
  handled = 0;
  const { clock, timers } = virtualTime();
  const machine = { timers, clock: { ...clock, monotonicMs: () => 1 + handled * messageMs } };
  const system = steppedSystem({ behaviours: [Busy], workers: 1, machine });
  system.spawn(0, Busy).tell.again();
  const [{ thread, scheduler }] = system.workers;
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => false });
  const counts: number[] = [];
  const watch = async (): Promise<void> => {
    while (counts.length < 3) {
      const before = handled;
      await setImmediate();
      counts.push(handled - before);
    }
    loop.stop();
  };
  // Immediates run in their order: that of the watch comes before the loop's each time.
  await Promise.all([watch(), loop.run()]);
  return counts;
}

test.each([
  [0.25, 4], [0.5, 2], [3, 1],
])('ACTORS-T2: libuv runs after 1 ms: messages of %d ms, %i in a row', async (ms, count) => {
  expect(await stretches(ms)).toEqual([count, count, count]);
});

test('ACTORS-T2: libuv runs after the step of the 10,000th message if no time passes', async () => {
  for (const count of await stretches(0)) {
    expect(count).toBeGreaterThanOrEqual(10_000);
    expect(count).toBeLessThan(10_000 + STEP_MESSAGES);
  }
});
