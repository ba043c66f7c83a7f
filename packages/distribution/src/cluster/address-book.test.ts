import { memoryStorage } from '@ganglion/runtime';
import type { ConnectionHandler } from '@ganglion/runtime/contract';
import { describe, expect, it, vi } from 'vitest';
import { ClusterMachines, started } from '../fixtures/cluster-machines.js';
import { AddressBook } from './address-book.js';
import { seeds } from './discovery.js';

const at = (...addresses: readonly string[]) => addresses.map((address) => ({ address }));
const fail = (): Promise<never> => Promise.reject(new Error('broken'));

describe('a node that starts again', () => {
  /** Far less than the 15 s after which another node would ask its seeds. */
  const SOON_MS = 2_000;
  const NONE = { discovery: seeds([]) };

  it('needs no seeds, also after it has left', async () => {
    const { machines, nodes: [a] } = await started(['a', 'b', 'c']);
    await machines.pass(a.leave());
    const again = await machines.pass(machines.join('a', { ...NONE, bootstrap: true }), SOON_MS);
    await machines.until(() => again.nodes().length === 3, SOON_MS);
    expect(again.id).toBe(a.id);
  });

  it('finds members that have moved in its time, although discovery fails', async () => {
    const { machines, nodes: [, b] } = await started(['a', 'b', 'c']);
    for (const id of ['a', 'c']) {
      await machines.crash(id);
      await machines.pass(machines.join(id, { address: `${id} elsewhere` }));
      await machines.time.run(3_000);
    }
    await machines.pass(b.leave());
    const discovery = { name: 'dns', find: () => Promise.reject(new Error('no resolver')) };
    expect((await machines.pass(machines.join('b', { discovery }), SOON_MS)).start).toBe(2);
  });

  it('ADDRESS-BOOK-1: as a member asks no more where a node was that is gone', async () => {
    const { machines, nodes } = await started([...'abcd'], { discovery: seeds(['a']) });
    await machines.crash('b');
    await machines.pass(nodes[3].leave());
    await machines.pass(machines.join('b', NONE));
    await machines.time.run(3_000);
    const accept = vi.fn<() => ConnectionHandler>()
      .mockReturnValue({ onFrame: () => undefined, onClose: () => undefined });
    await machines.network.transport('d').listen('d', accept);
    await machines.time.run(180_000);
    expect(accept).not.toHaveBeenCalled();
  });

  it.each([
    ['farm', [], 'DISTRIBUTION_NO_QUORUM'],
    ['shop', [], 'DISTRIBUTION_NO_QUORUM'],
    ['farm', ['b'], 'DISTRIBUTION_CLUSTER_DIFFERS'],
  ])('ADDRESS-BOOK-1: meets a new %s, with the seeds %j: %s', async (cluster, list, code) => {
    const { machines } = await started(['a', 'b', 'c']);
    for (const id of ['a', 'b', 'c']) await machines.crash(id);
    machines.replace('b');
    await machines.pass(machines.join('b', { ...NONE, cluster, bootstrap: true }));
    const joined = machines.join('a', { discovery: seeds(list), joinMs: 8_000 });
    await expect(machines.pass(joined)).rejects.toMatchObject({ code });
  });
});

it('a storage without a cluster has no use for the addresses that were left in it', async () => {
  const { machines, nodes: [a] } = await started(['a']);
  const storage = memoryStorage();
  const book = new AddressBook(storage);
  book.note(at('a'));
  await book.saved;
  const founder = machines.join('x', { storage, bootstrap: true, discovery: seeds([]) });
  expect((await machines.pass(founder)).id).not.toBe(a.id);
});

it('a node has not stopped while it writes its addresses', async () => {
  const machines = new ClusterMachines();
  const storage = memoryStorage();
  const replace = storage.replace.bind(storage);
  vi.spyOn(storage, 'replace').mockImplementation(async (name, bytes) => {
    if (name === 'cluster/addresses') await machines.time.timers.sleep(30_000);
    await replace(name, bytes);
  });
  const a = await machines.pass(machines.join('a', { storage, bootstrap: true }));
  await machines.pass(machines.join('b'));
  await machines.until(() => a.nodes().length === 2);
  await machines.pass(a.stop());
  expect(await new AddressBook(storage).load()).toEqual(['b']);
});

it('keeps the first eight, writes only news, and nothing of a node that is alone', async () => {
  const storage = memoryStorage();
  const book = new AddressBook(storage);
  const replace = vi.spyOn(storage, 'replace');
  for (const others of [at('x'), at(...'abcdefghi'), at()]) book.note(others);
  await book.saved;
  const next = new AddressBook(storage);
  expect(await next.load()).toEqual([...'abcdefgh']);
  next.note(at(...'abcdefghj'));
  await next.saved;
  expect(replace).toHaveBeenCalledOnce();
});

it('ADDRESS-BOOK-1: a damaged file is an empty one, and so is a disk that fails', async () => {
  const storage = memoryStorage();
  await storage.replace('cluster/addresses', Buffer.from('x'.repeat(64)));
  expect(await new AddressBook(storage).load()).toEqual([]);
  const book = new AddressBook({ ...storage, read: fail, replace: fail });
  book.note(at('a'));
  expect([await book.saved, await book.load()]).toEqual([undefined, []]);
});
