import { describe, expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { countDeadLetters } from '../dead-letters.js';
import { u32 } from '../kinds.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';
import type { SteppedSystem } from '../testing/index.js';
import { returnLastMail } from './last-mail.js';

const STEAL_REQUEST = ThreadBlock.word.stealRequest;
const ran: number[] = [];

const Mobile = actor(import.meta.url, 'Mobile', {
  state: { count: u32 },
  messages: { add: {} },
  receive: {
    add: (self) => {
      self.state.count += 1;
      ran.push(self.worker);
    },
  },
});

const Settled = actor(import.meta.url, 'Settled', {
  init: () => ({}),
  messages: { add: {} },
  receive: { add: (self) => void ran.push(self.worker) },
});

const Parent = actor(import.meta.url, 'Parent', {
  init: (self, options: { readonly worker?: number }) =>
    Array.from({ length: 9 }, () => self.spawn(Mobile, undefined, options)),
  messages: { feed: {} },
  receive: { feed: ({ state }) => state.forEach((child) => child.tell.add()) },
});

function system(): SteppedSystem {
  ran.length = 0;
  return steppedSystem({ behaviours: [Mobile, Settled, Parent] });
}

/** Worker 1 looks at what worker 0 has, asks, and worker 0 runs one turn and answers. */
function steal({ workers, step }: SteppedSystem, nowMs = 1_000): void {
  step(0, 0);
  workers[0]?.scheduler.stealing.share(nowMs);
  workers[1]?.scheduler.stealing.ask(nowMs);
  step(0, 1);
}

/** How many runs each worker has. */
const shares = (): number[] => [0, 1].map((worker) => ran.filter((run) => run === worker).length);

describe('ACTORS-S2', () => {
  test.each([[8, [5, 4]], [9, [9, 0]]])('the threshold may be %d', async (stealThreshold, runs) => {
    ran.length = 0;
    const stepped = steppedSystem({ behaviours: [Mobile], stealThreshold });
    for (let n = 0; n < 9; n++) stepped.spawn(0, Mobile).tell.add();
    steal(stepped);
    await stepped.settle();
    expect(shares()).toEqual(runs);
  });

  test.each([
    [2, [2, 0]],
    [3, [3, 0]],
    [4, [3, 1]],
    [9, [5, 4]],
    [200, [136, 64]],
  ])('of %d runnable half of those behind the first go, if 3 or more', async (count, expected) => {
    const stepped = system();
    for (let n = 0; n < count; n++) stepped.spawn(0, Mobile).tell.add();
    steal(stepped);
    await stepped.settle();
    expect(shares()).toEqual(expected);
  });

  test('STEALING-2: pinned actors and isolate-state actors stay', async () => {
    const stepped = system();
    const { main, workers } = stepped;
    const placement = { thread: workers[0]?.thread.index ?? 0, isPinned: true };
    for (let n = 0; n < 10; n++) {
      main.spawn(Mobile, undefined, placement).as(Mobile).tell.add();
      stepped.spawn(0, Settled).tell.add();
    }
    steal(stepped);
    await stepped.settle();
    expect(shares()).toEqual([20, 0]);
  });

  test.each([
    [{}, [5, 4]],
    [{ worker: 0 }, [9, 0]],
  ])('STEALING-2: those that an actor spawns with %j are shared as %j', async (where, expected) => {
    const stepped = system();
    const parent = stepped.spawn(0, Parent, where);
    await stepped.settle();
    parent.tell.feed();
    stepped.step(0, 1);
    steal(stepped);
    await stepped.settle();
    expect(shares()).toEqual(expected);
  });

  test('STEALING-3: a request that nobody answered is taken back', async () => {
    const stepped = system();
    const { workers } = stepped;
    for (let n = 0; n < 8; n++) stepped.spawn(0, Mobile).tell.add();
    stepped.step(0, 0);
    workers[0]?.scheduler.stealing.share(0);
    workers[1]?.scheduler.stealing.ask(1_000);
    workers[1]?.scheduler.stealing.ask(2_000);
    workers[1]?.scheduler.stealing.ask(3_000);
    stepped.step(0, 1);
    await stepped.settle();
    expect(shares()).toEqual([5, 3]);
  });

  test('STEALING-3: who asks another has no request left at the first', () => {
    const stepped = steppedSystem({ behaviours: [Mobile], workers: 3 });
    const [first, second, thief] = stepped.workers;
    const requests = (): (number | undefined)[] =>
      [first, second].map((worker) =>
        stepped.main.words[(worker?.thread.mail.threadBlock ?? 0) + STEAL_REQUEST]);
    const index = thief?.thread.index;
    for (const [worker, end] of [first, second].entries()) {
      for (let n = 0; n < 8; n++) stepped.spawn(worker, Mobile).tell.add();
      stepped.step(worker, 0);
      end?.scheduler.stealing.share(0);
      thief?.scheduler.stealing.ask(1_000 * (worker + 1));
      expect(requests()).toEqual(worker === 0 ? [index, 0] : [0, index]);
      stepped.step(worker === 0 ? 2 : 1);
      const at = (end?.thread.mail.threadBlock ?? 0) + ThreadBlock.word.runnable;
      stepped.main.words[at] = 0;
    }
  });

  test('STEALING-4: a worker that is refused asks less and less often', () => {
    const stepped = system();
    const { workers } = stepped;
    for (let n = 0; n < 8; n++) stepped.spawn(0, Settled).tell.add();
    const request = (workers[0]?.thread.mail.threadBlock ?? 0) + STEAL_REQUEST;
    let asked = 0;
    for (let nowMs = 0; nowMs < 1_000; nowMs++) {
      stepped.step(0, 0);
      workers[0]?.scheduler.stealing.share(nowMs);
      workers[1]?.scheduler.stealing.ask(nowMs);
      asked += stepped.main.words[request] === 0 ? 0 : 1;
      workers[0]?.scheduler.stealing.answer();
    }
    expect(asked).toBeGreaterThan(8);
    expect(asked).toBeLessThan(30);
  });

  test('STEALING-4: after many refusals, actors that may move are shared at once', async () => {
    const stepped = system();
    const [victim, thief] = stepped.workers.map(({ scheduler }) => scheduler.stealing);
    const { words, mail } = stepped.workers[1].thread;
    const sleeping = mail.threadBlock + ThreadBlock.word.sleeping;
    const isWokenAt = (nowMs: number): boolean => {
      words[sleeping] = 1;
      victim.share(nowMs);
      if (words[sleeping] === 1) return false;
      thief.woken();
      thief.ask(nowMs);
      victim.answer();
      return true;
    };
    for (let n = 0; n < 8; n++) stepped.spawn(0, Settled).tell.add();
    stepped.step(0, 1);
    const wokenMs = Array.from({ length: 230 }, (_, nowMs) => nowMs).filter(isWokenAt);
    expect(wokenMs).toEqual([1, 3, 7, 15, 31, 63, 127, 227]);
    await stepped.settle();
    for (let n = 0; n < 9; n++) stepped.spawn(0, Mobile).tell.add();
    stepped.step(0, 1);
    expect(isWokenAt(230)).toBe(true);
    await stepped.settle();
    expect(shares()).toEqual([8 + 5, 4]);
  });
});

/** A word of each worker's block. */
const wordOfEach = ({ workers }: SteppedSystem, word: number): number[] =>
  workers.map(({ thread }) => thread.words[thread.mail.threadBlock + word]);

/** Workers that have so many runnable actors, and have said so. */
function loaded(counts: readonly number[]): SteppedSystem {
  const stepped = steppedSystem({ behaviours: [Mobile], workers: counts.length });
  for (const [worker, count] of counts.entries()) {
    for (let n = 0; n < count; n++) stepped.spawn(worker, Mobile).tell.add();
    stepped.step(worker, 0);
    stepped.workers[worker].scheduler.stealing.share(0);
  }
  return stepped;
}

describe('ACTORS-S2: a thief', () => {
  test.each([
    { counts: [0, 3, 9, 5, 2], drawn: 1, asked: [1] },
    { counts: [0, 3, 9, 5, 2], drawn: 3, asked: [3] },
    { counts: [0, 3, 9, 5, 2], drawn: 4, asked: [2] },
    { counts: [9, 3, 4, 2, 5], drawn: 0, asked: [4] },
    { counts: [0, 2, 2, 2, 2], drawn: 1, asked: [] },
  ])('asks at random, else the longest: of $counts, with $drawn drawn, $asked', (given) => {
    const { counts, drawn, asked } = given;
    const stepped = loaded(counts);
    const [{ thread, scheduler }] = stepped.workers;
    Object.assign(thread, { random: { float: () => (drawn + 0.5) / counts.length } });
    scheduler.stealing.ask(1_000);
    const requests = wordOfEach(stepped, STEAL_REQUEST);
    expect([...counts.keys()].filter((worker) => requests[worker] !== 0)).toEqual(asked);
  });

  test('asks again 50 µs after its last steal', () => {
    const stepped = loaded([20, 0]);
    const { thread, scheduler } = stepped.workers[1];
    steal(stepped, 1_000);
    expect(stepped.step(1)).toBe(9);
    scheduler.stealing.ask(1_000.049);
    expect(wordOfEach(stepped, STEAL_REQUEST)).toEqual([0, 0]);
    scheduler.stealing.ask(1_000.051);
    expect(wordOfEach(stepped, STEAL_REQUEST)).toEqual([thread.index, 0]);
  });

  test.each([
    { count: 9, given: 4, asleep: [0, 1, 0] },
    { count: 3, given: 0, asleep: [0, 1, 1] },
  ])('is answered, and woken if it is given any: $given', ({ count, given, asleep }) => {
    const stepped = loaded([count, 0, 0]);
    const { sleeping } = ThreadBlock.word;
    stepped.workers[2].scheduler.stealing.ask(1_000);
    expect(wordOfEach(stepped, STEAL_REQUEST)).toEqual([stepped.workers[2].thread.index, 0, 0]);
    for (const { thread } of stepped.workers.slice(1))
      thread.words[thread.mail.threadBlock + sleeping] = 1;
    stepped.step(0, 1);
    expect(wordOfEach(stepped, STEAL_REQUEST)).toEqual([0, 0, 0]);
    expect([wordOfEach(stepped, sleeping), stepped.step(2)]).toEqual([asleep, given]);
  });
});

test('the state, the mail and the signals of an actor move with it', async () => {
  const stepped = system();
  const mobiles = Array.from({ length: 8 }, (_, count) => stepped.spawn(0, Mobile, { count }));
  for (const mobile of mobiles) for (let n = 0; n < 5; n++) mobile.tell.add();
  steal(stepped);
  const { main, workers } = stepped;
  const counts = mobiles.map((mobile) => {
    const { low, high } = mobile as unknown as { low: number; high: number }; // its id's words
    main.mail.notices.signal(low, high, 4);
    return main.words[main.blockOf(low) + ActorBlock.word.owner];
  });
  expect(new Set(counts)).toEqual(new Set([workers[0]?.thread.index, 0]));
  await stepped.settle();
  expect(mobiles.some(({ alive }) => alive)).toBe(false);
  expect(stepped.exits.map(({ reason }) => reason)).toEqual(mobiles.map(() => 'killed'));
});

test.each(['before', 'after'])('STEALING-2: a stop %s a theft misses no mail', async (when) => {
  const stepped = system();
  const [victim, thief] = stepped.workers;
  const mobiles = Array.from({ length: 9 }, () => stepped.spawn(0, Mobile));
  await stepped.settle();
  for (const mobile of mobiles) mobile.tell.add();
  if (when === 'before') {
    vi.spyOn(victim.thread, 'stopping', 'get').mockReturnValue(true);
    returnLastMail(thief.thread, thief.scheduler);
  }
  steal(stepped);
  if (when === 'after') returnLastMail(thief.thread, thief.scheduler);
  returnLastMail(victim.thread, victim.scheduler);
  expect([ran.length, countDeadLetters(stepped.memory).waiting]).toEqual([1, 8]);
});
