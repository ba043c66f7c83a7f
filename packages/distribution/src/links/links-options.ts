import type { Clock, Random, Timers, Transport } from '@ganglion/runtime/contract';
import {
  refuseUnknownKeys, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';
import { BATCH_BYTES_MAX } from './link-frames.js';
import type { ReturnCause } from './outbox.js';

/** Where attachments are while they leave and arrive. */
export interface AttachmentMemory {
  /** `length` bytes for one that arrives; undefined if there is no room. */
  allocate(length: number): Uint8Array | undefined;
  /** One that was sent has arrived, or one that was to arrive here will not. */
  free(attachment: Uint8Array): void;
}

/** How frames go around a cut between two nodes: through a third, their guide (decision 0085). */
export interface Detours {
  /**
   * Carries nothing else. Nodes listen on it at their `address`, as they can on another service of
   * one port.
   */
  readonly transport: Transport;
  /** Ids of the nodes that may reach this one; none if nobody does. Must not throw. */
  readonly guidesTo: (id: string) => readonly string[];
  /**
   * Frames for a node have gone through this guide for some seconds; with undefined, the link has
   * found the direct way again. One that idles out does not look for that. Must not throw.
   */
  readonly changed: (id: string, guide: string | undefined) => void;
}

/** How `links()` is made. */
export interface LinksOptions {
  /** This node's id, 1 to 128 characters. */
  readonly id: string;
  /** Rises with each start of this node, from 1 on; on disk before the first send (CLUSTER-C3). */
  readonly boot: number;
  /** Where this node listens. */
  readonly address: string;
  /**
   * Carries frames of at least 64 KiB. Its connections have room for 32 MiB and a frame of the
   * largest size; one with less closes each time it is full.
   */
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Where a node listens; asked again whenever a connection is made. It must not throw. */
  readonly addressOf: (id: string) => string | undefined;
  /**
   * Takes a frame of another node, which owns it from then on, and its attachment. Frames that came
   * together share memory. Must not throw.
   */
  receive(from: string, frame: Uint8Array, attachment?: Uint8Array): void;
  /**
   * Takes back a frame that did not arrive, as far as is known. `notDelivered`: it was never sent,
   * or the node refused its size. `unknown`: it was sent, and nobody knows whether it arrived. Must
   * not throw.
   */
  returned(to: string, frame: Uint8Array, cause: ReturnCause, attachment?: Uint8Array): void;
  /**
   * Has the memory of attachments.
   * @default those that come have memory of their own
   */
  readonly attachments?: AttachmentMemory;
  /**
   * Whether a start of another node may send now, and be sent to. If not, frames wait on both
   * sides.
   * @default all may
   */
  readonly admits?: (id: string, boot: number) => boolean;
  /**
   * With these a node takes detours, and guides others on theirs.
   * @default frames wait for a direct connection
   */
  readonly detours?: Detours | undefined;
  /**
   * Bytes that wait for one node.
   * @default 67108864
   */
  readonly bufferedBytesMax?: number;
  /**
   * Frames that wait for one node.
   * @default 1048576
   */
  readonly bufferedFramesMax?: number;
  /**
   * What waits comes back when nothing of it has arrived for so long.
   * @default 60000
   */
  readonly giveUpMs?: number;
  /**
   * Whether what waits for a node goes on waiting after `giveUpMs`.
   * @default for none
   */
  readonly awaits?: (id: string) => boolean;
  /**
   * Whether a node's frames, which are received all the same, go unacknowledged for now: they stay
   * among its `bufferedBytes`. A new connection, as after `silenceMs`, acknowledges all.
   * @default for none
   */
  readonly isFull?: (id: string) => boolean;
  /**
   * A connection on which no byte is known to have arrived for so long is replaced.
   * @default 15000
   */
  readonly silenceMs?: number;
  /**
   * A connection that nobody uses for so long is closed.
   * @default 300000
   */
  readonly idleMs?: number;
  /**
   * Nodes that frames are sent to at once, and as many that they come from. Beyond it one without a
   * connection is forgotten: what it has sent and was not told of comes back to it as `unknown`.
   * @default 16384
   */
  readonly nodesMax?: number;
}

type Limits = Omit<
  LinksOptions,
  'id' | 'boot' | 'address' | 'transport' | 'clock' | 'timers' | 'random' | 'addressOf' |
  'receive' | 'returned' | 'detours'
>;

export const linksDefaults: Readonly<Required<Limits>> = Object.freeze({
  attachments: { allocate: () => undefined, free: () => undefined },
  admits: () => true,
  awaits: () => false,
  isFull: () => false,
  bufferedBytesMax: 64 * 1_024 * 1_024,
  bufferedFramesMax: 1_048_576,
  giveUpMs: 60_000,
  silenceMs: 15_000,
  idleMs: 300_000,
  nodesMax: 16_384,
});

export type ResolvedLinksOptions = LinksOptions & typeof linksDefaults;

const PARTS = [
  'id', 'boot', 'address', 'transport', 'clock', 'timers', 'random', 'addressOf', 'receive',
  'returned',
] as const;

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveLinksOptions(options: LinksOptions): ResolvedLinksOptions {
  refuseUnknownKeys('links', options, [...PARTS, 'detours', ...Object.keys(linksDefaults)]);
  requireGiven('links', options, PARTS);
  if (options.detours !== undefined)
    requireGiven('detours', options.detours, ['transport', 'guidesTo', 'changed']);
  const resolved = withDefaults(linksDefaults, options);
  const { frameBytesMax } = resolved.transport;
  requireText('id', resolved.id, 128);
  requireInteger('boot', resolved.boot, { min: 1, max: Number.MAX_SAFE_INTEGER });
  requireInteger('frameBytesMax', frameBytesMax, { min: BATCH_BYTES_MAX, max: 2 ** 32 - 1 });
  const bytes = { min: 1, max: Number.MAX_SAFE_INTEGER };
  requireInteger('bufferedBytesMax', resolved.bufferedBytesMax, bytes);
  requireInteger('bufferedFramesMax', resolved.bufferedFramesMax, { min: 1, max: 2 ** 24 });
  for (const name of ['giveUpMs', 'silenceMs', 'idleMs'] as const) {
    requireInteger(name, resolved[name], { min: 1, max: 2 ** 31 - 1 });
  }
  requireInteger('nodesMax', resolved.nodesMax, { min: 1, max: 2 ** 20 });
  return Object.freeze(resolved);
}
