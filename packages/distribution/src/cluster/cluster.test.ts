import { memoryStorage, seededRandom } from '@ganglion/runtime';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ClusterOperation, Consensus } from '../contract.js';
import { FailingStorage } from '../fixtures/failing-storage.js';
import { ClusterMachines, MEASURED } from '../fixtures/cluster-machines.js';
import { swimPresets } from '../membership/options.js';
import { MessageLinks } from '../message-links.js';
import { requiresConsensus } from '../operations.js';
import type { ClusterNode } from './cluster-node.js';
import type { Cluster } from './cluster.js';
import { Entrance } from './entrance.js';

// Minutes of virtual time take their seconds on a busy machine.
vi.setConfig({ testTimeout: 30_000 });

const ids = (cluster: Cluster): readonly string[] => cluster.nodes().map(({ id }) => id);

/** A cluster of these nodes, the first of which has founded it. */
async function started(names: readonly string[], machines = new ClusterMachines()) {
  const nodes: Cluster[] = [];
  for (const id of names) {
    nodes.push(await machines.pass(machines.join(id, { bootstrap: id === names[0] })));
  }
  const groupSize = Math.min(names.length, machines.votersMax);
  const areAllMet = (): boolean => nodes.every((node) =>
    node.nodes().length === names.length && node.consensus.members().length === groupSize);
  await machines.until(areAllMet);
  return { machines, nodes };
}

describe('CLUSTER-C1: a cluster is born once', () => {
  it('by the node that bootstraps; the others join it', async () => {
    const { nodes: [a, b, c] } = await started(['a', 'b', 'c']);
    expect(new Set([a?.id, b?.id, c?.id]).size).toBe(1);
    expect(a?.nodes()).toMatchObject([
      { id: 'a', number: 1 }, { id: 'b', number: 2 }, { id: 'c', number: 3 },
    ]);
    expect(c?.nodes().map(({ number }) => number)).toEqual([1, 2, 3]);
  });

  it('by one of the nodes that expect each other', async () => {
    const machines = new ClusterMachines({ bootstrap: { expect: 3 } });
    const nodes = await machines.pass(Promise.all(['c', 'a', 'b'].map((id) => machines.join(id))));
    expect(new Set(nodes.map(({ id }) => id)).size).toBe(1);
    expect(nodes.map(({ number }) => number).toSorted()).toEqual([1, 2, 3]);
  });

  it('a node that bootstraps again, with an empty disk, founds no second one', async () => {
    const { machines } = await started(['a', 'b', 'c']);
    await machines.crash('a');
    machines.replace('a');
    await expect(machines.pass(machines.join('a', { bootstrap: true }))).rejects.toMatchObject({
      code: 'DISTRIBUTION_JOIN_REFUSED',
      message: 'the id a belongs to a member with another disk: each node needs its own, and a ' +
        'new one if it has lost its disk',
    });
  });

  it('the join of a new disk stays out of the log, where a removal might overtake it', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    const before = a?.consensus.status().committedIndex;
    await machines.crash('b');
    machines.replace('b');
    await expect(machines.pass(machines.join('b'))).rejects.toThrow('another disk');
    expect(a?.consensus.status().committedIndex).toBe(before);
  });

  it('a node that is to reuse an id too early is told to wait for the removal', async () => {
    const { machines } = await started(['a', 'b', 'c']);
    await machines.crash('b');
    machines.replace('b');
    await expect(machines.pass(machines.join('b', { reuseId: true }))).rejects.toMatchObject({
      code: 'DISTRIBUTION_JOIN_REFUSED',
      message: 'the id b belongs to a member with another disk, which is not removed yet: if ' +
        'that has ended, start this node again when the others say that b is gone',
    });
  });

  it('a node with a new disk is taken in once the old one was removed, and has a say', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    await machines.crash('b');
    machines.replace('b');
    await machines.until(() => a?.nodes().length === 2);
    const b = await machines.pass(machines.join('b', { reuseId: true }));
    expect(b.number).toBe(4);
    expect(await machines.pass(b.consensus.propose(Uint8Array.of(1)))).toBeGreaterThan(4);
    await machines.pass(b.leave());
  });

  it('a node with a new disk stays when it is told late of the old one\'s starts', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    await machines.crash('b');
    machines.replace('b');
    await machines.until(() => a?.nodes().length === 2);
    const heard = vi.spyOn(Entrance.prototype, 'receive');
    const b = await machines.pass(machines.join('b', { reuseId: true })) as ClusterNode;
    const answers = heard.mock.calls.flat().filter(({ kind }) => kind === 'earlierStarts');
    heard.mockRestore();
    expect(answers).not.toEqual([]);
    for (const answer of answers) b.receive(answer);
    await machines.pass(b.consensus.read());
  });

  it('two nodes with one id: the second is refused', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b']);
    // It depends on which of them answers first.
    await expect(machines.pass(machines.join('b', {}, 'c'))).rejects.toThrow(
      /(: it has the id of this node, b,|^the id b belongs to .*:) (and )?each node needs its own/);
    expect(a?.nodes()).toMatchObject([{ id: 'a' }, { id: 'b', address: 'b', number: 2 }]);
  });

  it('a node of another name is refused', async () => {
    const { machines } = await started(['a']);
    await expect(machines.pass(machines.join('b', { cluster: 'farm' }))).rejects.toMatchObject({
      code: 'DISTRIBUTION_CLUSTER_DIFFERS',
      message: 'cannot connect to a: it belongs to the cluster shop, this node to farm',
    });
  });
});

