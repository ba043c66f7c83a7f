/**
 * What an actor system needs of a cluster to reach actors on other nodes: who the nodes are, and
 * ordered links to them.
 *
 * SEAT-1: frames from one start of a node to one start of another arrive once and in order.
 * SEAT-2: every frame that `send` took either arrives or comes back through `returned`, once.
 * SEAT-3: a node is `gone` once and for good; its number is not another's while anybody may know
 *   it.
 * SEAT-4: a node's frames come when this one knows it: from `neighbours`, or `changed` has told.
 * SEAT-5: nodes that reach each other come to name the same one of them as their leader.
 * SEAT-6: a seat that has stopped receiving goes on sending. What is sent to it from then on stays
 *   with its sender, and comes back when it has left.
 */
import type {
  ClusterNode, ConsensusStatus, Lease, NodeLoad,
} from '@ganglion/distribution/contract';
import type { Clock, Random, Timers } from '@ganglion/runtime/contract';
import type { ExportName } from './scheduling.js';

/** Another node. */
export interface Neighbour {
  readonly id: string;
  /** Unique in the cluster, 1 to 65,535. */
  readonly number: number;
  /**
   * `suspect`: it is silent; asks to its actors fail. `gone`: it was removed or has left; its
   * actors have ended.
   */
  readonly state: 'alive' | 'suspect' | 'gone';
}

/** What a node has measured of itself, and how it is heard here. */
export interface NodeReport extends Omit<ClusterNode, 'load'> {
  /** Undefined, and `gpus` is empty, until the node's first figures are here. */
  readonly load: NodeLoad | undefined;
}

/** Who decides on members and leases. A node that has just joined may not know that yet. */
export interface SeatStatus extends Pick<ConsensusStatus, 'role'> {
  /** Undefined during an election, and while no majority is in reach. */
  readonly leader: string | undefined;
  /** Nodes that may be lost while the others still decide, if all run now (CLUSTER-C5). */
  readonly lossesMax: number;
}

/** A node's own place in its cluster. */
export interface ClusterStatus extends SeatStatus {
  readonly self: NodeReport;
}

/** Where attachments are while they leave and arrive. */
export interface SeatAttachments {
  /**
   * Memory for one that arrives. If there is no room, or the seat does not ask, `receive` gets it
   * in memory of the seat's.
   */
  allocate(length: number): Uint8Array | undefined;
  /** One that was sent has arrived, or one that was to arrive here will not. */
  free(attachment: Uint8Array): void;
}

/** What the seat tells its system. Not before `take` has returned. */
export interface SeatHandler {
  /** The frame's bytes may be another's after the call, but for its attachment. */
  receive(from: string, frame: Uint8Array, attachment?: Uint8Array): void;
  /** `unknown`: it was sent and may have arrived. */
  returned(
    to: string, frame: Uint8Array, cause: 'notDelivered' | 'unknown', attachment?: Uint8Array,
  ): void;
  /**
   * True while a node sends too much and cannot be told so. A seat that can should then leave its
   * frames among that node's `bufferedBytes`, although they have arrived.
   */
  isFull?(from: string): boolean;
  /** Has the memory of attachments. */
  readonly attachments: SeatAttachments;
  /** A node is new, or its state is. */
  changed(neighbour: Neighbour): void;
  /** This node is in the cluster no more, and was not asked to leave: its system ends. */
  ended(reason: string): void;
}

/** A node's place in a cluster. */
export interface ClusterSeat {
  readonly id: string;
  readonly number: number;
  /**
   * URL of the folder that modules of behaviours are named relative to, the same program on all
   * nodes. @default the folder of the module that exports the cluster
   */
  readonly root?: string | undefined;
  /** Begins to tell; called once. */
  take(handler: SeatHandler): void;
  neighbours(): readonly Neighbour[];
  /** Of this node and its neighbours. */
  reports(): readonly NodeReport[];
  status(): SeatStatus;
  /**
   * Queues a frame, whose bytes must not change after, and bytes that go with it. Throws when too
   * much waits for the node; the frame was not taken then.
   */
  send(to: string, frame: Uint8Array, attachment?: Uint8Array): void;
  /** A hint that no frame follows in this turn. What is queued leaves without it too. */
  flush?(): void;
  /** Bytes that `send` took and the node has not acknowledged. */
  bufferedBytes(to: string): number;
  /** A node has sent a malformed frame: its connection is closed, and counted. SEAT-1 holds. */
  refuse(from: string): void;
  /** Resolves when this node holds a lease that the cluster has once (CLUSTER-C6, CONSENSUS-6). */
  lease(name: string, signal?: AbortSignal): Promise<Lease>;
  /** Resolves when a majority has answered since the call, or rejects. It changes nothing. */
  confirm(): Promise<void>;
  /** See SEAT-6. Called before `leave`; without it, mail that arrives meanwhile can be lost. */
  stopReceiving?(): void;
  /** Leaves the cluster for good. Rejects if nobody can decide now; that may yet be done later. */
  leave(): Promise<void>;
  close(): Promise<void>;
}

/** What people are told by a seat. */
export type SeatEvent =
  /** This node is no member yet, and goes on trying: why it takes long. */
  | { readonly kind: 'joining'; readonly text: string }
  /** This node is a member. The address is as it was bound: with the port that it got for 0. */
  | { readonly kind: 'listening'; readonly address: string }
  /** This node works, and somebody must act for it to go on: its certificate ends, for example. */
  | { readonly kind: 'warning'; readonly text: string }
  /** Connections that were closed for a reason since the start; at most once a second for each. */
  | {
      readonly kind: 'refused';
      readonly reason: string;
      readonly connections: number;
      /** Address of the other end of one since the last such event, if the transport knows it. */
      readonly peer?: string | undefined;
    };

/** What a system gives to its seat. */
export interface SeatComponents {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** The system's option `clusterData`. */
  readonly data: unknown;
  /** Tells the system's `onEvent`, also before the system has started. */
  readonly emit: (event: SeatEvent) => void;
}

/** Takes a place in a cluster. Runs on the control thread, where no code of handlers does. */
export type JoinSeat = (components: SeatComponents) => Promise<ClusterSeat>;

/** A cluster, as `cluster` returns it. The control thread imports it by its name. */
export interface ActorCluster extends ExportName {
  readonly create: JoinSeat;
}
