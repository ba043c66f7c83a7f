/** Two systems with threads, and sockets between them. */
import { child, createActorSystem, supervisor } from '@ganglion/actors';
import type { ActorRef, ActorSystem } from '@ganglion/actors';
import { killWorker } from '@ganglion/actors/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freeAddress } from './fixtures/free-address.js';

type Fixtures = typeof import('./fixtures/clustered.js');

// Worker threads load compiled modules, so the fixtures come from dist.
const { Author, Doubler, Journal, local, Reader, Sum, Writer } = (await import(
  new URL('../dist/fixtures/clustered.js', import.meta.url).href
)) as Fixtures;

const systems: ActorSystem[] = [];

async function join(
  id: string,
  founder: string | undefined,
  address: string,
  askTimeoutMs = 5_000,
): Promise<ActorSystem> {
  const system = await createActorSystem(
    { workers: 1, askTimeoutMs, clusterData: { id, address, founder }, onEvent: () => undefined },
    { cluster: local },
  );
  systems.push(system);
  return system;
}

beforeAll(async () => {
  const address = await freeAddress();
  await join('a', undefined, address);
  await join('b', address, await freeAddress());
});

afterAll(async () => {
  await Promise.all(systems.map((system) => system.stop()));
});

test('actors of two systems reach each other over sockets', async () => {
  const [a, b] = systems as [ActorSystem, ActorSystem];
  const sum = a.spawn(Sum, 1, { node: 'b' });
  for (let n = 1; n <= 100; n++) sum.tell.add({ by: n });
  expect(await sum.ask.get()).toBe(5_051);
  b.register('own', b.spawn(Sum, 7));
  expect(await a.actorOn('b', 'own', Sum).ask.get()).toBe(7);
  expect(sum.id.node).toBeGreaterThan(0);
});

test('OUTGOING-4: a sender keeps its order through old and new references', async () => {
  const [a, b] = systems as [ActorSystem, ActorSystem];
  b.register('journal', b.spawn(Journal, 'own'));
  const numbers = Array.from({ length: 20_000 }, (_, n) => n);
  const refs: ActorRef<typeof Journal>[] = [];
  for (const n of numbers) {
    if (n % 500 === 0) refs.push(a.actorOn('b', 'journal', Journal));
    await refs[n % refs.length].tellWait.add({ n });
  }
  expect(await refs[0].ask.all()).toEqual(numbers);
});

test('a system sees itself from its start on, and soon who leads', async () => {
  const [a, b] = systems as [ActorSystem, ActorSystem];
  expect(b.clusterStatus()).toMatchObject({ self: { id: 'b' }, lossesMax: 0 });
  expect(a.clusterStatus()).toMatchObject({ self: { id: 'a' }, leader: 'a', role: 'leader' });
  await expect.poll(() => b.clusterStatus(), { timeout: 10_000 }).toMatchObject({
    leader: 'a', role: 'learner', self: { load: { memoryUsage: expect.any(Number) } },
  });
  await using alone = await createActorSystem({ workers: 1 });
  expect(alone.clusterStatus()).toBeUndefined();
});

test('an option that would have no effect is refused', () => {
  const [a] = systems as [ActorSystem];
  const sharded = (options: unknown) => () => a.sharded('sums', Sum as never, options as never);
  expect(sharded({ host: false })).toThrow('sharded has no option host; it has hosts');
  expect(sharded({ hosts: 'false' })).toThrow('hosts is of type string; it must be a boolean');
  expect(sharded(null)).toThrow('must be an object');
  for (const where of [{ node: 'b' }, { device: 'cuda' }])
    expect(() => a.spawn(Sum, 1, { ...where, worker: 0 })).toThrow('not with node or device');
});

test('who forgets the behaviour of an actor of the cluster is told so', () => {
  const [a] = systems as [ActorSystem];
  const none = undefined as never;
  expect(() => a.sharded('sums', none)).toThrow('undefined is no behaviour');
  expect(() => a.singleton('sum', none)).toThrow('undefined is no behaviour');
  expect(() => a.actorInCluster('sum', none)).toThrow('undefined is no behaviour');
});

