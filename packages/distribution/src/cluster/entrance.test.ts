import { memoryStorage, memoryTransport, RuntimeError } from '@ganglion/runtime';
import { expect, it, vi } from 'vitest';
import { DistributionError } from '../errors.js';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { dns, seeds } from './discovery.js';
import { Entrance } from './entrance.js';
import { NodeDisk } from './node-disk.js';

const coded = (code: string): Error => Object.assign(new Error(`${code} shop`), { code });

it('ENTRANCE-1: a member that still opens its log helps nobody to found a cluster', async () => {
  const machines = new ClusterMachines({ bootstrap: { expect: 2 }, joinMs: 5_000 });
  const storage = memoryStorage();
  const first = Promise.all([machines.join('a'), machines.join('b', { storage })]);
  const [, b] = await machines.pass(first);
  await machines.pass(b.stop());
  await machines.crash('a');
  machines.replace('a');
  vi.spyOn(storage, 'openLog').mockReturnValue(new Promise(() => undefined));
  void machines.join('b', { storage });
  await expect(machines.pass(machines.join('a').then(({ id }) => id)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM' });
});

it('ENTRANCE-1: a node whose discovery fails at first joins, and founds nothing', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  await machines.pass(machines.join('a'));
  const find = vi.fn<() => Promise<string[]>>(async () => ['a'])
    .mockRejectedValueOnce(new Error('no answer'));
  const b = await machines.pass(machines.join('b', { discovery: { name: 'flaky', find } }));
  expect(b.number).toBe(2);
});

const NOBODY =
  new RuntimeError('RUNTIME_CONNECTION_REFUSED', 'as told', { cause: { code: 'ECONNREFUSED' } });

it.each([
  ['RUNTIME_CONNECTION_REFUSED', undefined],
  ['RUNTIME_CONNECTION_REFUSED', 'ERR_SSL_SSLV3_ALERT_ILLEGAL_PARAMETER'],
  ['RUNTIME_CONNECTION_REFUSED', 'INVALID_PURPOSE'],
  ['RUNTIME_CONNECTION_REFUSED', 'EACCES'],
  ['RUNTIME_CONNECTION_REFUSED', 'EMFILE'],
  ['RUNTIME_CONNECTION_REFUSED', 'EADDRNOTAVAIL'],
  ['RUNTIME_TRANSPORT_ADDRESS', undefined],
] as const)('ENTRANCE-1: a seed that fails with %s, %s is not absent', async (code, cause) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const transport = memoryTransport();
  const error = new RuntimeError(code, 'as told', { cause: { code: cause } });
  vi.spyOn(transport, 'connect').mockRejectedValue(error);
  await expect(machines.pass(machines.join('a', { transport })))
    .rejects.toThrow(/no member of the cluster shop has answered .* last: as told$/);
});

it.each(['ECONNREFUSED', 'ENOENT', 'ETIMEDOUT'])('ENTRANCE-1: %s is absence', async (code) => {
  const machines = new ClusterMachines({ bootstrap: true });
  const transport = memoryTransport();
  const error = new RuntimeError('RUNTIME_CONNECTION_REFUSED', 'as told', { cause: { code } });
  vi.spyOn(transport, 'connect').mockRejectedValue(error);
  const options = { transport, discovery: seeds(['b']) };
  expect((await machines.pass(machines.join('a', options))).number).toBe(1);
});

it.each([
  ['ETIMEDOUT', 'founds'], ['EACCES', 'waits'],
])('ENTRANCE-1: with a seed whose second address fails with %s it %s', async (code, outcome) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const transport = memoryTransport();
  const cause = new AggregateError([coded('ECONNREFUSED'), coded(code)]);
  vi.spyOn(transport, 'connect')
    .mockRejectedValue(new RuntimeError('RUNTIME_CONNECTION_REFUSED', 'as told', { cause }));
  const joined = machines.join('a', { transport, discovery: seeds(['b']) });
  expect(await machines.pass(joined.then(() => 'founds', () => 'waits'))).toBe(outcome);
});

