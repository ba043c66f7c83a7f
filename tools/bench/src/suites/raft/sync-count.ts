/** How often this process has had a file's data put on stable storage (CLUSTER-C10). */
import { constants, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';

type Method = (this: FileHandle, ...args: unknown[]) => Promise<unknown>;

const known = new WeakMap<FileHandle, boolean>();

/** Whether the kernel says that each write to the file ends with an fdatasync. */
function syncsWrites(handle: FileHandle): boolean {
  if (process.platform === 'linux' && !known.has(handle)) {
    const flags = /^flags:\s+(\d+)/m.exec(readFileSync(`/proc/self/fdinfo/${handle.fd}`, 'utf8'));
    known.set(handle, (Number.parseInt(flags?.[1] ?? '0', 8) & constants.O_DSYNC) !== 0);
  }
  return known.get(handle) === true;
}

/** Counts the calls that have succeeded, whoever makes them. */
export async function countSyncs(): Promise<{ readonly count: number }> {
  const counter = { count: 0 };
  const handle = await open(fileURLToPath(import.meta.url));
  const prototype = Object.getPrototypeOf(handle) as Record<'datasync' | 'write', Method>;
  await handle.close();
  for (const name of ['datasync', 'write'] as const) {
    const method = prototype[name];
    prototype[name] = async function counted(...args): Promise<unknown> {
      const isSync = name === 'datasync' || syncsWrites(this);
      const result = await method.apply(this, args);
      if (isSync) counter.count += 1;
      return result;
    };
  }
  return counter;
}