test('CLUSTER-C6, CLUSTER-NAME-3: who leaves hands over a tree and frees a name', async () => {
  const [a, b] = systems as [ActorSystem, ActorSystem];
  const office = supervisor({ children: [child('sum', Sum, 5)] });
  const near = a.singleton('Office', office).ref('sum');
  near.tell.add({ by: 1 });
  expect(await near.ask.get()).toBe(6);
  const far = b.singleton('Office', office).ref('sum');
  expect(await far.ask.get()).toBe(6);
  expect(a.inspect().children.map(({ id }) => id)).toContain('Office');
  const other = b.spawn(Sum, 4);
  await a.registerInCluster('total', a.spawn(Sum, 3));
  const total = b.actorInCluster('total', Sum);
  expect(await total.ask.get()).toBe(3);
  await expect(b.registerInCluster('total', other)).rejects.toThrow('is another actor');
  await Promise.all([a.leave(), a.leave()]);
  expect(a.clusterStatus()).toBeUndefined();
  expect(await far.ask.get()).toBe(5);
  await b.registerInCluster('total', other);
  expect(await total.ask.get()).toBe(4);
});

test('a stop lets a leave that is under way hand over the only vote', async () => {
  const address = await freeAddress();
  const founder = await join('c', undefined, address, 1_500);
  const other = await join('d', address, await freeAddress());
  await expect.poll(() => founder.nodes().map(({ id }) => id), { timeout: 10_000 }).toContain('d');
  // The leave waits the time of an ask for this.
  founder.actorInCluster('nobody', Sum).tell.add({ by: 1 });
  await Promise.allSettled([founder.leave(), founder.stop()]);
  await expect(other.registerInCluster('sum', other.spawn(Sum, 1))).resolves.toBeUndefined();
});

test('SHUTDOWN-1: a terminate asks and tells another node while its own leaves', async () => {
  const address = await freeAddress();
  const near = await join('h', undefined, address);
  const far = await join('i', address, await freeAddress());
  const sum = near.spawn(Sum, 21);
  await near.spawn(Doubler, sum, { node: 'i' }).ask.ready({ timeoutMs: 20_000 });
  const left = far.leave();
  await far.stopping;
  await Promise.all([left, far.leave()]);
  expect(await sum.ask.get()).toBe(42);
});

test('DRAIN-3: a node that stops returns all that waits for its actors', async () => {
  const [count, patience] = [2_000, { timeoutMs: 20_000 }];
  const address = await freeAddress();
  const near = await join('e', undefined, address);
  const far = await join('f', address, await freeAddress());
  const [sum, writer] = [near.spawn(Sum, 0), near.spawn(Writer)];
  // Several, since a worker's last turn may empty one mailbox.
  const readers = Array.from({ length: 6 }, () => near.spawn(Reader, { sum }, { node: 'f' }));
  for (const reader of readers) await writer.ask.write({ reader, count }, patience);
  // It goes behind the letters, and is answered when they have arrived.
  await near.spawn(Sum, 0, { node: 'f' }).ask.get(patience);
  await far.stop();
  const settled = async (): Promise<number> => await sum.ask.get() + await writer.ask.returned();
  await expect.poll(settled, { timeout: 10_000 }).toBe(readers.length * count);
  expect(await writer.ask.returned()).toBeGreaterThan(0);
});

test('DRAIN-4: what a node has sent just before it stops arrives', async () => {
  const address = await freeAddress();
  const near = await join('g', undefined, address);
  const far = await join('h', address, await freeAddress());
  const names = Array.from({ length: 20 }, (_, n) => `sum ${n}`);
  const sums = names.map(() => near.spawn(Sum, 0));
  for (const [n, sum] of sums.entries()) near.register(names[n], sum);
  const refs = names.map((name) => far.actorOn('g', name, Sum));
  await Promise.all(refs.map((sum) => sum.ask.get()));
  const text = 'x'.repeat(10_000);
  for (let n = 0; n < 150; n++) for (const sum of refs) await sum.tellWait.count(text);
  await far.stop();
  await expect.poll(() => Promise.all(sums.map((sum) => sum.ask.get())), { timeout: 10_000 })
    .toEqual(sums.map(() => 150));
});

test('PLACE-4: the successor of a worker sends to a key through the same place', async () => {
  const system = await join('g', undefined, await freeAddress());
  const author = system.spawn(Author);
  const used: number[] = [];
  for (let n = 0; n < 3; n++) {
    await author.ask.write({ n }, { timeoutMs: 20_000 });
    used.push(system.stats().actors.used);
    // The answer comes before the turn's end, and an actor that is killed in its turn exits.
    await expect.poll(() => system.stats().workers[0]?.sleeping, { timeout: 20_000 }).toBe(true);
    const lost = system.stats().workers[0]?.deaths;
    killWorker(system, 0);
    await expect.poll(() => system.stats().workers[0]?.deaths, { timeout: 20_000 }).not.toBe(lost);
  }
  expect(used).toEqual([2, 2, 2]);
  const journal = system.sharded('journals', Journal).of('one');
  await expect.poll(() => journal.ask.all(), { timeout: 20_000 }).toEqual([0, 1, 2]);
});
