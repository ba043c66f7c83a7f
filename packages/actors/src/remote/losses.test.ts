/** A node is gone, to whose actors this one has more references than a step ends. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { textOf } from '../errors.js';
import { Till } from '../fixtures/keyed.js';
import { FAR, far, near, settled, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { ref, reply, value } from '../kinds.js';
import { encodeUtf8 } from '../utf8.js';
import { encodeFrame, epochFields, FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { ENDS_MAX, Losses } from './losses.js';
import type { Peer, StandIn } from './peer.js';
import { shardOf } from './shard-map.js';
import type { StandIns } from './stand-ins.js';

const COUNT = 3 * ENDS_MAX;
const THIRD = 3;

const Watcher = actor(import.meta.url, 'Watcher', {
  init: () => [] as string[],
  messages: { watch: { whom: ref() }, link: { whom: ref() }, seen: reply(value<string[]>()) },
  receive: {
    watch: (self, { whom }) => void self.monitor(whom),
    link: (self, { whom }) => self.link(whom),
    seen: (self, message) => message.reply(self.state),
  },
  down: (self, { reason }) => void self.state.push(reason),
  exited: (self, { reason }) => void self.state.push(`exited ${reason}`),
});

interface Scene extends Near {
  readonly all: readonly ActorRef<typeof Total>[];
  /** Its turn comes last. */
  readonly last: ActorRef<typeof Total>;
}

async function scene(): Promise<Scene> {
  const here = near({ behaviours: [Total, Watcher, Till], maxActors: 2 * COUNT });
  const all = Array.from({ length: COUNT }, () => here.system.spawnOn('far', Total));
  await here.system.settle();
  for (const { kind, number } of here.link.sent.splice(0))
    if (kind === FrameKind.spawn) here.link.receive(FrameKind.found, { ...far(number), number });
  await here.system.settle();
  return { ...here, all, last: all[COUNT - 1] };
}

function lose({ link }: Near): void {
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
}

function stepControl({ system }: Near): void {
  system.ends.find((end) => end.hasWork && !system.workers.some((one) => one === end))?.step();
}

const living = ({ all }: Scene): number => all.filter(({ alive }) => alive).length;

test('LOSS-1: each step ends a part of them, the oldest first', async () => {
  const here = await scene();
  lose(here);
  const left = [living(here)];
  expect(here.all.findIndex(({ alive }) => alive)).toBe(ENDS_MAX);
  for (let step = 0; step < 2; step++) {
    stepControl(here);
    left.push(living(here));
  }
  expect(left).toEqual([2 * ENDS_MAX, ENDS_MAX, 0]);
});

test('LOSS-1: nothing for one that has yet to end reaches the next start of its node', async () => {
  const here = await scene();
  const { system, link, last } = here;
  const watcher = system.spawn(0, Watcher);
  lose(here);
  link.handler?.changed({ id: 'far', number: THIRD, state: 'alive' });
  link.sent.length = 0;
  last.tell.add({ by: 1 });
  const failure = last.ask.get().catch(textOf);
  watcher.tell.link({ whom: last });
  system.exit(last, 'killed');
  system.step(0);
  stepControl(here);
  expect(last.alive).toBe(true);
  expect(await settled(system, failure)).toContain('node far is gone');
  expect(await settled(system, watcher.ask.seen())).toEqual(['exited nodeLost']);
  expect(link.sent).toEqual([]);
});

test('LOSS-1: the few references to another node do not wait for them', async () => {
  const here = await scene();
  const { system, link } = here;
  link.handler?.changed({ id: 'third', number: THIRD, state: 'alive' });
  const other = system.spawnOn('third', Total);
  await system.settle();
  lose(here);
  link.handler?.changed({ id: 'third', number: THIRD, state: 'gone' });
  expect([other.alive, living(here)]).toEqual([false, 2 * ENDS_MAX]);
});

test('one that has ended before its turn does not take the next in its block along', () => {
  const peer = { id: 'far' } as Peer;
  const all = Array.from({ length: ENDS_MAX + 2 }, (_, index) => ({ index, peer }) as StandIn);
  const ended: number[] = [];
  const standIns: Pick<StandIns, 'ofPeer' | 'at'> = { ofPeer: () => all, at: (at) => all[at] };
  const losses = new Losses(standIns, ({ index }) => ended.push(index));
  losses.add(peer);
  all[ENDS_MAX] = { ...all[ENDS_MAX] };
  losses.step();
  expect(ended.slice(ENDS_MAX)).toEqual([ENDS_MAX + 1]);
});

test('LOSS-2: a key whose next actor is found first hears of one loss, and goes on', async () => {
  const here = await scene();
  const { system, link } = here;
  const shard = { detail: shardOf('key'), payload: encodeUtf8('tills') };
  const fromThird = (kind: number, fields: Partial<Frame>): void =>
    link.handler?.receive('third', encodeFrame(kind, fields), undefined);
  link.handler?.changed({ id: 'third', number: THIRD, state: 'alive' });
  link.receive(FrameKind.shard, { ...shard, ...epochFields(1) });
  const till = system.sharded('tills', Till).of('key');
  const watcher = system.spawn(0, Watcher);
  watcher.tell.watch({ whom: till });
  void till.ask.pay().catch(textOf);
  await system.settle();
  link.receive(FrameKind.found, { ...far(2 * COUNT), number: link.last(FrameKind.open).number });
  await system.settle();
  lose(here);
  void till.ask.pay().catch(textOf);
  fromThird(FrameKind.shard, { ...shard, ...epochFields(2) });
  await Promise.resolve();
  const { number } = link.last(FrameKind.open);
  fromThird(FrameKind.found, { low: 1, high: THIRD << 16, number });
  expect(living(here)).toBeGreaterThan(0);
  expect(await settled(system, watcher.ask.seen())).toEqual(['nodeLost']);
  expect([till.id.node, link.last(FrameKind.ask).high >>> 16]).toEqual([THIRD, THIRD]);
});