describe('a node that finds nobody says so in time', () => {
  it.each([
    [{ joinMs: 5_000 }, 'no member of the cluster shop has answered within 5000 ms; ' +
      'asked: the seeds a, b, c'],
    [{ joinMs: 5_000, bootstrap: { expect: 3 } }, '1 of the 3 nodes that are to found the ' +
      'cluster shop have met within 5000 ms; asked: the seeds a, b, c'],
  ])('%j', async (options, message) => {
    const machines = new ClusterMachines(options);
    await expect(machines.pass(machines.join('a'))).rejects.toMatchObject({
      code: 'DISTRIBUTION_CLUSTER_UNREACHABLE',
      message: expect.stringMatching(`^${message}; last: .* [bc]\\b`) as string,
    });
  });
});

describe('CLUSTER-C3: a node that starts again', () => {
  it('without its log is refused: it would vote twice, or found its cluster anew', async () => {
    const machines = new ClusterMachines();
    const options = { bootstrap: true, storage: memoryStorage() };
    await machines.pass((await machines.pass(machines.join('a', options))).stop());
    await machines.crash('a');
    await options.storage.remove('raft/log-0');
    await expect(machines.pass(machines.join('a', options))).rejects.toMatchObject({
      code: 'DISTRIBUTION_NODE_CORRUPT',
      message: 'the storage memory is that of a member and has no raft/log-*: join with an ' +
        'empty storage and a new id; a backup has forgotten too',
    });
  });

  it('with the log of its namesake in another cluster is refused', async () => {
    const machines = new ClusterMachines();
    const [own, other] = [memoryStorage(), memoryStorage()];
    for (const storage of [other, own]) {
      const joined = machines.join('a', { bootstrap: true, storage });
      await machines.pass((await machines.pass(joined)).stop());
      await machines.crash('a');
    }
    await own.replace('raft/id', await other.read('raft/id') ?? new Uint8Array());
    await expect(machines.pass(machines.join('a', { storage: own })))
      .rejects.toThrow('the log in the storage memory is that of the group');
  });

  it.each(['raft/', 'cluster/registry'])('with only %s left joins no cluster', async (kept) => {
    const machines = new ClusterMachines();
    const options = { bootstrap: true, storage: memoryStorage() };
    await machines.pass((await machines.pass(machines.join('a', options))).stop());
    await machines.crash('a');
    for (const file of await options.storage.list(''))
      if (!file.startsWith(kept)) await options.storage.remove(file);
    await machines.pass(machines.join('b', { bootstrap: true }));
    await expect(machines.pass(machines.join('a', options).then(({ id }) => id)))
      .rejects.toMatchObject({
        code: 'DISTRIBUTION_NODE_CORRUPT',
        message: 'the storage memory is that of a member and does not say of which cluster: ' +
          'restore its cluster/node.json, or join with an empty one and a new id',
      });
  });

  it('is the same member under another number', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    await machines.crash('b');
    machines.events.length = 0;
    const b = await machines.pass(machines.join('b'));
    expect(b.number).toBe(4);
    await machines.until(() => a?.nodes()[1]?.number === 4 && a.nodes()[1]?.state === 'alive');
    const seen = machines.events.filter(({ id, seenBy }) => id === 'b' && seenBy === 'a');
    expect(seen.filter(({ kind }) => kind !== 'suspect').map(({ kind, number }) => [kind, number]))
      .toEqual([['removed', 2], ['alive', 4]]);
  });

  it('and all others too, on new addresses, find each other again', async () => {
    const { machines, nodes: [before] } = await started(['a', 'b', 'c']);
    for (const id of ['a', 'b', 'c']) await machines.crash(id);
    const found = { name: 'new addresses', find: async () => ['a2', 'b2', 'c2'] };
    const nodes = await machines.pass(Promise.all(['a', 'b', 'c'].map((id) =>
      machines.join(id, { address: `${id}2`, discovery: found }))));
    expect(nodes.map(({ id }) => id)).toEqual([before?.id, before?.id, before?.id]);
    await machines.until(() => nodes.every((node) => ids(node).join('') === 'abc'));
    expect(nodes[0]?.nodes().map(({ address }) => address)).toEqual(['a2', 'b2', 'c2']);
    expect(nodes.map(({ number }) => number).toSorted()).toEqual([4, 5, 6]);
  });
});

