/** Nodes that start again, and what they refuse or say then. */
import { memoryStorage } from '@ganglion/runtime';
import { expect, it, vi } from 'vitest';
import type { Committed, ConsensusStatus, MemberChange } from '../contract.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { swimPresets } from '../membership/options.js';
import { single } from '../single/single.js';
import type { Cluster } from './cluster.js';
import { ConsensusFacade } from './consensus-facade.js';
import { seeds } from './discovery.js';
import type { ClusterOptions } from './options.js';

vi.setConfig({ testTimeout: 30_000 });

/** A cluster that a has founded, with these options, and in which all vote. */
async function started(ids: readonly string[], ofFounder: Partial<ClusterOptions> = {}) {
  const machines = new ClusterMachines();
  const nodes: Cluster[] = [];
  for (const id of ids) {
    const options = id === 'a' ? { ...ofFounder, bootstrap: true } : {};
    nodes.push(await machines.pass(machines.join(id, options)));
  }
  await machines.time.run(5_000);
  for (const { consensus } of nodes) expect(consensus.members()).toHaveLength(ids.length);
  const crashAll = async (): Promise<void> => {
    for (const id of ids) await machines.crash(id);
  };
  return { machines, nodes, crashAll };
}

const alone: Partial<ClusterOptions> = { consensus: async ({ id }) => single({ id }) };

it('LOG-FLOOR-1: a founder whose log was cut does not found its cluster anew', async () => {
  const storage = memoryStorage();
  const { machines, nodes, crashAll } = await started(['a', 'b', 'c'], { storage });
  await machines.pass(Promise.all(nodes.map((node) => node.stop())));
  await crashAll();
  const log = await storage.openLog('raft/log-0');
  await log.truncate(1);
  await log.close();
  await expect(machines.pass(machines.join('a', { storage }))).rejects.toMatchObject({
    code: 'DISTRIBUTION_LOG_CORRUPT',
    message: expect.stringMatching(
      /^in the storage memory, raft\/log-0 has 1 of the \d+ records that were/) as string,
  });
});

it('a flipped bit in the registry is named', async () => {
  const storage = memoryStorage();
  const { machines, nodes: [a], crashAll } = await started(['a'], { storage });
  await machines.pass(a.stop());
  await crashAll();
  const file = await storage.read('cluster/registry') ?? new Uint8Array();
  const index = Buffer.from(file).indexOf('index') + 'index'.length;
  await storage.replace('cluster/registry', file.with(index, file[index] ^ 64));
  await expect(machines.pass(machines.join('a', { storage })))
    .rejects.toThrow('cluster/registry in the storage memory is not what a node writes');
});

it('CLUSTER-C1: a member does not start with another kind of consensus', async () => {
  const { machines, crashAll } = await started(['a', 'b']);
  await crashAll();
  await expect(machines.pass(machines.join('a', alone))).rejects.toMatchObject({
    code: 'DISTRIBUTION_OPTION_INVALID',
    message: 'the nodes of this cluster decide by Raft, and this one was given another consensus',
  });
});

it.each([null, false])('CLUSTER-C1: nor with the consensus %s', async (consensus) => {
  const { machines, crashAll } = await started(['a'], alone);
  await crashAll();
  await expect(machines.pass(machines.join('a', { consensus: consensus as never })))
    .rejects.toThrow('consensus must be a function');
});

it('CLUSTER-C1: nor is a node ready whose consensus has no group', async () => {
  const machines = new ClusterMachines({ joinMs: 4_000 });
  const log = single({ id: 'a' });
  const founding = { bootstrap: true, consensus: async () => new ConsensusFacade(log) };
  await machines.pass(machines.join('a', founding));
  const empty = new ConsensusFacade(log);
  vi.spyOn(empty, 'members').mockReturnValue([]);
  const joined = machines.join('b', { consensus: async () => empty });
  await expect(machines.pass(joined.then(({ id }) => id)))
    .rejects.toThrow('after 4000 ms the consensus of b has no group of the cluster shop');
});

