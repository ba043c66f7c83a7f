import type { Random, Timers, Transport } from '@ganglion/runtime/contract';
import {
  refuseUnknownKeys, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';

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
  /**
   * Tells apart the nodes that have had one id: a later one has a higher number, from 0 on. Asked
   * when a connection is made. A node that has none yet is not refused for it.
   * @default none
   */
  readonly generation?: () => number | undefined;
  /**
   * Whether the id has passed to a node of a later generation. Asked at the hello and at each frame
   * that follows it, so a connection that is open already is closed too.
   * @default never
   */
  readonly isSuperseded?: (id: string, generation: number) => boolean;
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

type Optional = 'clusterId' | 'generation' | 'isSuperseded' | 'handshakeMs';

export const portDefaults: Pick<ResolvedPortOptions, Optional> = Object.freeze({
  clusterId: () => undefined,
  generation: () => undefined,
  isSuperseded: () => false,
  handshakeMs: 5_000,
});

const KEYS = [
  'transport', 'address', 'cluster', 'clusterId', 'id', 'generation', 'isSuperseded', 'timers',
  'random', 'handshakeMs',
] as const;

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolvePortOptions(options: PortOptions): ResolvedPortOptions {
  refuseUnknownKeys('port', options, KEYS);
  requireGiven('port', options, ['transport', 'address', 'timers', 'random']);
  const resolved = withDefaults(portDefaults, options);
  requireText('cluster', resolved.cluster, 128);
  requireText('id', resolved.id, 128);
  requireInteger('handshakeMs', resolved.handshakeMs, { min: 1, max: 2 ** 31 - 1 });
  return Object.freeze(resolved);
}
