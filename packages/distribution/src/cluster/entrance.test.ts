import { memoryStorage, memoryTransport, RuntimeError } from '@ganglion/runtime';
import { expect, it, vi } from 'vitest';
import { ClusterMachines } from '../fixtures/cluster-machines.js';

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

it.each([
  ['RUNTIME_CONNECTION_REFUSED', 'ERR_SSL_SSLV3_ALERT_ILLEGAL_PARAMETER'],
  ['RUNTIME_TRANSPORT_ADDRESS', undefined],
] as const)('ENTRANCE-1: a seed that fails with %s, %s is not absent', async (code, cause) => {
  const machines = new ClusterMachines({ bootstrap: true, joinMs: 2_000 });
  const transport = memoryTransport();
  const error = new RuntimeError(code, 'as told', { cause: { code: cause } });
  vi.spyOn(transport, 'connect').mockRejectedValue(error);
  await expect(machines.pass(machines.join('a', { transport })))
    .rejects.toThrow(/no member of the cluster shop has answered .* last: as told$/);
});

it('ENTRANCE-1: the first node founds while the name of the cluster has no record', async () => {
  const machines = new ClusterMachines({ bootstrap: true });
  const discovery = { name: 'dns', find: () => Promise.reject(new Error('ENOTFOUND shop')) };
  expect((await machines.pass(machines.join('a', { discovery }))).number).toBe(1);
});
