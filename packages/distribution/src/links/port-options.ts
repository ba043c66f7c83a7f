import type { Random, Timers, Transport } from '@ganglion/runtime/contract';
import { refuseUnknownKeys, requireInteger, requireText, withDefaults } from '../options.js';

/** How `openPort()` is made. */
export interface PortOptions {
  readonly transport: Transport;
  /** Where the node listens, in the transport's own form. */
  readonly address: string;
  /** Name of the cluster, 1 to 128 characters; nodes of another are refused (CLUSTER-C1). */
  readonly cluster: string;
  /**
   * Id that the cluster got when it was founded; asked when a connection is made, and not again. A
   * node that does not know it yet is not refused for it.
   * @default unknown
   */
  readonly clusterId?: () => string | undefined;
  /** This node's id, 1 to 128 characters. */
  readonly id: string;
  readonly timers: Timers;
  /** Tells this start of the node apart from another node that was given the same id. */
  readonly random: Random;
  /**
   * Time for a peer to say hello, and to answer it.
   * @default 5000
   */
  readonly handshakeMs?: number;
}

export type ResolvedPortOptions = Readonly<Required<PortOptions>>;

export const portDefaults: Readonly<Required<Pick<PortOptions, 'clusterId' | 'handshakeMs'>>> =
  Object.freeze({ clusterId: () => undefined, handshakeMs: 5_000 });

const KEYS = [
  'transport', 'address', 'cluster', 'clusterId', 'id', 'timers', 'random', 'handshakeMs',
] as const;

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolvePortOptions(options: PortOptions): ResolvedPortOptions {
  refuseUnknownKeys('port', options, KEYS);
  const resolved = withDefaults(portDefaults, options);
  requireText('cluster', resolved.cluster, 128);
  requireText('id', resolved.id, 128);
  requireInteger('handshakeMs', resolved.handshakeMs, { min: 1, max: 2 ** 31 - 1 });
  return Object.freeze(resolved);
}
