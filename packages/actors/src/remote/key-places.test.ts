/** Keys give their places back, and their references go on. Nodes are stepped in one thread. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { endEverybody } from '../end-of-all.js';
import { systemStats } from '../inspect.js';
import { ref, reply, u32, value } from '../kinds.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedOptions } from '../testing/stepped.js';
import { IDLE_MS, LOOKS } from './key-places.js';

export const Tab = actor(import.meta.url, 'Tab', {
  init: (_self, _key: string) => [] as number[],
  messages: {
    add: { n: u32 }, all: reply(value<readonly number[]>()), close: {}, share: { other: ref() },
  },
  receive: {
    share: ({ state }) => void state.push(0),
    add: ({ state }, { n }) => void state.push(n),
    all: ({ state }, message) => message.reply(state),
    close: (self) => self.stop(),
  },
});

type TabRef = ActorRef<typeof Tab>;

/** Has one tab: that it was given, or that a letter was for. */
export const Waiter = actor(import.meta.url, 'Waiter', {
  init: (_self, _name: string): { tab?: TabRef; returned: number } => ({ returned: 0 }),
  messages: {
    field: { tab: ref<typeof Tab>() },
    value: value<{ readonly before: string; readonly tab: TabRef }>(),
    add: { n: u32 },
    addTo: value<string>(),
    close: value<string>(),
    returned: reply(u32),
  },
  receive: {
    field: ({ state }, { tab }) => void (state.tab = tab),
    value: ({ state }, { value: { before, tab } }) => {
      if (before === 'whole') state.tab = tab;
    },
    add: ({ state }, { n }) => state.tab?.tell.add({ n }),
    addTo: (self, { value: key }) => self.sharded('tabs', Tab).of(key).tell.add({ n: 0 }),
    close: (self, { value: key }) => self.sharded('tabs', Tab).of(key).tell.close(),
    returned: ({ state }, message) => message.reply(state.returned),
  },
  returned: ({ state }, { to }) => {
    state.tab = to.as(Tab);
    state.returned += 1;
  },
});

/** Has one in shared state. */
export const Holder = actor(import.meta.url, 'Holder', {
  state: { tab: ref<typeof Tab>() },
  messages: { add: { n: u32 } },
  receive: { add: ({ state }, { n }) => state.tab?.tell.add({ n }) },
});

/** The workers of its turns. */
const paidOn: number[] = [];

export const Payer = actor(import.meta.url, 'Payer', {
  state: {},
  messages: { pay: {} },
  receive: {
    pay: (self) => {
      paidOn.push(self.worker);
      self.sharded('tabs', Tab).of('one').tell.add({ n: 1 });
    },
  },
});

/** The node a, which has references only, and b, which hosts unless a test says no. */
async function pair(options: Partial<SteppedOptions> = {}, hosts = true) {
  const behaviours = [Tab, Waiter, Holder, Payer];
  const nodes = steppedCluster(['a', 'b'], { behaviours, workers: 1, ...options });
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const tabs = a.sharded('tabs', Tab, { hosts: false });
  b.sharded('tabs', Tab, { hosts });
  let fresh = 0;
  const pass = async (ms = 200): Promise<void> => {
    for (let passed = 0; passed < ms; passed += Math.max(10, ms / 40)) {
      await nodes.settle();
      await a.time.run(Math.max(10, ms / 40));
    }
    await nodes.settle();
  };
  await pass();
  return {
    nodes, a, b, tabs, pass,
    used: () => systemStats(a.main).actors.used,
    /** Lets the places grow old, and has a new key look at them. That takes one itself. */
    idle: async (newKey: (key: string) => unknown = (key) => tabs.of(key)): Promise<void> => {
      await pass();
      await pass(IDLE_MS);
      newKey(`fresh ${fresh += 1}`);
      await pass();
    },
    settled: async <T>(promise: Promise<T>): Promise<T> => {
      promise.catch(() => undefined);
      await pass();
      return promise;
    },
  };
}

