/** A monitor of an actor elsewhere hears what one beside that actor does. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, value } from '../kinds.js';
import { Relations } from '../relations.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { SWEPT_MAX } from './sweep.js';
import { RETRIED_MAX } from './watches.js';

/** So many starts fail from now on. */
let failingStarts = 0;

export const Frail = actor(import.meta.url, 'Frail', {
  init: () => {
    if (failingStarts-- > 0) throw new Error('not yet');
  },
  messages: { fail: {} },
  receive: { fail: () => { throw new Error('as told'); } },
});

export const Watcher = actor(import.meta.url, 'Watcher', {
  init: () => [] as string[],
  messages: { watch: { whom: ref() }, seen: reply(value<readonly string[]>()) },
  receive: {
    watch: (self, { whom }) => void self.monitor(whom),
    seen: (self, message) => message.reply(self.state),
  },
  down: (self, { reason, incarnation }) => void self.state.push(`${reason} ${incarnation}`),
});

const SPEC = supervisor({ backoff: 'none', maxRestarts: 5, children: [child('frail', Frail)] });

function cluster(): SteppedCluster {
  failingStarts = 0;
  return steppedCluster(['a', 'b'], { behaviours: [Frail, Watcher], workers: 1 });
}

/** Monitors from a node; what it returns asks for the exits so far. */
async function watch(nodes: SteppedCluster, node: string, whom: ActorRef) {
  const watcher = nodes.system(node).spawn(0, Watcher);
  watcher.tell.watch({ whom });
  await nodes.settle();
  return (): Promise<readonly string[]> => settled(nodes, watcher.ask.seen());
}

async function fail(nodes: SteppedCluster, frail: ActorRef<typeof Frail>): Promise<void> {
  frail.tell.fail();
  await pass(nodes, 2);
}

test('WATCH-1: the first exit of a child is told after its tree has moved', async () => {
  const nodes = cluster();
  nodes.system('b').singleton('Tree', SPEC);
  await nodes.settle();
  const frail = nodes.system('a').singleton('Tree', SPEC).ref('frail');
  const seen = await watch(nodes, 'a', frail);
  nodes.change('b', 'gone');
  await fail(nodes, frail);
  await fail(nodes, frail);
  expect([await seen(), frail.incarnation]).toEqual([['nodeLost 1', 'crashed 2', 'crashed 3'], 4]);
});

test('WATCH-1: the last exit of a child is told once when its tree moves', async () => {
  const nodes = cluster();
  nodes.system('b').singleton('Tree', SPEC);
  await nodes.settle();
  const frail = nodes.system('a').singleton('Tree', SPEC).ref('frail');
  const seen = await watch(nodes, 'a', frail);
  void nodes.system('b').leave();
  await pass(nodes, 16);
  expect([await seen(), frail.incarnation, frail.id.node]).toEqual([['shutdown 1'], 2, 1]);
});

test.each([2, 9])('WATCH-1: so is each of %i starts that fail, and what follows', async (count) => {
  const nodes = cluster();
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  const frail = (await settled(nodes, b.supervise('Tree', SPEC))).ref('frail');
  b.main.names.register('frail', frail);
  await settled(nodes, b.registerInCluster('frail', frail));
  const beside = await watch(nodes, 'b', frail);
  const found = await watch(nodes, 'a', a.actorOn('b', 'frail', Frail));
  const followed = await watch(nodes, 'a', a.actorInCluster('frail', Frail));
  failingStarts = count;
  await fail(nodes, frail);
  if (frail.alive) await fail(nodes, frail);
  const seen = await beside();
  expect(seen.slice(0, 3)).toEqual(['crashed 1', 'startFailed 2', 'startFailed 2']);
  expect([await found(), await followed()]).toEqual([seen, seen]);
});

test('WATCH-2: of many actors without a monitor some are looked at each time', async () => {
  const count = RETRIED_MAX + 500;
  failingStarts = 0;
  const options = { behaviours: [Frail], workers: 1, relations: 8, maxActors: 2 * count };
  const nodes = steppedCluster(['a', 'b'], options);
  const all = Array.from({ length: count }, () =>
    nodes.system('a').spawnOn('b', Frail));
  await nodes.settle();
  await pass(nodes, 100, 100);
  for (const frail of all) frail.tell.fail();
  await nodes.settle();
  const left = (): number => all.filter(({ alive }) => alive).length;
  const before = left();
  await pass(nodes, 100, 100);
  expect(before - left()).toBe(RETRIED_MAX);
  await pass(nodes, 100, 100);
  expect(left()).toBe(0);
});

test('WATCH-2: a node that is gone gets no deputy again, while it is being forgotten', async () => {
  const count = SWEPT_MAX + 10;
  failingStarts = 0;
  const options = { behaviours: [Frail], workers: 1, relations: SWEPT_MAX, maxActors: 2 * count };
  const nodes = steppedCluster(['a', 'b'], options);
  const b = nodes.system('b');
  // Just before the first retry.
  b.time.timers.after(100, () => nodes.change('a', 'gone'));
  for (let n = 0; n < count; n++) nodes.system('a').spawnOn('b', Frail);
  await nodes.settle();
  const making = vi.spyOn(Relations.prototype, 'make');
  await pass(nodes, 200, 100);
  const monitors = making.mock.calls.length;
  making.mockRestore();
  expect([monitors, b.main.relations.records.used]).toEqual([0, 0]);
});

test('WATCH-2: however fast actors come, no line is left while monitors are free', async () => {
  const count = 2 * RETRIED_MAX;
  failingStarts = 0;
  const limits = { relations: 2 * count, maxActors: 8 * count, slots: 4 * count };
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Frail], workers: 1, ...limits });
  const live = async (length: number): Promise<number> => {
    const all = Array.from({ length }, () => nodes.system('a').spawnOn('b', Frail));
    await nodes.settle();
    for (const frail of all) frail.tell.fail();
    await nodes.settle();
    return all.filter(({ alive }) => alive).length;
  };
  expect(await live(2 * count + 1)).toBeGreaterThan(0);
  const untold: number[] = [];
  for (let round = 0; round < 4; round++) {
    untold.push(await live(count));
    await pass(nodes, 100, 100);
  }
  expect(untold).toEqual([count, 0, 0, 0]);
});
