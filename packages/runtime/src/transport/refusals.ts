/** Errors that every transport gives, so that all of them say the same. */
import { requireBytes } from '../bytes.js';
import type { Refusals } from '../contract.js';
import { RuntimeError } from '../errors.js';
import type { TransportLimits } from './options.js';
import type { Security } from './security.js';

/** What leads to the reason of a handshake that failed. */
const CHECK: { readonly [kind in Security['kind'] | 'none']: string } = {
  mutualTls: 'do both ends have valid certificates of one authority',
  none: 'does it ask for `security`',
  sharedSecret: 'do both ends have the same secret',
};

/** A listener's own counts. */
export type RefusalCounts = { -readonly [reason in keyof Refusals]: number };

export function noRefusals(): RefusalCounts {
  return { credential: 0, full: 0, protocol: 0, unfinished: 0 };
}

/**
 * `cause` is undefined if the listener has hung up before it accepted. One without a code is of
 * what a listener has answered: the system's errors all have one.
 */
export function connectionRefused(
  address: string,
  cause: Error | undefined,
  security: Security | undefined,
): RuntimeError {
  const { code = '', syscall, message = '' }: Partial<NodeJS.ErrnoException> = cause ?? {};
  const isHangUp = cause === undefined || code === 'ECONNRESET';
  let why = message === '' ? code : message;
  // Codes of TLS and HTTP have several words, or are a write's; their messages help nobody.
  const isOfProtocol = code.includes('_') && syscall === undefined;
  if (isHangUp || code === 'EPROTO' || (isOfProtocol && !(cause instanceof RuntimeError))) {
    const how = isHangUp ? 'it hung up' : `the handshake failed with ${code}`;
    why = `${how}; ${CHECK[security?.kind ?? 'none']}, or is it full?`;
  }
  const text = `cannot connect to ${address}: ${why}`;
  return new RuntimeError('RUNTIME_CONNECTION_REFUSED', text, {
    cause: code === '' ? new RuntimeError('RUNTIME_PEER_SILENT', why, { cause }) : cause,
  });
}

/** Of a peer that has taken the connection: a kernel does so for a process that is stopped. */
export function notInTime(timeoutMs: number): RuntimeError {
  return new RuntimeError('RUNTIME_PEER_SILENT', `it has not answered in ${timeoutMs} ms`);
}

export function connectionLost(remote: string, why: string, cause?: Error): RuntimeError {
  const { code = '' }: Partial<NodeJS.ErrnoException> = cause ?? {};
  // Messages of OpenSSL have several lines of numbers and paths.
  const told = code.startsWith('ERR_SSL_') ? code : why;
  const message = `the connection to ${remote} was lost: ${told}`;
  return new RuntimeError('RUNTIME_CONNECTION_LOST', message, { cause });
}

export function connectionClosed(remote: string): RuntimeError {
  return new RuntimeError('RUNTIME_CONNECTION_CLOSED', `the connection to ${remote} is closed`);
}

/** For the end that received the frame. */
export function frameArrivedTooLarge(remote: string, limit: number): RuntimeError {
  const message = `${remote} sent a frame over the limit of ${limit} bytes`;
  return new RuntimeError('RUNTIME_FRAME_TOO_LARGE', message);
}

/** For the end that sent the frame. */
export function frameRefusedTooLarge(remote: string): RuntimeError {
  const message = `${remote} refused a frame as over its limit`;
  return new RuntimeError('RUNTIME_FRAME_TOO_LARGE', message);
}

/**
 * Checks a frame before it is taken.
 * @throws RuntimeError RUNTIME_OPTION_INVALID, RUNTIME_FRAME_TOO_LARGE, RUNTIME_SEND_BUFFER_FULL
 */
export function requireRoom(
  frame: Uint8Array,
  bufferedBytes: number,
  limits: Required<TransportLimits>,
): void {
  requireBytes('frame', frame);
  if (frame.length > limits.frameBytesMax) {
    const message = `the frame has ${frame.length} bytes, the limit is ${limits.frameBytesMax}`;
    throw new RuntimeError('RUNTIME_FRAME_TOO_LARGE', message);
  }
  const wanted = bufferedBytes + frame.length;
  if (wanted > limits.bufferedBytesMax) {
    const message = `${wanted} bytes wait for the peer, the limit is ${limits.bufferedBytesMax}`;
    throw new RuntimeError('RUNTIME_SEND_BUFFER_FULL', message);
  }
}
