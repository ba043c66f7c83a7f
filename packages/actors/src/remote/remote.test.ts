/** Actors of several nodes, stepped in one thread (testing/stepped-cluster.ts). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { GpuRef } from '../contract/gpu-ref.js';
import type { ActorRef } from '../contract/ref.js';
import { countDeadLetters } from '../dead-letters.js';
import { fillHeap } from '../fixtures/near-node.js';
import { gpuRef, ref, reply, u32, value } from '../kinds.js';
import { ActorBlock } from '../layouts.js';
import { settleDebts, waitingFor } from '../mail-account.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { child, supervisor } from '../supervisor-spec.js';
import { SWEEP_MS } from './remote-asks.js';

const here = import.meta.url;

export const Counter = actor(here, 'Counter', {
  state: { count: u32 },
  messages: { increment: { by: u32 }, get: reply(u32), fail: {} },
  receive: {
    increment: (self, message) => void (self.state.count += message.by),
    get: (self, message) => message.reply(self.state.count),
    fail: () => { throw new Error('as told'); },
  },
});

export const Notes = actor(here, 'Notes', {
  init: (_self, first: string) => [first],
  messages: {
    add: value<string>(),
    all: reply(value<readonly string[]>()),
    meet: { counter: ref<typeof Counter>() },
    greet: value<{ readonly counter: ActorRef<typeof Counter> }>(),
    friend: reply(ref<typeof Counter>()),
    watch: { counter: ref<typeof Counter>() },
    link: { notes: ref() },
    unlink: { notes: ref() },
    fail: {},
  },
  receive: {
    add: (self, message) => void self.state.push(message.value),
    all: (self, message) => message.reply(self.state),
    meet: (_self, { counter }) => counter.tell.increment({ by: 10 }),
    greet: (_self, message) => message.value.counter.tell.increment({ by: 100 }),
    friend: (self, message) => message.reply(self.spawn(Counter, { count: 7 })),
    watch: (self, { counter }) => void self.monitor(counter),
    link: (self, { notes }) => self.link(notes),
    unlink: (self, { notes }) => void self.unlink(notes),
    fail: () => { throw new Error('as told'); },
  },
  down: (self, { reason, incarnation }) => void self.state.push(`${reason} ${incarnation}`),
});

/** Keeps memory of a device, and counts there. */
export const Store = actor(here, 'Store', {
  state: { kept: gpuRef },
  messages: { keep: { buffer: gpuRef }, kept: reply(gpuRef) },
  receive: {
    keep: ({ state }, { buffer }) => {
      state.kept = buffer;
      buffer.device.as(Counter).tell.increment({ by: buffer.sizeBytes });
    },
    kept: ({ state }, message) => message.reply(state.kept as GpuRef),
  },
});

/** Sends and keeps what comes back. */
export const Sender = actor(here, 'Sender', {
  init: () => ({ letters: [] as string[] }),
  messages: {
    greet: { notes: ref<typeof Notes>(), times: u32 },
    letters: reply(value<readonly string[]>()),
  },
  receive: {
    greet: ({ ref: own }, { notes, times }) => {
      for (let n = 0; n < times; n++) notes.tell.add(`${own.behaviour} ${n}`);
    },
    letters: (self, message) => message.reply(self.state.letters),
  },
  returned: (self, { message, payload, to, cause }) =>
    void self.state.letters.push(`${message} ${String(payload)} ${to.alive} ${cause}`),
});

function cluster(...nodes: string[]): SteppedCluster {
  return steppedCluster(nodes, { behaviours: [Counter, Notes, Sender, Store], workers: 2 });
}

async function settled<T>(nodes: SteppedCluster, promise: Promise<T>): Promise<T> {
  let result: { readonly value: T } | { readonly error: unknown } | undefined;
  promise.then((given) => (result = { value: given }), (error: unknown) => (result = { error }));
  await nodes.settle();
  if (result === undefined) throw new Error('the promise is not settled');
  if ('error' in result) throw result.error;
  return result.value;
}

