/** What monitors and links hear of singletons and keys while one link is slow. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, value } from '../kinds.js';
import { RelationTelling } from '../relation-telling.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { Bonds } from './bonds.js';
import { ReadyBlocks } from './ready-blocks.js';
import { ShardActors } from './shard-actors.js';
import { Whereabouts } from './whereabouts.js';

const Other = { other: ref() };

export const Mortal = actor(import.meta.url, 'Mortal', {
  state: {},
  messages: { stop: {} },
  receive: { stop: (self) => self.stop() },
});

export const Parting = actor(import.meta.url, 'Parting', {
  init: (): ActorRef[] => [],
  messages: { know: Other },
  receive: { know: (self, { other }) => void self.state.push(other) },
  terminate: (self) => self.state.forEach((other) => self.unlink(other)),
});

export const Keyed = actor(import.meta.url, 'Keyed', {
  init: (_self, _key: string) => undefined,
  messages: { stop: {}, ping: {} },
  receive: { stop: (self) => self.stop(), ping: () => undefined },
});

export const Hearer = actor(import.meta.url, 'Hearer', {
  init: (): string[] => [],
  messages: { monitor: Other, link: Other, unlink: Other, heard: reply(value<string[]>()) },
  receive: {
    monitor: (self, { other }) => void self.monitor(other),
    link: (self, { other }) => self.link(other),
    unlink: (self, { other }) => void self.unlink(other),
    heard: (self, message) => message.reply(self.state),
  },
  down: (self, { reason }) => void self.state.push(reason),
  exited: (self, { reason }) => void self.state.push(`exited ${reason}`),
});

/** Links again at each exit, and keeps the numbers of the starts that it hears of. */
export const Relinker = actor(import.meta.url, 'Relinker', {
  init: (self, other: ActorRef): string[] => {
    self.link(other);
    self.monitor(other);
    return [];
  },
  messages: { heard: reply(value<string[]>()) },
  receive: { heard: (self, message) => message.reply(self.state.toSorted()) },
  down: (self, { incarnation }) => void self.state.push(`down ${incarnation}`),
  exited: (self, { ref: other, incarnation }) => {
    self.state.push(`exited ${incarnation}`);
    self.link(other);
  },
});

function cluster() {
  const behaviours = [Mortal, Hearer, Keyed, Parting, Relinker];
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours, workers: 1 });
  const [a, b, c] = [nodes.system('a'), nodes.system('b'), nodes.system('c')];
  return { nodes, a, b, c, hearer: a.spawn(0, Hearer) };
}

function stepOnly({ ends }: Pick<SteppedCluster, 'ends'>, name: string): void {
  for (const end of ends) while (end.name === name && end.hasWork) end.step();
}

/** For 100 ms all goes on but one link. */
async function without(nodes: SteppedCluster, link: string): Promise<void> {
  for (let round = 0; round < 100; round++) {
    for (const end of nodes.ends) while (end.name !== link && end.hasWork) end.step();
    await nodes.system('a').time.run(1);
  }
}

test('WHEREABOUTS-8: a singleton that ends twice on its node is heard truly', async () => {
  const { nodes, a, b, hearer } = cluster();
  const own = b.singleton('s', Mortal);
  await nodes.settle();
  hearer.tell.monitor({ other: a.singleton('s', Mortal) });
  await nodes.settle();
  for (let life = 0; life < 2; life++) {
    own.tell.stop();
    await without(nodes, 'link a to b');
  }
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['normal', 'normal']);
});

/** Next in line is c, and an actor on a is linked to the child x. */
async function treeOnB(spec: ReturnType<typeof supervisor>) {
  const scene = cluster();
  const { nodes, a, b, c, hearer } = scene;
  const own = b.singleton('T', spec).ref('x');
  await nodes.settle();
  c.singleton('T', spec);
  await nodes.settle();
  const other = a.singleton('T', spec).ref('x');
  hearer.tell.link({ other });
  await nodes.settle();
  const heard = async (): Promise<readonly string[]> => {
    await pass(nodes, 2_000, 100);
    return settled(nodes, hearer.ask.heard());
  };
  return { ...scene, own, other, heard };
}

const FRAIL = supervisor({ maxRestarts: 0, children: [child('x', Mortal)] });
const DONE = supervisor({
  autoShutdown: 'anySignificant',
  children: [child('x', Mortal, undefined, { restart: 'temporary', significant: true })],
});

