/** How an idle loop waits. Each look at its clock takes a microsecond. */
import { Poller } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import { afterEach, expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { BulkTraffic } from '../bulk-traffic.js';
import { ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';
import type { ActorThread } from '../thread.js';
import { WorkerLoop } from './loop.js';

const { sleeping, wakeUps } = ThreadBlock.word;
let nowUs = 0;
let isHandled = false;
let stop: () => Promise<void>;

const Noter = actor(import.meta.url, 'Noter', {
  state: {},
  messages: { note: {} },
  receive: { note: () => void (isHandled = true) },
});

/** A loop on worker 0, asleep. No other thread runs. */
async function start({ pollsForWork = false } = {}) {
  let script: Record<number, () => void> = {};
  let beganUs = 0;
  const yieldsUs: number[] = [];
  const time = virtualTime();
  const monotonicMs = (): number => {
    script[++nowUs - beganUs]?.();
    return nowUs / 1_000;
  };
  const clock = { ...time.clock, monotonicMs };
  const stepped = steppedSystem({ behaviours: [Noter], machine: { clock, timers: time.timers } });
  const noter = stepped.spawn(0, Noter);
  await stepped.settle();
  const [{ thread, scheduler }, { thread: other }] = stepped.workers;
  const poller = new Poller(clock, () => void yieldsUs.push(nowUs - beganUs));
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin: () => true, poller, pollsForWork });
  const running = loop.run();
  stop = () => (loop.stop(), running);
  const untilAsleep = (): Promise<void> =>
    expect.poll(() => thread.words[thread.mail.threadBlock + sleeping], { interval: 1 }).toBe(1);
  await untilAsleep();
  return {
    thread,
    other,
    main: stepped.main,
    yieldsUs,
    poller,
    tell: () => noter.tell.note(),
    wake: (woken: ActorThread, isAsleep = true) => () => {
      const word = woken.mail.threadBlock + sleeping;
      woken.words[word] = 1;
      if (isAsleep) Atomics.waitAsync(woken.words, word, 1);
      thread.mail.notices.wake(woken.index);
    },
    arrive: () => void (other.words[other.mail.threadBlock + wakeUps] += 1),
    /** Wakes it after a long rest and runs `events` at their microseconds. Until it sleeps. */
    awakeUs: async (events: typeof script): Promise<number> => {
      beganUs = nowUs += 5_000;
      script = events;
      isHandled = false;
      yieldsUs.length = 0;
      stepped.main.mail.notices.wake(thread.index);
      await untilAsleep();
      return nowUs - beganUs;
    },
  };
}

/** The loop's own looks at the clock come on top. */
const about = (wantedUs: number) => (us: number): boolean => us >= wantedUs && us < wantedUs + 15;

afterEach(() => stop());

test('LOOP-1: work that a short spin finds makes the next one long', async () => {
  const { awakeUs, tell } = await start();
  expect(await awakeUs({ 10: tell })).toSatisfy(about(10 + 50));
});

test('LOOP-2: a worker sleeps when the one that it woke has been up for a spin', async () => {
  const { awakeUs, wake, other, arrive } = await start();
  expect(await awakeUs({ 1: wake(other), 300: arrive })).toSatisfy(about(300 + 50));
  expect(await awakeUs({ 1: wake(other), 200: arrive })).toSatisfy(about(200 + 50));
});

test('LOOP-2: an answer in that time is handled without a sleep', async () => {
  const { awakeUs, wake, other, arrive, tell } = await start();
  expect(await awakeUs({ 1: wake(other), 300: arrive, 330: tell })).toSatisfy(about(330 + 50));
  expect(isHandled).toBe(true);
});

test('LOOP-2: one that never comes up is waited for 0.7 ms, once', async () => {
  const { awakeUs, wake, other } = await start();
  expect(await awakeUs({ 1: wake(other) })).toSatisfy(about(20 + 700));
  expect(await awakeUs({})).toSatisfy(about(20));
});

test('LOOP-2: the main thread is not waited for, nor who was not yet asleep', async () => {
  const { awakeUs, wake, main, other } = await start();
  expect(await awakeUs({ 1: wake(other, false) })).toSatisfy(about(20));
  expect(await awakeUs({ 1: wake(main) })).toSatisfy(about(20));
});

test('LOOP-2: a worker that has woken itself waits for nobody', async () => {
  const { awakeUs, wake, thread } = await start();
  expect(await awakeUs({ 1: wake(thread) })).toSatisfy(about(20));
});

test('LOOP-2: in a cluster it polls on', async () => {
  const { awakeUs, wake, other, arrive } = await start({ pollsForWork: true });
  expect(await awakeUs({ 1: wake(other), 300: arrive })).toSatisfy(about(20 + 700));
});

test('BULK-1: in a cluster it sleeps at once after large payloads', async () => {
  const { awakeUs, other } = await start({ pollsForWork: true });
  new BulkTraffic(other).add(2 ** 20);
  expect(await awakeUs({})).toSatisfy(about(20));
  expect(await awakeUs({})).toSatisfy(about(20 + 700));
});

test('BULK-1: a worker that it woke is then waited for as outside a cluster', async () => {
  const { awakeUs, wake, other, arrive } = await start({ pollsForWork: true });
  new BulkTraffic(other).add(2 ** 20);
  expect(await awakeUs({ 1: wake(other), 300: arrive })).toSatisfy(about(300 + 50));
});

test.each([
  { pollsForWork: true, times: 1 },
  { pollsForWork: false, times: 0 },
])('POLLER-3: only in a cluster the poller hears of the end of a sleep: %o', async (row) => {
  const { awakeUs, poller } = await start({ pollsForWork: row.pollsForWork });
  const found = vi.spyOn(poller, 'found');
  await awakeUs({});
  expect(found).toHaveBeenCalledTimes(row.times);
});

test('LOOP-3: a spin offers the CPU, but not in its first 5 µs', async () => {
  const { awakeUs, yieldsUs } = await start();
  await awakeUs({});
  expect(yieldsUs[0]).toSatisfy(about(7));
  expect(yieldsUs.length).toBeGreaterThan(2);
});