test('an actor on another node is spawned, told and asked like any other', async () => {
  const nodes = cluster('a', 'b');
  const counter = nodes.system('a').spawnOn('b', Counter, { count: 1 });
  counter.tell.increment({ by: 2 });
  expect(await settled(nodes, counter.ask.get())).toBe(3);
  expect([counter.alive, counter.running, counter.id.node]).toEqual([true, true, 2]);
  const notes = nodes.system('a').spawnOn('b', Notes, 'first');
  notes.tell.add('x'.repeat(100_000));
  const all = await settled(nodes, notes.ask.all());
  expect(all.map((text) => text.length)).toEqual([5, 100_000]);
});

test('WAITING-2: a stand-in whose mail has left calls who waits for room', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const counter = near.spawnOn('b', Counter, { count: 0 });
  await nodes.settle();
  const sent = Array.from({ length: 300 }, () => counter.tellWait.increment({ by: 1 }));
  const { waits } = near.main;
  expect([waits.size > 0, waits.isCalled]).toEqual([true, false]);
  await nodes.settle();
  expect(waits.isCalled).toBe(true);
  // As the main thread does when it was woken; no timer has looked, because no time has passed.
  waits.retry();
  await Promise.all(sent);
  expect(await settled(nodes, counter.ask.get())).toBe(300);
});

test('STAND-IN-4: who has waited gets more room, which ends with the stand-in', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const counter = near.spawnOn('b', Counter, { count: 0 });
  await nodes.settle();
  expect(counter.room).toBe(160);
  while (counter.room > 0) counter.tell.increment({ by: 1 });
  const sent = counter.tellWait.fail();
  await nodes.settle();
  expect(counter.room).toBe(252);
  const { words, waits } = near.main;
  const block = near.main.blockOf(counter.id.index);
  waits.retry();
  await sent;
  await nodes.settle();
  const { localDebt, remoteDebt } = ActorBlock.plain;
  expect(counter.alive).toBe(false);
  expect([words[block + localDebt], words[block + remoteDebt]]).toEqual([0, 0]);
});

test('STAND-IN-4, ACTORS-W1: a lent credit that a dead sender had is counted anew', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const counter = near.spawnOn('b', Counter, { count: 0 });
  const { main } = near;
  const { index } = counter.id;
  const roomAfterWait = async (): Promise<number> => {
    while (counter.room > 0) counter.tell.increment({ by: 1 });
    const sent = counter.tellWait.increment({ by: 1 });
    await nodes.settle();
    const { room } = counter;
    main.waits.retry();
    await settled(nodes, sent);
    return room;
  };
  await nodes.settle();
  expect(await roomAfterWait()).toBe(252);
  main.words[main.blockOf(index) + ActorBlock.plain.remoteDebt] += 1;
  expect(settleDebts(main, index, main.blockOf(index))).toBe(true);
  expect([waitingFor(main, index), await roomAfterWait()]).toEqual([0, 252]);
});

test('WAITING-2: who waits writes nothing where the next actor of a block has state', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const counter = near.spawnOn('b', Counter, { count: 0 });
  await nodes.settle();
  while (counter.room > 0) counter.tell.increment({ by: 1 });
  const { words, memory, waits } = near.main;
  const states = (): Int32Array =>
    words.slice(memory.heapWordOf(0), memory.heapWordOf(memory.actorsUsed));
  const before = states();
  void counter.tellWait.increment({ by: 1 });
  waits.retry();
  expect(states()).toEqual(before);
  await nodes.settle();
  expect(waits.isCalled).toBe(true);
});

test('WAITING-2: who was called and finds the heap full may sleep again', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const notes = near.spawnOn('b', Notes, 'first');
  await nodes.settle();
  while (notes.room > 0) notes.tell.add('');
  void notes.tellWait.add('x'.repeat(2_000));
  await nodes.settle();
  fillHeap(near);
  const { waits } = near.main;
  expect(waits.isCalled).toBe(true);
  waits.retry();
  expect([waits.size, waits.isCalled]).toEqual([1, false]);
});