describe('CLUSTER-C5: a member that is silent', () => {
  it('is suspect, and then removed by a decision that all learn', async () => {
    const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
    await machines.crash('c');
    machines.events.length = 0;
    await machines.until(() => ids(a as Cluster).length === 2 && ids(b as Cluster).length === 2);
    for (const observer of ['a', 'b']) {
      expect(machines.events.filter(({ seenBy }) => seenBy === observer)).toMatchObject([
        { kind: 'suspect', id: 'c', number: 3 }, { kind: 'removed', id: 'c', number: 3 },
      ]);
    }
    await machines.until(() => a?.consensus.members().length === 2);
  });

  it('stays a member while no majority can decide, and what needs one fails in time', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    await machines.crash('b');
    await machines.crash('c');
    const sinceMs = machines.time.clock.monotonicMs();
    await expect(machines.pass(a?.leave() ?? Promise.resolve())).rejects.toMatchObject({
      code: 'DISTRIBUTION_NO_QUORUM',
    });
    expect(machines.time.clock.monotonicMs() - sinceMs).toBeLessThan(15_000);
    await machines.time.run(120_000);
    expect(a?.nodes().map(({ id, state }) => [id, state])).toEqual([
      ['a', 'alive'], ['b', 'suspect'], ['c', 'suspect'],
    ]);
    const b = await machines.pass(machines.join('b'));
    expect(b.id).toBe(a?.id);
  });

  it('keeps nobody waiting for the release of a lease while no majority can decide', async () => {
    const { machines, nodes } = await started(['a', 'b', 'c']);
    const [a] = nodes as [Cluster];
    const lease = await machines.pass(a.consensus.lease('desk'));
    await machines.crash('b');
    await machines.crash('c');
    const released = lease.release();
    expect(lease.isHeld()).toBe(false);
    await expect(machines.pass(released, 15_000)).rejects.toMatchObject({
      code: 'DISTRIBUTION_NO_QUORUM',
    });
    await machines.pass(a.stop());
    await lease.release();
  });

  it('stops once it hears that it was removed while it was cut off', async () => {
    const { machines, nodes: [a, , c] } = await started(['a', 'b', 'c']);
    for (const other of ['a', 'b']) {
      machines.network.cut('c', other);
      machines.network.cut(other, 'c');
    }
    await machines.until(() => ids(a as Cluster).length === 2);
    machines.network.heal();
    const isTold = (): boolean => machines.events.some(({ kind, id, seenBy }) =>
      kind === 'removed' && id === 'c' && seenBy === 'c');
    await machines.until(isTold);
    expect(await machines.pass(c?.ended ?? Promise.resolve())).toMatchObject({
      code: 'DISTRIBUTION_STOPPED',
      message: 'the cluster shop has removed c: start it again to join anew',
    });
    const again = await machines.pass(machines.join('c'));
    expect(again.number).toBe(4);
  });

  it('hears that it was removed from others who have all moved meanwhile', async () => {
    let addresses = ['a', 'b', 'c'];
    const discovery = { name: 'where they are', find: async () => addresses };
    const those = new ClusterMachines({ discovery });
    const { machines, nodes: [a, , c] } = await started(['a', 'b', 'c'], those);
    for (const other of ['a', 'b']) {
      machines.network.cut('c', other);
      machines.network.cut(other, 'c');
    }
    await machines.until(() => ids(a as Cluster).length === 2);
    for (const id of ['a', 'b']) await machines.crash(id);
    addresses = ['a2', 'b2', 'c'];
    await machines.pass(Promise.all(['a', 'b'].map((id) =>
      machines.join(id, { address: `${id}2` }))));
    machines.network.heal();
    expect(await machines.pass(c?.ended ?? Promise.resolve())).toMatchObject({
      message: 'the cluster shop has removed c: start it again to join anew',
    });
  });

  it('two nodes survive the loss of none, three that of one', async () => {
    expect((await started(['a', 'b'])).nodes[1]?.lossesMax).toBe(0);
    expect((await started(['a', 'b', 'c'])).nodes[1]?.lossesMax).toBe(1);
  });
});