test('PLACE-1: ten times as many keys as a node has places pass through it', async () => {
  const { tabs, pass, used } = await pair({ maxActors: 64 }); // 60 for keys (PLACE-5)
  const answers: Promise<readonly number[]>[] = [];
  for (let n = 0; n < 600; n++) {
    const tab = tabs.of(`key ${n}`);
    tab.tell.add({ n });
    answers.push(tab.ask.all());
    tab.tell.close();
    if (n % 20 === 19) await pass(IDLE_MS / 2);
  }
  expect(await Promise.all(answers)).toEqual(answers.map((_, n) => [n]));
  expect(used()).toBeLessThanOrEqual(50);
});

test('PLACE-5: a node that was given all the keys that it takes gets through them', async () => {
  const { b, pass } = await pair({ maxActors: 64 });
  const tabs = b.sharded('tabs', Tab);
  let keys = 0;
  expect(() => {
    for (; ; keys++) tabs.of(`k${keys}`).tell.close();
  }).toThrow(expect.objectContaining({
    code: 'ACTORS_ACTORS_EXHAUSTED',
    message: 'key k60 of tabs: the last 4 actor blocks are left to actors (option maxActors)',
  }));
  await pass(IDLE_MS);
  expect(b.exits.filter(({ reason }) => reason === 'normal')).toHaveLength(keys);
});

test('a place that has had no mail stays for IDLE_MS', async () => {
  const { nodes, a, tabs, pass, used } = await pair();
  await pass(IDLE_MS);
  const tab = tabs.of('one');
  await nodes.settle();
  await a.time.run(IDLE_MS - 1);
  tabs.of('too early');
  await a.time.run(1);
  expect(tabs.of('one')).toBe(tab);
  tabs.of('late enough');
  await pass();
  expect([tabs.of('one') === tab, used()]).toEqual([false, 3]);
});

test('each new key gives back LOOKS places', async () => {
  const { tabs, idle, used } = await pair();
  for (let n = 0; n < 3 * LOOKS; n++) tabs.of(`key ${n}`);
  await idle();
  expect(used()).toBe(2 * LOOKS + 1);
});

test('SHARD-4: a reference and its senders go on, by one place', async () => {
  const { tabs, idle, used, settled } = await pair();
  const tab = tabs.of('one');
  const { tell, tellWait, ask } = tab;
  tell.close();
  await idle();
  expect([tab.alive, tab.running, tab.id.node, tab.behaviour, used()])
    .toEqual([true, false, 1, 'Tab', 1]);
  tabs.of('one').tell.add({ n: 2 });
  await settled(Promise.resolve());
  expect([tab.running, tab.id.node]).toEqual([true, 2]);
  tell.add({ n: 3 });
  await tellWait.add({ n: 4 });
  expect([await settled(ask.all()), used()]).toEqual([[2, 3, 4], 2]);
  tell.close();
  await idle();
  expect([used(), tab.room > 0, used()]).toEqual([1, true, 2]);
});

test('a key that is used again before its stand-in has ended has another', async () => {
  const { tabs, pass, settled, used } = await pair();
  const tab = tabs.of('one');
  await pass();
  await pass(IDLE_MS);
  tabs.of('another');
  tab.tell.add({ n: 1 });
  expect(used()).toBe(3);
  expect([await settled(tab.ask.all()), used()]).toEqual([[1], 2]);
});

test('STAND-IN-5: a key whose mail was refused gives its place back, unless a letter has it',
  async () => {
    const { nodes, a, tabs, idle, used } = await pair({}, false);
    nodes.join('c').sharded('tabs', Waiter);
    const waiter = a.spawn(0, Waiter, '');
    tabs.of('one').tell.add({ n: 1 });
    await idle();
    const before = used();
    tabs.of('two').tell.add({ n: 1 });
    await idle();
    expect(used()).toBe(before);
    waiter.tell.addTo('three');
    await idle();
    waiter.tell.addTo('four');
    await idle();
    expect(used()).toBe(before + 2);
  });

test('PLACE-3: a place stays with its actor, and for IDLE_MS after', async () => {
  const { b, tabs, idle, pass } = await pair();
  const tab = tabs.of('one');
  tab.tell.add({ n: 1 });
  await idle();
  expect(tab.running).toBe(true);
  b.sharded('tabs', Tab).of('one').tell.close();
  await pass(IDLE_MS - 1_000);
  tabs.of('too early');
  expect([tab.running, tabs.of('one') === tab]).toEqual([false, true]);
  await idle();
  expect(tabs.of('one')).not.toBe(tab);
});

