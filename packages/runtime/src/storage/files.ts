/**
 * The calls on the file system that storage is made of, as a value, so that a test can make any of
 * them fail or be the last before a crash.
 */
import { constants, writeSync } from 'node:fs';
import { link, mkdir, open, readdir, realpath, rename, rm, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { nodeClock } from '../clock.js';
import { directFile, pageAligned } from './direct-file.js';
import { BLOCK_BYTES } from './open-file.js';
import type { OpenFile } from './open-file.js';
import { quickWrites } from './quick-writes.js';
import type { Writes } from './quick-writes.js';

/**
 * How a file is opened: `create` makes or empties it, the others need it to be there. A write to a
 * `log` may leave zeros in the rest of its last block.
 */
export type OpenMode = 'read' | 'create' | 'update' | 'log';

/** The file system; paths are absolute. */
export interface Files {
  /** @param quickSyncMs for a `log`, as in `NodeStorageOptions` */
  open(path: string, mode: OpenMode, quickSyncMs?: number): Promise<OpenFile>;
  rename(from: string, to: string): Promise<void>;
  /** Gives the file a second path at once; false if there is a file of that path already. */
  link(from: string, to: string): Promise<boolean>;
  /** Removes a file if it is there. */
  remove(path: string): Promise<void>;
  /** Makes the folder and those above it, durably. */
  makeFolder(path: string): Promise<void>;
  /** Resolves when the folder's entries are on stable storage. */
  syncFolder(path: string): Promise<void>;
  /** The path of what is there, without symbolic links. */
  realPath(path: string): Promise<string>;
  /** The same only while the path leads to the same file; undefined if it leads to none. */
  inodeOf(path: string): Promise<bigint | undefined>;
  /**
   * Paths relative to `path` of the files below it, also through symbolic links; none if it is not
   * there. What `isWanted` refuses, by such a path, is not looked at.
   */
  listFiles(path: string, isWanted: (name: string) => boolean): Promise<readonly string[]>;
}

const FLAGS: Readonly<Record<OpenMode, string>> = Object.freeze({
  read: 'r', create: 'w', update: 'r+', log: 'r+',
});

/** Whether the file system says that there is no such file. */
export function isMissing(error: unknown): boolean {
  return isCode(error, 'ENOENT');
}

function isCode(error: unknown, code: string): boolean {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === code;
}

async function readFully(handle: FileHandle, target: Uint8Array, offset: number): Promise<number> {
  let done = 0;
  while (done < target.length) {
    const { bytesRead } = await handle.read(target, done, target.length - done, offset + done);
    if (bytesRead === 0) break;
    done += bytesRead;
  }
  return done;
}

/** So much goes to the page cache in less time than another thread takes to begin. */
const QUICK_BYTES = 32 * 1_024;

async function writeCached(handle: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  const done =
    bytes.length > QUICK_BYTES ? 0 : writeSync(handle.fd, bytes, 0, bytes.length, offset);
  await writeFully(handle, bytes.subarray(done), offset + done);
}

async function writeFully(handle: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  let done = 0;
  while (done < bytes.length) {
    done += (await handle.write(bytes, done, bytes.length - done, offset + done)).bytesWritten;
  }
}

/** Undefined where the system refuses direct access, or such blocks as ours. */
async function openDirect(path: string): Promise<FileHandle | undefined> {
  // Elsewhere O_DSYNC may leave the bytes in the drive's cache.
  if (process.platform !== 'linux') return undefined;
  let handle: FileHandle | undefined;
  try {
    handle = await open(path, constants.O_RDWR | constants.O_DIRECT | constants.O_DSYNC);
    await handle.read(pageAligned(BLOCK_BYTES), 0, BLOCK_BYTES, 0);
    return handle;
  } catch {
    await handle?.close();
    return undefined;
  }
}

function directWrites(handle: FileHandle, quickMs: number): OpenFile['write'] {
  const writes: Writes = {
    blocking: (blocks, offset) => writeSync(handle.fd, blocks, 0, blocks.length, offset),
    pooled: (blocks, offset) => writeFully(handle, blocks, offset),
  };
  return quickMs === 0 ? writes.pooled : quickWrites(writes, quickMs, nodeClock());
}

async function syncFolder(path: string): Promise<void> {
  // Windows opens no folders; its file system journals their entries.
  if (process.platform === 'win32') return;
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Node's recursive `mkdir` never ends below a folder that takes no entries, such as /proc. */
async function makeFolder(path: string): Promise<void> {
  const found = await stat(path).catch(unlessMissing);
  if (found?.isDirectory() === true) return;
  const above = dirname(path);
  if (above !== path) await makeFolder(above);
  await mkdir(path).catch(async (error: unknown) => {
    // Another caller may have been faster.
    if (!isCode(error, 'EEXIST') || !(await stat(path)).isDirectory()) throw error;
  });
  await syncFolder(above);
}

function unlessMissing(error: unknown): undefined {
  if (!isMissing(error)) throw error;
}

/** @param above real paths of the folders that have led here: a link may lead back to one */
async function filesIn(
  root: string,
  folder: string,
  isWanted: (name: string) => boolean,
  above: readonly string[],
): Promise<string[]> {
  const path = join(root, folder);
  const real = await realpath(path).catch(unlessMissing);
  if (real === undefined || above.includes(real)) return [];
  const found: string[][] = [];
  for (const entry of await readdir(path, { withFileTypes: true }).catch(unlessMissing) ?? []) {
    const name = folder + entry.name;
    if (!isWanted(name)) continue;
    const kind = entry.isSymbolicLink() ? await stat(join(root, name)).catch(unlessMissing) : entry;
    if (kind?.isFile()) found.push([name]);
    if (!kind?.isDirectory()) continue;
    found.push(await filesIn(root, `${name}/`, isWanted, [...above, real]));
  }
  return found.flat();
}

/** Node's file system. */
export const nodeFiles: Files = Object.freeze({
  rename,
  syncFolder,
  open: async (path: string, mode: OpenMode, quickSyncMs = 0): Promise<OpenFile> => {
    const handle = await open(path, FLAGS[mode]);
    const file: OpenFile = {
      size: async () => (await handle.stat()).size,
      read: (target, offset) => readFully(handle, target, offset),
      write: (bytes, offset) => writeCached(handle, bytes, offset),
      truncate: (size) => handle.truncate(size),
      sync: () => handle.datasync(),
      close: () => handle.close(),
    };
    const direct = mode === 'log' ? await openDirect(path) : undefined;
    return direct === undefined ? file : directFile(file, {
      write: directWrites(direct, quickSyncMs),
      close: () => direct.close(),
    });
  },
  link: async (from: string, to: string) => {
    try {
      await link(from, to);
      return true;
    } catch (error) {
      if (isCode(error, 'EEXIST')) return false;
      throw error;
    }
  },
  remove: (path: string) => rm(path, { force: true }),
  makeFolder,
  realPath: (path: string) => realpath(path),
  inodeOf: async (path: string) => (await stat(path, { bigint: true }).catch(unlessMissing))?.ino,
  listFiles: (path: string, isWanted: (name: string) => boolean) => filesIn(path, '', isWanted, []),
});
