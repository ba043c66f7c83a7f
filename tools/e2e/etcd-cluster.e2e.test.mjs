/** Nodes of a cluster for which an etcd decides. */
import { etcd, joinCluster, seeds, swimPresets } from '@ganglion/distribution';
import { memoryStorage, nodeRuntime, wsTransport } from '@ganglion/runtime';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { capabilities } from '../test/capabilities.mjs';
import { inRoot } from '../bootstrap/paths.mjs';
import { quickElections, startEtcd } from './etcd-servers.mjs';
import { freePorts } from './free-ports.mjs';

const isAbsent = !capabilities(inRoot()).includes('etcd');
const { clock, timers, random } = nodeRuntime();
const load = { cpuUsage: 0, memoryUsage: 0, gpuUsage: [], networkBandwidth: 0 };
const LONG = { tags: ['long'] };
const running = new Set();
/** By address: what a node finds again. */
const storages = new Map();
const warnings = [];
let servers;

beforeAll(async () => {
  if (!isAbsent) servers = await startEtcd(1, { flags: quickElections });
});
afterAll(() => servers?.stop());
afterEach(async () => {
  await Promise.all([...running].map((node) => node.stop()));
  running.clear();
  warnings.length = 0;
});

async function join(id, addresses, { prefix = '/shop', ...options } = {}) {
  const storage = storages.get(addresses[id]) ?? memoryStorage();
  storages.set(addresses[id], storage);
  const node = await joinCluster({
    id,
    cluster: 'shop',
    address: addresses[id],
    discovery: seeds(Object.values(addresses)),
    bootstrap: id === 'a',
    storage,
    transport: wsTransport(),
    probe: { sample: async () => load },
    timings: { ...swimPresets.local, probeIntervalMs: 300, probeTimeoutMs: 150 },
    quorumMs: 1_000,
    consensus: ({ cluster, founders }) => etcd({
      id, founders, prefix: `${prefix}/${cluster}`, endpoints: servers.endpoints, clock, timers,
      leaseMs: 1_500, warn: (text) => warnings.push(`${id}: ${text}`),
    }),
    clock, timers, random, ...options,
  });
  running.add(node);
  return node;
}

/** Sends nothing to an address while that is cut off. */
function dropping(transport, isCutOff) {
  const connect = async (address, handler) => {
    const connection = await transport.connect(address, handler);
    const send = connection.send.bind(connection);
    connection.send = (...frame) => (isCutOff(address) ? undefined : send(...frame));
    return connection;
  };
  return { ...transport, connect };
}

async function started(optionsOf = () => ({})) {
  const ports = await freePorts(3);
  const ids = ['a', 'b', 'c'];
  const addresses = Object.fromEntries(ids.map((id, n) => [id, `ws://127.0.0.1:${ports[n]}`]));
  const nodes = [];
  for (const id of ids) nodes.push(await join(id, addresses, optionsOf(id, addresses)));
  await expect.poll(() => nodes.map((node) => node.consensus.members().join('')))
    .toEqual(['abc', 'abc', 'abc']);
  return { nodes, addresses };
}

describe.skipIf(isAbsent)('CLUSTER-C7: joinCluster() over etcd()', () => {
  it('agrees on members and leases, also without a majority of the nodes', async () => {
    const { nodes: [a, b, c] } = await started();
    expect([a, b, c].map(({ number }) => number)).toEqual([1, 2, 3]);
    expect(a.lossesMax).toBe(2);
    const held = await b.consensus.lease('trainer');
    const next = c.consensus.lease('trainer');
    await b.leave();
    await a.stop();
    expect((await next).epoch).toBeGreaterThan(held.epoch);
    await expect.poll(() => c.nodes().map(({ id }) => id), { timeout: 30_000 }).toEqual(['c']);
    expect(c.registry.index).toBeGreaterThan(3);
  });

  it('CARETAKER-5: a leader that reaches etcd alone is removed, not the others', LONG, async () => {
    let isCut = false;
    const { nodes: [a, b, c] } = await started((id, addresses) => ({
      transport: dropping(wsTransport(), (to) => isCut && (id === 'a' || to === addresses.a)),
    }));
    expect(b.consensus.status().leader).toBe('a');
    isCut = true;
    expect((await Promise.race([a, b, c].map(({ ended }) => ended))).message)
      .toContain('has removed a');
    await expect.poll(() => c.consensus.members(), { timeout: 30_000 }).toEqual(['b', 'c']);
    expect(c.nodes().map(({ id }) => id)).toEqual(['b', 'c']);
  });

  it('CLUSTER-C1: the founder founds no second group where it finds none', async () => {
    const { nodes: [a], addresses } = await started();
    await a.stop();
    await expect(join('a', addresses, { prefix: '/other', joinMs: 2_000 }).then(() => 'a member'))
      .rejects.toThrow('the consensus of a has no group of the cluster shop');
    expect((await join('a', addresses)).consensus.members()).toContain('a');
  });

  it('CLUSTER-C5: says in time that etcd does not answer, and goes on when it does', async () => {
    const { nodes: [a, b, c], addresses } = await started();
    await servers.kill(0);
    await expect(b.consensus.propose(Uint8Array.of(1))).rejects.toMatchObject({
      code: 'DISTRIBUTION_NO_QUORUM',
    });
    await expect.poll(() => warnings, { timeout: 30_000 })
      .toContainEqual(expect.stringMatching(/^b: .* no session .*ECONNREFUSED/));
    await expect(b.consensus.read()).rejects.toThrow('etcd is out of reach');
    await servers.start(0);
    await vi.waitFor(() => b.consensus.read(), { timeout: 30_000 });
    await expect.poll(() => warnings, { timeout: 30_000 })
      .toContain('b: this node has a session in etcd again');
    expect(a.nodes().map(({ id }) => id)).toEqual(['a', 'b', 'c']);
    await b.leave();
    await c.stop();
    const again = [await join('b', addresses), await join('c', addresses)];
    expect(again.map(({ number, start }) => [number, start])).toEqual([[4, 2], [5, 2]]);
  });
});
