/** References that pass through a third node, and mail of a node that goes. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { countDeadLetters } from '../dead-letters.js';
import { pass, settled } from '../fixtures/stepping.js';
import { systemStats } from '../inspect.js';
import { ref, reply, u32, value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import type { SteppedEnd } from '../testing/end.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { HandOns } from './hand-ons.js';

export const Tally = actor(import.meta.url, 'Tally', {
  state: { count: u32 },
  messages: { add: {}, get: reply(u32), fail: {}, end: {}, unlink: { other: ref() } },
  receive: {
    unlink: (self, { other }) => void self.unlink(other),
    add: (self) => void (self.state.count += 1),
    get: (self, message) => message.reply(self.state.count),
    fail: () => { throw new Error('as told'); },
    end: (self) => self.stop(),
  },
});

/** Monitors what it is handed, and tells it again whenever it is poked. */
export const Keeper = actor(import.meta.url, 'Keeper', {
  init: () => ({ downs: [] as string[], poke: (): void => undefined }),
  messages: {
    keep: { tally: ref<typeof Tally>() }, link: { tally: ref() }, poke: {},
    downs: reply(value<string[]>()),
  },
  receive: {
    link: (self, { tally }) => self.link(tally),
    keep: (self, { tally }) => {
      self.monitor(tally);
      self.state.poke = () => tally.tell.add();
    },
    poke: (self) => self.state.poke(),
    downs: (self, message) => message.reply(self.state.downs),
  },
  down: (self, { reason }) => void self.state.downs.push(reason),
});

/** Tells many at once, and counts what comes back. */
export const Crier = actor(import.meta.url, 'Crier', {
  state: { back: u32 },
  messages: { cry: value<readonly ActorRef<typeof Tally>[]>(), back: reply(u32) },
  receive: {
    cry: (_self, message) => message.value.forEach((tally) => tally.tell.add()),
    back: (self, message) => message.reply(self.state.back),
  },
  returned: (self) => void (self.state.back += 1),
});

/** Answers with an actor that it has only just asked for. */
export const Broker = actor(import.meta.url, 'Broker', {
  state: {},
  messages: { hire: reply(ref<typeof Tally>()) },
  receive: {
    hire: (self, message) => message.reply(self.spawn(Tally, { count: 3 }, { node: 'b' })),
  },
});

function cluster(...nodes: string[]): SteppedCluster {
  return steppedCluster(nodes, { behaviours: [Tally, Keeper, Broker], workers: 1 });
}

/** Steps these ends alone, for as long as they have work. */
function stepOnly(ends: readonly SteppedEnd[]): void {
  for (let end; (end = ends.find(({ hasWork }) => hasWork)) !== undefined;) end.step();
}

test('BORDER-4: the exit of an actor that was handed on unresolved is its own', async () => {
  const nodes = cluster('a', 'b', 'c');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const [ofHealthy, ofFailing] = [a.spawnOn('c', Keeper), a.spawnOn('c', Keeper)];
  // One of them has the index that the failing one has on its node.
  for (let n = 0; n < 8; n += 1) ofHealthy.tell.keep({ tally: a.spawn(0, Tally) });
  const spec = supervisor({ children: [child('x', Tally)] });
  const tree = await settled(nodes, b.supervise('T', spec));
  b.main.names.register('x', tree.ref('x'));
  ofFailing.tell.keep({ tally: a.actorOn('b', 'x', Tally) });
  stepOnly(nodes.ends.filter((end) => !b.ends.includes(end)));
  await nodes.settle();
  tree.ref('x').tell.fail();
  await nodes.settle();
  expect(await settled(nodes, ofFailing.ask.downs())).toEqual(['crashed']);
  expect(await settled(nodes, ofHealthy.ask.downs())).toEqual([]);
});

test('BORDER-4: a name that a node gave to an actor of another is found', async () => {
  const nodes = cluster('a', 'b', 'c');
  const a = nodes.system('a');
  const tally = a.spawnOn('b', Tally, { count: 5 });
  await nodes.settle();
  a.main.names.register('x', tally);
  for (const node of ['a', 'b', 'c'])
    expect(await settled(nodes, nodes.system(node).actorOn('a', 'x', Tally).ask.get())).toBe(5);
});

