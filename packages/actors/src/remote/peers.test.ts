import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test, vi } from 'vitest';
import type { ClusterSeat } from '../contract/cluster.js';
import { FAR, near } from '../fixtures/near-node.js';
import { FrameKind } from './frame.js';
import { KEPT } from './ended-stand-ins.js';
import { Peer } from './peer.js';
import type { StandIn } from './peer.js';
import { GONE_MAX, GONE_WHOLE_MS, Peers } from './peers.js';

const { timers } = virtualTime();

test('of the nodes that are gone the last are remembered, however many ids come and go', () => {
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, timers, () => undefined);
  const pass = (id: string, number: number): void =>
    peers.leave(peers.meet({ id, number, state: 'alive' }) as Peer, 0);
  pass('again', 2);
  pass('once', 3);
  pass('again', 4);
  for (let n = 1; n < GONE_MAX; n++) pass(`pod ${n}`, 4 + n);
  expect([3, 4, 5].map((number) => peers.isGone(number))).toEqual([false, true, true]);
});

test('a frame is not taken for one to another id that has had its number', () => {
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, timers, () => undefined);
  peers.leave(peers.meet({ id: 'b', number: 2, state: 'alive' }) as Peer, 0);
  const ids = ['b', 'c'].map((id) => peers.addressee(id, { low: 7, high: 2 << 16 })?.id);
  expect(ids).toEqual(['b', undefined]);
});

test('frames for nodes in turn travel as one for each', () => {
  const sent: string[] = [];
  const send: ClusterSeat['send'] = (to) => void sent.push(to);
  const peers = new Peers({ id: 'a', number: 1, send } as ClusterSeat, timers, () => undefined);
  const others = ['b', 'c'].map((id, at) => peers.meet({ id, number: 2 + at, state: 'alive' }));
  for (let number = 0; number < 100; number++) others[number % 2]?.send(FrameKind.tell, { number });
  expect([peers.isPacking, sent]).toEqual([true, []]);
  peers.flush();
  expect([peers.isPacking, sent]).toEqual([false, ['b', 'c']]);
});

test('nodes share packs when there have been many', () => {
  const sent: string[] = [];
  const send: ClusterSeat['send'] = (to) => void sent.push(to);
  const peers = new Peers({ id: 'a', number: 1, send } as ClusterSeat, timers, () => undefined);
  for (let n = 0; n <= 64; n++)
    peers.meet({ id: `${n}`, number: 2 + n, state: 'alive' })?.send(FrameKind.tell, {});
  expect(sent).toEqual(['0']);
});

test('of a node that is long gone the stand-ins are forgotten, and not that it is gone', () => {
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, timers, () => undefined);
  const kept = [0, GONE_WHOLE_MS - 1, GONE_WHOLE_MS].map((nowMs, n) => {
    const peer = peers.meet({ id: `pod ${n}`, number: 2 + n, state: 'alive' }) as Peer;
    peer.remember(7, {} as StandIn);
    peers.leave(peer, nowMs);
    return peers.addressee('pod 0', { low: 7, high: 2 << 16 })?.ended.size;
  });
  expect([kept, peers.isGone(2)]).toEqual([[1, 1, 0], true]);
});

test('each node is forgotten so once, by the clock of the system', async () => {
  const { link, system } = near();
  const forgetting = vi.spyOn(Peer.prototype, 'blank');
  for (let n = 1; n <= 3; n++) {
    for (const state of ['alive', 'gone'] as const)
      link.handler?.changed({ id: `pod ${n}`, number: FAR + n, state });
    await system.time.run(GONE_WHOLE_MS);
  }
  const times = forgetting.mock.calls.length;
  forgetting.mockRestore();
  expect(times).toBe(2);
});

test('of all stand-ins that end with a node the last are kept when one goes 5 s later', () => {
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, timers, () => undefined);
  const all = [...'bcd'].map((id, n) => peers.meet({ id, number: 2 + n, state: 'alive' }) as Peer);
  for (const [n, peer] of all.entries()) {
    peer.state = 'gone';
    peers.leave(peer, [0, 1, KEPT.ms][n]);
    for (let key = 0; key < 2_000; key++) peer.remember(key, {} as StandIn);
  }
  expect(all.map(({ ended }) => ended.size)).toEqual([1_024, 2_000, 2_000]);
});
