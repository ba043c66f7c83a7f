/**
 * The distribution layer's seams: what a node is, and what agreement the layers above may ask for.
 */

/** Devices that one node may report. */
export const MAX_GPUS_PER_NODE = 64;

/** A device as discovery found it; a probe of the gpu layer fills it in (KERNELS-D2). */
export interface GpuInfo {
  readonly backend: string;
  readonly name: string;
  readonly memoryBytes: number;
  readonly driver: string;
}

/** Load of one node, measured from the operating system and the drivers (ARCHITECTURE D6). */
export interface NodeLoad {
  /**
   * Share of all CPUs in use since the previous sample, 0 to 1; or that of a quota of cgroup v2,
   * such as a container's, if it is larger.
   */
  readonly cpuUsage: number;
  /** Share of physical memory in use, 0 to 1; or that of a limit of cgroup v2, if it is larger. */
  readonly memoryUsage: number;
  /**
   * Share of each device in use, 0 to 1, in the order of `gpus`; `undefined` where the driver does
   * not say.
   */
  readonly gpuUsage: readonly (number | undefined)[];
  /**
   * Bytes per second sent and received on all interfaces but loopback since the previous sample;
   * `undefined` where the operating system does not say (all but Linux, today).
   */
  readonly networkBandwidth: number | undefined;
}

/** One node of a cluster as the others see it. */
export interface ClusterNode {
  readonly id: string;
  readonly address: string;
  /** At most MAX_GPUS_PER_NODE. */
  readonly gpus: readonly GpuInfo[];
  /** Monotonic milliseconds of the observer when the node was last heard from. */
  readonly lastHeartbeatMs: number;
  /** Suspicion of the phi accrual failure detector; 0 for the node itself. */
  readonly phiScore: number;
  readonly load: NodeLoad;
}

/**
 * Measures this machine. Figures cover the time since the previous call of the same probe; those of
 * the first call the time since it was made. A node makes one call at a time, and reports no load
 * while that hangs.
 */
export interface LoadProbe {
  /** @throws DistributionError DISTRIBUTION_PROBE_FAILED if the system gives no figures. */
  sample(): Promise<NodeLoad>;
}

/**
 * Judges the silence of one node. Times are monotonic milliseconds of the observer, and never fall.
 * What it finds makes a node suspect, and removes none (CLUSTER-C5).
 *
 * DETECTOR-1: before the first heartbeat there is no suspicion.
 * DETECTOR-2: a node whose heartbeats come on time is not silent.
 * DETECTOR-3: without heartbeats suspicion never falls, and the node is silent from some time on.
 * DETECTOR-4: a heartbeat ends a silence, and the next silence is found too.
 * DETECTOR-5: answers follow from the times since its own heartbeats, however often it is asked.
 */
export interface FailureDetector {
  heartbeat(nowMs: number): void;
  /** The level of suspicion, 0 to Infinity, which is shown as `phiScore`. */
  phi(nowMs: number): number;
  silent(nowMs: number): boolean;
}

/** Operations on a cluster. Exactly the four of `requiresConsensus` go through agreement. */
export type ClusterOperation =
  | 'node_join'
  | 'node_leave'
  | 'supervisor_failover'
  | 'cluster_reconfiguration'
  | 'heartbeat'
  | 'load_report'
  | 'message';

/** One command that was agreed on. Indices count from 1 without gaps. */
export interface Committed {
  readonly index: number;
  readonly command: Uint8Array;
}

/**
 * A named lease. `epoch`, a safe integer above 0, rises with each holder and fences the effects of
 * earlier ones (CLUSTER-C6).
 */
export interface Lease {
  readonly name: string;
  readonly epoch: number;
  /**
   * Whether it is held for certain: nobody else has it. To be looked at before every effect; one
   * that takes long carries the epoch.
   */
  isHeld(): boolean;
  /**
   * Milliseconds from now for which it is held for certain, if nobody releases it: 0 if it is not
   * held, Infinity where leases need no renewal.
   */
  validForMs(): number;
  /** Resolves when the lease is no longer held. Releasing twice is allowed. */
  release(): Promise<void>;
}