test('SHARD-6: a key is not taken for an actor of a third node with the same index', async () => {
  const nodes = cluster('a', 'b', 'c');
  const a = nodes.system('a');
  const keeper = a.spawnOn('c', Keeper);
  keeper.tell.keep({ tally: a.actorInCluster('nobody', Tally) });
  const tallies = Array.from({ length: 8 }, () => a.spawnOn('b', Tally));
  await nodes.settle();
  for (const tally of tallies) {
    keeper.tell.keep({ tally });
    keeper.tell.poke();
    await nodes.settle();
    expect(await settled(nodes, tally.ask.get())).toBe(1);
  }
});

test('WHEREABOUTS-4: a singleton that was handed on outlives its start and its giver', async () => {
  const nodes = cluster('a', 'b', 'c');
  const [a, b, c] = [nodes.system('a'), nodes.system('b'), nodes.system('c')];
  const tally = b.singleton('tally', Tally);
  await nodes.settle();
  const given = a.singleton('tally', Tally);
  const keeper = c.spawn(0, Keeper);
  c.main.names.register('keeper', keeper);
  await nodes.settle();
  expect(given.id.node).toBe(2);
  a.actorOn('c', 'keeper', Keeper).tell.keep({ tally: given });
  await nodes.settle();
  nodes.change('a', 'gone');
  tally.tell.fail();
  await pass(nodes, 50);
  keeper.tell.poke();
  await nodes.settle();
  expect(await settled(nodes, tally.ask.get())).toBe(1);
});

test('INCOMING-4: mail that waits for room is handled, though its node is gone', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const tallies = [b.spawn(0, Tally), b.spawn(0, Tally)] as const;
  const [lasting, ending] = tallies.map((tally, n) => {
    b.main.names.register(`tally ${n}`, tally);
    return a.actorOn('b', `tally ${n}`, Tally);
  });
  await nodes.settle();
  ending?.tell.end();
  const links = nodes.ends.filter(({ name }) => !name.includes('worker'));
  for (let n = 0; n < 1_000; n += 1) {
    for (const tally of [lasting, ending]) tally?.tell.add();
    for (const end of links) if (end.hasWork) end.step();
  }
  stepOnly(links.filter(({ name }) => name.includes('link')));
  nodes.change('a', 'gone');
  await pass(nodes, 50);
  expect(await settled(nodes, tallies[0].ask.get())).toBe(1_000);
  expect(countDeadLetters(b.memory).waiting).toBe(1_000);
});

const STATES = ['alive', 'suspect'] as const;

test.each(STATES)('DRAIN-1: what a leaver sent arrives at a node that was %s', async (state) => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const own = b.spawn(0, Tally);
  b.main.names.register('tally', own);
  const tally = a.actorOn('b', 'tally', Tally);
  await nodes.settle();
  nodes.change('b', state);
  for (let n = 0; n < 100; n += 1) tally.tell.add();
  const left = a.leave();
  // Its own threads and time go on, while the link stands still.
  for (let ms = 0; ms < 20; ms += 1) await a.settle().then(() => a.time.run(1));
  nodes.change('b', 'alive');
  await pass(nodes, 10);
  await left;
  expect(await settled(nodes, own.ask.get())).toBe(100);
});

test('DRAIN-1: a node whose mail does not arrive leaves after the time of an ask', async () => {
  const nodes = cluster('a', 'b');
  const a = nodes.system('a');
  const tally = a.spawnOn('b', Tally);
  await nodes.settle();
  tally.tell.add();
  let hasLeft = false;
  void a.leave().then(() => (hasLeft = true));
  await a.settle().then(() => a.time.run(4_900));
  expect(hasLeft).toBe(false);
  await a.time.run(200).then(() => a.settle());
  expect(hasLeft).toBe(true);
});

