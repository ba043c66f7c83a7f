import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it } from 'vitest';
import { HeldLeases } from './held-leases.js';

it('CLUSTER-C6: a lease is handed over when it is certain, and if somebody waits', () => {
  const held = new HeldLeases(virtualTime().clock, (ticket) => ticket === 1);
  held.grant(1, 7);
  held.grant(2, 8);
  expect(held.epochs).toEqual([]);
  held.extend(100);
  expect(held.epochs).toEqual([7]);
});

it('CLUSTER-C6: a later session makes no lease of an earlier one good', async () => {
  const { clock, run } = virtualTime();
  const held = new HeldLeases(clock, () => true);
  held.extend(100);
  held.grant(1, 7);
  const lease = held.lease('x', 7, async () => undefined);
  expect(lease.validForMs()).toBe(100);
  await run(100);
  held.grant(2, 8);
  held.clear();
  held.extend(900);
  expect([lease.isHeld(), held.epochs]).toEqual([false, []]);
});