it('CLUSTER-C7: the log has what requires consensus, and nothing else', async () => {
  const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
  const operations: Partial<Record<ClusterOperation, () => Promise<unknown>>> = {
    heartbeat: () => machines.time.run(10_000),
    load_report: () => machines.until(() => (a?.nodes()[1]?.loadAgeMs ?? Infinity) < 500),
    node_join: () => machines.pass(machines.join('d')),
    node_leave: () => machines.pass(a?.leave() ?? Promise.resolve()),
  };
  for (const [name, operate] of Object.entries(operations)) {
    const before = a?.consensus.status().committedIndex;
    await operate();
    const isInLog = a?.consensus.status().committedIndex !== before;
    expect(isInLog, `${name} in the log`).toBe(requiresConsensus(name as ClusterOperation));
  }
});

it('a node that has joined knows the members at once', async () => {
  const { machines } = await started(['a', 'b', 'c']);
  for (const [earlier, id] of [...'defghijk'].entries()) {
    const seen = machines.join(id).then((node) => node.nodes().length);
    expect(await machines.pass(seen), `members that ${id} sees`).toBe(4 + earlier);
  }
});

it('a node waits for no member that gossip has forgotten, once it has met another', async () => {
  const machines = new ClusterMachines({ timings: swimPresets.wan });
  await started(['a', 'b', 'c'], machines);
  const { clock } = machines.time;
  await Promise.all([...'abc'].map((id) => machines.crash(id)));
  const [a] = await machines.pass(Promise.all([machines.join('a'), machines.join('b')]));
  const readyMs = machines.join('d').then(() => clock.monotonicMs());
  await machines.until(() => a.nodes().some(({ id }) => id === 'd'));
  const seenMs = clock.monotonicMs();
  expect(await machines.pass(readyMs) - seenMs).toBeLessThan(100);
});

it('a node is reached where it says', async () => {
  const { machines, nodes: [a] } = await started(['a']);
  // Nobody listens there: others hear of the address, and what goes there is lost.
  const joining = machines.join('b', { publicAddress: 'mapped', joinMs: 5_000 });
  await expect(machines.pass(joining)).rejects.toMatchObject({
    code: 'DISTRIBUTION_CLUSTER_UNREACHABLE',
  });
  expect(a?.nodes()).toHaveLength(1);
});

it('a node whose disk fails stops, and says why', async () => {
  const machines = new ClusterMachines();
  const disk = new FailingStorage(seededRandom(1));
  const storage = await disk.restart();
  const a = await machines.pass(machines.join('a', { bootstrap: true, storage }));
  disk.failAfter(0);
  const proposed = a.consensus.propose(Uint8Array.of(1));
  await expect(machines.pass(proposed)).rejects.toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
  expect(await machines.pass(a.ended)).toMatchObject({
    code: 'DISTRIBUTION_STOPPED',
    message: expect.stringMatching(/^the log of a cannot be written: \S/),
  });
});

