import { setImmediate as eventLoopTurn } from 'node:timers/promises';
import { virtualTime } from '@ganglion/runtime/testing';
import { expect, it, vi } from 'vitest';
import { DistributionError } from '../errors.js';
import { claimKey } from './group-keys.js';
import { GroupView } from './group-view.js';
import { Leases } from './leases.js';
import { Grant } from './session.js';
import type { Session } from './session.js';

/** The leases of node a. A claim is seen at once; it ends when the test says so. */
function scene(waitersMax = 9) {
  const time = virtualTime();
  const view = new GroupView('/g', { retainedMax: 9, retainedBytesMax: 99 });
  const grantOf = (id: string): Grant => {
    const grant = new Grant(id, time.clock);
    grant.extend(1_000);
    return grant;
  };
  const session = { grant: grantOf('first') };
  const write = (epoch: number, value: Buffer | undefined): void =>
    view.apply([{ key: claimKey(epoch), value, session: session.grant.id, revision: 1 }]);
  let epochs = 0;
  const claim = (name: string, member: string): number => {
    write(epochs += 1, Buffer.from(JSON.stringify({ name, member })));
    return epochs;
  };
  const leases = new Leases({
    waitersMax, view, session: session as Session, withdraw: () => undefined,
    submit: (request, settle) => settle(request.kind === 'claim' ? claim(request.name, 'a') : 0),
  });
  const look = (...ended: number[]): Promise<void> => {
    for (const epoch of ended) write(epoch, undefined);
    leases.check();
    return eventLoopTurn();
  };
  const loseSession = (): void => {
    session.grant.end();
    session.grant = grantOf('second');
  };
  return { time, view, session, leases, claim, look, loseSession };
}

it('CLUSTER-C6: a claim of a session that is over is not held, but made again', async () => {
  const { leases, look, loseSession } = scene();
  await leases.stand();
  const lease = leases.acquire('x', undefined);
  loseSession();
  await look();
  await look(2);
  expect([(await lease).epoch, (await lease).isHeld()]).toEqual([3, true]);
});

it('CLUSTER-C6: a lease is handed over only when its session is certain', async () => {
  const { time, session, leases, look } = scene();
  const held = vi.fn<() => void>();
  void leases.acquire('x', undefined).then(held);
  await time.run(1_000);
  await look();
  expect(held).not.toHaveBeenCalled();
  session.grant.extend(2_000);
  await look();
  expect(held).toHaveBeenCalledOnce();
});

it('a node does not lead by the claim of a session that is over', async () => {
  const { leases, look, loseSession } = scene();
  await leases.stand();
  await look();
  expect(leases.leader).toBe('a');
  loseSession();
  expect(leases.leader).toBeUndefined();
});

it('the limit on waiters keeps nobody from standing for leader', async () => {
  const { leases, claim, look } = scene(0);
  const first = claim('leader', 'b');
  await leases.stand();
  await look(first);
  expect(leases.leader).toBe('a');
});

it('CONSENSUS-6: an abort just after the grant takes nothing back', async () => {
  const { leases } = scene();
  const wait = new AbortController();
  const lease = leases.acquire('x', wait.signal);
  leases.check();
  wait.abort();
  expect((await lease).isHeld()).toBe(true);
});

it('a release that is under way ends with the node', async () => {
  const { leases } = scene();
  const lease = leases.acquire('x', undefined);
  leases.check();
  const released = (await lease).release();
  leases.end(new DistributionError('DISTRIBUTION_STOPPED', 'stopped'));
  await expect(released).resolves.toBeUndefined();
});

it('a change is no reason to look at claims that it does not concern', async () => {
  const { view, leases, look } = scene();
  const all = Array.from({ length: 200 }, (_, n) => leases.acquire(`${n >> 1}`, undefined));
  await look();
  await look();
  const looking = vi.spyOn(view, 'claim');
  await look(1);
  expect([(await all[1])?.isHeld(), looking.mock.calls]).toEqual([true, [[1], [2]]]);
});

it('a lease is lost whose claim is not among all keys', async () => {
  const { view, leases, look } = scene();
  const lease = leases.acquire('x', undefined);
  await look();
  view.load([], 2);
  await look();
  expect((await lease).isHeld()).toBe(false);
});

it('a release ends when its claim has', async () => {
  const { leases, look } = scene();
  const lease = leases.acquire('x', undefined);
  const released = vi.fn<() => void>();
  await look();
  void (await lease).release().then(released);
  await look();
  expect(released).not.toHaveBeenCalled();
  await look(1);
  expect(released).toHaveBeenCalledOnce();
});

it('CONSENSUS-6: who has given up does not count as waiting, before etcd knows', async () => {
  const { leases, claim, look } = scene(1);
  const holder = claim('lease x', 'b');
  const wait = new AbortController();
  const givenUp = leases.acquire('x', wait.signal);
  wait.abort('enough');
  await expect(givenUp).rejects.toBe('enough');
  const next = leases.acquire('x', undefined);
  await expect(leases.acquire('x', undefined)).rejects.toThrow('the limit is reached');
  await look(holder, holder + 1);
  expect((await next).isHeld()).toBe(true);
});
