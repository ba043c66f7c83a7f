import { memoryStorage } from '@ganglion/runtime';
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
