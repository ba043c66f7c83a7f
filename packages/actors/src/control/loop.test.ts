import { expect, test } from 'vitest';
import { runLoop } from './loop.js';
import type { LoopParts } from './loop.js';

/** What a loop does until it sleeps. Mail comes after the events whose numbers are given. */
async function run(parts: (done: string[]) => Partial<LoopParts>, mailAfter: number[] = []) {
  const done: string[] = [];
  let left = 2;
  setImmediate(() => done.push('libuv'));
  await runLoop({
    sleeper: {
      get hasWork() {
        return mailAfter.includes(done.length);
      },
      trim: () => void done.push('trim'),
      sleep: async () => void done.push('sleep'),
    },
    poller: {
      wait: () => left-- > 0 && done.push('yield') > 0,
      offerCpu: () => void done.push('offer'),
    },
    hasLinks: true,
    step: () => void done.push('step'),
    isRunning: () => !done.includes('sleep'),
    isDue: () => false,
    ...parts(done),
  });
  return done.join(' ');
}

test('SLEEPER-1: the heap is trimmed and libuv has its turn before the thread polls', async () => {
  expect(await run(() => ({}))).toBe('step trim offer libuv yield yield sleep');
});

test('without a poller libuv has its turn, and the thread sleeps at once', async () => {
  expect(await run(() => ({ poller: undefined }))).toBe('step trim libuv sleep');
});

test('mail that comes during a yield is taken before libuv has another turn', async () => {
  const done = await run((log) => ({
    poller: {
      wait: () => {
        if (log.includes('yield')) return false;
        setImmediate(() => log.push('libuv'));
        return log.push('yield') > 0;
      },
      offerCpu: () => undefined,
    },
  }), [4]);
  expect(done).toBe('step trim libuv yield step trim libuv sleep');
});

test('the CPU is offered after what a step has sent is written', async () => {
  const done = await run((log) => ({
    step: () => void Promise.resolve().then(() => log.push('write')),
  }));
  expect(done).toBe('trim write offer libuv yield yield sleep');
});

test('the CPU is not offered while there is mail, or a step is due', async () => {
  const twice = 'step trim libuv step trim offer yield yield sleep';
  expect(await run(() => ({}), [2, 3])).toBe(twice);
  expect(await run((done) => ({ isDue: () => done.length < 4 }))).toBe(twice);
});

test('a loop that has stopped makes no step, though there is mail', async () => {
  expect(await run((done) => ({ isRunning: () => !done.includes('libuv') }), [4]))
    .toBe('step trim offer libuv sleep');
});

test('a step that throws ends the loop with its error, also a later one', async () => {
  const failure = new Error('the second step');
  const ended = run((done) => ({
    isDue: () => true,
    step: () => {
      if (done.includes('libuv')) throw failure;
    },
  }));
  await expect(ended).rejects.toBe(failure);
});
