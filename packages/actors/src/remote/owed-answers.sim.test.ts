/** What callers see of a node whose line is too narrow for its answers (decision 0078). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import type { ActorsError } from '../errors.js';
import { BYTES_PER_SECOND, NarrowLine, STEP_MS } from '../fixtures/narrow-line.js';
import { reply, u32, value } from '../kinds.js';
import { BYTES_MAX } from './owed-answers.js';

const LONG = { tags: 'long' };
const LARGE = 300_000;
const TIMEOUT = 'ACTORS_ASK_TIMEOUT';

/** What the handlers of an actor await before they answer. */
const works = new Map<string, () => Promise<unknown>>();
const read = reply({ length: u32 }, value<string>());

export const Store = actor(import.meta.url, 'Store', {
  init: (_self, work: string) => ({ work, notes: 0 }),
  messages: { read, scan: read, note: {}, notes: reply(u32) },
  receive: {
    read: async ({ state }, message) => {
      const { length } = message;
      await works.get(state.work)?.();
      message.reply('x'.repeat(length));
    },
    scan: (_self, message) => message.reply('x'.repeat(message.length)),
    note: ({ state }) => void (state.notes += 1),
    notes: ({ state }, message) => message.reply(state.notes),
  },
});

type Store = ActorRef<typeof Store>;

/** How asks have ended: `answered`, or by the code of their error. */
class Outcomes {
  readonly counts: Record<string, number> = {};

  async ask(store: Store, length: number, message: 'read' | 'scan' = 'read'): Promise<void> {
    let outcome: string;
    try {
      outcome = (await store.ask[message]({ length })).length === length ? 'answered' : 'wrong';
    } catch (error) {
      outcome = (error as ActorsError).code;
    }
    this.counts[outcome] = (this.counts[outcome] ?? 0) + 1;
  }

  /** Each when the last has ended. */
  async repeat(times: number, ...ask: Parameters<Outcomes['ask']>): Promise<void> {
    for (let n = 0; n < times; n++) await this.ask(...ask);
  }
}

async function scene(count: number, work = 'none') {
  const line = new NarrowLine(Store);
  const spawn = async (times: number, name = 'none'): Promise<readonly Store[]> => {
    const made = Array.from({ length: times }, () => line.asker.spawnOn('server', Store, name));
    await line.run(100);
    return made;
  };
  const stores = await spawn(count, work);
  return { line, spawn, stores, first: stores[0] as Store, outcomes: new Outcomes() };
}

/** For `run`: asks so often that the answers would take twice the line. */
function overload(ask: (n: number) => unknown): (passedMs: number) => void {
  let asked = 0;
  return (passedMs) => {
    while (asked * LARGE <= 2 * BYTES_PER_SECOND * passedMs / 1_000) ask(asked++);
  };
}

test('OWED-1, OWED-2: beside 100 downloads all tells of their node arrive', LONG, async () => {
  const { line, stores, outcomes } = await scene(100);
  const listener = line.server.spawnOn('asker', Store, 'none');
  await line.run(100);
  for (const store of stores) void outcomes.repeat(4, store, LARGE);
  await line.run(5_000, () => listener.tell.note());
  const notes = listener.ask.notes();
  await line.run(3_000);
  expect(await notes).toBe(5_000 / STEP_MS);
  await line.run(2_000);
  expect(outcomes.counts).toEqual({ answered: 400 });
});

test.for([0, 500])('OWED-1: overload fills no heap, with handlers of %i ms', LONG, async (ms) => {
  const { line, stores, outcomes } = await scene(100, 'sleep');
  works.set('sleep', () => line.server.main.timers.sleep(ms));
  await line.run(12_000, overload((n) => outcomes.ask(stores[n % 100] as Store, LARGE)));
  expect(line.peakBytes).toBeLessThan(BYTES_MAX);
  expect(Object.keys(outcomes.counts)).toEqual(['answered', TIMEOUT]);
});

test('ANSWER-ROOM-1: slower handlers, whose answers do fill it, live on', LONG, async () => {
  const { line, stores, outcomes } = await scene(100, 'sleep');
  works.set('sleep', () => line.server.main.timers.sleep(1_000));
  await line.run(12_000, overload((n) => new Outcomes().ask(stores[n % 100] as Store, LARGE)));
  await line.run(12_000);
  for (const store of stores) void outcomes.ask(store, 10);
  await line.run(2_000);
  expect(outcomes.counts).toEqual({ answered: 100 });
});

test('OWED-1: two busy messages keep within the limit together', LONG, async () => {
  const { line, stores, outcomes } = await scene(2);
  await line.run(12_000, overload((n) =>
    outcomes.ask(stores[n % 2] as Store, LARGE, n % 2 === 0 ? 'read' : 'scan')));
  expect(line.peakBytes).toBeLessThan(BYTES_MAX);
  expect(Object.keys(outcomes.counts)).toEqual(['answered', TIMEOUT]);
});

test('OWED-1: small asks of another message are all answered beside a flood', LONG, async () => {
  const { line, stores: [flooded, other], outcomes } = await scene(2);
  const flood = overload(() => new Outcomes().ask(flooded as Store, LARGE));
  await line.run(10_000, (passedMs) => {
    flood(passedMs);
    void outcomes.ask(other as Store, 10, 'scan');
  });
  await line.run(1_000);
  expect(outcomes.counts).toEqual({ answered: 10_000 / STEP_MS });
});

test('OWED-3: all asks get to a barrier, while the line is busy with others', LONG, async () => {
  const { line, spawn, stores, outcomes } = await scene(200, 'barrier');
  const waiting: (() => void)[] = [];
  works.set('barrier', () => new Promise<void>((resolve) => {
    if (waiting.push(resolve) === stores.length) for (const release of waiting) release();
  }));
  const others = await spawn(8);
  void new Outcomes().ask(others[0] as Store, 500_000);
  for (const other of others) void new Outcomes().repeat(40, other, LARGE, 'scan');
  await line.run(500);
  for (const store of stores) void outcomes.ask(store, 10);
  await line.run(1_000);
  expect(outcomes.counts).toEqual({ answered: 200 });
});

test('OWED-3: long polls do not keep the other asks of their message out', LONG, async () => {
  const { line, spawn, stores, outcomes } = await scene(500, 'poll');
  works.set('poll', () => new Promise(() => undefined));
  for (const store of stores) void new Outcomes().ask(store, 10);
  for (const other of await spawn(8)) void new Outcomes().repeat(60, other, LARGE, 'scan');
  for (const other of await spawn(50)) void outcomes.repeat(4, other, LARGE);
  await line.run(12_000);
  expect(outcomes.counts).toEqual({ answered: 200 });
});

test('INCOMING-8: callers that share an actor are served like those with one', LONG, async () => {
  const { line, spawn, first, outcomes } = await scene(1);
  for (const own of await spawn(50)) {
    void outcomes.repeat(8, own, LARGE);
    void outcomes.repeat(8, first, LARGE);
  }
  await line.run(20_000);
  expect(outcomes.counts).toEqual({ answered: 800 });
});
