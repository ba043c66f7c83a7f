import { dirname, join } from 'node:path';

import { describe, expect, it } from 'vitest';

import type { Log, Random, Storage } from '../contract.js';
import { seededRandom } from '../random.js';
import { crashCases } from '../testing/storage-crashes.js';
import type { StorageSubject } from '../testing/storage-scene.js';
import { directFile } from './direct-file.js';
import type { Files, OpenMode } from './files.js';
import { BLOCK_BYTES } from './open-file.js';
import type { OpenFile } from './open-file.js';
import { LOG_HEADER_BYTES, RECORD_HEADER_BYTES, writeRecord } from './log-format.js';
import { storageOn } from './node-storage.js';

const SECTOR_BYTES = 16;

interface Inode {
  current: Uint8Array;
  durable: Uint8Array;
}

class Crash extends Error {}

/**
 * A disk that forgets. What was written and not synced survives a crash by the sector, by chance;
 * so does each entry of a folder that was not synced. Every call is counted, and the one at which
 * the power fails throws, as do all after it.
 */
class ForgetfulDisk implements Files {
  #current = new Map<string, Inode>();
  #durable = new Map<string, Inode>();
  #callsLeft = Infinity;
  readonly #isDirect: boolean;
  calls = 0;

  constructor({ isDirect = false } = {}) {
    this.#isDirect = isDirect;
  }

  failAfter(calls: number): void {
    this.#callsLeft = calls;
  }

