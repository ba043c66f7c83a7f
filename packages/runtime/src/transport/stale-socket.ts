/** Files that the Unix sockets of dead processes leave behind. */
import { lstat, unlink } from 'node:fs/promises';
import { connect } from 'node:net';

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

/** Removes the socket at the path if nobody listens on it; what is no socket stays. */
export async function removeStaleSocket(path: string): Promise<void> {
  const found = await lstat(path).catch(() => undefined);
  if (found?.isSocket() !== true || !await isRefused(path)) return;
  await unlink(path).catch(() => undefined); // if it stays, listening says so
}
