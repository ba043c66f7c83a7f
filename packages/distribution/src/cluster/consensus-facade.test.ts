import { getEventListeners } from 'node:events';
import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { Consensus, Lease } from '../contract.js';
import { DistributionError } from '../errors.js';
import { single } from '../single/single.js';
import { ConsensusFacade } from './consensus-facade.js';

it('a lease that comes too late is given back, and nobody minds if that fails', async () => {
  const grants: ((lease: Lease) => void)[] = [];
  const inner: Consensus = Object.assign(Object.create(single({ id: 'a' })) as Consensus, {
    lease: () => new Promise<Lease>((resolve) => grants.push(resolve)),
  });
  const facade = new ConsensusFacade(inner);
  const lease = facade.lease('trainer');
  const stopped = new DistributionError('DISTRIBUTION_STOPPED', 'the consensus was stopped');
  facade.endCalls(stopped);
  await expect(lease).rejects.toBe(stopped);
  const unhandled: unknown[] = [];
  const listener = (error: unknown): void => void unhandled.push(error);
  process.prependListener('unhandledRejection', listener);
  let releases = 0;
  const release = async (): Promise<void> => {
    releases += 1;
    throw stopped;
  };
  grants[0]?.({ name: 'trainer', epoch: 1, isHeld: () => true, validForMs: () => 1, release });
  await eventLoopTurn();
  process.off('unhandledRejection', listener);
  expect([releases, unhandled]).toEqual([1, []]);
});

it('a wait for a lease that is ended leaves the line, and its signal', async () => {
  const facade = new ConsensusFacade(single({ id: 'a', leaseWaitersMax: 1 }));
  const { signal } = new AbortController();
  const outage = new DistributionError('DISTRIBUTION_NO_QUORUM', 'there is no leader');
  await facade.lease('trainer', signal);
  for (let times = 0; times < 3; times += 1) {
    const standby = facade.lease('trainer', signal).catch((error: unknown) => error);
    await eventLoopTurn();
    facade.endCalls(outage);
    expect(await standby).toBe(outage);
  }
  expect(getEventListeners(signal, 'abort')).toEqual([]);
});

it('CONSENSUS-6: a signal that was aborted before gets no lease, but its reason', async () => {
  const facade = new ConsensusFacade(single({ id: 'a' }));
  await expect(facade.lease('trainer', AbortSignal.abort('enough'))).rejects.toBe('enough');
});