  /** The power comes back. */
  restart(random: Random): void {
    const survivors = new Map<string, Inode>();
    for (const path of new Set([...this.#current.keys(), ...this.#durable.keys()])) {
      const entries = random.below(2) === 0 ? this.#current : this.#durable;
      const inode = entries.get(path);
      if (inode !== undefined) survivors.set(path, inode);
    }
    for (const inode of new Set(survivors.values())) {
      inode.durable = tear(inode, random);
      inode.current = Uint8Array.from(inode.durable);
    }
    this.#current = new Map(survivors);
    this.#durable = survivors;
    this.#callsLeft = Infinity;
  }

  async open(path: string, mode: OpenMode): Promise<OpenFile> {
    this.#call();
    let inode = this.#current.get(path);
    if (inode === undefined) {
      if (mode !== 'create') throw Object.assign(new Error(`no ${path}`), { code: 'ENOENT' });
      inode = { current: new Uint8Array(), durable: new Uint8Array() };
      this.#current.set(path, inode);
    }
    if (mode === 'create') inode.current = new Uint8Array();
    return this.#isDirect && mode === 'log' ? this.#openDirect(inode) : this.#openFile(inode);
  }

  async rename(from: string, to: string): Promise<void> {
    this.#call();
    const inode = this.#current.get(from);
    if (inode === undefined) throw new Error(`no ${from}`);
    this.#current.delete(from);
    this.#current.set(to, inode);
  }

  async link(from: string, to: string): Promise<boolean> {
    this.#call();
    const inode = this.#current.get(from);
    if (inode === undefined) throw new Error(`no ${from}`);
    if (this.#current.has(to)) return false;
    this.#current.set(to, inode);
    return true;
  }

  async remove(path: string): Promise<void> {
    this.#call();
    this.#current.delete(path);
  }

  async makeFolder(): Promise<void> {
    this.#call();
  }

  async realPath(path: string): Promise<string> {
    return path;
  }

  /** Nothing is removed from outside. */
  async inodeOf(): Promise<bigint> {
    return 1n;
  }

  async syncFolder(folder: string): Promise<void> {
    this.#call();
    for (const path of this.#durable.keys()) {
      if (dirname(path) === folder) this.#durable.delete(path);
    }
    for (const [path, inode] of this.#current) {
      if (dirname(path) === folder) this.#durable.set(path, inode);
    }
  }

  async listFiles(): Promise<readonly string[]> {
    this.#call();
    return [...this.#current.keys()];
  }

  #call(): void {
    if (this.#callsLeft <= 0) throw new Crash('the power failed');
    this.#callsLeft -= 1;
    this.calls += 1;
  }

  /** The power may fail within a write, which makes no other bytes durable than its own. */
  #openDirect(inode: Inode): OpenFile {
    const file = this.#openFile(inode);
    return directFile(file, {
      close: file.close,
      write: async (blocks, offset) => {
        await file.write(blocks, offset);
        this.#call();
        inode.durable = overwritten(inode.durable, blocks, offset);
      },
    });
  }

  #openFile(inode: Inode): OpenFile {
    return {
      size: async () => inode.current.length,
      read: async (target, offset) => {
        const part = inode.current.subarray(offset, offset + target.length);
        target.set(part);
        return part.length;
      },
      write: async (bytes, offset) => {
        this.#call();
        inode.current = overwritten(inode.current, bytes, offset);
      },
      truncate: async (size) => {
        this.#call();
        inode.current = inode.current.slice(0, size);
      },
      sync: async () => {
        this.#call();
        inode.durable = Uint8Array.from(inode.current);
      },
      close: async () => undefined,
    };
  }
}

function overwritten(content: Uint8Array, part: Uint8Array, offset: number): Uint8Array {
  const grown = new Uint8Array(Math.max(content.length, offset + part.length));
  grown.set(content);
  grown.set(part, offset);
  return grown;
}

/** Each sector as it was synced or as it was last written; the size is one of the two. */
function tear({ current, durable }: Inode, random: Random): Uint8Array {
  const size = random.below(2) === 0 ? current.length : durable.length;
  const torn = new Uint8Array(size);
  for (let at = 0; at < size; at += SECTOR_BYTES) {
    const source = random.below(2) === 0 ? current : durable;
    torn.set(source.subarray(at, Math.min(at + SECTOR_BYTES, size)), at);
  }
  return torn;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const OLD = 'old '.repeat(20);
const NEW = 'new and longer '.repeat(20);

async function ignoringCrash(step: Promise<unknown>): Promise<boolean> {
  try {
    await step;
    return true;
  } catch (error) {
    if ((error as Error & { code?: string }).code === 'RUNTIME_STORAGE_FAILED') return false;
    throw error;
  }
}

async function readText(storage: Storage): Promise<string | undefined> {
  const content = await storage.read('folder/file');
  return content === undefined ? undefined : new TextDecoder().decode(content);
}

async function records(log: Log): Promise<string[]> {
  const found: string[] = [];
  for await (const record of log.read()) found.push(new TextDecoder().decode(record.bytes));
  return found;
}

function replaceByNew(disk: ForgetfulDisk): Promise<void> {
  return storageOn(disk, { root: '/root' }).replace('folder/file', bytes(NEW));
}

async function truncateAndGoOn(disk: ForgetfulDisk, onTruncated?: () => void): Promise<void> {
  const log = await storageOn(disk, { root: '/root' }).openLog('log');
  for (const record of ['a', 'b', 'c', 'd']) log.append(bytes(record));
  await log.sync();
  await log.truncate(2);
  onTruncated?.();
  log.append(bytes('C'));
  await log.sync();
}

/** Batches of a short record and a long one, some of which are taken back. */
async function writeUntilCrash(
  log: Log, model: { readonly written: string[]; synced: number }, random: Random,
): Promise<never> {
  for (;;) {
    for (const timesMax of [2, 200]) {
      const record = `${random.u32()}`.repeat(1 + random.below(timesMax));
      log.append(bytes(record));
      model.written.push(record);
    }
    await log.sync();
    model.synced = log.length - (random.below(4) === 0 ? 2 : 0);
    await log.truncate(model.synced);
    model.written.length = model.synced;
  }
}

/** Calls of one undisturbed run, so that every one of them can be the last. */
async function callsOf(run: (disk: ForgetfulDisk) => Promise<unknown>): Promise<number> {
  const disk = new ForgetfulDisk();
  await run(disk);
  return disk.calls;
}

/** The disk is full in the middle of a write. */
function fillUpOnWrite(disk: ForgetfulDisk): Files {
  const open: Files['open'] = async (path, mode) => {
    const file = await disk.open(path, mode);
    const write: OpenFile['write'] = async (content, offset) => {
      await file.write(content.subarray(0, content.length / 2), offset);
      throw new Error('the disk is full');
    };
    return { ...file, write };
  };
  return {
    open,
    rename: (from, to) => disk.rename(from, to),
    link: (from, to) => disk.link(from, to),
    remove: (path) => disk.remove(path),
    makeFolder: () => disk.makeFolder(),
    realPath: (path) => disk.realPath(path),
    inodeOf: () => disk.inodeOf(),
    syncFolder: (path) => disk.syncFolder(path),
    listFiles: () => disk.listFiles(),
  };
}

describe('a crash at any call', () => {
  it('STORAGE: replace leaves the old bytes or the new, and the new once it resolved', async () => {
    const calls = await callsOf(replaceByNew);
    const outcomes = new Set<string>();
    for (let seed = 0; seed < 40; seed += 1) {
      for (let last = 0; last <= calls; last += 1) {
        const disk = new ForgetfulDisk();
        await storageOn(disk, { root: '/root' }).replace('folder/file', bytes(OLD));
        disk.failAfter(last);
        const done = await ignoringCrash(replaceByNew(disk));
        disk.restart(seededRandom(seed * 1_000 + last));
        const found = await readText(storageOn(disk, { root: '/root' }));
        expect(done ? [NEW] : [OLD, NEW]).toContain(found);
        outcomes.add(`${done} ${found === NEW ? 'new' : 'old'}`);
      }
    }
    expect([...outcomes].toSorted()).toEqual(['false new', 'false old', 'true new']);
  });

  it('APPEND-1: an append that fails adds nothing', async () => {
    const disk = new ForgetfulDisk();
    const storage = storageOn(disk, { root: '/root' });
    const full = storageOn(fillUpOnWrite(disk), { root: '/root' });
    const message = `${join(full.place, 'folder/file')}: the disk is full`;
    const failed = { code: 'RUNTIME_STORAGE_FAILED', message };
    await expect(full.append('folder/file', bytes(OLD))).rejects.toMatchObject(failed);
    expect(await readText(storage)).toBe(undefined);
    await storage.append('folder/file', bytes(OLD));
    await expect(full.append('folder/file', bytes(NEW))).rejects.toMatchObject(failed);
    expect(await readText(storage)).toBe(OLD);
    await storage.append('folder/file', bytes(NEW));
    expect(await readText(storage)).toBe(OLD + NEW);
  });

  it('STORAGE: a file that was removed is gone once remove resolved', async () => {
    for (let seed = 0; seed < 40; seed += 1) {
      const disk = new ForgetfulDisk();
      const storage = storageOn(disk, { root: '/root' });
      await storage.replace('folder/file', bytes(OLD));
      await storage.remove('folder/file');
      disk.restart(seededRandom(seed));
      expect(await readText(storageOn(disk, { root: '/root' }))).toBe(undefined);
    }
  });

  it('LOG-1, LOG-2: a log keeps what was synced and a prefix of the rest', async () => {
    const written = Array.from({ length: 12 }, (_, index) => `${index}:${'r'.repeat(index * 7)}`);
    let synced = 0;
    const write = async (disk: ForgetfulDisk): Promise<void> => {
      synced = 0;
      const log = await storageOn(disk, { root: '/root' }).openLog('log');
      for (const [index, record] of written.entries()) {
        log.append(bytes(record));
        if (index % 4 !== 3) continue;
        await log.sync();
        synced = index + 1;
      }
    };
    const calls = await callsOf(write);
    const kept = new Set<number>();
    for (let seed = 0; seed < 60; seed += 1) {
      for (let last = 0; last <= calls; last += 1) {
        const disk = new ForgetfulDisk();
        disk.failAfter(last);
        await ignoringCrash(write(disk));
        disk.restart(seededRandom(seed * 1_000 + last));
        const log = await storageOn(disk, { root: '/root' }).openLog('log');
        const found = await records(log);
        expect(found).toEqual(written.slice(0, found.length));
        expect(found.length).toBeGreaterThanOrEqual(synced);
        kept.add(found.length);
        // As long as the record that may have been torn, so that the one after it would fit on.
        const next = 'x'.repeat(written[found.length]?.length ?? 1);
        expect(log.append(bytes(next))).toBe(found.length);
        await log.close();
        const later = await storageOn(disk, { root: '/root' }).openLog('log');
        expect(await records(later)).toEqual([...found, next]);
      }
    }
    // Batches end at 0, 4, 8 and 12; other lengths are torn ones.
    expect(kept.size).toBeGreaterThan(6);
  });

  it('LOG-1, LOG-2: so does one whose last block is rewritten, crash after crash', async () => {
    let tornBatches = 0;
    for (let seed = 0; seed < 20; seed += 1) {
      const random = seededRandom(seed);
      const disk = new ForgetfulDisk({ isDirect: true });
      const model = { written: [] as string[], synced: 0 };
      for (let crashes = 0; crashes < 10; crashes += 1) {
        const log = await storageOn(disk, { root: '/root' }).openLog('log');
        const found = await records(log);
        expect(found).toEqual(model.written.slice(0, Math.max(found.length, model.synced)));
        if (found.length > model.synced && found.length < model.written.length) tornBatches += 1;
        Object.assign(model, { written: found, synced: found.length });
        disk.failAfter(random.below(12));
        await ignoringCrash(writeUntilCrash(log, model, random));
        disk.restart(random);
      }
    }
    expect(tornBatches).toBeGreaterThan(5);
  });

  it('LOG-1: what a killed process wrote and the next one has read is durable', async () => {
    const disk = new ForgetfulDisk();
    const open = (): Promise<Log> => storageOn(disk, { root: '/root' }).openLog('log');
    const first = await open();
    first.append(bytes(OLD));
    await first.close();
    const file = await disk.open('/root/log', 'update');
    const record = new Uint8Array(RECORD_HEADER_BYTES + NEW.length);
    const header = Buffer.alloc(LOG_HEADER_BYTES);
    await file.read(header, 0);
    writeRecord(record, bytes(NEW), { salt: header.readUInt32LE(8), index: 1, batchStart: 1 });
    await file.write(record, LOG_HEADER_BYTES + RECORD_HEADER_BYTES + OLD.length);
    expect(await records(await open())).toEqual([OLD, NEW]);
    disk.restart(seededRandom(1));
    expect(await records(await open())).toEqual([OLD, NEW]);
  });

  it('LOG: what a killed process has cut off does not come back', async () => {
    for (let seed = 0; seed < 40; seed += 1) {
      const disk = new ForgetfulDisk();
      const open = (): Promise<Log> => storageOn(disk, { root: '/root' }).openLog('log');
      await truncateAndGoOn(disk);
      await (await disk.open('/root/log', 'update')).truncate(LOG_HEADER_BYTES);
      await open();
      disk.restart(seededRandom(seed));
      expect(await records(await open())).toEqual([]);
    }
  });

  it('a reader whom a truncate overtakes ends, and finds nothing corrupt', async () => {
    const disk = new ForgetfulDisk();
    const open = disk.open.bind(disk);
    let beforeRead: (() => Promise<void>) | undefined;
    disk.open = async (...how) => {
      const file = await open(...how);
      const read: typeof file.read = async (...what) => {
        await beforeRead?.();
        return file.read(...what);
      };
      return { ...file, read };
    };
    const log = await storageOn(disk, { root: '/root' }).openLog('log');
    log.append(bytes(OLD));
    await log.sync();
    beforeRead = () => log.truncate(0);
    expect(await records(log)).toEqual([]);
  });

  it('LOG: truncate is durable once it resolved, and nothing dropped comes back', async () => {
    const calls = await callsOf((disk) => truncateAndGoOn(disk));
    const outcomes = new Set<string>();
    for (let seed = 0; seed < 40; seed += 1) {
      for (let last = 0; last <= calls; last += 1) {
        const disk = new ForgetfulDisk();
        disk.failAfter(last);
        let allowed = ['', 'a', 'ab', 'abc', 'abcd'];
        await ignoringCrash(truncateAndGoOn(disk, () => {
          allowed = ['ab', 'abC'];
        }));
        disk.restart(seededRandom(seed * 1_000 + last));
        const log = await storageOn(disk, { root: '/root' }).openLog('log');
        const outcome = (await records(log)).join('');
        expect(allowed).toContain(outcome);
        outcomes.add(outcome);
      }
    }
    expect(outcomes.has('abC')).toBe(true);
  });

  it('RUNTIME_STORAGE_FAILED: after a failure a log takes nothing more', async () => {
    const disk = new ForgetfulDisk();
    const storage = storageOn(disk, { root: '/root' });
    const log = await storage.openLog('log');
    log.append(bytes('a'));
    disk.failAfter(1);
    const message = `${join(storage.place, 'log')}: the power failed`;
    const failed = { code: 'RUNTIME_STORAGE_FAILED', message };
    await expect(log.sync()).rejects.toMatchObject(failed);
    expect(() => log.append(bytes('b'))).toThrow(expect.objectContaining(failed));
    await expect(log.sync()).rejects.toMatchObject(failed);
    await expect(log.truncate(0)).rejects.toMatchObject(failed);
    await log.close();
    disk.restart(seededRandom(1));
    await (await storage.openLog('log')).close();
  });
});

/** Opens a log with each of its blocks lost in turn: the fewest records where it is not refused. */
async function fewestWithBlockLost(disk: ForgetfulDisk): Promise<number> {
  const file = await disk.open('/root/log', 'update');
  const whole = new Uint8Array(await file.size());
  await file.read(whole, 0);
  let fewest = Infinity;
  for (let at = 0; at < whole.length; at += BLOCK_BYTES) {
    await file.write(whole.slice().fill(0, at, at + BLOCK_BYTES), 0);
    const { length } = await storageOn(disk, { root: '/root' }).openLog('log').catch((error) => {
      if ((error as { code?: string }).code !== 'RUNTIME_LOG_CORRUPT') throw error;
      return { length: Infinity };
    });
    fewest = Math.min(fewest, length);
  }
  return fewest;
}

describe.each([false, true])('a block that is lost (direct writes: %s)', (isDirect) => {
  it.each<[string, (log: Log) => unknown, number]>([
    ['only the last batch after a crash', () => undefined, 1],
    ['nothing after a truncate', (log) => log.truncate(log.length - 1), 0],
    ['nothing after a close', (log) => log.close(), 0],
    ['nothing after both at once', (log) => Promise.all([log.truncate(9), log.close()]), 0],
  ])('has the log refused, or takes %s', async (_what, end, takenMax) => {
    // The seventeenth record ends with the first block.
    for (let batches = 15; batches < 40; batches += 1) {
      const disk = new ForgetfulDisk({ isDirect });
      const log = await storageOn(disk, { root: '/root' }).openLog('log');
      while (log.length < batches) {
        log.append(bytes('r'.repeat(240 - RECORD_HEADER_BYTES)));
        await log.sync();
      }
      await end(log);
      disk.restart(seededRandom(batches));
      expect([log.length - takenMax, log.length]).toContain(await fewestWithBlockLost(disk));
    }
  });
});

/** One disk at a time. @param spoil gives each disk a fault */
function subjectOn(isDirect: boolean, spoil?: (disk: ForgetfulDisk) => void): StorageSubject {
  const random = seededRandom(1);
  let disk = new ForgetfulDisk();
  const open = async (): Promise<Storage> => storageOn(disk, { root: '/root' });
  return {
    outlivesProcess: true,
    create: () => {
      disk = new ForgetfulDisk({ isDirect });
      spoil?.(disk);
      return open();
    },
    crash: () => {
      disk.restart(random);
      return open();
    },
    reopen: open,
    beside: open,
  };
}

async function failuresOf(subject: StorageSubject): Promise<string[]> {
  const failures: string[] = [];
  for (const { name, run } of crashCases) {
    await Promise.resolve(run(subject)).catch(() => failures.push(name));
  }
  return failures;
}

describe('the crashes of the conformance kit', () => {
  it.each([false, true])('leave what is promised (direct writes: %s)', async (isDirect) => {
    expect(await failuresOf(subjectOn(isDirect))).toEqual([]);
  });

  it('find a disk whose folders are never synced', async () => {
    const subject = subjectOn(false, (disk) => {
      disk.syncFolder = async () => undefined;
    });
    expect(await failuresOf(subject)).toEqual(expect.arrayContaining(
      crashCases.slice(0, -1).map(({ name }) => name)));
  });

  it('find logs that are never synced', async () => {
    const subject = subjectOn(false, (disk) => {
      const open = disk.open.bind(disk);
      disk.open = async (path, mode) =>
        ({ ...await open(path, mode), ...(mode === 'log' && { sync: async () => undefined }) });
    });
    expect(await failuresOf(subject))
      .toEqual(crashCases.map(({ name }) => name).filter((name) => name.startsWith('LOG')));
  });

  it('find a removal that is not synced', async () => {
    const subject = subjectOn(false, (disk) => {
      const remove = disk.remove.bind(disk);
      disk.remove = (path) => {
        disk.syncFolder = async () => undefined;
        return remove(path);
      };
    });
    expect(await failuresOf(subject)).toEqual([crashCases.at(-1)?.name]);
  });
});
