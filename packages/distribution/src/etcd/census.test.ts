/** Nodes of `etcd()` on a simulated etcd, whose watches lose a deletion. */
import { seededRandom } from '@ganglion/runtime';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import { afterEach, expect, it, vi } from 'vitest';
import { KeySpace } from '../testing/etcd/key-space.js';
import { SimulatedEtcd } from '../testing/etcd/simulated-etcd.js';
import { Census } from './census.js';
import { Feed } from './feed.js';
import type { Answer } from './gateway.js';
import { claimKey, GROUP } from './group-keys.js';
import { GroupView } from './group-view.js';
import { etcdDefaults } from './options.js';

const { leaseMs } = etcdDefaults;

afterEach(() => void vi.restoreAllMocks());

/** `a` has a lease, for which `b` waits. */
async function started() {
  const time = virtualTime();
  const { clock, timers } = time;
  const random = seededRandom(1);
  const network = new SimulatedNetwork({ timers, random });
  const etcd = new SimulatedEtcd(time, random, network);
  const connect = (id: string) => etcd.connect({ id, cluster: 'c', founders: ['a', 'b'] },
    new SimulatedHost({ name: id, clock, timers, random, network }).start());
  const connecting = Promise.all([connect('a'), connect('b')]);
  await time.run(2_000);
  const [a, b] = await connecting;
  const held = a.lease('one');
  await time.run(500);
  const isGranted = vi.fn<() => void>();
  void b.lease('one').then(isGranted);
  await time.run(500);
  /** Time passes, in which `a` proposes ten times a second or never. */
  const pass = async (ms: number, isBusy: boolean): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      if (isBusy) void a.propose(new Uint8Array(1));
      await time.run(100);
    }
  };
  return { a, lease: await held, isGranted, pass };
}

it.each([true, false])('CENSUS-1: a missed release is found, with commands: %s', async (isBusy) => {
  const { lease, isGranted, pass } = await started();
  const { events } = KeySpace.prototype;
  vi.spyOn(KeySpace.prototype, 'events').mockImplementation(function (this: KeySpace, ...asked) {
    return events.apply(this, asked).filter(({ type }) => type !== 'DELETE');
  });
  void lease.release();
  await pass(1_000, isBusy);
  expect(isGranted).not.toHaveBeenCalled();
  await pass(2 * leaseMs, isBusy);
  expect(isGranted).toHaveBeenCalledOnce();
});

it('CENSUS-1: claims that come and go have nothing read again', async () => {
  const { a, pass } = await started();
  const load = vi.spyOn(Feed.prototype, 'load');
  for (let n = 0; n < 300; n += 1) {
    void a.lease(`${n}`).then((lease) => lease.release());
    await pass(100, n % 2 === 0);
  }
  await pass(3 * leaseMs, false);
  expect(load).not.toHaveBeenCalled();
});

const change = (key: string, revision: number, value?: object) =>
  ({ key, revision, session: '1', value: value && Buffer.from(JSON.stringify(value)) });

/** An etcd at revision 3, without claims. */
const call = async <Body>(): Promise<Answer<Body>> =>
  ({ kind: 'done', body: { header: { revision: '3' } } as Body });

it('CENSUS-1: a view that lags is judged later, and by the claims that were counted', async () => {
  const time = virtualTime();
  const { clock } = time;
  const view = new GroupView('/g', { retainedMax: 1, retainedBytesMax: 1 });
  const claim = (epoch: number, revision: number): void => view.apply([
    change(claimKey(epoch), revision, { name: 'one', member: 'a' }),
    change(GROUP, revision, { ganglion: 1, commands: 0, claims: epoch }),
  ]);
  const census = new Census({ prefix: '/g', gateway: { call }, view, clock, pauseMs: 0 });
  claim(1, 2);
  census.hasMissed(false);
  await time.run(1);
  const whileLagging = census.hasMissed(false);
  view.apply([change(claimKey(1), 3)]);
  claim(2, 4);
  expect([whileLagging, census.hasMissed(false)]).toEqual([false, false]);
});