test('CLUSTER-C8: letters come back from any number of actors of a node that is gone', async () => {
  const sizes = { workers: 1, maxActors: 2_000, relations: 2_000 };
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Tally, Crier], ...sizes });
  const a = nodes.system('a');
  const tallies = Array.from({ length: 1_500 }, () => a.spawnOn('b', Tally));
  await nodes.settle();
  nodes.change('b', 'suspect');
  const crier = a.spawn(0, Crier);
  crier.tell.cry(tallies);
  await nodes.settle();
  nodes.change('b', 'gone');
  await nodes.settle();
  expect(await settled(nodes, crier.ask.back())).toBe(1_500);
  expect(countDeadLetters(a.memory).notDelivered).toBe(1_500);
});

test('CLUSTER-NAME-3: a name is free as soon as its actor is seen to have ended', async () => {
  const nodes = cluster('a');
  const a = nodes.system('a');
  const [first, next] = [a.spawn(0, Tally), a.spawn(0, Tally, { count: 2 })];
  await settled(nodes, a.registerInCluster('tally', first));
  first.tell.end();
  a.step(0);
  expect(first.alive).toBe(false);
  await settled(nodes, a.registerInCluster('tally', next));
  expect(await settled(nodes, a.actorInCluster('tally', Tally).ask.get())).toBe(2);
});

test('a reference stays its actor\'s on a node that follows the name of that actor', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const [first, next] = [a.spawn(0, Tally), a.spawn(0, Tally)];
  await settled(nodes, a.registerInCluster('desk', first));
  await settled(nodes, b.actorInCluster('desk', Tally).ask.get());
  const keeper = a.spawnOn('b', Keeper);
  keeper.tell.keep({ tally: first });
  await nodes.settle();
  await settled(nodes, a.unregisterInCluster('desk'));
  await settled(nodes, a.registerInCluster('desk', next));
  keeper.tell.poke();
  expect(await settled(nodes, keeper.ask.downs())).toEqual([]);
  expect(await settled(nodes, Promise.all([first.ask.get(), next.ask.get()]))).toEqual([1, 0]);
});

test.each(['b', 'c'])('BOND-1: a link from %s to a name on b holds both ways', async (node) => {
  const nodes = cluster('a', 'b', 'c');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const tally = b.spawn(0, Tally);
  await settled(nodes, b.registerInCluster('desk', tally));
  const keeper = a.spawnOn(node, Keeper);
  keeper.tell.link({ tally: a.actorInCluster('desk', Tally) });
  await nodes.settle();
  a.exit(keeper, 'killed');
  await nodes.settle();
  expect(tally.alive).toBe(false);
});

test('DRAIN-1: mail for an actor that is still to be found arrives too', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const own = b.spawn(0, Tally);
  b.main.names.register('tally', own);
  a.actorOn('b', 'tally', Tally).tell.add();
  const left = a.leave();
  // The question has arrived, and its answer takes a while.
  await a.settle().then(() => a.time.run(2));
  stepOnly(nodes.ends.filter(({ name }) => name === 'link a to b'));
  for (let ms = 0; ms < 20; ms += 1) await a.settle().then(() => a.time.run(1));
  await pass(nodes, 10);
  await left;
  expect(await settled(nodes, own.ask.get())).toBe(1);
});

test('BOND-1: a link to a name is undone from its other end', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  await settled(nodes, b.registerInCluster('desk', b.spawn(0, Tally)));
  const [keeper, tally] = [a.spawn(0, Keeper), a.actorInCluster('desk', Tally)];
  keeper.tell.link({ tally });
  await nodes.settle();
  tally.tell.unlink({ other: keeper });
  await nodes.settle();
  tally.tell.fail();
  await nodes.settle();
  expect(keeper.alive).toBe(true);
});

test('DRAIN-1: the last node does not wait for a name that nobody has', async () => {
  const nodes = cluster('a');
  nodes.system('a').actorInCluster('nobody', Tally).tell.add();
  await expect(settled(nodes, nodes.system('a').leave())).resolves.toBeUndefined();
});