/** State of a consensus group as this member sees it. */
export interface ConsensusStatus {
  /** Learners and observers have no vote; an observer is no member (CLUSTER-C2). */
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'observer';
  readonly leader: string | undefined;
  readonly committedIndex: number;
  /** Of `raft()`: the same place, counted in the entries of its log. */
  readonly committedEntry?: number;
}

/** A change of the members that agree. */
export type MemberChange = { readonly add: string } | { readonly remove: string };

/**
 * Agreement on one sequence of commands (CLUSTER-C7).
 *
 * CONSENSUS-1: `propose` resolves with the index at which the command is committed, or rejects; a
 *   rejected command may still be committed only if the error says `unknown`.
 * CONSENSUS-2: `committed(from)` yields every command with an index ≥ from, in order, without gaps,
 *   and then waits for more; when the consensus is stopped it ends after what was committed before.
 * CONSENSUS-3: `read` resolves only after every command committed before the call is visible in
 *   `status`.
 * CONSENSUS-4: of two holders of one lease name the later has the higher epoch, and both never hold
 *   it at once.
 * CONSENSUS-5: after `stop`, `propose`, `read`, `lease` and `changeMembers` reject with
 *   DISTRIBUTION_STOPPED, as do those that wait, and no lease of this node is held. A `release`
 *   that is under way resolves.
 * CONSENSUS-6: where the signal of `lease` is heeded, a call that waits rejects with its reason and
 *   gives up its place in line. A lease that has come first is not touched.
 * CONSENSUS-7: the member that is named as `leader` has that `role`. In a cluster it is the one
 *   that removes the nodes that have died.
 */
export interface Consensus {
  readonly name: string;
  /**
   * The bytes are copied.
   * @throws DistributionError DISTRIBUTION_COMMAND_TOO_LARGE; DISTRIBUTION_OPTION_INVALID for what
   *   is no Uint8Array. One whose buffer was transferred is refused too.
   */
  propose(command: Uint8Array): Promise<number>;
  read(): Promise<void>;
  /**
   * The reader owns the bytes. As with any async generator, `return` waits for a `next` that is
   * under way; `stop` ends that.
   * @throws DistributionError DISTRIBUTION_COMPACTED while iterating, if the next command to yield
   *   is older than what is retained. A reader that waits gets all of a burst that is larger.
   */
  committed(from: number): AsyncIterable<Committed>;
  /**
   * Resolves when the lease is held: in the order of the calls on one member, and among members
   * in the order in which the calls reach the group.
   * @param name 1 to 1,024 characters
   * @param signal ends the wait (CONSENSUS-6); an implementation may ignore it
   * @throws DistributionError DISTRIBUTION_LEASE_QUEUE_FULL if too many wait for this name.
   */
  lease(name: string, signal?: AbortSignal): Promise<Lease>;
  members(): readonly string[];
  /**
   * Resolves when the group has decided it. The removal of the last member waits for another one.
   * @throws DistributionError DISTRIBUTION_JOIN_REFUSED where the implementation has one member for
   *   good.
   */
  changeMembers(change: MemberChange): Promise<void>;
  status(): ConsensusStatus;
  /** Rejects what waits and ends every `committed`. Stopping twice is allowed. */
  stop(): Promise<void>;
}

/** An index of a shared log, as one topic sees it. */
export interface TopicEntry {
  readonly index: number;
  /** Undefined where another has proposed. */
  readonly command: Uint8Array | undefined;
}

/**
 * One subsystem's part of a shared log. Indices are those of that log, `status().committedIndex`
 * too: `committed` has gaps where others have proposed, and may never reach it.
 *
 * TOPIC-1: `entries(from)` is `committed(from)` without gaps. A reader of it that has reached the
 *   `committedIndex` of after a `read` has every command that was committed before that `read`.
 */
export interface Topic extends Consensus {
  /** @throws DistributionError DISTRIBUTION_COMPACTED as `committed`, also for others' commands */
  entries(from: number): AsyncIterable<TopicEntry>;
}

export { DistributionError } from './errors.js';
export type { DistributionErrorCode } from './errors.js';