it('a consensus that stops while it has no group ends the wait at once', async () => {
  const machines = new ClusterMachines();
  const log = single({ id: 'a' });
  const founding = { bootstrap: true, consensus: async () => new ConsensusFacade(log) };
  const a = await machines.pass(machines.join('a', founding));
  const empty = new ConsensusFacade(log);
  vi.spyOn(empty, 'members').mockReturnValue([]);
  machines.time.timers.after(2_000, () => void empty.stop());
  const joined = machines.join('b', { consensus: async () => empty });
  await expect(machines.pass(joined.then(({ id }) => id)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  await machines.pass(a.stop());
  await machines.time.run(5_000);
  expect(machines.time.pending).toBe(0);
});

it('a node is not ready whose consensus fails to take it in', async () => {
  const machines = new ClusterMachines();
  const log = single({ id: 'a' });
  const consensus = async (): Promise<ConsensusFacade> => new ConsensusFacade(log);
  await machines.pass(machines.join('a', { bootstrap: true, consensus }));
  vi.spyOn(log, 'changeMembers').mockRejectedValue(new Error('as told'));
  await expect(machines.pass(machines.join('b', { consensus }).then(({ id }) => id)))
    .rejects.toThrow('as told');
});

/** A cluster whose consensus is as etcd: a node leads or follows only once it was added. */
async function withGrowingGroup(addMs: number, options: Partial<ClusterOptions>) {
  const log = single({ id: 'a' });
  const members = new Set(['a']);
  class Growing extends ConsensusFacade {
    readonly #id: string;

    constructor(id: string) {
      super(log);
      this.#id = id;
    }

    override members(): readonly string[] {
      return [...members];
    }

    override status(): ConsensusStatus {
      const role = this.#id === 'a' ? 'leader' : 'follower';
      return { ...super.status(), role, leader: members.has(this.#id) ? 'a' : undefined };
    }

    override async changeMembers(change: MemberChange): Promise<void> {
      const { timers } = machines.time;
      while (!members.has(this.#id)) await timers.sleep(10);
      await timers.sleep(addMs);
      if ('add' in change) members.add(change.add);
    }
  }
  const machines: ClusterMachines =
    new ClusterMachines({ ...options, consensus: async ({ id }) => new Growing(id) });
  await machines.pass(machines.join('a', { bootstrap: true }));
  return machines;
}

it('a node is in a group from outside when it is ready, also after quorumMs', async () => {
  const machines = await withGrowingGroup(3_000, { quorumMs: 1_000 });
  const joined = machines.join('b').then((b) => b.consensus.members());
  expect(await machines.pass(joined)).toEqual(['a', 'b']);
});

it('one that is not taken in within joinMs says so', async () => {
  const machines = await withGrowingGroup(9_000, { joinMs: 4_000 });
  await expect(machines.pass(machines.join('b').then(({ id }) => id)))
    .rejects.toThrow('after 4000 ms no leader of the cluster shop has taken b into its group');
});

it('a node tells once that it was let in: as a founder, as a new one, and again', async () => {
  const onAdmitted = vi.fn<(address: string) => void>();
  const machines = new ClusterMachines({ onAdmitted });
  await machines.pass(machines.join('a', { bootstrap: true }));
  await machines.pass((await machines.pass(machines.join('b'))).leave());
  await machines.pass(machines.join('b'));
  expect(onAdmitted.mock.calls).toEqual([['a'], ['b'], ['b']]);
});

it('many that join at once do not wait for a tick each', async () => {
  const timings = { ...swimPresets.local, gossipIntervalMs: 500 };
  const machines = await withGrowingGroup(1, { timings, joinMs: 4_000 });
  const ids = Array.from({ length: 12 }, (_, n) => `n${n}`);
  const joined = ids.map((id) => machines.join(id).then(({ node }) => node));
  expect(await machines.pass(Promise.all(joined))).toEqual(ids);
});

it('CLUSTER-C1: a founder that has lost its registry founds no group again', async () => {
  const storage = memoryStorage();
  const { machines, nodes: [a], crashAll } = await started(['a'], { ...alone, storage });
  const told: (readonly string[])[] = [];
  await machines.pass(a.stop());
  await crashAll();
  await storage.remove('cluster/registry');
  await machines.pass(machines.join('a', {
    storage,
    consensus: async ({ id, founders }) => {
      told.push(founders);
      return single({ id });
    },
  }));
  expect(told).toEqual([[]]);
});

it('CLUSTER-C1: a node with another kind of consensus does not join', async () => {
  const { machines } = await started(['a'], alone);
  await expect(machines.pass(machines.join('b'))).rejects.toMatchObject({
    code: 'DISTRIBUTION_JOIN_REFUSED',
    message: 'the nodes of this cluster were given a consensus, such as etcd, and this one none',
  });
});

it('CLUSTER-C3: parts that have met by themselves meet when discovery knows more', async () => {
  const { machines, crashAll } = await started(['a', 'b', 'c', 'd', 'e']);
  await crashAll();
  const knownMs = machines.time.clock.monotonicMs() + 3_000;
  const pairs = [['a', 'b'], ['c', 'd']];
  const nodes = await machines.pass(Promise.all(pairs.flatMap((pair) => pair.map((id) => {
    const find = async (): Promise<readonly string[]> =>
      machines.time.clock.monotonicMs() < knownMs ? pair : pairs.flat();
    return machines.join(id, { discovery: { name: 'a file', find } });
  }))));
  expect(nodes.map(({ start }) => start)).toEqual([2, 2, 2, 2]);
});

const sentence = (ms: number): unknown => expect.stringMatching(
  `^no other member of the cluster shop has answered within ${ms} ms; asked: the seeds b; ` +
  'it knew members at b, c; last: cannot connect to [bc];');

it('a member that nobody answers says whom it has asked, at once and in the end', async () => {
  const { machines, crashAll } = await started(['a', 'b', 'c']);
  await crashAll();
  const told: string[] = [];
  const onWaiting = (reason: string): void => void told.push(reason);
  const joined = machines.join('a', { discovery: seeds(['b']), joinMs: 7_000, onWaiting });
  await expect(machines.pass(joined))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM', message: sentence(7_000) });
  expect(told).toEqual([sentence(3_000), sentence(6_000)]);
});

it('a founder that comes back alone says why it founds nothing, and whom it needs', async () => {
  const { machines, nodes } = await started(['a', 'b', 'c']);
  for (const node of nodes) await machines.pass(node.leave());
  const options = { bootstrap: true, discovery: seeds([]), joinMs: 4_000 };
  await expect(machines.pass(machines.join('a', options))).rejects.toMatchObject({
    code: 'DISTRIBUTION_NO_QUORUM',
    message: expect.stringMatching(
      '^no other member of the cluster shop has answered within 4000 ms; it has no seeds; ' +
      'it knew members at b, c; last: cannot connect to [bc]; the storage of a belongs to that ' +
      'cluster, so it founds none, and waits for the members that ran last$'),
  });
});

it('a node that waits in vain for the registry of another leaves no timer behind', async () => {
  const machines = new ClusterMachines();
  const consensus = single({ id: 'a', retainedMax: 1 });
  for (const command of [1, 2]) await consensus.propose(Uint8Array.of(command));
  const options = { bootstrap: true, joinMs: 4_000, consensus: async () => consensus };
  await expect(machines.pass(machines.join('a', options))).rejects.toMatchObject({
    code: 'DISTRIBUTION_NO_QUORUM',
  });
  await machines.time.run(5_000);
  expect(machines.time.pending).toBe(0);
});

it('joinMs ends the wait for a consensus, and one that comes later is stopped', async () => {
  const machines = new ClusterMachines();
  const late = single({ id: 'a' });
  const stop = vi.spyOn(late, 'stop');
  const consensus = () => machines.time.timers.sleep(6_000).then(() => late);
  const joined = machines.join('a', { bootstrap: true, joinMs: 4_000, consensus });
  await expect(machines.pass(joined.then(({ id }) => id))).rejects.toMatchObject({
    code: 'DISTRIBUTION_NO_QUORUM',
    message: 'the consensus of the cluster shop was not made within 4000 ms',
  });
  expect(stop).not.toHaveBeenCalled();
  await machines.time.run(5_000);
  expect([stop.mock.calls.length, machines.time.pending]).toEqual([1, 0]);
});

it('a start that fell silent before the next leader had read of its join is removed', async () => {
  const machines = new ClusterMachines();
  const log = single({ id: 'a' });
  let held: (() => void)[] | undefined;
  class Lagging extends ConsensusFacade {
    override async *committed(from: number): AsyncGenerator<Committed, void> {
      for await (const each of super.committed(from)) {
        if (held !== undefined) await new Promise<void>((resolve) => held?.push(resolve));
        yield each;
      }
    }

    override status(): ConsensusStatus {
      const status = super.status();
      return held === undefined ? status : { ...status, role: 'follower', leader: undefined };
    }
  }
  const founding = { bootstrap: true, consensus: async () => new Lagging(log) };
  const a = await machines.pass(machines.join('a', founding));
  const joining = { consensus: async () => new ConsensusFacade(log) };
  await machines.pass((await machines.pass(machines.join('b', joining))).stop());
  await machines.crash('b');
  const resumes: (() => void)[] = (held = []);
  const b = await machines.pass(machines.join('b', joining));
  await machines.time.run(2_000);
  await machines.pass(b.stop());
  await machines.time.run(30_000);
  held = undefined;
  for (const resume of resumes) resume();
  await machines.time.run(90_000);
  expect(a.nodes().map(({ id, start, state }) => [id, start, state])).toEqual([['a', 1, 'alive']]);
});

it.each([
  [false, 'DISTRIBUTION_CLUSTER_DIFFERS'], [true, 'DISTRIBUTION_NO_QUORUM'],
])('a member whose hello is refused says why, unless that is past: %s', async (isPast, code) => {
  const { machines, crashAll } = await started(['a', 'b', 'c']);
  await crashAll();
  machines.replace('b');
  await machines.pass(machines.join('b', { cluster: 'farm', bootstrap: true }));
  const joined = machines.join('a', { joinMs: 20_000 });
  await machines.time.run(5_000);
  if (isPast) await machines.crash('b');
  await expect(machines.pass(joined)).rejects.toMatchObject({ code });
});

it('a new disk leaves the leases of its id to a node that is cut off, until they end', async () => {
  const { machines, nodes: [a, , c] } = await started(['a', 'b', 'c']);
  const lease = await machines.pass(c.consensus.lease('trainer'));
  const wasHeld = a.consensus.lease('trainer').then(() => lease.isHeld());
  for (const other of ['a', 'b', 'z']) {
    machines.network.cut('c', other);
    machines.network.cut(other, 'c');
  }
  await machines.until(() => a.nodes().length === 2);
  const anew = await machines.pass(machines.join('c', { reuseId: true }, 'z'));
  await machines.pass(anew.consensus.propose(Uint8Array.of(1)));
  expect(await machines.pass(wasHeld)).toBe(false);
});

it('CARETAKER-1: nobody is removed when a partition of all from all heals', async () => {
  const ids = ['a', 'b', 'c', 'd', 'e'];
  const { machines } = await started(ids);
  for (let round = 0; round < 6; round += 1) {
    for (const from of ids) for (const to of ids) if (from !== to) machines.network.cut(from, to);
    await machines.time.run(20_000 + 130 * round);
    machines.network.heal();
    await machines.time.run(10_000);
  }
  expect(machines.events.filter(({ kind }) => kind === 'removed')).toEqual([]);
});

it('members that are too few say whom they last failed to reach', async () => {
  const { machines, crashAll } = await started(['a', 'b', 'c', 'd', 'e']);
  await crashAll();
  const both = Promise.all(['a', 'b'].map((id) => machines.join(id, { joinMs: 7_000 })
    .then(() => 'ready', String)));
  for (const reason of await machines.pass(both)) expect(reason).toMatch(/no leader .*; last: /);
});
