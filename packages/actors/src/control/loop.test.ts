import { expect, test } from 'vitest';
import { ControlLoop } from './loop.js';
import type { LoopParts } from './loop.js';

/** What a loop does until it sleeps. Mail comes after the events whose numbers are given. */
async function run(
  parts: (done: string[]) => Partial<LoopParts>,
  mailAfter: number[] = [],
  inLibuv: (loop: ControlLoop) => void = () => undefined,
) {
  const done: string[] = [];
  let left = 2;
  setImmediate(() => {
    done.push('libuv');
    inLibuv(loop);
  });
  const loop = new ControlLoop({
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
      found: () => void done.push('found'),
    },
    hasLinks: true,
    step: () => void done.push('step'),
    isRunning: () => !done.includes('sleep'),
    isDue: () => false,
    ...parts(done),
  });
  await loop.run();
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
      found: () => undefined,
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

const receive = (loop: ControlLoop): void => loop.received();

test('the CPU is offered once for all the mail that a callback has received', async () => {
  const done = await run(() => ({}), [], (loop) => [loop, loop].forEach(receive));
  expect(done).toBe('step trim offer libuv found found offer yield yield sleep');
});

test('an answer that comes during that offer leaves at once', async () => {
  expect(await run(() => ({}), [6], receive))
    .toBe('step trim offer libuv found offer step trim offer yield yield sleep');
});

test('nothing is offered for received mail while other mail waits', async () => {
  expect(await run(() => ({}), [5], receive))
    .toBe('step trim offer libuv found step trim offer yield yield sleep');
});

test('a step for an answer that throws ends the loop, and none follows', async () => {
  const failure = new Error('the step for the answer');
  let steps = 0;
  const step = (): void => {
    if ((steps += 1) > 1) throw failure;
  };
  await expect(run(() => ({ step }), [5], receive)).rejects.toBe(failure);
  await new Promise(setImmediate);
  expect(steps).toBe(2);
});

test('mail that is received while the loop sleeps is left to its wake-up', async () => {
  let sleeping: ControlLoop | undefined;
  const done = await run((log) => ({
    sleeper: {
      get hasWork() {
        return log.at(-1) === 'offer' && log.includes('sleep');
      },
      trim: () => undefined,
      sleep: async () => {
        log.push('sleep');
        sleeping?.received();
        await new Promise(setImmediate);
      },
    },
  }), [], (loop) => void (sleeping = loop));
  expect(done).toBe('step offer libuv yield yield sleep found');
});
