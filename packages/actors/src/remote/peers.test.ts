import { expect, test } from 'vitest';
import type { ClusterSeat } from '../contract/cluster.js';
import type { Peer } from './peer.js';
import { GONE_MAX, Peers } from './peers.js';

test('of the nodes that are gone the last are remembered, however many ids come and go', () => {
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, () => undefined);
  const pass = (id: string, number: number): void =>
    peers.leave(peers.meet({ id, number, state: 'alive' }) as Peer);
  pass('again', 2);
  pass('once', 3);
  pass('again', 4);
  for (let n = 1; n < GONE_MAX; n++) pass(`pod ${n}`, 4 + n);
  expect([3, 4, 5].map((number) => peers.isGone(number))).toEqual([false, true, true]);
});
