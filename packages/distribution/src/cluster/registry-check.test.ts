import { memoryStorage, msgpackCodec, seededRandom } from '@ganglion/runtime';
import { expect, it } from 'vitest';
import { ClusterMachines } from '../fixtures/cluster-machines.js';
import { single } from '../single/single.js';
import { seal, unseal } from '../sealed.js';
import type { ClusterMessage, RegistrySnapshot } from './messages.js';
import { RegistryCheck } from './registry-check.js';
import { RegistryLog } from './registry-log.js';

it('CLUSTER-C2: a node whose registry differs stops, and comes back with another', async () => {
  const machines = new ClusterMachines();
  const storage = memoryStorage();
  const a = await machines.pass(machines.join('a', { bootstrap: true }));
  const b = await machines.pass(machines.join('b', { storage }));
  await machines.pass(machines.join('c'));
  await machines.until(() => b.consensus.members().length === 3);
  await machines.pass(b.stop());
  const codec = msgpackCodec();
  const file = await storage.read('cluster/registry') ?? new Uint8Array();
  const snapshot = codec.decode(unseal(file) ?? file) as RegistrySnapshot;
  const registry = { ...snapshot.registry, lastNumber: 7 };
  await storage.replace('cluster/registry', seal(codec.encode({ ...snapshot, registry })));
  const wrong = await machines.pass(machines.join('b', { storage }));
  expect(await machines.pass(wrong.ended)).toMatchObject({ code: 'DISTRIBUTION_NODE_CORRUPT' });
  const right = await machines.pass(machines.join('b', { storage }));
  await machines.until(() => a.registry.hash === right.registry.hash);
});

it('REGISTRY-CHECK-1: a majority of the group is right, at the same index', async () => {
  const sent: ClusterMessage[] = [];
  const reasons: Error[] = [];
  const consensus = { ...single({ id: 'a' }), members: () => ['a', 'b', 'c'] };
  const check = new RegistryCheck({
    id: 'a', cluster: 'shop', address: 'at a', random: seededRandom(1),
    consensus, log: new RegistryLog(memoryStorage(), () => undefined),
    addressOf: (id) => `at ${id}`,
    send: (_address, message) => sent.push(message),
    fail: (reason) => reasons.push(reason),
  });
  const hear = (from: string, index: number, hash: string): void => check.receive({
    kind: 'digest', cluster: 'shop', from, address: `at ${from}`, digest: { index, hash },
  });
  check.tick(0);
  const [own] = sent;
  const hash = own?.kind === 'digest' ? own.digest.hash : '';
  hear('b', 0, hash);
  hear('b', 1, 'later');
  expect(sent).toHaveLength(1);
  for (const from of ['b', 'b', 'x', 'y']) hear(from, 0, 'other');
  await Promise.resolve();
  expect([sent.length, reasons.length]).toEqual([4, 0]);
  hear('c', 0, 'other');
  await expect.poll(() => reasons).toMatchObject([{ code: 'DISTRIBUTION_NODE_CORRUPT' }]);
});