it.each([
  ['goes on refusing', Infinity, 'founds'], ['falls silent', 2_000, 'waits'],
])('VACANCIES-1: beside slow seeds one %s', async (_what, backMs, outcome) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 12_000 });
  const { clock, timers } = machines.time;
  const transport = memoryTransport();
  const takenMs: Record<string, number> = { b: 0, c: 7_000, d: 10_000 };
  vi.spyOn(transport, 'connect').mockImplementation(async (address) => {
    const isBack = address === 'b' && clock.monotonicMs() >= backMs;
    await timers.sleep(isBack ? 60_000 : takenMs[address]);
    throw NOBODY;
  });
  const joined = machines.join('a', { transport, discovery: seeds(['b', 'c', 'd']) });
  expect(await machines.pass(joined.then(() => 'founds', () => 'waits'))).toBe(outcome);
});

it('VACANCIES-1: a seed that has answered and is switched off does not hold it up', async () => {
  const machines = new ClusterMachines({ bootstrap: { expect: 2 }, joinMs: 30_000 });
  const { timers } = machines.time;
  const transport = memoryTransport();
  const connect = transport.connect.bind(transport);
  let isOff = false;
  vi.spyOn(transport, 'connect').mockImplementation(async (address, handler) => {
    if (address !== 'c') return connect(address, handler);
    if (isOff) throw NOBODY;
    const connection = await connect(address, handler);
    const send = connection.send.bind(connection);
    return Object.assign(connection, { send: (frame: Uint8Array) => isOff || send(frame) });
  });
  void machines.join('c', { transport, bootstrap: false, discovery: seeds([]) }).catch(String);
  timers.after(1_000, () => (isOff = true));
  const b = timers.sleep(3_000).then(() => machines.join('b', { transport }));
  const nodes = await machines.pass(Promise.all([machines.join('a', { transport }), b]));
  expect(nodes[1].id).toBe(nodes[0].id);
});

it('a node that may found says which address it waits for', async () => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const transport = memoryTransport();
  await transport.listen('c', () => ({ onFrame: () => undefined, onClose: () => undefined }));
  await expect(machines.pass(machines.join('a', { transport })))
    .rejects.toThrow('has answered within 2000 ms; one may be at c; asked');
});

it('a node whose seed leads to itself is told so', async () => {
  const machines = new ClusterMachines({ joinMs: 2_000, discovery: seeds(['shop']) });
  const transport = memoryTransport();
  const connect = transport.connect.bind(transport);
  vi.spyOn(transport, 'connect').mockImplementation((_address, handler) => connect('a', handler));
  await expect(machines.pass(machines.join('a', { transport })))
    .rejects.toThrow('; shop leads to this node itself');
});

it.each([
  ['did not answer the hello', false],
  ['closed the connection at the hello', true],
])('ENTRANCE-1: a seed that %s is not absent until it is gone', async (why, hangsUp) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 12_000 });
  const transport = memoryTransport();
  const mute = await transport.listen('b', (connection) => ({
    onFrame: () => (hangsUp ? connection.close() : undefined),
    onClose: () => undefined,
  }));
  const options = { transport, discovery: seeds(['b']) };
  await expect(machines.pass(machines.join('a', options).then(({ id }) => id)))
    .rejects.toThrow(`last: cannot connect to b: it ${why}`);
  machines.time.timers.after(6_000, () => void mute.close());
  expect((await machines.pass(machines.join('a', options))).number).toBe(1);
});