test('PLACE-1: mail that waits keeps its place', async () => {
  const { b, tabs, idle, settled } = await pair({}, false);
  tabs.of('one').tell.add({ n: 1 });
  await idle();
  b.sharded('tabs', Tab);
  expect(await settled(tabs.of('one').ask.all())).toEqual([1]);
});

test('PLACE-1: so does a tell that waits, when the mailbox has just become empty', async () => {
  const { a, b, tabs, idle, settled } = await pair({ mailboxCapacity: 8 }, false);
  const tab = tabs.of('one');
  while (tab.room > 0) tab.ask.all().catch(() => undefined);
  const told = tab.tellWait.add({ n: 1 }, { timeoutMs: 2 * IDLE_MS });
  // The asks time out, and the thread does not look for room meanwhile.
  const retry = vi.spyOn(a.main.waits, 'retry').mockReturnValue();
  await idle();
  retry.mockRestore();
  b.sharded('tabs', Tab);
  await settled(told);
  expect(await settled(tab.ask.all())).toEqual([1]);
});

test('PLACE-1: and a send whose payload takes a place', async () => {
  const { tabs, pass, settled } = await pair();
  const other = tabs.of('other');
  await pass();
  await pass(IDLE_MS);
  const tab = tabs.of('one');
  await pass();
  await pass(IDLE_MS);
  tab.tell.share({ other });
  expect(await settled(tab.ask.all())).toEqual([0]);
});

test('a send that throws keeps no place', async () => {
  const { tabs, idle, used } = await pair();
  expect(() => tabs.of('one').tell.add({ n: -1 })).toThrow('must be');
  await idle();
  expect(used()).toBe(1);
});

test.for(['localId', 'incarnation'] as const)('PLACE-2: who reads %s keeps it', async (name) => {
  const { tabs, idle, pass } = await pair();
  const tab = tabs.of('one');
  tab.tell.close();
  await pass();
  const before = tab[name];
  await idle();
  expect([tab[name], tabs.of('one') === tab]).toEqual([before, true]);
});

test.for([
  { how: 'field', isIdle: false }, { how: 'field', isIdle: true },
  { how: 'value', isIdle: false }, { how: 'value', isIdle: true },
  { how: 'state', isIdle: false }, { how: 'state', isIdle: true },
])('PLACE-2: a copy in a $how lasts; made after a give-back: $isIdle', async ({ how, isIdle }) => {
  const { a, tabs, idle, settled, pass } = await pair();
  const tab = tabs.of('one');
  if (isIdle) await idle();
  const waiter = a.spawn(0, Waiter, '');
  if (how === 'field') waiter.tell.field({ tab });
  if (how === 'value') waiter.tell.value({ before: 'whole', tab });
  const adder = how === 'state' ? a.spawn(0, Holder, { tab }) : waiter;
  await idle();
  adder.tell.add({ n: 1 });
  await pass();
  expect(await settled(tab.ask.all())).toEqual([1]);
});

test.for([0, IDLE_MS])('PLACE-2: a key that another node sends after %i ms lasts', async (ms) => {
  const { nodes, a, b, tabs, idle, pass, settled } = await pair();
  const waiter = b.spawnOn('a', Waiter, '');
  tabs.of('one');
  await pass();
  await pass(ms);
  waiter.tell.field({ tab: b.sharded('tabs', Tab).of('one') });
  await b.settle();
  // With the longer time the key comes between the give-back and the end.
  tabs.of('another');
  for (const link of nodes.ends.filter((end) => !a.ends.includes(end)))
    while (link.hasWork) link.step();
  await idle();
  waiter.tell.add({ n: 1 });
  await pass();
  expect([await settled(tabs.of('one').ask.all()), a.exits]).toEqual([[1], []]);
});

