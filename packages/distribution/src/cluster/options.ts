import type { Clock, Random, Storage, Timers, Transport } from '@ganglion/runtime/contract';
import { MAX_GPUS_PER_NODE } from '../contract.js';
import type { Consensus, GpuInfo, LoadProbe } from '../contract.js';
import { DistributionError } from '../errors.js';
import { swimPresets } from '../membership/options.js';
import type { SwimTimings } from '../membership/options.js';
import type { RaftWitness } from '../raft/contract.js';
import { VOTERS_MAX } from '../raft/members.js';
import { raftDefaults } from '../raft/raft-options.js';
import type { RaftOptions } from '../raft/raft-options.js';
import {
  refuseUnknownKeys, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';
import type { Discovery } from './discovery.js';
import { seeds } from './discovery.js';
import { isReportable } from './messages.js';
import { SEEKERS_MAX } from './seekers.js';

/**
 * Who founds the cluster (CLUSTER-C1): this node, if no other knows of one; or, of so many nodes
 * that are started with the same discovery, the one with the lowest id; or nobody here.
 */
export type Bootstrap = boolean | { readonly expect: number };

/** A node's part in the group that decides for a cluster. */
export interface ClusterGroup {
  /** The node's id. */
  readonly id: string;
  /** Drawn when the cluster was founded; no other has it. */
  readonly cluster: string;
  /**
   * The node itself while it founds the cluster, otherwise nobody. Nor at its later starts: a group
   * that is not there then must not be founded again.
   */
  readonly founders: readonly string[];
}

/** What a process needs to be a node of a cluster. */
export interface ClusterOptions {
  /** This node's id, 1 to 128 characters, unlike every other node's. */
  readonly id: string;
  /** Name of the cluster, 1 to 128 characters, the same on all nodes. */
  readonly cluster: string;
  /** Where this node listens; may differ from start to start. */
  readonly address: string;
  /**
   * Where the others reach it, behind a port mapping for example.
   * @default `address`, as it was bound
   */
  readonly publicAddress?: string;
  readonly transport: Transport;
  /**
   * Where to look for others.
   * @default nowhere
   */
  readonly discovery?: Discovery;
  /**
   * Of no use once the node has a cluster.
   * @default false
   */
  readonly bootstrap?: Bootstrap;
  /**
   * Lets a node with an empty storage take the id of one that has left or was removed. Give it only
   * if the old storage will never run again: both might vote as one. Of no use once it has joined.
   * @default false
   */
  readonly reuseId?: boolean;
  /** Keeps files under `cluster/` and `raft/`. One node at a time. */
  readonly storage: Storage;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Seeded anew in each start: it names disks and starts. */
  readonly random: Random;
  /** Measures what this node reports of itself. Figures out of their range are not reported. */
  readonly probe: LoadProbe;
  /**
   * At most MAX_GPUS_PER_NODE, in the order in which the probe reports their use.
   * @default none
   */
  readonly gpus?: readonly GpuInfo[];
  /**
   * Times of the membership, by the network between the nodes.
   * @default swimPresets.lan
   */
  readonly timings?: SwimTimings;
  /**
   * From report to report of this node's load.
   * @default 2000
   */
  readonly loadMs?: number;
  /**
   * To become a member at start; beyond it `joinCluster` rejects.
   * @default 60000
   */
  readonly joinMs?: number;
  /**
   * Told why this node is no member yet, in one sentence: after 3 s, and then after twice as long
   * each time, until `joinMs`.
   * @default nobody is
   */
  readonly onWaiting?: (reason: string) => void;
  /**
   * Told once, with the address as it was bound, when this node hears that it was let in. That is
   * before `joinCluster` settles: a process that ends from then on is missed by the others.
   * @default nobody is
   */
  readonly onAdmitted?: (address: string) => void;
  /**
   * Without a leader for so long, what needs a decision is rejected (CLUSTER-C5).
   * @default 10000
   */
  readonly quorumMs?: number;
  /**
   * A member of whose present start a leader hears nothing in this time is removed, as after a
   * restart of the whole cluster that not all came back from.
   * @default 60000
   */
  readonly unmetMs?: number;
  /**
   * Nodes that vote, if there are so many: 1, 3, 5 or 7 (CLUSTER-C2). That of the leader counts:
   * give all nodes the same.
   * @default 7
   */
  readonly votersMax?: number;
  /**
   * Makes this node's consensus, where something else than the nodes decides, as with `etcd()`. All
   * nodes become members of it, whatever `votersMax` says. The same on all nodes.
   * @default Raft among the nodes
   */
  readonly consensus?: (group: ClusterGroup) => Promise<Consensus>;
  /**
   * When Raft replaces its log by a snapshot; of no use with another `consensus`.
   * @default as `raft()` does
   */
  readonly compaction?:
    Pick<RaftOptions, 'snapshotBytes' | 'snapshotEntries' | 'trailingEntries' | 'trailingBytesMax'>;
  /**
   * Sees each step of Raft in this node; of no use with another `consensus`.
   * @default nobody
   */
  readonly witness?: RaftWitness;
}

type Optional =
  'discovery' | 'bootstrap' | 'gpus' | 'timings' | 'loadMs' | 'joinMs' | 'quorumMs' | 'unmetMs' |
  'votersMax' | 'compaction' | 'witness' | 'onWaiting' | 'onAdmitted' | 'reuseId';

export const clusterDefaults: Readonly<Required<Pick<ClusterOptions, Optional>>> = Object.freeze({
  discovery: seeds([]),
  bootstrap: false,
  reuseId: false,
  gpus: Object.freeze([]),
  timings: swimPresets.lan,
  loadMs: 2_000,
  joinMs: 60_000,
  onWaiting: () => undefined,
  onAdmitted: () => undefined,
  quorumMs: 10_000,
  unmetMs: 60_000,
  votersMax: VOTERS_MAX,
  compaction: Object.freeze({}),
  witness: raftDefaults.witness,
});

export type ResolvedClusterOptions =
  Required<Omit<ClusterOptions, 'publicAddress' | 'consensus'>> &
  Pick<ClusterOptions, 'publicAddress' | 'consensus'>;

const PARTS = [
  'id', 'cluster', 'address', 'publicAddress', 'transport', 'storage', 'clock', 'timers', 'random',
  'probe', 'consensus',
] as const;
const DURATIONS = ['loadMs', 'joinMs', 'quorumMs', 'unmetMs'] as const;

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveClusterOptions(options: ClusterOptions): ResolvedClusterOptions {
  refuseUnknownKeys('cluster', options, [...PARTS, ...Object.keys(clusterDefaults)]);
  requireGiven('cluster', options, ['transport', 'storage', 'clock', 'timers', 'random', 'probe']);
  const resolved = withDefaults(clusterDefaults, options);
  refuseUnknownKeys('compaction', resolved.compaction,
    ['snapshotBytes', 'snapshotEntries', 'trailingEntries', 'trailingBytesMax']);
  requireText('id', resolved.id, 128);
  requireText('cluster', resolved.cluster, 128);
  requireText('address', resolved.address, 256);
  requireText('publicAddress', resolved.publicAddress ?? resolved.address, 256);
  requireInteger('gpus', resolved.gpus.length, { min: 0, max: MAX_GPUS_PER_NODE });
  if (!resolved.gpus.every(isReportable)) {
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'each of gpus must have whole ' +
      'memoryBytes, a backend of up to 64 characters, and a name and a driver of up to 256');
  }
  for (const name of DURATIONS) requireInteger(name, resolved[name], { min: 1, max: 2 ** 31 - 1 });
  if (typeof resolved.reuseId !== 'boolean')
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'reuseId must be true or false');
  const { bootstrap, consensus, discovery, votersMax } = resolved;
  requireGiven('cluster', resolved, ['bootstrap', 'discovery']);
  if (consensus !== undefined && typeof consensus !== 'function')
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID', 'consensus must be a function');
  requireInteger('votersMax', votersMax, { min: 1, max: VOTERS_MAX });
  if (votersMax % 2 === 0) {
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
      `votersMax is ${votersMax}, must be odd: one more would decide no better`);
  }
  if (typeof bootstrap === 'boolean') return resolved;
  requireInteger('bootstrap.expect', bootstrap.expect, { min: 1, max: SEEKERS_MAX });
  if (bootstrap.expect > 1 && discovery === clusterDefaults.discovery) {
    throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
      `bootstrap expects ${bootstrap.expect} nodes, so discovery must say where to look for them`);
  }
  return resolved;
}

/** Nodes that must have met to found a cluster; Infinity if this one does not. */
export function foundersOf(bootstrap: Bootstrap): number {
  if (typeof bootstrap === 'boolean') return bootstrap ? 1 : Infinity;
  return bootstrap.expect;
}