test.each(['b', 'c'])('HAND-ON-1: on %s an early reference outlives its giver', async (node) => {
  const nodes = cluster('a', 'b', 'c');
  const [a, taker] = [nodes.system('a'), nodes.system(node)];
  const keeper = taker.spawn(0, Keeper);
  taker.main.names.register('keeper', keeper);
  const far = a.actorOn(node, 'keeper', Keeper);
  await nodes.settle();
  const tally = a.spawnOn('b', Tally);
  far.tell.keep({ tally });
  far.tell.poke();
  await nodes.settle();
  expect(await settled(nodes, tally.ask.get())).toBe(1);
  nodes.change('a', 'gone');
  await nodes.settle();
  expect(await settled(nodes, keeper.ask.downs())).toEqual([]);
});

test('HAND-ON-1: an answer with such a reference names the actor itself', async () => {
  const nodes = cluster('a', 'b', 'c');
  const tally = await settled(nodes, nodes.system('c').spawnOn('a', Broker).ask.hire());
  nodes.change('a', 'gone');
  expect(await settled(nodes, tally.ask.get())).toBe(3);
  expect(tally.id.node).toBe(2);
});

test('HAND-ON-1: a link through it holds, and it ends if there is no such actor', async () => {
  const nodes = cluster('a', 'b', 'c');
  const a = nodes.system('a');
  const [linking, watching] = [a.spawnOn('c', Keeper), a.spawnOn('c', Keeper)];
  await nodes.settle();
  const tally = a.spawnOn('b', Tally);
  linking.tell.link({ tally });
  watching.tell.keep({ tally: a.actorOn('b', 'nobody', Tally) });
  stepOnly(nodes.ends.filter((end) => !nodes.system('b').ends.includes(end)));
  await nodes.settle();
  a.exit(linking, 'killed');
  await nodes.settle();
  expect(tally.alive).toBe(false);
  expect(await settled(nodes, watching.ask.downs())).toEqual(['noActor']);
});

test('HAND-ON-2: handed on before and after it was found, an actor takes one block', async () => {
  const nodes = cluster('a', 'b', 'c');
  const [a, c] = [nodes.system('a'), nodes.system('c')];
  const keeper = a.spawnOn('c', Keeper);
  await nodes.settle();
  const tally = a.spawnOn('b', Tally);
  for (let n = 0; n < 2; n += 1) {
    keeper.tell.keep({ tally });
    await nodes.settle();
    expect(systemStats(c.main).actors.used).toBe(2);
  }
});

test('BOND-4: a link to a name ends on both nodes when the name is taken away', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const tally = b.spawn(0, Tally);
  await settled(nodes, b.registerInCluster('tally', tally));
  const keeper = a.spawn(0, Keeper);
  keeper.tell.link({ tally: a.actorInCluster('tally', Tally) });
  await nodes.settle();
  await settled(nodes, b.unregisterInCluster('tally'));
  expect([keeper.alive, tally.alive]).toEqual([false, true]);
});

test('LETTER-1: mail that went through a name of a third node comes back that way', async () => {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Tally, Crier], workers: 1 });
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  b.main.names.register('tally', b.spawnOn('c', Tally));
  const tally = a.actorOn('b', 'tally', Tally);
  const crier = a.spawn(0, Crier);
  await nodes.settle();
  nodes.change('c', 'suspect');
  crier.tell.cry([tally]);
  await nodes.settle();
  nodes.change('c', 'gone');
  await nodes.settle();
  expect(await settled(nodes, crier.ask.back())).toBe(1);
});

test('BOND-4: a link to a name ends on both nodes when another behaviour gets it', async () => {
  const nodes = cluster('a', 'b');
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const tally = b.spawn(0, Tally);
  await settled(nodes, b.registerInCluster('tally', tally));
  const keeper = a.spawn(0, Keeper);
  keeper.tell.link({ tally: a.actorInCluster('tally', Tally) });
  await nodes.settle();
  nodes.change('b', 'suspect');
  await pass(nodes, 2_000, 500);
  await settled(nodes, a.registerInCluster('tally', a.spawn(0, Keeper)));
  nodes.change('b', 'alive');
  await nodes.settle();
  expect([keeper.alive, tally.alive]).toEqual([false, true]);
});

