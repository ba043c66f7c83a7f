/** What is done with the handle of a socket, which is no part of Node's documented API. */
import { writeSync } from 'node:fs';
import { Socket } from 'node:net';
import type { SocketConstructorOpts } from 'node:net';

import type { Intake } from './intake.js';

/** Where a socket of Node has what it reads and writes through. */
const HANDLE = '_handle';

/** Where a socket of TLS has the one that it encrypts for. */
const PARENT = '_parent';

/** A socket that is destroyed has no handle; on Windows `fd` is -1. */
type Handled = Socket & {
  [HANDLE]?: { readonly fd?: number; readonly writeQueueSize?: number } | null;
};

/**
 * Has an accepted socket read into the intake's memory. Node lets only sockets that connect do so
 * (`onread`); therefore another one takes over the handle, which it is given as Node's server does
 * it. Either closes with the other.
 */
export function takeOver(accepted: Handled, { onread }: Intake): Socket {
  const socket = new Socket({ handle: accepted[HANDLE], onread } as SocketConstructorOpts);
  accepted[HANDLE] = null;
  socket.on('error', () => undefined); // `close` follows
  socket.once('close', () => accepted.destroy());
  accepted.once('close', () => socket.destroy());
  return socket;
}

/** The accepted socket below one of TLS, which no longer knows its peer once it is destroyed. */
export function plainOf(secured: Socket & { [PARENT]?: Socket | null }): Socket {
  return secured[PARENT] ?? secured;
}

/** Of the write that is under way, the bytes that the kernel has yet to take. */
export function untakenBytes(socket: Handled): number {
  return socket[HANDLE]?.writeQueueSize ?? 0;
}

/**
 * Gives bytes to the kernel past Node's streams, unless the socket encrypts or has earlier ones.
 * @returns how many it has taken; the others are for `socket.write`, which can wait
 */
export function writeAtOnce(
  socket: Handled,
  bytes: Uint8Array,
  at: number,
  length: number,
): number {
  if ('encrypted' in socket || socket.writableLength > 0) return 0;
  const fd = socket[HANDLE]?.fd ?? -1;
  try {
    return fd < 0 ? 0 : writeSync(fd, bytes, at, length);
  } catch (thrown) {
    const error = thrown as NodeJS.ErrnoException;
    // The kernel tells only once why a connection is broken.
    if (error.code !== 'EAGAIN' && error.code !== 'ENOBUFS') socket.destroy(error);
    return 0;
  }
}
