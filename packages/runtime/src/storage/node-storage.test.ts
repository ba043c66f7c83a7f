import {
  mkdir, mkdtemp, open, readdir, readFile, rm, symlink, truncate, writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import type { Log, Storage } from '../contract.js';
import { nodeFiles } from './files.js';
import type { Files } from './files.js';
import { nodeStorage, storageOn } from './node-storage.js';

let root: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'ganglion-storage-'));
});

afterEach(async () => {
  await rm(root, { recursive: true, force: true });
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function records(log: Log): Promise<string[]> {
  const found: string[] = [];
  for await (const record of log.read()) found.push(new TextDecoder().decode(record.bytes));
  return found;
}

async function writeLog(batches: readonly string[][]): Promise<string> {
  const log = await nodeStorage({ root }).openLog('log');
  for (const batch of batches) {
    for (const record of batch) log.append(bytes(record));
    await log.sync();
  }
  await log.close();
  return join(root, 'log');
}

function payload(index: number): Uint8Array {
  return new Uint8Array(300_000).fill(index);
}

async function damage(path: string, at: number): Promise<void> {
  const handle = await open(path, 'r+');
  await handle.write(Uint8Array.of(0xaa), 0, 1, at);
  await handle.close();
}

/** Cuts a closed log within its last record. */
async function tear(path: string): Promise<void> {
  const beforeWitness = (await readFile(path)).subarray(0, -16);
  await truncate(path, beforeWitness.findLastIndex((byte) => byte !== 0));
}

const fail = (): Promise<never> => Promise.reject(new Error('EIO'));

describe('nodeStorage after a failure', () => {
  it('leaves a damaged end on the disk until the next write', async () => {
    const path = await writeLog([['first', 'x'.repeat(9_000)]]);
    await tear(path);
    await damage(path, 33);
    const damaged = await readFile(path);
    await writeLog([[]]);
    expect((await readFile(path)).equals(damaged)).toBe(true);
    await writeLog([['other']]);
    expect(await readFile(path)).toHaveLength(4_096 + 16);
  });

  it('LOG-1: syncs the folders that an attempt before has made', async () => {
    await expect(storageOn({ ...nodeFiles, syncFolder: fail }, { root }).openLog('a/log'))
      .rejects.toThrow('EIO');
    const synced: string[] = [];
    const syncFolder = async (path: string): Promise<void> => void synced.push(path);
    await (await storageOn({ ...nodeFiles, syncFolder }, { root }).openLog('a/log')).close();
    expect(synced).toEqual([join(root, 'a'), root]);
  });

  it('has nothing of a first append', async () => {
    const storage = storageOn({ ...nodeFiles, syncFolder: fail }, { root });
    await expect(storage.append('file', bytes('a'))).rejects.toThrow('EIO');
    expect(await storage.read('file')).toBe(undefined);
  });

  it('of a read still writes what waits, and names a close that overtakes one', async () => {
    const path = await writeLog([['a']]);
    const file = { ...await nodeFiles.open(path, 'update') };
    const log = await storageOn({ ...nodeFiles, open: async () => file }, { root }).openLog('log');
    log.append(bytes('b'));
    file.read = fail;
    await expect(records(log)).rejects.toMatchObject({ code: 'RUNTIME_STORAGE_FAILED' });
    file.read = () => log.close().then(fail);
    await expect(records(log)).rejects.toMatchObject({ code: 'RUNTIME_LOG_CLOSED' });
    const later = await nodeStorage({ root }).openLog('log');
    expect(await records(later)).toEqual(['a', 'b']);
    await later.close();
  });
});

describe('nodeStorage', () => {
  it('RUNTIME_OPTION_INVALID: a path in the place of the options', () => {
    expect(() => nodeStorage(root as never)).toThrow('storage takes an object');
  });

  it('is called by its path, a short one below the working folder', () => {
    expect(nodeStorage({ root }).place).toBe(root);
    expect(nodeStorage({ root: 'runs/first' }).place).toBe(join('runs', 'first'));
    expect(nodeStorage({ root: resolve('runs') }).place).toBe('runs');
    expect(nodeStorage({ root: '.' }).place).toBe(process.cwd());
    expect(nodeStorage({ root: '..' }).place).toBe(dirname(process.cwd()));
  });

  it('lists what it reads through links, and goes round no circle of them', async () => {
    const storage = nodeStorage({ root: join(root, 'run') });
    await storage.replace('own', bytes('x'));
    await mkdir(join(root, 'disk'));
    const links = { moved: '../disk', twin: 'own', circle: '.', broken: 'none' };
    for (const [name, target] of Object.entries(links))
      await symlink(target, join(root, 'run', name));
    await storage.replace('moved/a', bytes('x'));
    expect(await storage.list('moved/')).toEqual(['moved/a']);
    expect(await storage.list('')).toEqual(['moved/a', 'own', 'twin']);
  });

  it('leaves no temporary file behind, and lists none that a crash left', async () => {
    const storage = nodeStorage({ root });
    await storage.replace('a', bytes('content'));
    expect(await readdir(root)).toEqual(['a']);
    await writeFile(join(root, '.a.new'), 'from a crash');
    expect(await storage.list('')).toEqual(['a']);
    await storage.replace('a', bytes('next'));
    expect(await readdir(root)).toEqual(['a']);
    expect(await readFile(join(root, 'a'), 'utf8')).toBe('next');
  });

  it('cuts off a torn record when a log is opened', async () => {
    const path = await writeLog([['a', 'b'], ['c']]);
    await tear(path);
    const log = await nodeStorage({ root }).openLog('log');
    expect(await records(log)).toEqual(['a', 'b']);
    log.append(bytes('C'));
    await log.close();
    const later = await nodeStorage({ root }).openLog('log');
    expect(await records(later)).toEqual(['a', 'b', 'C']);
    await later.close();
  });

  it('RUNTIME_LOG_CORRUPT: refuses a log with a damaged record in its middle', async () => {
    const path = await writeLog([['first', 'second'], ['third']]);
    const before = await readFile(path);
    await damage(path, before.indexOf('second'));
    await expect(nodeStorage({ root }).openLog('log')).rejects.toMatchObject({
      code: 'RUNTIME_LOG_CORRUPT', message: expect.stringContaining(`${path}: record 1`) as string,
    });
    expect((await readFile(path)).length).toBe(before.length);
  });

  it('cuts off a torn record that holds the bytes of another log', async () => {
    const other = await readFile(await writeLog([['first'], ['second'], ['third']]));
    const log = await nodeStorage({ root }).openLog('own');
    log.append(other);
    await log.close();
    const path = join(root, 'own');
    await tear(path);
    const again = await nodeStorage({ root }).openLog('own');
    expect(again.length).toBe(0);
    await again.close();
  });

  it('LOG-3: a record that is damaged while the log is open is not read', async () => {
    const path = await writeLog([['first', 'second']]);
    const log = await nodeStorage({ root }).openLog('log');
    await damage(path, (await readFile(path)).indexOf('second'));
    await expect(records(log)).rejects.toMatchObject({
      code: 'RUNTIME_LOG_CORRUPT', message: `${path}: record 1 at byte 37 fails its check`,
    });
    await log.close();
  });

  it('reads a log of more than one window, while it grows and is cut', async () => {
    const log = await nodeStorage({ root }).openLog('log');
    for (let index = 0; index < 10; index += 1) log.append(payload(index));
    await log.sync();
    const read: number[] = [];
    for await (const record of log.read()) {
      read.push(record.bytes[299_999] ?? -1);
      if (record.index === 4) {
        await log.truncate(6);
        log.append(payload(60));
        await log.sync();
        log.append(payload(70));
      }
    }
    expect(read).toEqual([0, 1, 2, 3, 4, 5, 60, 70]);
    await log.close();
  });

  it('refuses to append while a truncate is running', async () => {
    const log = await nodeStorage({ root }).openLog('log');
    log.append(bytes('a'));
    const truncating = log.truncate(0);
    expect(() => log.append(bytes('b'))).toThrow('no append while a truncate is running');
    await truncating;
    expect(log.append(bytes('b'))).toBe(0);
    await log.close();
  });

  it.runIf(process.platform === 'linux')('fails where no folder can be made', async () => {
    await expect(nodeStorage({ root: '/proc/none/below' }).replace('file', bytes('x')))
      .rejects.toMatchObject({ code: 'RUNTIME_STORAGE_FAILED' });
  });

  it('makes one folder for several files at once', async () => {
    const storage = nodeStorage({ root });
    const names = ['new/deep/a', 'new/deep/b', 'new/c'];
    await Promise.all(names.map((name) => storage.replace(name, bytes(name))));
    expect(await storage.read('new/deep/b')).toEqual(bytes('new/deep/b'));
  });

  it('RUNTIME_STORAGE_FAILED: names the file and keeps the system\'s error', async () => {
    await writeFile(join(root, 'file'), 'x');
    const storage = nodeStorage({ root });
    await expect(storage.replace('file/below', bytes('x'))).rejects.toMatchObject({
      code: 'RUNTIME_STORAGE_FAILED',
      message: expect.stringMatching(`^${root}/file/below: .*(EEXIST|ENOTDIR)`) as string,
      cause: expect.any(Error) as Error,
    });
    await expect(nodeStorage({ root: join(root, 'file') }).list('')).rejects.toMatchObject({
      code: 'RUNTIME_STORAGE_FAILED',
    });
  });

  it('RUNTIME_STORAGE_LIMIT: refuses to read a file over the limit', async () => {
    await nodeStorage({ root }).replace('large', new Uint8Array(11));
    await expect(nodeStorage({ root, fileBytesMax: 10 }).read('large')).rejects.toMatchObject({
      code: 'RUNTIME_STORAGE_LIMIT',
      message: `${join(root, 'large')} has 11 bytes, the limit is 10`,
    });
  });

  it.each([
    [{ fileBytesMax: 0 }, 'fileBytesMax is 0, must be an integer 1 to 2147483647'],
    [{ recordBytesMax: 2 ** 31 }, 'recordBytesMax is 2147483648, must be an integer 1 to'],
    [{ logBufferBytesMax: 1.5 }, 'logBufferBytesMax is 1.5, must be an integer 1 to'],
    [{ limit: 1 }, 'storage: unknown option limit'],
  ])('RUNTIME_OPTION_INVALID: %j', (limits, message) => {
    expect(() => nodeStorage({ root, ...limits })).toThrow(message);
  });
});

describe('a folder that is removed under an open log', () => {
  const lost = { code: 'RUNTIME_STORAGE_FAILED', message: expect.stringContaining('was removed') };
  let storage: Storage;
  let log: Log;

  beforeEach(async () => {
    storage = nodeStorage({ root });
    log = await storage.openLog('raft/log');
    await rm(join(root, 'raft'), { recursive: true });
  });

  it('is not made again, and the log syncs no more', async () => {
    await expect(storage.replace('raft/floor', bytes('1'))).rejects.toMatchObject(lost);
    log.append(bytes('a'));
    await expect(log.sync()).rejects.toMatchObject(lost);
    await log.close();
    expect(await readdir(root)).toEqual([]);
  });

  it('is left to whoever has made it again', async () => {
    await (await nodeStorage({ root }).openLog('raft/log')).close();
    await expect(storage.replace('raft/floor', bytes('1'))).rejects.toMatchObject(lost);
    await expect(log.close()).rejects.toMatchObject(lost);
    expect(await readdir(join(root, 'raft'))).toEqual(['log']);
  });
});

it('a log that is closed and removed during a replace fails nothing', async () => {
  const inodeOf = vi.fn<Files['inodeOf']>(nodeFiles.inodeOf);
  const storage = storageOn({ ...nodeFiles, inodeOf }, { root });
  const log = await storage.openLog('log');
  inodeOf.mockImplementationOnce(async (path) => {
    await log.close();
    await storage.remove('log');
    return nodeFiles.inodeOf(path);
  });
  await storage.replace('floor', bytes('1'));
  expect(await readdir(root)).toEqual(['floor']);
});