it('ENTRANCE-1: a seed that refuses the hello while discovery is asked is not absent', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  const { timers } = machines.time;
  const transport = memoryTransport();
  const cause = new DistributionError('DISTRIBUTION_PROTOCOL_DIFFERS', 'as told');
  const refusal = new RuntimeError('RUNTIME_CONNECTION_REFUSED', 'as told', { cause });
  let refuse: ((error: Error) => void) | undefined;
  vi.spyOn(transport, 'connect').mockReturnValue(new Promise((_, reject) => (refuse = reject)));
  const find = vi.fn<() => Promise<string[]>>(async () => {
    refuse?.(refusal);
    return timers.sleep(10).then(() => ['b']);
  }).mockResolvedValueOnce(['b']);
  const joined = machines.join('a', { transport, discovery: { name: 'dns', find } });
  await expect(machines.pass(joined.then(({ id }) => id)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_PROTOCOL_DIFFERS' });
});

it('a node whose public address leads elsewhere is told where the answers go', async () => {
  const machines = new ClusterMachines({ joinMs: 5_000, discovery: seeds(['a']) });
  await machines.pass(machines.join('a', { bootstrap: true }));
  const hint = 'asked: the seeds a; answers go to the public address typo: does it lead here?';
  await expect(machines.pass(machines.join('b', { publicAddress: 'typo' }))).rejects.toThrow(hint);
});

it('so is a member that comes back with one', async () => {
  const machines = new ClusterMachines({ joinMs: 5_000, discovery: seeds(['a']) });
  await machines.pass(machines.join('a', { bootstrap: true }));
  await machines.pass(machines.join('b'));
  await machines.crash('b');
  await expect(machines.pass(machines.join('b', { publicAddress: 'typo' })))
    .rejects.toThrow('; answers go to the public address typo: does it lead here?');
});

it('ENTRANCE-1: the first node founds while the name of the cluster has no record', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  const discovery = dns('shop', 1, { resolve: () => Promise.reject(coded('ENOTFOUND')) });
  expect((await machines.pass(machines.join('a', { discovery }))).number).toBe(1);
});

it.each([
  ['no resolver', dns('shop', 1, { resolve: () => Promise.reject(coded('EAI_AGAIN')) })],
  ['no registry', { name: 'it', find: () => Promise.reject(coded('ENOTFOUND')) }],
])('ENTRANCE-1: no node founds with %s', async (_what, discovery) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  await expect(machines.pass(machines.join('a', { discovery }).then(({ id }) => id)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_CLUSTER_UNREACHABLE' });
});

it('ENTRANCE-1: nor with a transport that fails in a way of its own', async () => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const transport = memoryTransport();
  vi.spyOn(transport, 'connect').mockRejectedValue(new Error('as told'));
  const joined = machines.join('a', { transport, discovery: seeds(['b']) });
  await expect(machines.pass(joined.then(({ id }) => id))).rejects.toThrow(/last: as told$/);
});

it('ENTRANCE-1: nor when a member without a leader has answered, and is gone then', async () => {
  const machines = new ClusterMachines({ joinMs: 30_000, discovery: seeds(['a']) });
  await machines.pass(machines.join('a', { bootstrap: true }));
  await machines.pass(machines.join('b'));
  await machines.pass(machines.join('c'));
  await machines.time.run(5_000);
  for (const id of ['b', 'c']) await machines.crash(id);
  await machines.time.run(5_000);
  machines.time.timers.after(2_000, () => void machines.crash('a'));
  const message: unknown = expect.stringMatching(/had no leader .*; last: /);
  await expect(machines.pass(machines.join('d', { bootstrap: true }).then(({ id }) => id)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_NO_QUORUM', message });
});

it('ENTRANCE-1: a discovery that never answers founds nothing, and ends with joinMs', async () => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const discovery = { name: 'dns', find: () => new Promise<never>(() => undefined) };
  await expect(machines.pass(machines.join('a', { discovery })))
    .rejects.toThrow('within 2000 ms; asked: dns (no answer yet)');
});

it('REGISTRY-2: takes the highest count of starts, though another member let it in', async () => {
  const machines = new ClusterMachines();
  const a = await machines.pass(machines.join('a', { bootstrap: true }));
  const { receive } = Entrance.prototype;
  const heard = vi.spyOn(Entrance.prototype, 'receive');
  heard.mockImplementationOnce(function hear(this: Entrance, joined) {
    const boot = joined.kind === 'joined' ? joined.boot : '';
    for (const starts of [4, 1]) receive.call(this, { kind: 'earlierStarts', boot, starts });
    receive.call(this, joined);
  });
  const b = await machines.pass(machines.join('b', { discovery: seeds(['a']) }));
  heard.mockRestore();
  await machines.time.run(1_000);
  expect([b.start, a.nodes()[1]]).toMatchObject([5, { start: 5, state: 'alive' }]);
});

it('ENTRANCE-1: who has heard of its earlier starts founds nothing', async () => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const { failed } = Entrance.prototype;
  const written = vi.spyOn(NodeDisk.prototype, 'write');
  const failure = vi.spyOn(Entrance.prototype, 'failed');
  // A member that was not there at first answers, while the others turn out to be absent.
  failure.mockImplementationOnce(function fail(this: Entrance, address, error) {
    failed.call(this, address, error);
    this.receive({ kind: 'earlierStarts', boot: written.mock.calls[0]?.[0].boot ?? '', starts: 1 });
  });
  const joined = machines.pass(machines.join('a').then(({ id }) => id))
    .finally(() => [written, failure].forEach((spy) => spy.mockRestore()));
  await expect(joined).rejects.toMatchObject({ code: 'DISTRIBUTION_CLUSTER_UNREACHABLE' });
});