test('references travel in fields, values, arguments and replies, and lead back home', async () => {
  const nodes = cluster('a', 'b', 'c');
  const [a, b, c] = ['a', 'b', 'c'].map((node) => nodes.system(node)) as [
    SteppedSystem, SteppedSystem, SteppedSystem];
  const home = a.spawn(0, Counter, { count: 0 });
  const notes = a.spawnOn('b', Notes, 'b');
  notes.tell.meet({ counter: home });
  notes.tell.greet({ counter: home });
  await nodes.settle();
  expect(await settled(nodes, home.ask.get())).toBe(110);
  const friend = await settled(nodes, notes.ask.friend());
  expect([await settled(nodes, friend.ask.get()), friend.id.node]).toEqual([7, 2]);
  // From a, an actor of b reaches c; and one that is not known yet is reached through a.
  const third = a.spawnOn('c', Notes, 'c');
  third.tell.meet({ counter: friend });
  const fourth = a.spawnOn('b', Counter, { count: 0 });
  third.tell.meet({ counter: fourth });
  await nodes.settle();
  expect(await settled(nodes, friend.ask.get())).toBe(17);
  expect(await settled(nodes, fourth.ask.get())).toBe(10);
  expect([b, c].map(({ exits }) => exits)).toEqual([[], []]);
});

test('so does memory of a device', async () => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const device = near.spawn(0, Counter, { count: 0 });
  const store = near.spawnOn('b', Store);
  const buffer = { generation: 1, pointer: 7, sizeBytes: 16 };
  store.tell.keep({ buffer: { ...buffer, device } });
  const kept = await settled(nodes, store.ask.kept());
  expect({ ...kept, device: kept.device.id }).toEqual({ ...buffer, device: device.id });
  expect(await settled(nodes, device.ask.get())).toBe(16);
});

test.each([
  'meet', 'greet',
] as const)('BORDER-5: an actor that ends before %s crosses has ended there', async (way) => {
  const nodes = cluster('a', 'b');
  const near = nodes.system('a');
  const notes = near.spawnOn('b', Notes, 'first');
  const counter = near.spawn(0, Counter, { count: 0 });
  await nodes.settle();
  notes.tell[way]({ counter });
  near.exit(counter, 'killed');
  near.step(0);
  await nodes.settle();
  const texts = nodes.system('b').exits.map(({ text }) => text);
  expect(texts).toEqual([expect.stringContaining('an actor with index 0 has ended')]);
});

test('an actor is found by its name on another node, or has ended', async () => {
  const nodes = cluster('a', 'b');
  const total = nodes.system('b').spawn(1, Counter, { count: 5 });
  nodes.system('b').main.names.register('total', total);
  const found = nodes.system('a').actorOn('b', 'total', Counter);
  expect(await settled(nodes, found.ask.get())).toBe(5);
  for (const [node, name, why] of [
    ['b', 'absent', 'no actor has the name'],
    ['x', 'total', 'the cluster has no node x'],
  ] as const) {
    const missing = nodes.system('a').actorOn(node, name, Counter);
    const asked = missing.ask.get();
    asked.catch(() => undefined);
    await nodes.settle();
    // A node that nobody knows is waited for, half as long as an answer.
    if (node === 'x') await nodes.system('a').time.run(2_500);
    await nodes.settle();
    await expect(asked).rejects.toMatchObject({ code: 'ACTORS_EXITED' });
    await expect(asked).rejects.toThrow(why);
    expect(missing.alive).toBe(false);
  }
  const self = nodes.system('a').spawnOn('a', Counter, { count: 9 });
  expect([await settled(nodes, self.ask.get()), self.id.node]).toEqual([9, 1]);
});

