/** Files that the Unix sockets of dead processes leave behind. */
import { lstat, unlink } from 'node:fs/promises';
import { connect } from 'node:net';
import { resolve as absolute } from 'node:path';

import { nodeFiles } from '../storage/files.js';
import { nodeProcesses, ProcessLock } from '../storage/node-lock.js';

/** Whether a process listens at the path; the operating system refuses for one that is dead. */
function isRefused(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.on('connect', () => {
      socket.destroy();
      resolve(false);
    });
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'));
  });
}

async function isStale(path: string): Promise<boolean> {
  const found = await lstat(path).catch(() => undefined);
  return found?.isSocket() === true && await isRefused(path);
}

/**
 * Removes the socket at the path if nobody listens on it; what is no socket stays. Under a lock, or
 * the slower of two starts would remove the socket of the faster.
 */
export async function removeStaleSocket(path: string): Promise<void> {
  if (!await isStale(path)) return;
  const lock = new ProcessLock(absolute(`${path}.ganglion-lock`), nodeFiles, nodeProcesses);
  try {
    if (await lock.take() === undefined && await isStale(path)) await unlink(path);
  } catch {
    // If it stays, listening says so.
  } finally {
    await lock.release().catch(() => undefined);
  }
}
