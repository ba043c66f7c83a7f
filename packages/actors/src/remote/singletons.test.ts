/** What the cluster has once, on stepped nodes: who finds it, and when it may run. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref } from '../kinds.js';
import { Counter } from '../fixtures/counter.js';
import { settled } from '../fixtures/stepping.js';
import { steppedCluster } from '../testing/stepped-cluster.js';

export const Friend = actor(import.meta.url, 'Friend', {
  init: () => undefined,
  messages: { link: { to: ref() } },
  receive: { link: (self, { to }) => self.link(to) },
  exited: () => undefined,
});

test('a node that asks for a singleton late finds the one that runs', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Counter] });
  nodes.system('a').singleton('total', Counter, { count: 5 });
  await nodes.settle();
  const late = nodes.system('b').singleton('total', Counter, { count: 6 });
  const asked = late.ask.get();
  await nodes.settle();
  await nodes.system('a').time.run(6_000);
  await nodes.settle();
  expect(await asked).toBe(5);
});

test('SINGLETON-3: a node without room hands a singleton on', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Counter], maxActors: 4 });
  for (let n = 0; n < 3; n++) nodes.system('a').spawn(0, Counter);
  const total = nodes.system('a').singleton('total', Counter, { count: 5 });
  await nodes.settle();
  nodes.system('b').singleton('total', Counter, { count: 6 });
  expect(await settled(nodes, total.ask.get())).toBe(6);
});

test('a link with a singleton is made anew with the next one', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Counter, Friend] });
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  a.singleton('total', Counter, { count: 5 });
  await nodes.settle();
  const total = b.singleton('total', Counter, { count: 6 });
  const friend = b.spawn(0, Friend);
  for (const ends of ['its own', 'its friend'] as const) {
    await nodes.settle();
    friend.tell.link({ to: total });
    await nodes.settle();
    if (ends === 'its own') total.tell.fail();
    else b.exit(friend, 'killed');
    await nodes.settle();
  }
  expect(a.exits.map(({ reason }) => reason)).toEqual(['crashed', 'killed']);
});

test('SINGLETON-1: one whose lease has run out says so', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Counter] });
  const a = nodes.system('a');
  const total = a.singleton('total', Counter, { count: 5 });
  await nodes.settle();
  a.exit(total, 'killed');
  await nodes.settle();
  await a.time.run(1_000);
  await nodes.settle();
  nodes.change('a', 'suspect');
  await a.time.run(1_200);
  await nodes.settle();
  expect(a.exits).toMatchObject([
    { reason: 'killed', text: '' },
    { reason: 'killed', text: 'its lease is not held for certain any more' },
  ]);
});

test('LEASES-2: a singleton comes back whose lease ran out for a moment only', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Counter] });
  const a = nodes.system('a');
  const total = a.singleton('total', Counter, { count: 5 });
  const pass = async (ms: number): Promise<void> => {
    await nodes.settle();
    await a.time.run(ms);
    await nodes.settle();
  };
  // The lease lasts a second, and its node looks at it every 100 ms.
  await pass(10);
  nodes.change('a', 'suspect');
  await pass(1_010);
  total.tell.fail();
  await pass(10);
  nodes.change('a', 'alive');
  await pass(1_000);
  const asked = Promise.allSettled([total.ask.get()]);
  await pass(6_000);
  expect(await asked).toMatchObject([{ value: 5 }]);
});

test.for(['', 'half \ud800', 5 as never])('ACTORS_NAME_INVALID: nobody is sought as %j', (name) => {
  const a = steppedCluster(['a', 'b'], { behaviours: [Counter] }).system('a');
  const invalid = expect.objectContaining({ code: 'ACTORS_NAME_INVALID' });
  expect(() => a.singleton(name, Counter, { count: 0 })).toThrow(invalid);
  expect(() => a.actorOn('b', name, Counter)).toThrow(invalid);
});