test.each(['it', 'its node'])('a reference arrives as ended if %s has ended', async (what) => {
  const nodes = cluster('a', 'b', 'c');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const counter = a.spawnOn('c', Counter, { count: 0 });
  const [notes, greeter] = [a.spawnOn('b', Notes, 'first'), a.spawnOn('b', Notes, 'first')];
  await nodes.settle();
  if (what === 'it') a.exit(counter, 'killed');
  await nodes.settle();
  notes.tell.watch({ counter });
  greeter.tell.greet({ counter });
  if (what !== 'it') {
    for (const end of a.ends) if (end.hasWork) end.step();
    nodes.change('c', 'gone');
  }
  await nodes.settle();
  expect(b.exits).toMatchObject([{ text: expect.stringContaining('has ended') as string }]);
  expect(await settled(nodes, notes.ask.all())).toEqual(['first', 'noActor 0']);
});

test('monitors are told of each exit on another node, and of the loss of the node', async () => {
  const nodes = cluster('a', 'b');
  const tree = nodes.system('b').supervise('Counters', supervisor({
    children: [child('one', Counter, { count: 1 })], backoff: 'none',
  }));
  nodes.system('b').main.names.register('one', (await settled(nodes, tree)).ref('one'));
  const one = nodes.system('a').actorOn('b', 'one', Counter);
  const notes = nodes.system('a').spawn(0, Notes, 'a');
  notes.tell.watch({ counter: one });
  await nodes.settle();
  one.tell.fail();
  await nodes.settle();
  expect(await settled(nodes, notes.ask.all())).toEqual(['a', 'crashed 1']);
  expect([await settled(nodes, one.ask.get()), one.alive, one.incarnation]).toEqual([1, true, 2]);
  nodes.change('b', 'gone');
  expect(await settled(nodes, notes.ask.all())).toEqual(['a', 'crashed 1', 'nodeLost 2']);
  expect(one.alive).toBe(false);
  expect(() => one.tell.increment({ by: 1 })).toThrow('has ended');
});

test('CLUSTER-C5: a silent node fails asks, keeps tells waiting, and ends no actor', async () => {
  const nodes = cluster('a', 'b');
  const counter = nodes.system('a').spawnOn('b', Counter, { count: 0 });
  await nodes.settle();
  const asked = counter.ask.get();
  nodes.change('b', 'suspect');
  await expect(settled(nodes, asked)).rejects.toMatchObject({ code: 'ACTORS_UNREACHABLE' });
  counter.tell.increment({ by: 1 });
  const late = settled(nodes, counter.ask.get());
  await expect(late).rejects.toThrow('is out of reach on node b, which is suspect');
  expect(counter.alive).toBe(true);
  expect(countDeadLetters(nodes.system('a').memory))
    .toMatchObject({ unknown: 0, notDelivered: 2, inHand: 0 });
  nodes.change('b', 'alive');
  expect(await settled(nodes, counter.ask.get())).toBe(1);
});

test('CLUSTER-C8: of an ask that has left for a silent node, nobody knows', async () => {
  const nodes = cluster('a', 'b');
  const a = nodes.system('a');
  const counter = a.spawnOn('b', Counter, { count: 0 });
  await nodes.settle();
  const asked = counter.ask.get();
  await a.settle();
  nodes.change('b', 'suspect');
  await expect(settled(nodes, asked)).rejects.toMatchObject({ code: 'ACTORS_UNREACHABLE' });
  expect(countDeadLetters(a.memory)).toMatchObject({ unknown: 1, notDelivered: 0, inHand: 0 });
});

test('WAITING-ASKS-2: an ask fails whose actor a silent node was to start', async () => {
  const nodes = cluster('a', 'b');
  const a = nodes.system('a');
  nodes.change('b', 'suspect');
  const counter = a.spawnOn('b', Counter, { count: 3 });
  const asked = Promise.allSettled([counter.ask.get()]);
  await nodes.settle();
  await a.time.run(SWEEP_MS);
  await nodes.settle();
  expect(await asked).toMatchObject([{ reason: { code: 'ACTORS_UNREACHABLE' } }]);
  nodes.change('b', 'alive');
  expect(await settled(nodes, counter.ask.get())).toBe(3);
});