it('a node whose log cannot be closed gives up its address and its storage', async () => {
  const machines = new ClusterMachines();
  const storage = memoryStorage();
  const openLog = storage.openLog.bind(storage);
  storage.openLog = async (name) => {
    storage.openLog = openLog;
    const log = await openLog(name);
    const close = log.close.bind(log);
    log.close = () => close().then(() => Promise.reject(new Error('on purpose')));
    return log;
  };
  const a = await machines.pass(machines.join('a', { bootstrap: true, storage }));
  await expect(machines.pass(a.stop())).rejects.toThrow('on purpose');
  expect((await machines.pass(machines.join('a', { storage }))).id).toBe(a.id);
});

it('an address that is taken is said so', async () => {
  const { machines } = await started(['a']);
  await expect(machines.pass(machines.join('b', { address: 'a' }))).rejects.toMatchObject({
    code: 'RUNTIME_TRANSPORT_ADDRESS', message: 'a is taken',
  });
});

describe('leave', () => {
  // At about a third of all moments the leader still suspects its heir when the decision comes.
  const moments = Array.from({ length: 10 }, (_, n) => 1_000 + 130 * n);
  it.each(moments)('at %i ms, rejected and then decided, hands the group over', async (ms) => {
    const { machines, nodes } = await started(['a', 'b', 'c']);
    const [a, b] = nodes as [Cluster, Cluster];
    await machines.time.run(ms);
    await machines.crash('c');
    const left = a.leave();
    await machines.pass(a.consensus.read().then(() => machines.network.cut('a', 'b')));
    await expect(machines.pass(left)).rejects.toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM' });
    machines.network.heal();
    expect(await machines.pass(a.ended)).toMatchObject({ code: 'DISTRIBUTION_STOPPED' });
    await machines.pass(b.consensus.propose(Uint8Array.of(1)));
  });

  it('stops a node that learns of the decision from a snapshot', async () => {
    const compaction = { snapshotBytes: 1, trailingEntries: 0 };
    const { machines, nodes } = await started(['a', 'b', 'c'], new ClusterMachines({ compaction }));
    const [a, , c] = nodes as [Cluster, Cluster, Cluster];
    await machines.time.run(1_000);
    const left = c.leave();
    // Confirmed with the read of `leave`: its command reaches the leader, and nothing comes back.
    await machines.pass(c.consensus.read().then(() => machines.network.cut('a', 'c')));
    await machines.until(() => a.consensus.members().length === 2);
    machines.network.heal();
    await machines.pass(left);
    expect(await c.ended).toBe(undefined);
  });

  it('is a decision after which the others go on, whoever leads', async () => {
    const { machines, nodes: [a, b, c] } = await started(['a', 'b', 'c']);
    await machines.pass(a?.leave() ?? Promise.resolve());
    await machines.pass(b?.leave() ?? Promise.resolve());
    expect(c?.consensus.members()).toEqual(['c']);
    expect(ids(c as Cluster)).toEqual(['c']);
    const left = machines.events.filter(({ kind, seenBy }) => kind === 'left' && seenBy === 'c');
    expect(left.map(({ number }) => number)).toEqual([1, 2]);
    await machines.pass(c?.consensus.propose(Uint8Array.of(1)) ?? Promise.resolve());
    await machines.pass(c?.leave() ?? Promise.resolve());
    const again = await machines.pass(machines.join('c'));
    expect(again.number).toBe(4);
  });
});

const rolesOf = (nodes: readonly Cluster[]): string =>
  nodes.map(({ consensus }) => consensus.status().role).toSorted().join(' ');

