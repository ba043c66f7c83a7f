import { RuntimeError } from '../errors.js';
import { overlay, requireInteger, requireOptions } from '../options.js';
import { requireSecurity } from './security.js';
import type { Security, TlsSecurity } from './security.js';

/** Limits that every transport has. */
export interface TransportLimits {
  /**
   * Bytes of the largest frame that is sent or received.
   * @default 16777216
   */
  readonly frameBytesMax?: number;
  /**
   * Bytes that one connection holds for a slow peer; at least `frameBytesMax`.
   * @default 67108864
   */
  readonly bufferedBytesMax?: number;
  /**
   * Connections that one listener has open at once; more are refused.
   * @default 1024
   */
  readonly connectionsMax?: number;
}

/** Defaults of `TransportLimits`. */
export const transportDefaults: Required<TransportLimits> = Object.freeze({
  frameBytesMax: 16 * 1_024 * 1_024,
  bufferedBytesMax: 64 * 1_024 * 1_024,
  connectionsMax: 1_024,
});

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function requireTransportLimits(limits: Required<TransportLimits>): void {
  requireInteger('frameBytesMax', limits.frameBytesMax, { min: 1, max: 2 ** 30 });
  requireInteger('bufferedBytesMax', limits.bufferedBytesMax, { min: 1, max: 2 ** 31 - 1 });
  if (limits.bufferedBytesMax < limits.frameBytesMax) {
    throw new RuntimeError('RUNTIME_OPTION_INVALID', 'bufferedBytesMax is ' +
      `${limits.bufferedBytesMax}, must be at least frameBytesMax, ${limits.frameBytesMax}: a ` +
      'larger frame could never be sent');
  }
  requireInteger('connectionsMax', limits.connectionsMax, { min: 1, max: 65_536 });
}

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function resolveTransportLimits(options: TransportLimits): Required<TransportLimits> {
  const resolved = overlay('transport', transportDefaults, options);
  requireTransportLimits(resolved);
  return resolved;
}

/** How transports over sockets are made. */
export interface SocketTransportOptions extends TransportLimits {
  /**
   * Time for a peer to accept.
   * @default 10000
   */
  readonly connectTimeoutMs?: number;
  /**
   * Time for a peer to answer a close, or to take more of what was sent before, after which the
   * socket is destroyed. `ws` cannot see a peer take more: there it is the time for all of it,
   * as it is after `Connection.hurry`.
   * No transport sees that of the bytes which the system has already: a slow link needs more.
   * A pause of this thread counts for a quarter of it at most.
   * @default 5000
   */
  readonly closeTimeoutMs?: number;
  /**
   * Time for a client to finish its handshake with a listener.
   * @default 5000
   */
  readonly handshakeTimeoutMs?: number;
  /**
   * Connections of one listener that are in their handshake; one more ends the oldest of the host
   * that has the most. On Linux they are never more than a quarter of what `ulimit -n` allows.
   * @default 256
   */
  readonly halfOpenMax?: number;
}

/** How transports over the network are made. */
export interface SecuredTransportOptions extends SocketTransportOptions {
  /**
   * What both ends must prove. Without it whoever reaches the port may connect, and frames travel
   * in plain text.
   * @default none
   */
  readonly security?: Security;
}

/** Defaults of `SocketTransportOptions`. */
export const socketTransportDefaults: Required<SocketTransportOptions> = Object.freeze({
  ...transportDefaults,
  connectTimeoutMs: 10_000,
  closeTimeoutMs: 5_000,
  handshakeTimeoutMs: 5_000,
  halfOpenMax: 256,
});

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function resolveSocketTransportOptions(
  owner: string,
  options: SocketTransportOptions,
): Required<SocketTransportOptions> {
  const resolved = overlay(owner, socketTransportDefaults, options);
  requireTransportLimits(resolved);
  for (const name of ['connectTimeoutMs', 'closeTimeoutMs', 'handshakeTimeoutMs'] as const) {
    requireInteger(name, resolved[name], { min: 1, max: 2 ** 31 - 1 });
  }
  requireInteger('halfOpenMax', resolved.halfOpenMax, { min: 1, max: 65_536 });
  return resolved;
}

/** Options of a transport over sockets, checked. */
export interface ResolvedOptions extends Required<SocketTransportOptions> {
  readonly security: TlsSecurity | undefined;
}

/** @throws RuntimeError RUNTIME_OPTION_INVALID */
export function resolveSecuredTransportOptions(
  owner: string,
  options: SecuredTransportOptions,
): ResolvedOptions {
  requireOptions(owner, options);
  const { security, ...others } = options;
  return {
    ...resolveSocketTransportOptions(owner, others), security: requireSecurity(security),
  };
}
