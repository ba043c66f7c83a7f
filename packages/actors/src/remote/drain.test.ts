import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import type { ClusterSeat } from '../contract/cluster.js';
import { drain } from './drain.js';
import { Peers } from './peers.js';

test('DRAIN-2: a stop ends the wait for a suspect node', async () => {
  const time = virtualTime();
  const { clock, timers } = time;
  const peers = new Peers({ id: 'a', number: 1 } as ClusterSeat, () => undefined);
  peers.meet({ id: 'b', number: 2, state: 'suspect' });
  const stopMs = clock.monotonicMs() + 1_000;
  const isStopping = (): boolean => clock.monotonicMs() >= stopMs;
  const ended = drain({ clock, timers, askTimeoutMs: 5_000 }, peers, () => true, isStopping)
    .then(() => clock.monotonicMs());
  await time.run(6_000);
  expect(await ended).toBe(stopMs);
});