test('PLACE-2: the receiver in a letter lasts, and is the place of its key', async () => {
  const { a, tabs, idle, pass, settled, used } = await pair();
  const waiter = a.spawn(0, Waiter, '');
  waiter.tell.close('one');
  waiter.tell.addTo('one');
  await idle((key) => waiter.tell.addTo(key));
  const before = used();
  waiter.tell.add({ n: 1 });
  waiter.tell.addTo('one');
  await pass();
  expect([await settled(waiter.ask.returned()), used()]).toEqual([1, before]);
  expect(await settled(tabs.of('one').ask.all())).toEqual([1, 0]);
});

test('the next key in the block of one that was handed out is given back', async () => {
  const { a, tabs, idle, pass, used } = await pair({ maxActors: 4 });
  // The state of an actor lies where a stand-in has that mark.
  const { words, memory } = a.main;
  for (let index = 1; index <= 4; index++)
    words.fill(1, memory.heapWordOf(index), memory.heapWordOf(index) + 16);
  tabs.of('one');
  await pass();
  await idle();
  expect(used()).toBe(1);
});

test('PLACE-2: so does that of a letter which a link gives back', async () => {
  const { nodes, a, tabs, idle, pass, settled } = await pair();
  const waiter = a.spawn(0, Waiter, '');
  waiter.tell.addTo('one');
  await pass();
  nodes.change('b', 'suspect');
  waiter.tell.addTo('one');
  await idle((key) => waiter.tell.close(key));
  nodes.change('b', 'gone');
  a.sharded('tabs', Tab);
  await idle((key) => waiter.tell.close(key));
  waiter.tell.add({ n: 1 });
  await pass();
  expect([await settled(waiter.ask.returned()), await settled(tabs.of('one').ask.all())])
    .toEqual([1, [1]]);
});

test('a full node refuses a key, and has room for it a moment later', async () => {
  const { tabs, idle, pass, settled } = await pair({ maxActors: 4 });
  const tab = tabs.of('one');
  await idle();
  for (const key of ['two', 'three', 'four']) tabs.of(key);
  const code = 'ACTORS_ACTORS_EXHAUSTED';
  await expect(tab.ask.all()).rejects.toMatchObject({ code });
  await expect(tab.tellWait.add({ n: 1 })).rejects.toMatchObject({ code });
  await pass(IDLE_MS);
  expect(() => tab.tell.add({ n: 2 })).toThrow(expect.objectContaining({ code }));
  await pass();
  tab.tell.add({ n: 3 });
  expect(await settled(tab.ask.all())).toEqual([3]);
});

test('SENDER-1: a copy that gets no place is refused before anything is taken', async () => {
  const { a, tabs, idle, used } = await pair({ maxActors: 4 });
  const tab = tabs.of('one');
  await idle();
  for (const key of ['two', 'three']) tabs.of(key);
  expect(() => a.spawn(0, Holder, { tab }))
    .toThrow(expect.objectContaining({ code: 'ACTORS_ACTORS_EXHAUSTED' }));
  // The reference has the last place, not a block that is lost.
  expect([used(), tab.room > 0]).toEqual([4, true]);
});

test('when the system is over, a key gets no place whose mail nobody would take', async () => {
  const { a, tabs, idle } = await pair();
  const tab = tabs.of('one');
  await idle();
  endEverybody(a.memory);
  const stopped = expect.objectContaining({ code: 'ACTORS_SYSTEM_STOPPED' });
  expect(tab.alive).toBe(false);
  expect(() => tab.tell.add({ n: 1 })).toThrow(stopped);
  expect(() => tabs.of('two')).toThrow(stopped);
});

test('PLACE-4: an actor that has used a key is not stolen', async () => {
  const { a, pass } = await pair({ workers: 2 });
  const payers = Array.from({ length: 9 }, () => a.spawn(0, Payer));
  for (const payer of payers) payer.tell.pay();
  await pass();
  for (const payer of payers) payer.tell.pay();
  a.step(0, 0);
  a.workers[0]?.scheduler.stealing.share(1_000);
  a.workers[1]?.scheduler.stealing.ask(1_000);
  a.step(0, 1);
  await pass();
  expect(paidOn).toEqual(Array.from({ length: 18 }, () => 0));
});
