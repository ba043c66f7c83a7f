import { getEventListeners } from 'node:events';
import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import type { Consensus, Lease, Topic } from '../contract.js';
import { DistributionError } from '../errors.js';
import { single } from '../single/single.js';
import { ConsensusFacade } from './consensus-facade.js';
import { topic } from './topic.js';

const FULL = 'DISTRIBUTION_LEASE_QUEUE_FULL';
const outage = new DistributionError('DISTRIBUTION_NO_QUORUM', 'there is no leader');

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

it('LEASE-CLAIMS-1: who asks again after each outage is in line once', async () => {
  const facade = new ConsensusFacade(single({ id: 'a', leaseWaitersMax: 1 }));
  const { signal } = new AbortController();
  const held = await facade.lease('trainer', signal);
  for (let times = 0; times < 3; times += 1) {
    const standby = facade.lease('trainer', signal).catch((error: unknown) => error);
    await eventLoopTurn();
    facade.endCalls(outage);
    expect(await standby).toBe(outage);
  }
  const last = facade.lease('trainer');
  expect(getEventListeners(signal, 'abort')).toEqual([]);
  await expect(facade.lease('trainer')).rejects.toHaveProperty('code', FULL);
  await held.release();
  await eventLoopTurn();
  expect((await last).isHeld()).toBe(true);
});

it('CONSENSUS-6: a signal that was aborted before gets no lease, but its reason', async () => {
  const facade = new ConsensusFacade(single({ id: 'a' }));
  await expect(facade.lease('trainer', AbortSignal.abort('enough'))).rejects.toBe('enough');
});

it.for([
  ['outage', 'grant'], ['outage', 'abort'], ['outage', 'stop'], ['abort'], ['stop'],
] as const)('LEASE-CLAIMS-1: nothing stays of a claim without a caller (%#)', async (events) => {
  const inner = single({ id: 'a', leaseWaitersMax: 1 });
  const facade = topic(inner, 't') as Topic & ConsensusFacade;
  const held = await inner.lease('t:trainer');
  const wait = new AbortController();
  void facade.lease('trainer', wait.signal).catch(() => undefined);
  const happen = {
    outage: () => facade.endCalls(outage),
    grant: () => held.release(),
    abort: () => wait.abort(),
    stop: () => facade.stop(),
  };
  for (const event of events) {
    await happen[event]();
    await eventLoopTurn();
  }
  expect(getEventListeners(wait.signal, 'abort')).toEqual([]);
  const next = (events.at(-1) === 'stop' ? topic(inner, 't') : facade).lease('trainer');
  await held.release();
  expect((await next).isHeld()).toBe(true);
});

it('CONSENSUS-6: what is no signal is refused, and spoils no name', async () => {
  const facade = new ConsensusFacade(single({ id: 'a' }));
  await expect(facade.lease('trainer', {} as never)).rejects.toThrow('signal is no AbortSignal');
  expect((await facade.lease('trainer')).isHeld()).toBe(true);
});

it('a reader that breaks off closes that of the other consensus', async () => {
  const inner = single({ id: 'a' });
  await inner.propose(new Uint8Array(1));
  const reader = inner.committed(1)[Symbol.asyncIterator]();
  const close = vi.spyOn(reader, 'return');
  const facade = new ConsensusFacade(inner, () => ({ [Symbol.asyncIterator]: () => reader }));
  for await (const { index } of facade.committed(1)) if (index === 1) break;
  expect(close).toHaveBeenCalledOnce();
});
