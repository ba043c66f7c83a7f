import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { memoryStorage } from '@ganglion/runtime';
import { describe, expect, it, vi } from 'vitest';
import type { Consensus } from '../contract.js';
import { single } from '../single/single.js';
import type { NodeStart, RegistryChange } from './registry.js';
import { encodeCommand, RegistryLog } from './registry-log.js';

const node = (id: string): NodeStart => ({ id, disk: `disk ${id}`, start: 1, boot: `boot ${id}` });
const join = (consensus: Consensus, id: string): Promise<number> =>
  consensus.propose(encodeCommand({ kind: 'join', ...node(id) }));
const ids = ({ registry }: RegistryLog): string => registry.nodes().map(({ id }) => id).join('');

describe('REGISTRY-LOG-1', () => {
  it('a restart goes on from the copy on disk, although the log has forgotten', async () => {
    const consensus = single({ id: 'a', retainedMax: 2 });
    const storage = memoryStorage();
    const before = new RegistryLog(storage, () => undefined);
    void before.follow(consensus);
    for (const id of ['a', 'b', 'c', 'd']) await before.reached(await join(consensus, id));
    const changes: RegistryChange[] = [];
    const after = new RegistryLog(storage, (change) => changes.push(change));
    await after.load();
    expect(ids(after)).toBe('abcd');
    void after.follow(consensus);
    await after.reached(await join(consensus, 'e'));
    expect(after.isBehind).toBe(false);
    expect(changes.map(({ kind, node: { id, number } }) => `${kind} ${id}${number}`)).toEqual([
      'joined a1', 'joined b2', 'joined c3', 'joined d4', 'joined e5',
    ]);
    await consensus.stop();
  });

  it('who has missed more takes the registry of another over, and goes on', async () => {
    const consensus = single({ id: 'a', retainedMax: 2 });
    const one = new RegistryLog(memoryStorage(), () => undefined);
    void one.follow(consensus);
    for (const id of ['a', 'b', 'c', 'd']) await one.reached(await join(consensus, id));
    const late = new RegistryLog(memoryStorage(), () => undefined);
    const following = late.follow(consensus);
    const reached = late.reached(4);
    await expect.poll(() => late.isBehind).toBe(true);
    late.restore(one.snapshot);
    await reached;
    await late.reached(await join(consensus, 'e'));
    expect(ids(late)).toBe('abcde');
    await one.reached(5);
    expect(late.digest).toEqual(one.digest);
    const older = { nodes: [], lastNumber: 0, gone: [] };
    late.restore({ index: 1, changedIndex: 1, registry: older });
    expect(ids(late)).toBe('abcde');
    await consensus.stop();
    await following;
  });
});

it.each([0x93, 0xc1])('a copy that holds something else is refused: %i', async (first) => {
  const storage = memoryStorage();
  await storage.replace('cluster/registry', Uint8Array.of(first, 1, 2, 3));
  await expect(new RegistryLog(storage, () => undefined).load()).rejects.toMatchObject({
    code: 'DISTRIBUTION_NODE_CORRUPT',
    message: 'cluster/registry in the storage memory is not what a node writes',
  });
});

describe('REGISTRY-LOG-2', () => {
  it('reads on while the disk takes its time, and ends when that fails', async () => {
    const consensus = single({ id: 'a', retainedMax: 2 });
    const storage = memoryStorage();
    let fail: (error: Error) => void = assert.fail;
    vi.spyOn(storage, 'replace').mockReturnValue(new Promise((_, reject) => (fail = reject)));
    const log = new RegistryLog(storage, () => undefined);
    const following = log.follow(consensus);
    await log.reached(await join(consensus, 'a'));
    await setImmediate();
    await Promise.all(['b', 'c', 'd', 'e'].map((id) => join(consensus, id)));
    await setImmediate();
    expect([ids(log), log.isBehind]).toEqual(['abcde', false]);
    fail(new Error('no room'));
    await expect(following).rejects.toThrow('no room');
    await expect(log.saved()).rejects.toThrow('no room');
    await consensus.stop();
  });
});

it('REGISTRY-LOG-1: reads on after a registry that came before it missed commands', async () => {
  const consensus = single({ id: 'a', retainedMax: 1 });
  for (const command of [1, 2]) await consensus.propose(Uint8Array.of(command));
  const log = new RegistryLog(memoryStorage(), () => undefined);
  const followed = log.follow(consensus);
  log.restore({ ...log.snapshot, index: 2 });
  await join(consensus, 'a');
  await setImmediate();
  expect([log.isBehind, log.registry.size]).toEqual([false, 1]);
  await consensus.stop();
  await followed;
});