test.for([
  ['gives up', FRAIL, false], ['is done', DONE, false], ['gives up before a leave', FRAIL, true],
] as const)('HANDOVER-4: a tree that %s is not heard as a lost node', async ([, spec, leaves]) => {
  const { nodes, b, own, heard } = await treeOnB(spec);
  own.as(Mortal).tell.stop();
  await b.settle();
  if (leaves) void b.leave();
  await without(nodes, 'link b to a');
  expect(await heard()).toEqual(['exited normal']);
});

test('HANDOVER-4: a lease that was lost and has come again meanwhile is kept', async () => {
  const { nodes, a, b } = cluster();
  const own = b.singleton('T', FRAIL).ref('x');
  await nodes.settle();
  const other = a.singleton('T', FRAIL).ref('x');
  await nodes.settle();
  const { node } = own.id;
  own.tell.stop();
  await b.settle();
  // To a, and back.
  for (let moves = 0; moves < 2; moves++) {
    nodes.expire('tree/T');
    await without(nodes, 'link b to a');
  }
  await pass(nodes, 2_000, 100);
  expect([own.id.node, other.id.node]).toEqual([node, node]);
});

test('READY-3: an unlink in the terminate of a child that is handed over holds', async () => {
  const spec = supervisor({ children: [child('w', Mortal), child('x', Parting)] });
  const { nodes, a, b, hearer, other, heard } = await treeOnB(spec);
  hearer.tell.unlink({ other });
  b.singleton('A', spec);
  await nodes.settle();
  const last = a.singleton('A', spec).ref('x');
  hearer.tell.link({ other: last });
  last.tell.know({ other: hearer });
  await nodes.settle();
  void b.leave();
  // The children of both trees end in one step of their worker.
  const workers = b.ends.filter(({ name }) => name.startsWith('worker'));
  for (let round = 0; round < 30; round++) {
    for (const end of nodes.ends) while (!workers.includes(end) && end.hasWork) end.step();
    await a.time.run(1);
  }
  for (const { name } of workers) stepOnly(b, name);
  expect(await heard()).toEqual([]);
});

test('REQUEST-3: a key that stops while a second node finds it is heard truly', async () => {
  const { nodes, a, b, hearer } = cluster();
  const own = b.sharded('k', Keyed).of('x');
  const other = a.sharded('k', Keyed, { hosts: false }).of('x');
  own.tell.ping();
  hearer.tell.link({ other });
  await nodes.settle();
  own.tell.stop();
  stepOnly(b, 'control'); // the worker has it, and has not run
  const { open } = ShardActors.prototype;
  const spy = vi.spyOn(ShardActors.prototype, 'open');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: ShardActors, ...given) {
    const found = open.apply(this, given);
    b.step(0);
    return found;
  });
  other.tell.ping();
  await a.settle();
  stepOnly(nodes, 'link a to b');
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['exited normal']);
});

test('WHEREABOUTS-7: a signal is for the actor that was found, not for the next', async () => {
  const { nodes, a, b } = cluster();
  const [first, next] = [b.spawn(0, Mortal), b.spawn(0, Mortal)];
  await settled(nodes, b.registerInCluster('x', first));
  a.exit(a.actorInCluster('x', Mortal), 'killed');
  await a.settle();
  stepOnly(nodes, 'link a to b'); // b answers; what it sends from now on comes together
  first.tell.stop();
  await b.settle();
  const registered = b.registerInCluster('x', next);
  for (let ms = 0; ms < 100; ms += 10) await b.settle().then(() => b.time.run(10));
  await settled(nodes, registered);
  await nodes.settle();
  expect(next.alive).toBe(true);
});

test('WATCH-4: a singleton that starts again at once is not taken for lost', async () => {
  const { nodes, a, b, hearer } = cluster();
  const own = b.singleton('s', Mortal);
  await pass(nodes, 1_000, 100);
  hearer.tell.monitor({ other: a.singleton('s', Mortal) });
  await pass(nodes, 1_000, 100);
  // The worker tells its own node's deputy, and stands still before that of the other node.
  const { telling } = b.workers[0].thread.relations;
  const queue = vi.spyOn(telling, 'queue').mockReturnValue()
    .mockImplementationOnce(RelationTelling.prototype.queue);
  own.tell.stop();
  await pass(nodes, 10);
  const [, ...held] = queue.mock.calls;
  queue.mockRestore();
  for (const call of held) telling.queue(...call);
  await pass(nodes, 1_000, 100);
  expect([held.length, await settled(nodes, hearer.ask.heard())]).toEqual([1, ['normal']]);
});

