import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import type { Consensus } from '../contract.js';
import { single } from '../single/single.js';
import { boundByQuorum } from './quorum-bound.js';

it('QUORUM-BOUND-1: a read that waits behind calls which are answered rejects none', async () => {
  const { clock, timers, run } = virtualTime();
  const slow: Partial<Consensus> = {
    status: () => ({ role: 'follower', leader: 'a', committedIndex: 0 }),
    read: () => timers.sleep(5_000),
    propose: ([index]) => timers.sleep(500 * index).then(() => index),
  };
  const bound = boundByQuorum(slow as Consensus, { clock, timers, quorumMs: 1_000 });
  const indices = [1, 2, 3, 4, 5, 6, 7, 8];
  const outcomes = Promise.allSettled(indices.map((index) => bound.propose(Uint8Array.of(index))));
  await run(6_000);
  expect(await outcomes).toMatchObject(indices.map((value) => ({ value })));
});

it('CONSENSUS-5: a release that a stop overtakes resolves', async () => {
  const bound = boundByQuorum(single({ id: 'a' }), { ...virtualTime(), quorumMs: 1_000 });
  const lease = await bound.lease('trainer');
  const [outcome] = await Promise.allSettled([lease.release(), bound.stop()]);
  expect(outcome.status).toBe('fulfilled');
});
