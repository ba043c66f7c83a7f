/** Links between nodes where a worker runs in the middle of the control thread's step. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, value } from '../kinds.js';
import { Relations } from '../relations.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';

const Other = { other: ref() };

export const Mortal = actor(import.meta.url, 'Mortal', {
  state: {},
  messages: { stop: {}, link: Other },
  receive: { stop: (self) => self.stop(), link: (self, { other }) => self.link(other) },
});

/** Outlives its links, and keeps the reasons. */
export const Hearer = actor(import.meta.url, 'Hearer', {
  init: (): string[] => [],
  messages: {
    link: Other, linkAndKill: Other, linkAndStop: Other, heard: reply(value<string[]>()),
  },
  receive: {
    link: (self, { other }) => self.link(other),
    linkAndKill: (self, { other }) => {
      self.link(other);
      self.exit(other, 'killed');
    },
    linkAndStop: (self, { other }) => {
      self.link(other);
      self.stop();
    },
    heard: (self, message) => message.reply(self.state),
  },
  exited: (self, { reason }) => void self.state.push(`exited ${reason}`),
});

const TREE = supervisor({ children: [child('x', Mortal, undefined, { restart: 'transient' })] });

function cluster() {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Mortal, Hearer], workers: 1 });
  const [a, b, c] = [nodes.system('a'), nodes.system('b'), nodes.system('c')];
  return { nodes, a, b, c, hearer: a.spawn(0, Hearer) };
}

/** Once, just before a link is made on that node. */
function beforeLink({ main }: SteppedSystem, run: () => void): void {
  const { make } = Relations.prototype;
  const spy = vi.spyOn(Relations.prototype, 'make');
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementation(function (this: Relations, own, other, isLink) {
    if (isLink && this.records.words.buffer === main.words.buffer) {
      spy.mockRestore();
      run();
    }
    return make.call(this, own, other, isLink);
  });
}

test.for([
  'ends', 'links back and ends',
])('BOND-2: an actor that %s while its node makes the link is heard truly', async (what) => {
  const { nodes, a, b, hearer } = cluster();
  const mortal = b.spawn(0, Mortal);
  b.main.names.register('x', mortal);
  const other = a.actorOn('b', 'x', Mortal);
  a.main.names.register('x', hearer);
  const back = b.actorOn('a', 'x', Hearer);
  await nodes.settle();
  beforeLink(b, () => {
    if (what !== 'ends') mortal.tell.link({ other: back });
    mortal.tell.stop();
    b.step(0);
  });
  hearer.tell.link({ other });
  await nodes.settle();
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['exited normal']);
});

test('OUTGOING-3: a link goes before the exit signal after it, also during a lookup', async () => {
  const { nodes, a, b, hearer } = cluster();
  const tree = await settled(nodes, b.supervise('T', TREE));
  b.main.names.register('x', tree.ref('x'));
  beforeLink(b, () => void b.step(0));
  hearer.tell.linkAndKill({ other: a.actorOn('b', 'x', Mortal) });
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['exited killed']);
});

test.for(['tree', 'actor'])('WATCH-1: the end of a supervised %s passes a node', async (who) => {
  const { nodes, a, b, c } = cluster();
  const tree = await settled(nodes, c.supervise('T', TREE));
  c.main.names.register('x', tree.ref('x'));
  b.main.names.register('x', b.actorOn('c', 'x', Mortal));
  const other = a.actorOn('b', 'x', Mortal);
  await nodes.settle();
  expect(other.alive).toBe(true);
  if (who === 'tree') void tree.stop();
  else other.tell.stop();
  // So that b looks between the frames of the exit and of the end.
  for (let round = 0; round < 100; round += 1) {
    for (const end of nodes.ends) if (end.hasWork) end.step();
    await a.time.run(0);
  }
  expect(other.alive).toBe(false);
});

test('BOND-6: an exit that waits for a lookup leaves no link on one node alone', async () => {
  const { nodes, a, b } = cluster();
  const spec = supervisor({ children: [child('x', Hearer)] });
  const hearer = (await settled(nodes, a.supervise('T', spec))).ref('x');
  const far = (await settled(nodes, b.supervise('T', spec))).ref('x');
  b.main.names.register('x', far);
  const known = a.actorOn('b', 'x', Hearer);
  await nodes.settle();
  hearer.tell.linkAndStop({ other: a.actorOn('b', 'x', Hearer) });
  hearer.tell.link({ other: known });
  // Its next life has linked before any frame moves.
  await a.settle();
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, far.ask.heard())).toEqual(['exited normal']);
  b.exit(far, 'killed');
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, hearer.ask.heard())).toEqual(['exited killed']);
});

test('BOND-6: a link of the same life is not told again', async () => {
  const { nodes, a, b } = cluster();
  const spec = supervisor({ children: [child('x', Hearer)] });
  const hearer = (await settled(nodes, a.supervise('T', spec))).ref('x');
  const far = b.spawn(0, Hearer);
  b.main.names.register('x', far);
  const [first, second] = [a.actorOn('b', 'x', Hearer), a.actorOn('b', 'x', Hearer)];
  hearer.tell.link({ other: first });
  await nodes.settle();
  hearer.tell.linkAndStop({ other: second });
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, far.ask.heard())).toEqual(['exited normal']);
});