test('WATCH-4: a node that watches its own actor too late keeps `noActor` to itself', async () => {
  const { nodes, a, b, hearer } = cluster();
  const own = b.spawn(0, Mortal);
  b.main.names.register('x', own);
  hearer.tell.monitor({ other: a.actorOn('b', 'x', Mortal) });
  await pass(nodes, 1_000, 100);
  // It ends just as it gets a name, and the worker stands still before the other node's deputy.
  const { telling } = b.workers[0].thread.relations;
  const queue = vi.spyOn(telling, 'queue').mockReturnValue();
  const { announce } = Whereabouts.prototype;
  const spy = vi.spyOn(Whereabouts.prototype, 'announce');
  spy.mockImplementation(function (this: Whereabouts, ...named) {
    spy.mockRestore();
    own.tell.stop();
    b.step(0);
    announce.apply(this, named);
  });
  await settled(nodes, b.registerInCluster('x', own));
  const held = [...queue.mock.calls];
  queue.mockRestore();
  for (const call of held) telling.queue(...call);
  await pass(nodes, 1_000, 100);
  expect([held.length, await settled(nodes, hearer.ask.heard())]).toEqual([1, ['normal']]);
});

test('STAND-IN-3: who links again to a singleton hears each end by its number', async () => {
  const { nodes, a, b } = cluster();
  const own = b.singleton('s', Mortal);
  await pass(nodes, 1_000, 100);
  const relinker = a.spawn(0, Relinker, a.singleton('s', Mortal));
  await pass(nodes, 1_000, 100);
  for (let ends = 0; ends < 2; ends++) {
    own.tell.stop();
    await pass(nodes, 1_000, 100);
  }
  expect(await settled(nodes, relinker.ask.heard()))
    .toEqual(['down 1', 'down 2', 'exited 1', 'exited 2']);
});

test('STAND-IN-3: a link has the number of its exit, though the watch is ahead', async () => {
  const { nodes, a, b } = cluster();
  const spec = supervisor({ backoff: 'none', children: [child('x', Mortal)] });
  const own = (await settled(nodes, b.supervise('Tree', spec))).ref('x');
  await settled(nodes, b.registerInCluster('x', own));
  const relinker = a.spawn(0, Relinker, a.actorInCluster('x', Mortal));
  await pass(nodes, 1_000, 100);
  // As in a burst, b does not come to the link before the second exit.
  const look = vi.spyOn(Bonds.prototype, 'look').mockReturnValue();
  onTestFinished(() => look.mockRestore());
  own.tell.stop();
  own.tell.stop();
  await pass(nodes, 1_000, 100);
  const [held, bonds] = [look.mock.calls[0], look.mock.contexts[0] as Bonds];
  look.mockRestore();
  bonds.look(...held);
  b.actorOn('c', 'nobody', Mortal); // so that its control thread takes a step
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, relinker.ask.heard())).toEqual(['down 1', 'down 2', 'exited 1']);
});

/** The next exit that a deputy has is told after the links. */
function postponeWatch(): void {
  const spy = vi.spyOn(ReadyBlocks.prototype, 'thinOutLinks');
  onTestFinished(() => spy.mockRestore());
  let left = 2;
  spy.mockImplementation((before) => before !== 'ends' || left-- <= 0);
}

test.for(['before', 'after'])('STAND-IN-3: links count starts on, %s monitors', async (when) => {
  const { nodes, a, b } = cluster();
  const spec = supervisor({ maxRestarts: 1, children: [child('x', Mortal)] });
  const own = b.singleton('Tree', spec).ref('x');
  await pass(nodes, 1_000, 100);
  const other = a.singleton('Tree', spec).ref('x');
  const relinker = a.spawn(0, Relinker, other);
  await pass(nodes, 1_000, 100);
  // The second end is the tree's, and the third that of the first start of a new actor.
  for (let ends = 0; ends < 3; ends++) {
    if (ends === 2 && when === 'before') postponeWatch();
    own.tell.stop();
    await pass(nodes, 3_000, 100);
  }
  expect(await settled(nodes, relinker.ask.heard()))
    .toEqual(['down 1', 'down 2', 'down 3', 'exited 1', 'exited 2', 'exited 3']);
});