test('ACTORS-W4: what an actor elsewhere does not handle comes back to its sender', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const own = b.spawn(0, Notes, 'first');
  b.main.names.register('notes', own);
  const notes = a.actorOn('b', 'notes', Notes);
  const sender = a.spawn(0, Sender);
  await nodes.settle();
  // The signal overtakes the mail, which waits when the actor ends.
  sender.tell.greet({ notes, times: 2 });
  a.exit(notes, 'killed');
  await nodes.settle();
  expect(await settled(nodes, sender.ask.letters())).toEqual([
    'add Sender 0 false waiting', 'add Sender 1 false waiting',
  ]);
  expect(b.exits.map(({ reason }) => reason)).toEqual(['killed']);
});

test('a message for an actor that ended a moment before comes back as well', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const own = b.spawn(0, Notes, 'first');
  b.main.names.register('notes', own);
  const notes = a.actorOn('b', 'notes', Notes);
  const sender = a.spawn(0, Sender);
  await nodes.settle();
  b.exit(own, 'normal');
  b.step(0);
  sender.tell.greet({ notes, times: 1 });
  a.step(0);
  await nodes.settle();
  expect(await settled(nodes, sender.ask.letters())).toEqual(['add Sender 0 false waiting']);
});

test('CLUSTER-C8: what was on its way to a node that is gone was not delivered', async () => {
  const nodes = cluster('a', 'b');
  const notes = nodes.system('a').spawnOn('b', Notes, 'b');
  const sender = nodes.system('a').spawn(0, Sender);
  await nodes.settle();
  nodes.change('b', 'suspect');
  sender.tell.greet({ notes, times: 2 });
  await nodes.settle();
  nodes.change('b', 'gone');
  await nodes.settle();
  expect(await settled(nodes, sender.ask.letters())).toEqual([
    'add Sender 0 false notDelivered', 'add Sender 1 false notDelivered',
  ]);
  expect(countDeadLetters(nodes.system('a').memory).notDelivered).toBe(2);
});

test('a link ends both actors with either, until it is undone on one of the nodes', async () => {
  const nodes = cluster('a', 'b');
  const pair = async (): Promise<readonly [ActorRef<typeof Notes>, ActorRef<typeof Notes>]> => {
    const near = nodes.system('a').spawn(0, Notes, 'a');
    const far = nodes.system('a').spawnOn('b', Notes, 'b');
    near.tell.link({ notes: far });
    await nodes.settle();
    return [near, far];
  };
  for (const fails of [0, 1]) {
    const both = await pair();
    both[fails]?.tell.fail();
    await nodes.settle();
    expect(both.map(({ alive }) => alive)).toEqual([false, false]);
  }
  for (const undoes of [0, 1]) {
    const both = await pair();
    both[undoes]?.tell.unlink({ notes: both[1 - undoes] as ActorRef });
    await nodes.settle();
    both[0].tell.fail();
    await nodes.settle();
    expect(both.map(({ alive }) => alive)).toEqual([false, true]);
  }
});

test('CLUSTER-C6: a singleton runs on one node, and on the next when that is gone', async () => {
  const nodes = cluster('a', 'b', 'c');
  const refs = ['a', 'b', 'c'].map((node) =>
    nodes.system(node).singleton('total', Counter, { count: 5 }));
  await nodes.settle();
  for (const each of refs) each.tell.increment({ by: 1 });
  await nodes.settle();
  for (const each of refs) expect(await settled(nodes, each.ask.get())).toBe(8);
  const holder = refs[0]?.id.node;
  expect(refs.map(({ id }) => id.node)).toEqual([holder, holder, holder]);
  // A crash starts it again; a node that is gone leaves it to another. References stay.
  refs[1]?.tell.fail();
  await nodes.settle();
  await nodes.system('a').time.run(10);
  expect(await settled(nodes, (refs[2] as ActorRef<typeof Counter>).ask.get())).toBe(5);
  nodes.change('a', 'gone');
  const waiting = refs[1]?.ask.get();
  await nodes.settle();
  expect(await waiting).toBe(5);
  expect(refs.slice(1).map(({ id }) => id.node)).toEqual([2, 2]);
});

