import fs, { constants } from 'node:fs';
import promises, { mkdir, mkdtemp, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { nodeStorage } from './node-storage.js';

const { open } = promises;
const REFUSAL = Object.assign(new Error('invalid argument'), { code: 'EINVAL' });

it.each(['open', 'read'])('LOG-1: if a direct %s is refused, batches are synced', async (call) => {
  const root = await mkdtemp(join(tmpdir(), 'ganglion-files-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const handles: FileHandle[] = [];
  vi.spyOn(promises, 'open').mockImplementation(async (path, flags) => {
    const isDirect = typeof flags === 'number' && (flags & constants.O_DIRECT) !== 0;
    if (isDirect && call === 'open') throw REFUSAL;
    const handle = await open(path, isDirect ? 'r+' : flags);
    if (isDirect) vi.spyOn(handle, 'read').mockRejectedValue(REFUSAL);
    handles.push(handle);
    return handle;
  });
  syncBuiltinESMExports();
  const log = await nodeStorage({ root }).openLog('log');
  const syncs = handles.filter(({ fd }) => fd >= 0).map((handle) => vi.spyOn(handle, 'datasync'));
  for (const batch of [1, 2]) {
    log.append(Uint8Array.of(batch));
    await log.sync();
    expect(syncs.map(({ mock }) => mock.calls.length)).toEqual([batch]);
  }
  await log.close();
  const later = await nodeStorage({ root }).openLog('log');
  expect(later.length).toBe(2);
  await later.close();
});

it('a list opens no folder that cannot hold what is asked for: it may be forbidden', async () => {
  const root = await mkdtemp(join(tmpdir(), 'ganglion-files-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const storage = nodeStorage({ root });
  for (const name of ['raft/log-1', 'rafts/a']) await storage.replace(name, Uint8Array.of(1));
  await mkdir(join(root, 'lost+found'));
  const readdir = vi.spyOn(promises, 'readdir');
  syncBuiltinESMExports();
  const opened = () => readdir.mock.calls.splice(0).map(([path]) => relative(root, String(path)));
  expect(await storage.list('raft/log-')).toEqual(['raft/log-1']);
  expect(opened()).toEqual(['', 'raft']);
  expect(await storage.list('')).toEqual(['raft/log-1', 'rafts/a']);
  expect(opened().toSorted()).toEqual(['', 'raft', 'rafts']);
});

it.each([-1, 0.5, 101])('RUNTIME_OPTION_INVALID: quickSyncMs %d', (quickSyncMs) => {
  expect(() => nodeStorage({ root: 'unused', quickSyncMs }))
    .toThrow(`quickSyncMs is ${quickSyncMs}, must be an integer 0 to 100`);
});

it.each([[0, 0], [5, 2]])('quickSyncMs %d: %d of 3 syncs block', async (quickSyncMs, count) => {
  const root = await mkdtemp(join(tmpdir(), 'ganglion-files-'));
  onTestFinished(() => rm(root, { recursive: true }));
  // As if every file system took direct writes, in no time.
  vi.spyOn(promises, 'open')
    .mockImplementation((path, flags) => open(path, typeof flags === 'number' ? 'r+' : flags));
  const now = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => now.mockRestore());
  const writeSync = vi.spyOn(fs, 'writeSync');
  syncBuiltinESMExports();
  const log = await nodeStorage({ root, quickSyncMs }).openLog('log');
  writeSync.mockClear();
  for (const batch of [1, 2, 3]) {
    log.append(Uint8Array.of(batch));
    await log.sync();
  }
  expect(writeSync).toHaveBeenCalledTimes(process.platform === 'linux' ? count : 3);
  await log.close();
});