describe('CLUSTER-C2: a few nodes vote, the others observe', () => {
  it('seven of nine', async () => {
    const { machines, nodes } = await started(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i']);
    const followers = 'follower '.repeat(6);
    await machines.until(() => rolesOf(nodes) === `${followers}leader observer observer`);
    expect(nodes.map(({ lossesMax }) => lossesMax)).toEqual(nodes.map(() => 3));
  });

  it('an observer proposes, reads and holds leases, also when it becomes a voter', async () => {
    const those = new ClusterMachines({ votersMax: 3 });
    const { machines, nodes } = await started(['a', 'b', 'c', 'd', 'e'], those);
    const observers = nodes.filter(({ consensus }) => consensus.status().role === 'observer');
    expect(observers.map(({ node }) => node)).toEqual(['d', 'e']);
    const [d, e] = observers.map(({ consensus }) => consensus) as [Consensus, Consensus];
    const leases = await machines.pass(Promise.all([d.lease('d'), e.lease('e')]));
    await machines.crash('b');
    await machines.until(() => rolesOf([...observers]).includes('follower'));
    await machines.until(() => !e.members().includes('b') && e.members().length === 3);
    const index = await machines.pass(d.propose(Uint8Array.of(1)));
    await machines.pass(e.read());
    expect(e.status().committedIndex).toBeGreaterThanOrEqual(index);
    expect(leases.map((lease) => lease.isHeld())).toEqual([true, true]);
    expect(nodes[0]?.lossesMax).toBe(1);
  });

  it('as many as the leader is told, if that has changed', async () => {
    const { machines, nodes } = await started(['a', 'b', 'c']);
    for (const { node } of nodes) await machines.crash(node);
    const again = await machines.pass(Promise.all(nodes.map(({ node }) =>
      machines.join(node, { votersMax: 1 }))));
    await machines.until(() => rolesOf(again) === 'leader observer observer');
    expect(again.map(({ lossesMax }) => lossesMax)).toEqual([0, 0, 0]);
  });

  it('an even number of voters is refused', async () => {
    await expect(new ClusterMachines().join('a', { votersMax: 4 })).rejects.toMatchObject({
      code: 'DISTRIBUTION_OPTION_INVALID',
      message: 'votersMax is 4, must be odd: one more would decide no better',
    });
  });

  it('without a majority an observer says so in time too', async () => {
    const those = new ClusterMachines({ votersMax: 3 });
    const { machines, nodes } = await started(['a', 'b', 'c', 'd'], those);
    for (const id of ['a', 'b', 'c']) await machines.crash(id);
    const proposed = nodes[3]?.consensus.propose(Uint8Array.of(1)) ?? Promise.resolve();
    await expect(machines.pass(proposed, 15_000)).rejects.toMatchObject({
      code: 'DISTRIBUTION_NO_QUORUM',
    });
  });
});

it('the load of each node reaches all others, with its age', async () => {
  const { machines, nodes } = await started(['a', 'b', 'c']);
  await machines.until(() => nodes.every((node) =>
    node.nodes().every(({ load }) => load !== undefined)));
  await machines.crash('c');
  await machines.time.run(3_000);
  const c = nodes[0]?.nodes()[2];
  expect(c?.load).toEqual(MEASURED);
  expect(c?.loadAgeMs).toBeGreaterThan(2_900);
});

it('nodes whose connections all fall silent make others, and nobody is removed', async () => {
  const { machines, nodes } = await started(['a', 'b', 'c']);
  for (const id of ['a', 'b', 'c']) machines.network.silence(id);
  await machines.time.run(20_000);
  const kinds = new Set(machines.events.map(({ kind }) => kind));
  expect(kinds).toEqual(new Set(['alive', 'suspect']));
  expect(nodes.flatMap((node) => node.nodes().map(({ state }) => state)))
    .toEqual(Array.from({ length: 9 }, () => 'alive'));
  await machines.pass(Promise.all(nodes.map(({ consensus }) => consensus.read())), 1_000);
});

it.each([
  ['lan', 0], ['wan', 7_000],
] as const)('nodes on a %s keep connections whose frames are %i ms late', async (network, ms) => {
  const those = new ClusterMachines({ timings: swimPresets[network] });
  const { machines } = await started(['a', 'b', 'c'], those);
  machines.network.slow('b', ms);
  const hangUp = vi.spyOn(MessageLinks.prototype, 'hangUp');
  onTestFinished(() => hangUp.mockRestore());
  await machines.time.run(20_000);
  expect(hangUp).not.toHaveBeenCalled();
});

describe.for([['follower', 'c'], ['observer', 'd']])('on a wan, the %s', ([role, id]) => {
  it.for([0, 800, 1_600, 2_400, 3_200])(
    'ROUTE-6: keeps a lease of %i ms when its connection to the leader falls silent',
    async (ageMs) => {
      const those = new ClusterMachines({ timings: swimPresets.wan, votersMax: 3 });
      const { machines, nodes } = await started(['a', 'b', 'c', 'd'], those);
      const { consensus } = nodes.find(({ node }) => node === id) as Cluster;
      const lease = await machines.pass(consensus.lease('turn'));
      await machines.time.run(ageMs);
      expect(consensus.status()).toMatchObject({ role, leader: 'a' });
      const send = machines.network.send.bind(machines.network);
      machines.network.send = (end, bytes, arrive) => {
        const isOwn = [end, end.peer].some(({ host, remote }) => host === id && remote === 'a');
        if (!isOwn) send(end, bytes, arrive);
      };
      for (let ms = 0; ms < 25_000; ms += 100) {
        await machines.time.run(100);
        expect(lease.isHeld()).toBe(true);
      }
    },
  );
});

it.each([
  ['lan', swimPresets.lan, 50],
  ['wan', swimPresets.wan, 100],
  ['slower network', { ...swimPresets.wan, probeIntervalMs: 90_000, probeTimeoutMs: 60_000 }, 250],
])('nodes on a %s miss their leader after a time that suits it', async (_name, timings, tickMs) => {
  const those = new ClusterMachines({ timings });
  const { machines, nodes: [, b] } = await started(['a', 'b', 'c'], those);
  await machines.crash('a');
  await machines.time.run(8 * tickMs);
  expect(b?.consensus.status().leader).toBe('a');
  await machines.time.run(8 * tickMs);
  expect(b?.consensus.status().leader).not.toBe('a');
});

it('a load that the others would refuse is not reported, and costs no connection', async () => {
  const { machines, nodes: [a] } = await started(['a']);
  const probe = { sample: async () => ({ ...MEASURED, gpuUsage: [35] }) };
  await machines.pass(machines.join('b', { probe }));
  await machines.time.run(5_000);
  expect(a?.port.faults.malformed).toBe(0);
  expect(a?.nodes()[1]).toMatchObject({ state: 'alive', load: undefined });
});

it('ROUTE-1: a node that is cut off from the leader alone stays, with its leases', async () => {
  const { machines, nodes: [a, b] } = await started(['a', 'b', 'c']);
  const lease = await machines.pass(b.consensus.lease('turn'));
  machines.network.cut('b', 'a');
  await machines.time.run(60_000);
  expect([lease.isHeld(), a.nodes().length]).toEqual([true, 3]);
  await machines.pass(b.leave(), 6_000);
  expect(a.nodes().map(({ id }) => id)).toEqual(['a', 'c']);
});

it('QUORUM-BOUND-1: the call of a voter whom nobody hears is rejected', async () => {
  const { machines, nodes: [, b] } = await started(['a', 'b', 'c']);
  for (const other of 'ac') machines.network.cut('b', other);
  await expect(machines.pass(b.consensus.propose(Uint8Array.of(1)), 20_000)).rejects
    .toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM' });
});

describe('a listener', () => {
  it('hears nothing of the event in which it is added or ended', async () => {
    const { machines, nodes: [a] } = await started(['a']);
    const [added, ended] = [vi.fn<() => void>(), vi.fn<() => void>()];
    const endFirst = a.onChange(() => {
      endFirst();
      endSecond();
      a.onChange(added);
    });
    const endSecond = a.onChange(ended);
    await machines.pass(machines.join('b'));
    await machines.until(() => a.nodes().length === 2);
    expect([added.mock.calls, ended.mock.calls]).toEqual([[], []]);
  });

  it('that was given twice is ended twice', async () => {
    const { machines, nodes: [a] } = await started(['a']);
    const listener = vi.fn<() => void>();
    a.onChange(listener);
    a.onChange(listener)();
    await machines.pass(machines.join('b'));
    await machines.until(() => a.nodes().length === 2);
    expect(listener).toHaveBeenCalledOnce();
  });
});
