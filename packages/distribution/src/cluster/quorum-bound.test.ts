import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import type { Consensus } from '../contract.js';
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
