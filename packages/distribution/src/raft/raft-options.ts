import type { Clock, Random, Storage, Timers, Transport } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { BEAT_MS } from '../keep-alive.js';
import {
  refuseUnknownKeys, requireFounders, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';
import type { RaftWitness } from './contract.js';
import { partBytesOf } from './group-message.js';
import type { RaftNodeOptions } from './options.js';
import { raftNodeDefaults } from './options.js';

/** How `raft()` is made. */
export interface RaftOptions {
  /** This member's id, 1 to 128 characters. */
  readonly id: string;
  /** Where this member listens. */
  readonly address: string;
  /** Where the others listen, if that is known. Asked for each message; it must not throw. */
  readonly addressOf: (id: string) => string | undefined;
  /**
   * The members that found the group, the same list on each of them and in each of their starts:
   * their log begins with it. Empty on one that joins (CLUSTER-C1).
   */
  readonly founders: readonly string[];
  /**
   * Tells groups apart whose founders have the same ids; the same on all members and in each start.
   * A storage of another group is refused.
   * @default ''
   */
  readonly group?: string;
  /**
   * Told once, in one sentence, that a node of another group sends to this member. Must not throw.
   * @default nobody is
   */
  readonly warn?: (text: string) => void;
  /** Keeps log and snapshots under `raft/`. One process at a time. */
  readonly storage: Storage;
  /**
   * At least as many as the starts and sessions of members with this id that had other disks: the
   * group takes no commands of what it has to hold for an earlier start. While one of those has
   * leases, the commands of this member wait for their end.
   * @default 0
   */
  readonly earlierBoots?: number;
  /**
   * For a member whose id had another disk: `committedEntry` of another's status, from after that
   * id was removed. The same in each start.
   * @default 0
   */
  readonly joinedEntry?: number;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /**
   * From tick to tick. A leader sends heartbeats at each; a member that hears of none for 10 to 21
   * stands for election.
   * @default 50
   */
  readonly tickMs?: number;
  /**
   * A connection on which a member has shown no sign of life for so long, and up to a second more,
   * is replaced. A slow one is not: the signs do not wait behind what is sent.
   * @default 3000
   */
  readonly silenceMs?: number;
  /**
   * How long a lease outlives its holder's last word. A holder knows itself within this time; the
   * others wait one and a half times as long (CLUSTER-C6), whatever their own is.
   * @default 10000
   */
  readonly leaseMs?: number;
  /**
   * Bytes of commands from snapshot to snapshot. A snapshot has all that is retained, so that with
   * less than `retainedBytesMax` more is written to snapshots than to the log; with four times
   * as much, a fifth of all (Ongaro's dissertation, section 5.1.2).
   * @default 33554432
   */
  readonly snapshotBytes?: number;
  /**
   * So many entries lead to a snapshot too, however small they are: until then each takes memory,
   * and time at a restart.
   * @default 100000
   */
  readonly snapshotEntries?: number;
  /**
   * Awaited before a snapshot takes the place of the log on disk. A reader saves here what it has
   * made of commands that a restart may not yield any more. If it rejects, the member stops.
   * @default nothing is
   */
  readonly beforeSnapshot?: () => Promise<void>;
  /**
   * Entries that are kept before a snapshot. A member that is further behind gets the snapshot.
   * @default 1024
   */
  readonly trailingEntries?: number;
  /**
   * Bytes of those entries.
   * @default 67108864
   */
  readonly trailingBytesMax?: number;
  /**
   * Commands that `committed` can still yield; the oldest beyond it are dropped.
   * @default 65536
   */
  readonly retainedMax?: number;
  /**
   * Bytes of those commands. They are part of a snapshot, which goes in one frame.
   * @default 8388608
   */
  readonly retainedBytesMax?: number;
  /**
   * Bytes of one command.
   * @default 1048576
   */
  readonly commandBytesMax?: number;
  /**
   * Whether a member answers, as far as this one knows; asked when the leader chooses who votes.
   * @default all do
   */
  readonly isAlive?: (id: string) => boolean;
  /**
   * Ids of nodes that this one may ask for the log, those that answer as far as it knows. With them
   * it needs no place in the group: it is an observer, and can do what a member can.
   * @default none
   */
  readonly contacts?: () => readonly string[];
  /**
   * Callers that may wait for one lease name, beside its holder, when this member asks for it.
   * @default 1024
   */
  readonly leaseWaitersMax?: number;
  /**
   * Calls of this member that wait for the group.
   * @default 65536
   */
  readonly pendingMax?: number;
  /**
   * Sees each step of this member, as the checks of a simulation do.
   * @default nobody
   */
  readonly witness?: RaftWitness;
}

type Limits = Omit<
  RaftOptions,
  'id' | 'address' | 'addressOf' | 'founders' | 'storage' | 'transport' | 'clock' | 'timers' |
  'random'
>;

export const raftDefaults: Readonly<Required<Limits>> = Object.freeze({
  group: '',
  warn: () => undefined,
  tickMs: 50,
  silenceMs: 3_000,
  leaseMs: 10_000,
  snapshotBytes: 32 * 1_024 * 1_024,
  snapshotEntries: 100_000,
  beforeSnapshot: async () => undefined,
  trailingEntries: raftNodeDefaults.trailingEntries,
  trailingBytesMax: raftNodeDefaults.trailingBytesMax,
  retainedMax: 65_536,
  retainedBytesMax: 8 * 1_024 * 1_024,
  commandBytesMax: 1_024 * 1_024,
  isAlive: () => true,
  contacts: () => [],
  earlierBoots: 0,
  joinedEntry: raftNodeDefaults.joinedEntry,
  leaseWaitersMax: 1_024,
  pendingMax: 65_536,
  witness: Object.freeze({ began: () => undefined, stepped: () => undefined }),
});

export type ResolvedRaftOptions = Readonly<Required<RaftOptions>>;

const PARTS = [
  'id', 'address', 'addressOf', 'founders', 'storage', 'transport', 'clock', 'timers', 'random',
] as const;

/** A lease lasts longer than it takes to find another leader. */
export const LEASE_TICKS_MIN = 40;

/** Of a command in a snapshot, at most, with room for the rest of it. */
const RETAINED_OVERHEAD_BYTES = 128;

/** A snapshot with all that is retained fits a frame, and so does a command. */
function requireFrames({ transport, retainedMax, retainedBytesMax }: ResolvedRaftOptions): void {
  const min = Math.max(retainedMax * RETAINED_OVERHEAD_BYTES, Math.ceil(retainedBytesMax / 0.75));
  if (transport.frameBytesMax >= min) return;
  throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
    `the transport's frameBytesMax is ${transport.frameBytesMax}, must be at least ${min}: a ` +
    `snapshot of ${retainedMax} commands (retainedMax) and ${retainedBytesMax} bytes ` +
    '(retainedBytesMax) goes in one frame');
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveRaftOptions(options: RaftOptions): ResolvedRaftOptions {
  refuseUnknownKeys('raft', options, [...PARTS, ...Object.keys(raftDefaults)]);
  requireGiven('raft', options, PARTS);
  const resolved = withDefaults(raftDefaults, options);
  const { tickMs, commandBytesMax } = resolved;
  requireText('id', resolved.id, 128);
  requireFounders(resolved.founders);
  if (resolved.group !== '') requireText('group', resolved.group, 128);
  requireInteger('tickMs', tickMs, { min: 1, max: 60_000 });
  requireInteger('silenceMs', resolved.silenceMs, { min: 2 * BEAT_MS, max: 2 ** 31 });
  requireInteger('leaseMs', resolved.leaseMs, { min: LEASE_TICKS_MIN * tickMs, max: 2 ** 31 });
  requireInteger('snapshotBytes', resolved.snapshotBytes, { min: 1, max: 2 ** 31 });
  requireInteger('snapshotEntries', resolved.snapshotEntries, { min: 1, max: 2 ** 31 });
  const max = 2 ** 32;
  requireInteger('retainedMax', resolved.retainedMax, { min: 1, max });
  requireInteger('commandBytesMax', commandBytesMax, { min: 1, max });
  requireInteger('retainedBytesMax', resolved.retainedBytesMax, { min: commandBytesMax, max });
  requireFrames(resolved);
  requireInteger('leaseWaitersMax', resolved.leaseWaitersMax, { min: 0, max: 2 ** 20 });
  requireInteger('earlierBoots', resolved.earlierBoots, { min: 0, max: 2 ** 52 });
  requireInteger('pendingMax', resolved.pendingMax, { min: 1, max: 2 ** 20 });
  return Object.freeze(resolved);
}

export function nodeOptionsOf(options: ResolvedRaftOptions): RaftNodeOptions {
  const { id, random, trailingEntries, trailingBytesMax, joinedEntry, transport } = options;
  const appendBytesMax = partBytesOf(transport);
  return { id, random, trailingEntries, trailingBytesMax, joinedEntry, appendBytesMax };
}
