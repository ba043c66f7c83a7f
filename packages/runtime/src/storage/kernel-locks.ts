/**
 * Locks that the kernel keeps on open files, and so gives back however a process ends. They need no
 * process ids, which mean nothing in another container. Node has no flock(2); the program flock(1)
 * calls it on a descriptor that it inherits, and the lock stays when that program has ended.
 *
 * Where the program is missing or forbidden, or the file system refuses, no file is locked.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, fstatSync, openSync, statSync } from 'node:fs';

import { isMissing } from './files.js';

/** See the file's header. */
export interface KernelLocks {
  /** Locks a file that nobody else knows yet, until what it resolves with is called, once. */
  hold(path: string): Promise<() => void>;
  /** True if the file is not locked, and was at this path both before and after that was seen. */
  isLeft(path: string): Promise<boolean>;
}

/** The last is of Node's permission model. */
const WITHOUT_PROGRAM =
  new Set(['ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES', 'EPERM', 'ERR_ACCESS_DENIED']);

/**
 * False only if another has a lock that is in the way. Throws for what may pass, such as a lack of
 * descriptors: that says nothing about the holder.
 */
async function flock(descriptor: number, kind: '-s' | '-x'): Promise<boolean> {
  try {
    const child = spawn('flock', [kind, '-n', '3'], {
      stdio: ['ignore', 'ignore', 'pipe', descriptor],
    });
    // That of BusyBox ends with 1 also when it fails, but then it says why.
    let hasFailed = false;
    child.stderr?.on('data', () => void (hasFailed = true));
    const [code, signal] = await once(child, 'close') as [number | null, string | null];
    if (code === null) throw new Error(`flock was ended by ${signal}`);
    return code !== 1 || hasFailed;
  } catch (error) {
    if (WITHOUT_PROGRAM.has((error as NodeJS.ErrnoException).code ?? '')) return true;
    throw error;
  }
}

async function hold(path: string): Promise<() => void> {
  const descriptor = openSync(path, 'r+');
  try {
    await flock(descriptor, '-x');
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
  return () => closeSync(descriptor);
}

async function isLeft(path: string): Promise<boolean> {
  let descriptor: number | undefined;
  try {
    descriptor = openSync(path, 'r');
    // Shared, or two who ask would take each other for the holder.
    if (!await flock(descriptor, '-s')) return false;
    return fstatSync(descriptor, { bigint: true }).ino === statSync(path, { bigint: true }).ino;
  } catch (error) {
    if (isMissing(error)) return false;
    throw error;
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}

/** Of Linux; other systems have no such program. */
export const kernelLocks: KernelLocks | undefined =
  process.platform === 'linux' ? Object.freeze({ hold, isLeft }) : undefined;