/** Ends a taker's `wait`. */
let goOn: () => void = () => undefined;

/** Keeps a reference that has come in a value. */
export const Taker = actor(import.meta.url, 'Taker', {
  init: (): { tally?: ActorRef<typeof Tally> } => ({}),
  messages: {
    take: reply(value<ActorRef<typeof Tally>>(), u32), count: reply(u32), wait: {}, rest: {},
  },
  receive: {
    take: ({ state }, message) => {
      state.tally = message.value;
      message.reply(0);
    },
    count: async ({ state }, message) => message.reply(await state.tally?.ask.get() ?? 0),
    wait: () => new Promise<void>((resolve) => void (goOn = resolve)),
    rest: () => undefined,
  },
});

/** a has asked b, which is silent, for an actor; c has no room for a reference to it. */
async function crowded() {
  const options = { behaviours: [Tally, Taker], workers: 1, maxActors: 16, mailboxCapacity: 16 };
  const nodes = steppedCluster(['a', 'b', 'c'], options);
  const [a, c] = [nodes.system('a'), nodes.system('c')];
  const own = c.spawn(0, Taker);
  c.main.names.register('taker', own);
  const taker = a.actorOn('c', 'taker', Taker);
  await nodes.settle();
  const length = 16 - systemStats(c.main).actors.used;
  const fillers = Array.from({ length }, () => c.spawn(0, Tally));
  nodes.change('b', 'suspect');
  return {
    nodes, own, taker,
    tally: a.spawnOn('b', Tally, { count: 5 }),
    makeRoom: (): Promise<void> => {
      for (const filler of fillers) filler.tell.end();
      return pass(nodes, 100);
    },
  };
}

test('HAND-ON-1: a reference outlives its giver, though it found no room at first', async () => {
  const { nodes, own, taker, tally, makeRoom } = await crowded();
  await expect(settled(nodes, taker.ask.take(tally)))
    .rejects.toMatchObject({ code: 'ACTORS_ACTORS_EXHAUSTED' });
  await makeRoom();
  await settled(nodes, taker.ask.take(tally));
  nodes.change('b', 'alive');
  await nodes.settle();
  nodes.change('a', 'gone');
  expect(await settled(nodes, own.ask.count())).toBe(5);
});

test('HAND-ON-1: also if its message has waited until its actor was told', async () => {
  const { nodes, own, taker, tally, makeRoom } = await crowded();
  taker.tell.wait();
  for (let n = 0; n < 32; n++) {
    taker.tell.rest();
    await nodes.settle();
  }
  const taken = taker.ask.take(tally);
  await nodes.settle();
  nodes.change('b', 'alive');
  await makeRoom();
  goOn();
  await pass(nodes, 100);
  await taken;
  nodes.change('a', 'gone');
  expect(await settled(nodes, own.ask.count())).toBe(5);
});

test('a reference that found no room keeps nothing once its actor is told', async () => {
  const take = vi.spyOn(HandOns.prototype, 'take');
  onTestFinished(() => take.mockRestore());
  const { nodes, taker, tally } = await crowded();
  await expect(settled(nodes, taker.ask.take(tally))).rejects.toThrow('without room');
  const [[{ lateKeys }]] = take.mock.calls;
  expect(lateKeys.size).toBe(1);
  nodes.change('b', 'alive');
  await nodes.settle();
  expect(lateKeys.size).toBe(0);
});

test('ACTORS_ACTORS_EXHAUSTED: an answer whose reference finds no room fails its ask', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Tally, Broker], maxActors: 16 });
  const a = nodes.system('a');
  const broker = a.spawnOn('b', Broker);
  await nodes.settle();
  while (systemStats(a.main).actors.used < 16) a.spawn(0, Tally);
  await expect(settled(nodes, broker.ask.hire()))
    .rejects.toMatchObject({ code: 'ACTORS_ACTORS_EXHAUSTED' });
});
