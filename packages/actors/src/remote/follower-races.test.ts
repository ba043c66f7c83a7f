/** What monitors and links hear of singletons and keys while one link is slow. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, value } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { ShardActors } from './shard-actors.js';

const Other = { other: ref() };

export const Mortal = actor(import.meta.url, 'Mortal', {
  state: {},
  messages: { stop: {} },
  receive: { stop: (self) => self.stop() },
});

export const Keyed = actor(import.meta.url, 'Keyed', {
  init: (_self, _key: string) => undefined,
  messages: { stop: {}, ping: {} },
  receive: { stop: (self) => self.stop(), ping: () => undefined },
});

export const Hearer = actor(import.meta.url, 'Hearer', {
  init: (): string[] => [],
  messages: { monitor: Other, link: Other, heard: reply(value<string[]>()) },
  receive: {
    monitor: (self, { other }) => void self.monitor(other),
    link: (self, { other }) => self.link(other),
    heard: (self, message) => message.reply(self.state),
  },
  down: (self, { reason }) => void self.state.push(reason),
  exited: (self, { reason }) => void self.state.push(`exited ${reason}`),
});

function cluster() {
  const behaviours = [Mortal, Hearer, Keyed];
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

async function treeOnB(maxRestarts: number) {
  const scene = cluster();
  const { nodes, a, b, c, hearer } = scene;
  const spec = supervisor({ maxRestarts, children: [child('x', Mortal)] });
  const own = b.singleton('T', spec).ref('x');
  await nodes.settle();
  c.singleton('T', spec);
  await nodes.settle();
  const other = a.singleton('T', spec).ref('x');
  hearer.tell.monitor({ other });
  await nodes.settle();
  return { ...scene, own, other };
}

test('HANDOVER-4: a tree that gives up is not heard as a lost node', async () => {
  const { nodes, own, other, hearer } = await treeOnB(0);
  hearer.tell.link({ other });
  await nodes.settle();
  own.tell.stop();
  await without(nodes, 'link b to a');
  await pass(nodes, 1_000, 100);
  expect((await settled(nodes, hearer.ask.heard())).toSorted())
    .toEqual(['exited normal', 'normal']);
});

test('STAND-IN-2: a child of a tree that is handed over is heard once', async () => {
  const { nodes, a, b, hearer } = await treeOnB(3);
  void b.leave();
  // Until a has the child's exit, and not its end.
  for (let round = 0; round < 200; round++) {
    for (const end of nodes.ends) if (end.hasWork) end.step();
    await a.time.run(1);
    const heard = hearer.ask.heard();
    a.step(0);
    await a.settle();
    if ((await heard).length > 0) break;
  }
  await without(nodes, 'link b to a');
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['shutdown']);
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
