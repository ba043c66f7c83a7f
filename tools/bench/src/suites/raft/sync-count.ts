/** How often this process has had a file's data put on stable storage (CLUSTER-C10). */
import fs, { constants, promises, readFileSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { fileURLToPath } from 'node:url';

type Method = (this: FileHandle, ...args: unknown[]) => Promise<unknown>;

/** Whether the kernel says that each write to the file ends with an fdatasync. */
function syncsWrites(fd: number): boolean {
  if (process.platform !== 'linux') return false;
  const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${fd}`, 'utf8'));
  return (Number.parseInt(flags?.[1] ?? '0', 8) & constants.O_DSYNC) !== 0;
}

/** Counts the calls that have succeeded, whoever makes them, on files that are opened from now. */
export async function countSyncs(): Promise<{ readonly count: number }> {
  const counter = { count: 0 };
  const { open } = promises;
  const own = await open(fileURLToPath(import.meta.url));
  const prototype = Object.getPrototypeOf(own) as Record<'datasync' | 'write', Method>;
  await own.close();

  const syncing = new Map<number, FileHandle>();
  // A closed handle has no descriptor; its number may be a socket's by now.
  const isSyncing = (fd: number): boolean => syncing.get(fd)?.fd === fd;
  promises.open = async (...args) => {
    const handle = await open(...args);
    if (syncsWrites(handle.fd)) syncing.set(handle.fd, handle);
    return handle;
  };
  for (const name of ['datasync', 'write'] as const) {
    const method = prototype[name];
    prototype[name] = async function counted(...args): Promise<unknown> {
      const isSync = name === 'datasync' || isSyncing(this.fd);
      const result = await method.apply(this, args);
      if (isSync) counter.count += 1;
      return result;
    };
  }
  const writeSync = fs.writeSync as (fd: number, ...args: unknown[]) => number;
  fs.writeSync = (fd: number, ...args: unknown[]): number => {
    const written = writeSync(fd, ...args);
    if (isSyncing(fd)) counter.count += 1;
    return written;
  };
  syncBuiltinESMExports();
  return counter;
}
