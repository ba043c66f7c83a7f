import { expect, test } from 'vitest';
import { runLoop } from './loop.js';

test('SLEEPER-1: the heap is trimmed and libuv has its turn before the thread polls', async () => {
  const done: string[] = [];
  let left = 2;
  setImmediate(() => done.push('libuv'));
  await runLoop({
    sleeper: {
      hasWork: false,
      trim: () => void done.push('trim'),
      sleep: async () => void done.push('sleep'),
    },
    poller: { wait: () => left-- > 0 && done.push('yield') > 0 },
    hasLinks: true,
    step: () => void done.push('step'),
    isRunning: () => !done.includes('sleep'),
    isDue: () => false,
  });
  expect(done).toEqual(['step', 'trim', 'libuv', 'yield', 'yield', 'sleep']);
});

test('without a poller libuv has its turn, and the thread sleeps at once', async () => {
  const done: string[] = [];
  setImmediate(() => done.push('libuv'));
  await runLoop({
    sleeper: { hasWork: false, trim: () => undefined, sleep: async () => void done.push('sleep') },
    poller: undefined,
    hasLinks: true,
    step: () => void done.push('step'),
    isRunning: () => !done.includes('sleep'),
    isDue: () => false,
  });
  expect(done).toEqual(['step', 'libuv', 'sleep']);
});
