/** Time and room between a node and one that is the test's. */
import { expect, test } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { textOf } from '../errors.js';
import { far, near, standIn, Total } from '../fixtures/near-node.js';
import { systemStats } from '../inspect.js';
import type { ActorRefObject } from '../ref-object.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import { FrameKind } from './frame.js';

const GET = 1;
const idOf = (actor: ActorRef) => ({ low: (actor as ActorRefObject).low, high: 1 << 16 });

test('CLUSTER-C8, ASKED-3: an ask leaves with the time that remains, or not at all', async () => {
  const { link, system } = near();
  const total = system.spawnOn('far', Total);
  const [short] = [200, 1_000].map((timeoutMs) => total.ask.get({ timeoutMs }).catch(textOf));
  await system.settle();
  await system.time.run(300);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  await system.settle();
  expect(link.sent.filter(({ kind }) => kind === FrameKind.ask)).toMatchObject([{ fromLow: 700 }]);
  expect(await short).toContain('did not reply within 200 ms');
  expect(systemStats(system.main).deadLetters.notDelivered).toBe(1);
});

test('ASKED-1: asks that nobody answers give back slots when their time is over', async () => {
  const node = near();
  const { system } = node;
  const total = await standIn(node, 7);
  for (const timeoutMs of [500, 2_500]) void total.ask.get({ timeoutMs }).catch(textOf);
  const used: number[] = [];
  for (let second = 0; second < 4; second++) {
    await system.settle();
    used.push(systemStats(system.main).slots.used);
    await system.time.run(1_000);
  }
  expect(used).toEqual([4, 2, 2, 0]);
});

test('INCOMING-3: an ask whose time ends while it waits for room is not handled', async () => {
  const { link, system } = near({ mailboxCapacity: 2 });
  const own = idOf(system.spawn(0, Total));
  for (const [number, fromLow] of [100, 100, 300].entries())
    link.receive(FrameKind.ask, { ...own, detail: GET, number, fromLow });
  await system.time.run(200);
  for (let look = 0; look < 3; look++) {
    await system.settle();
    await system.time.run(2);
  }
  const failed = Object.fromEntries(link.sent.map(({ number, detail }) => [number, detail === 1]));
  expect(failed).toEqual({ 0: false, 1: true, 2: false });
});

test('INCOMING-3: an ask that is passed on takes the rest of its time along', async () => {
  const node = near();
  const { link, system } = node;
  link.receive(FrameKind.ask, { ...idOf(await standIn(node, 7)), detail: GET, fromLow: 900 });
  await system.time.run(100);
  await system.settle();
  expect(link.last(FrameKind.ask)).toMatchObject({ ...far(7), fromLow: 800 });
});

test('INCOMING-2: an ask that is passed on fails when the next node is silent', async () => {
  const nodes = steppedCluster(['a', 'b', 'third'], { behaviours: [Total], workers: 1 });
  const b = nodes.system('b');
  b.main.names.register('total', b.spawnOn('third', Total));
  const total = nodes.system('a').actorOn('b', 'total', Total);
  await nodes.settle();
  let failure = '';
  total.ask.get().catch((error: unknown) => void (failure = textOf(error)));
  nodes.change('third', 'suspect');
  await nodes.settle();
  expect(failure).toContain('is out of reach on node third, which is suspect');
});

test('ASKED-3: an ask at the end of a long turn has all its time', async () => {
  const node = near();
  const { link, system } = node;
  const total = await standIn(node, 7);
  await system.time.run(1);
  system.workers[0]?.scheduler.clock.look();
  await system.time.run(300);
  void system.on(0, total).ask.get({ timeoutMs: 200 }).catch(textOf);
  await system.settle();
  expect(link.last(FrameKind.ask)).toMatchObject({ fromLow: 200 });
});