test('CLUSTER-C6: a singleton runs no turn when its lease may have ended meanwhile', async () => {
  const nodes = cluster('a');
  const system = nodes.system('a');
  const total = system.singleton('total', Counter, { count: 5 });
  await nodes.settle();
  // Its process stood still: time has passed, and the control thread has not looked yet.
  total.tell.increment({ by: 1 });
  await nodes.settle();
  const refused = total.ask.get().catch((error: unknown) => error);
  nodes.change('a', 'suspect');
  expect(system.exits).toEqual([]);
  await system.time.run(1_100);
  system.step(0);
  system.step(1);
  await nodes.settle();
  expect(system.exits.map(({ reason }) => reason)).toEqual(['killed']);
  nodes.change('a', 'alive');
  await nodes.settle();
  expect(await refused).toMatchObject({ code: 'ACTORS_EXITED' });
});

test('SINGLETON-1: a lease that is lost in silence ends its singleton', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const mine = a.singleton('total', Counter, { count: 5 });
  await nodes.settle();
  b.singleton('total', Counter, { count: 6 });
  await nodes.settle();
  expect([mine.alive, a.exits, b.exits]).toEqual([true, [], []]);
  nodes.expire('singleton/total');
  await a.time.run(100);
  await nodes.settle();
  expect(a.exits.map(({ reason }) => reason)).toEqual(['killed']);
  expect([await settled(nodes, mine.ask.get()), mine.id.node]).toEqual([6, 2]);
});

test('REQUEST-2: who only looked an actor up does not end it', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const total = b.spawn(1, Counter, { count: 5 });
  b.main.names.register('total', total);
  const found = a.actorOn('b', 'total', Counter);
  a.exit(found, 'shutdown');
  const notes = a.spawnOn('b', Notes, 'b');
  a.exit(notes, 'killed');
  await nodes.settle();
  expect(b.exits.map(({ reason }) => reason).toSorted()).toEqual(['killed', 'shutdown']);
  expect([found.alive, notes.alive]).toEqual([false, false]);
});

test('an actor elsewhere has a name here, and who tells it can wait for room', async () => {
  const nodes = cluster('a', 'b');
  const a = nodes.system('a');
  const counter = a.spawnOn('b', Counter, { count: 0 });
  a.main.names.register('theirs', counter);
  expect(a.main.names.whereis('theirs')?.id).toEqual(counter.id);
  // Before the actor is known its mail waits here, as much as a mailbox holds.
  const told = Array.from({ length: 1_000 }, () => counter.tellWait.increment({ by: 1 }));
  for (let ms = 0; ms < 10; ms++) {
    await nodes.settle();
    await a.time.run(16);
  }
  await settled(nodes, Promise.all(told));
  expect(await settled(nodes, counter.ask.get())).toBe(1_000);
});

test.for([
  { cause: 'waiting', how: 'comes after its actor has ended' },
  { cause: 'notDelivered', how: 'waits for a node that is gone' },
])('LETTERS-3: a tell that $how is told of where it was sent', async ({ cause }) => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const own = [0, 1, 2].map(() => b.spawn(0, Counter, { count: 0 })).at(-1) as ActorRef;
  b.main.names.register('counter', own);
  const counter = a.actorOn('b', 'counter', Counter);
  await nodes.settle();
  // A real control thread has no programs, and finds the names here.
  const { directory } = a.main;
  expect(directory.messagesAt(directory.indexOf(Counter))).toEqual(['increment', 'get', 'fail']);
  if (cause === 'waiting') b.exit(own, 'normal');
  else nodes.change('b', 'suspect');
  b.step(0);
  counter.tell.increment({ by: 1 });
  const asked = counter.ask.get().catch(() => 'failed');
  await nodes.settle();
  nodes.change('b', 'gone');
  expect(await settled(nodes, asked)).toBe('failed');
  const letters = [a, b].map(({ events }) => events.filter(({ kind }) => kind === 'deadLetter'));
  expect(letters).toEqual([[{
    kind: 'deadLetter', worker: undefined, cause, receiver: `Counter#${own.id.index} on b`,
    message: 'increment', sender: undefined, untold: 0,
  }], []]);
});
