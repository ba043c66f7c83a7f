/** The wait of the only voter for a member that is dead. */
import { seededRandom } from '@ganglion/runtime';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { FailingStorage } from '../fixtures/failing-storage.js';
import { ClusterNode } from './cluster-node.js';

it('a node whose disk fails while it waits to meet the members has not joined', async () => {
  const machines = new ClusterMachines();
  const disk = new FailingStorage(seededRandom(1));
  const start = async () => machines.join('a', { bootstrap: true, storage: await disk.restart() });
  const a = await machines.pass(start());
  await machines.pass(machines.join('b'));
  await machines.crash('b');
  await machines.pass(a.stop());

  // The wait is the first to listen to the node.
  const listening = vi.spyOn(ClusterNode.prototype, 'onChange');
  onTestFinished(() => listening.mockRestore());
  const joined = start();
  await machines.until(() => listening.mock.contexts.length > 0);
  disk.failAfter(0);
  const { consensus } = listening.mock.contexts[0] as ClusterNode;
  consensus.propose(Uint8Array.of(1)).catch(() => undefined);
  await expect(machines.pass(joined)).rejects.toThrow('the log of a cannot be written');
});