it('takes an option that is undefined as not given', async () => {
  const machines = new ClusterMachines({ joinMs: 1_000 });
  const unset: object = { bootstrap: undefined, gpus: undefined, loadMs: undefined };
  await expect(machines.pass(machines.join('a', unset)))
    .rejects.toMatchObject({ code: 'DISTRIBUTION_CLUSTER_UNREACHABLE' });
});

it('REGISTRY-LOG-2: the log of a burst is kept until the registry is on disk', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  const storage = memoryStorage();
  const [replace, openLog] = [storage.replace.bind(storage), storage.openLog.bind(storage)];
  const compaction = { snapshotBytes: 2 ** 24 };
  const { consensus } = await machines.pass(machines.join('a', { storage, compaction }));
  storage.openLog = (name) => machines.time.timers.sleep(1).then(() => openLog(name));
  storage.replace = async (name, bytes) => {
    if (name === 'cluster/registry') await machines.time.timers.sleep(1_000);
    await replace(name, bytes);
  };
  const burst = Array.from({ length: 20 }, () => consensus.propose(new Uint8Array(1_000_000)));
  await machines.pass(Promise.all(burst));
  await machines.time.run(100);
  expect(await storage.list('raft/snapshot')).toEqual([]);
  await machines.time.run(3_000);
  expect(await storage.list('raft/snapshot')).toEqual(['raft/snapshot']);
});

it('SEEKERS-1: who has left the founding to a node that is gone says so', async () => {
  const discovery = seeds(['a', 'b', 'c', 'd']);
  const machines = new ClusterMachines({ bootstrap: { expect: 3 }, joinMs: 2_000, discovery });
  const reasons = (ids: readonly string[]): Promise<readonly string[]> =>
    machines.pass(Promise.all(ids.map((id) => machines.join(id).then(() => 'joined', String))));
  await reasons(['a', 'b']);
  const [b, c] = await reasons(['b', 'c', 'd']);
  expect(b).toContain('; this node leaves the founding to a, for as long as it has its storage;');
  expect(c).toContain('2 of the 3 nodes that are to found the cluster shop have met');
});

it('answers to another start of its id mean nothing to a node', async () => {
  const machines = new ClusterMachines();
  await machines.pass(machines.join('a', { bootstrap: true }));
  const { pass } = Entrance.prototype;
  const snapshot = { index: 1, changedIndex: 1, registry: { nodes: [], lastNumber: 0, gone: [] } };
  const spy = vi.spyOn(Entrance.prototype, 'pass').mockImplementation(function (this: Entrance) {
    spy.mockRestore();
    this.receive({ kind: 'refused', boot: 'other', reason: 'no' });
    this.receive({ kind: 'joined', boot: 'other', cluster: 'other', entry: 1, snapshot });
    machines.time.timers.after(1_000, () => {
      this.receive({ kind: 'earlierStarts', boot: 'other', starts: 7 });
      machines.network.heal();
    });
    return pass.call(this);
  });
  machines.isolate('b');
  const b = await machines.pass(machines.join('b'));
  await machines.time.run(2_000); // until gossip has told it of a
  expect(b.nodes()).toMatchObject([{ id: 'a' }, { id: 'b', start: 1 }]);
});

it('a device that would keep its node from reporting any load is refused', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  const gpus = [{ backend: 'cuda', name: 'one', memoryBytes: 1.5, driver: '1' }];
  await expect(machines.pass(machines.join('a', { gpus }).then(({ id }) => id)))
    .rejects.toThrow('each of gpus must have whole memoryBytes');
});
