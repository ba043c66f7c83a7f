/** What a node keeps of the requests that it has made. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Till } from '../fixtures/keyed.js';
import { FAR, far, near, Total } from '../fixtures/near-node.js';
import { reasonNumber } from '../phases.js';
import { encodeFrame, FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { Requests } from './requests.js';
import { shardOf } from './shard-map.js';

test('REQUEST-1: that for the actor of a key ends with the node that was asked', async () => {
  const ask = vi.spyOn(Requests.prototype, 'ask');
  onTestFinished(() => ask.mockRestore());
  const { link, system } = near({ behaviours: [Till] });
  const payload = new TextEncoder().encode('tills');
  link.receive(FrameKind.shard, { number: 1, detail: shardOf('key'), payload });
  system.sharded('tills', Till, { hosts: false }).of('key').ask.pay().catch(() => undefined);
  await system.settle();
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  const [[{ peer }]] = ask.mock.calls;
  const [requests] = ask.mock.contexts as Requests[];
  expect(requests.take(peer, link.last(FrameKind.open).number) !== undefined).toBe(false);
});

test('only the node that was asked can answer a request, or an ask', async () => {
  const { link, system } = near();
  link.handler?.changed({ id: 'third', number: FAR + 1, state: 'alive' });
  const asked = system.spawnOn('far', Total).ask.get();
  const answer = async (to: number, kind: number, fields: (low: number) => Partial<Frame>) => {
    await system.settle();
    const { number } = link.last(to);
    link.handler?.receive('third', encodeFrame(kind, { ...fields(6), number }));
    link.receive(kind, { ...fields(7), number });
    await system.settle();
  };
  await answer(FrameKind.spawn, FrameKind.found, far);
  expect(link.last(FrameKind.ask)).toMatchObject(far(7));
  await answer(FrameKind.ask, FrameKind.reply, (sum) => ({ payload: Uint8Array.of(sum, 0, 0, 0) }));
  expect(await asked).toBe(7);
});

/** How many entries of maps and arrays `run` walks over or copies. */
async function visitsOf(run: () => Promise<void>): Promise<number> {
  const { filter, some } = Array.prototype;
  const entries = Map.prototype[Symbol.iterator];
  let visits = 0;
  const counted = (method: (...args: never[]) => unknown): unknown => new Proxy(method, {
    apply: (target, all: unknown[] | Map<unknown, unknown>, args) => {
      visits += all instanceof Map ? all.size : all.length;
      return Reflect.apply(target, all, args);
    },
  });
  Object.assign(Map.prototype, { [Symbol.iterator]: counted(entries) });
  Object.assign(Array.prototype, { filter: counted(filter), some: counted(some) });
  try {
    await run();
  } finally {
    Object.assign(Map.prototype, { [Symbol.iterator]: entries });
    Object.assign(Array.prototype, { filter, some });
  }
  return visits;
}

const MANY = 500;

test.each([
  ['nobody has', FrameKind.missing], ['one actor has', FrameKind.found],
])('many lookups of a name that %s cost no more each than few', async (_, kind) => {
  const { link, system } = near();
  const refs = Array.from({ length: MANY }, () => system.actorOn('far', 'total', Total));
  await system.settle();
  const asked = link.sent.filter((frame) => frame.kind === FrameKind.find);
  const detail = kind === FrameKind.missing ? reasonNumber('noActor') : 0;
  const visits = await visitsOf(async () => {
    for (const { number } of asked) link.receive(kind, { ...far(7), number, detail });
    link.receive(FrameKind.end, { ...far(7), detail: reasonNumber('normal') });
    await system.settle();
  });
  expect([asked.length, refs.filter(({ alive }) => alive).length]).toEqual([MANY, 0]);
  expect(visits).toBeLessThan(20 * MANY);
});
