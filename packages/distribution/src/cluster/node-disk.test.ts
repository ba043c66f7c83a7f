import { memoryStorage, seededRandom } from '@ganglion/runtime';
import type { Storage } from '@ganglion/runtime/contract';
import { describe, expect, it } from 'vitest';
import { NodeDisk } from './node-disk.js';

const open = (storage: Storage, seed = 1, id = 'a', cluster = 'shop'): Promise<NodeDisk> =>
  NodeDisk.open({ id, cluster, hasRaft: true, storage, random: seededRandom(seed) });

describe('CLUSTER-C3: what a node remembers', () => {
  it('counts its starts on one disk', async () => {
    const storage = memoryStorage();
    const first = await open(storage);
    await first.write({ clusterId: 'x', follows: 'b' });
    await first.close();
    const second = await open(storage, 2);
    expect(second.record).toMatchObject({ start: 2, clusterId: 'x', follows: 'b' });
    expect(second.start.disk).toBe(first.start.disk);
    expect(second.start.boot).not.toBe(first.start.boot);
  });

  it('is one node\'s at a time, and no other\'s', async () => {
    const storage = memoryStorage();
    const disk = await open(storage);
    await disk.write({ clusterId: 'x' });
    await expect(open(storage)).rejects.toMatchObject({
      code: 'DISTRIBUTION_STORAGE_IN_USE',
      message: 'another node has the storage memory: this process',
    });
    await disk.close();
    await expect(open(storage, 1, 'b', 'farm')).rejects.toMatchObject({
      code: 'DISTRIBUTION_NODE_CORRUPT',
      message: 'the storage memory is that of the node a of the cluster shop, not of b of farm',
    });
    await (await open(storage)).close(); // the refusal has let go of it
  });

  it('takes another id, or name of the cluster, until it has a cluster', async () => {
    const storage = memoryStorage();
    await (await open(storage, 1, 'b', 'shpo')).close();
    const disk = await open(storage);
    expect(disk.record).toMatchObject({ id: 'a', cluster: 'shop', start: 2 });
    await disk.write({ clusterId: 'x' });
    await disk.close();
    await expect(open(storage, 1, 'a', 'farm')).rejects.toThrow('shop, not of a of farm');
    await expect(open(storage, 1, 'b')).rejects.toThrow('shop, not of b of shop');
  });

  it('is refused where any value in the file has changed', async () => {
    const storage = memoryStorage();
    await (await open(storage)).close();
    const text = new TextDecoder().decode(await storage.read('cluster/node.json'));
    const changed = text.replace('"joinedEntry":0', '"joinedEntry":1');
    await storage.replace('cluster/node.json', new TextEncoder().encode(changed));
    await expect(open(storage)).rejects.toMatchObject({ code: 'DISTRIBUTION_NODE_CORRUPT' });
  });

  it('reads the file of a version that wrote no hash', async () => {
    const storage = memoryStorage();
    const first = await open(storage);
    await first.close();
    const text = JSON.stringify(first.record);
    await storage.replace('cluster/node.json', new TextEncoder().encode(text));
    expect((await open(storage)).record).toMatchObject({ disk: first.record.disk, start: 2 });
  });

  it.each(['', 'a letter', '{"id":"a"}'])('is refused where the file holds %j', async (text) => {
    const storage = memoryStorage();
    await storage.replace('cluster/node.json', new TextEncoder().encode(text));
    await expect(open(storage)).rejects.toMatchObject({
      code: 'DISTRIBUTION_NODE_CORRUPT',
      message: 'cluster/node.json in the storage memory is not what a node writes',
    });
  });
});
