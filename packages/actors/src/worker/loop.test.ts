import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { Taker, takes, upTo } from '../fixtures/series.js';
import { ref, reply, u32 } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';
import type { ActorThread } from '../thread.js';
import { WorkerLoop } from './loop.js';

const ASKS = 20;
let onSum: (sum: number) => void;
let compute: () => void;

const One = actor(import.meta.url, 'One', {
  state: {},
  messages: { get: reply(u32) },
  receive: { get: (_, message) => message.reply(1) },
});

async function within(depth: number, ask: () => Promise<number>): Promise<number> {
  return await (depth === 0 ? ask() : within(depth - 1, ask));
}

const Nested = actor(import.meta.url, 'Nested', {
  init: () => ({}),
  messages: { add: { one: ref<typeof One>() } },
  receive: {
    add: async (_, { one }) => {
      let sum = 0;
      for (let n = 0; n < ASKS; n++) sum += await within(5, () => one.ask.get());
      onSum(sum);
    },
  },
});

const Late = actor(import.meta.url, 'Late', {
  state: {},
  messages: { ask: { one: ref<typeof One>() } },
  receive: {
    ask: async (_, { one }) => {
      compute();
      await one.ask.get({ timeoutMs: 100 });
    },
  },
});

async function untilAsleep({ words, mail }: ActorThread): Promise<void> {
  await expect.poll(() => words[mail.threadBlock + ThreadBlock.word.sleeping]).toBe(1);
}

test('ACTORS-T2: a worker does not spin while a reply is on its way through awaits', async () => {
  const stepped = steppedSystem({ behaviours: [One, Nested] });
  const nested = stepped.spawn(0, Nested);
  await stepped.settle();
  nested.tell.add({ one: stepped.spawn(0, One) });
  const [{ thread, scheduler }] = stepped.workers;
  let spins = 0;
  const mayIdleSpin = (): boolean => {
    spins += 1;
    return false;
  };
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin });
  const added = new Promise((resolve) => {
    onSum = (sum) => resolve({ sum, spins });
  });
  const running = loop.run();
  const outcome = await added;
  loop.stop();
  await running;
  expect(outcome).toEqual({ sum: ASKS, spins: 0 });
});

test('ASK-7: an ask after a long stretch has all its time, and no more', async () => {
  const stepped = steppedSystem({ behaviours: [One, Late] });
  const late = stepped.spawn(0, Late);
  await stepped.settle();
  // A coarse time of 0 is none.
  stepped.time.advance(1);
  // Worker 1 never runs.
  late.tell.ask({ one: stepped.spawn(1, One) });
  compute = () => stepped.time.advance(150);
  const [{ thread, scheduler }] = stepped.workers;
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => false });
  const running = loop.run();
  await untilAsleep(thread);
  const pending = [99, 1].map((ms) => {
    stepped.time.advance(ms);
    return thread.asks.pending;
  });
  loop.stop();
  await running;
  expect(pending).toEqual([1, 0]);
  // Or the asks of the last terminates would get no deadline.
  expect(thread.coarseMs).toBe(0);
});

test('LOOP-1: a worker spins 50 µs while work comes soon, 20 after a long rest', async () => {
  const time = virtualTime();
  let nowUs = 0;
  const clock = { ...time.clock, monotonicMs: () => ++nowUs / 1_000 };
  const stepped = steppedSystem({ behaviours: [], machine: { clock, timers: time.timers } });
  const [{ thread, scheduler }] = stepped.workers;
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => true });
  const running = loop.run();
  await untilAsleep(thread);
  const spinsUs: number[] = [];
  for (const restUs of [5_000, 100, 2_000]) {
    const wokenUs = (nowUs += restUs);
    stepped.main.mail.notices.wake(thread.index);
    await untilAsleep(thread);
    spinsUs.push(10 * Math.floor((nowUs - wokenUs) / 10));
  }
  loop.stop();
  await running;
  expect(spinsUs).toEqual([20, 50, 20]);
});

test('LOOP-4: mail gathers after a stream, in stack or ring, and not after a few', async () => {
  const time = virtualTime();
  let nowUs = 0;
  const clock = { ...time.clock, monotonicMs: () => ++nowUs / 1_000 };
  const stepped = steppedSystem({ behaviours: [Taker], machine: { clock, timers: time.timers } });
  const taker = stepped.on(1, stepped.spawn(0, Taker));
  const [{ thread, scheduler }] = stepped.workers;
  let pauses = 0;
  thread.mail.posts.linger = () => ++pauses;
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => true });
  const running = loop.run();
  await untilAsleep(thread);
  const counts: number[] = [];
  for (const messages of [4, 3, 1, 4]) {
    takes(upTo(messages))(taker);
    await untilAsleep(thread);
    counts.push(pauses);
  }
  loop.stop();
  await running;
  expect(counts).toEqual([1, 1, 1, 2]);
});

test('STRETCH-1: a turn of libuv ends a stretch, before any timer does', async () => {
  const stepped = steppedSystem({ behaviours: [One] });
  const [{ thread, scheduler }] = stepped.workers;
  const { stretch } = thread.waits;
  await stretch.go();
  expect(stretch.isOpen).toBe(true);
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => false });
  const running = loop.run();
  await untilAsleep(thread);
  const { isOpen } = stretch;
  loop.stop();
  await running;
  expect(isOpen).toBe(false);
});
