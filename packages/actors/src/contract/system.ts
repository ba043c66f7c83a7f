/** The actor system as its user holds it. */
import type { HostArena } from '@ganglion/memory/contract';
import type {
  AnyBehaviour, ExitReason, ExitRequest, SingletonArguments, SpawnArguments,
} from './behaviour.js';
import type { BufferAllocator } from './buffers.js';
import type { ClusterStatus, Neighbour, NodeReport, SeatEvent } from './cluster.js';
import type { ActorInfo, DeadLetterCause, SystemStats } from './inspection.js';
import type { ClusterNameRegistry, NameRegistry } from './names.js';
import type { ActorRef } from './ref.js';
import type { KeyedBehaviour, Sharded, ShardedOptions } from './sharding.js';
import type { SupervisorSpec } from './supervision.js';
import type { SingletonTree, SupervisionTree } from './tree.js';

/** What people are told about a running system. */
export type SystemEvent =
  | SeatEvent
  | {
      readonly kind: 'exit';
      readonly actor: string;
      readonly reason: ExitReason;
      readonly text: string;
    }
  | {
      readonly kind: 'restart';
      readonly child: string;
      readonly reason: ExitReason;
      readonly text: string;
      readonly delayMs: number;
      readonly restarts: number;
    }
  | { readonly kind: 'escalation'; readonly supervisor: string; readonly text: string }
  | {
      readonly kind: 'longTurn';
      readonly worker: number;
      /** Undefined where no turn is to blame: an import, or what follows an await. */
      readonly actor: string | undefined;
      /** Undefined also in an init, a terminate, `down`, `exited` and `returned`. */
      readonly message: string | undefined;
      readonly ms: number;
    }
  /**
   * A tell that was taken and not handled. At most 10 a second of each thread are told; `untold`
   * counts those that were not since its last.
   */
  | {
      readonly kind: 'deadLetter';
      /** Undefined if it died on no worker, such as on its way to another node. */
      readonly worker: number | undefined;
      readonly cause: DeadLetterCause;
      /** Such as `Counter#7`, or `Counter#7 on b`. */
      readonly receiver: string;
      /** Its number, as in `message 2`, where the name is not known. */
      readonly message: string;
      /** Undefined for what no actor's turn sent, and for what has been on a link. */
      readonly sender: string | undefined;
      readonly untold: number;
    }
  /** A promise that nobody awaited rejected, or a timer's callback threw. No actor ends. */
  | { readonly kind: 'unhandled'; readonly worker: number; readonly text: string }
  /** Timers were due and their targets took no message: how many since the last event. */
  | {
      readonly kind: 'timersRefused';
      readonly worker: number;
      readonly count: number;
      readonly text: string;
    }
  | { readonly kind: 'workerLost'; readonly worker: number; readonly text: string }
  /** Another node of the cluster is new, or its state is. */
  | {
      readonly kind: 'node';
      readonly node: string;
      readonly state: 'alive' | 'suspect' | 'gone';
    }
  /** Who leads the cluster, at first and when that changes; undefined if none has for a second. */
  | { readonly kind: 'leader'; readonly node: string | undefined }
  /**
   * A node sent what cannot be handled, or there was no room for a message that came back. At most
   * once a second.
   */
  | { readonly kind: 'nodeRefused'; readonly node: string; readonly text: string }
  /** The system has ended without being asked to: it lost a thread, or its place in the cluster. */
  | { readonly kind: 'ended'; readonly text: string }
  /** A worker's scheduler broke its contract (SCHEDULING-1); the built-in one goes on. */
  | { readonly kind: 'schedulerReplaced'; readonly worker: number; readonly text: string }
  /** A worker, or its successor, runs on any CPU: the system did not bind its thread. */
  | {
      readonly kind: 'pinFailed';
      readonly worker: number;
      readonly cpu: number;
      readonly text: string;
    }
  /** What a dead worker was sending to an actor could not be settled yet. It is tried again. */
  | { readonly kind: 'mailInDoubt'; readonly worker: number; readonly actor: string }
  /** A thread's tracer threw (TRACING-3). `worker` is undefined for the main thread's. */
  | {
      readonly kind: 'tracerFailed';
      readonly worker: number | undefined;
      readonly text: string;
    };

/**
 * `development`: a value that is sent by reference is frozen and refused as if it were encoded;
 * views of state and message throw ACTORS_VIEW_EXPIRED after their turn. `off`: neither is looked
 * at.
 */
export type Checks = 'development' | 'off';

/** How a system is made. Everything is reserved at start; untouched pages cost nothing. */
export interface ActorSystemOptions {
  /** Scheduler worker threads, 1 to 1,024. @default one for each CPU */
  readonly workers?: number;
  /** User actors alive at once, 1 to 1,000,000. @default 1000000 */
  readonly maxActors?: number;
  /** Message slots of 320 bytes, 256 to 4,194,304. @default 262144, or 256 a thread */
  readonly slots?: number;
  /** Messages queued at one actor, 2 to 256. @default 256 */
  readonly mailboxCapacity?: number;
  /** Names that actors have at once, 1 to 65,536. @default 65536 */
  readonly names?: number;
  /** Timers of all actors, each of which holds a slot, 1 to 262,143. @default 65536 */
  readonly timers?: number;
  /** Monitors and links that actors have at once, 1 to 1,048,575. @default 262144 */
  readonly relations?: number;
  /**
   * Shared heap for arguments and for payloads over 256 bytes, in MiB, 8 to 2,048.
   * @default 256, or 1 a thread
   */
  readonly heapMiB?: number;
  /** Arenas that actors see as `self.arenas`. @default none */
  readonly arenas?: readonly HostArena[];
  /** Of a turn; a message costs 1, and 1 for each KiB of its payload. @default 2000 */
  readonly reductions?: number;
  /** Runnable actors that a worker must have before another takes some, from 2. @default 3 */
  readonly stealThreshold?: number;
  /** How long an ask may take, in ms. @default 5000 */
  readonly askTimeoutMs?: number;
  /** A turn longer than this is reported, in ms. @default 20 */
  readonly turnReportMs?: number;
  /**
   * A worker in a turn, an init, or a stretch between two awaits longer than this is ended, in ms.
   * A pause of the whole process counts for 100 ms at most.
   * @default 5000
   */
  readonly turnLimitMs?: number;
  /** Stack of each worker thread, in MiB. @default 4 */
  readonly stackMiB?: number;
  /**
   * JavaScript heap limit of each worker thread, in MiB, unless the process has the flag
   * `--max-old-space-size`. @default 4096
   */
  readonly workerHeapMiB?: number;
  /**
   * What of that is for new objects at most. A worker that makes garbage comes to use all of it;
   * with less, garbage is collected more often. @default 48
   */
  readonly workerYoungHeapMiB?: number;
  /**
   * Seed of the workers' randomness, a safe integer from 0. @default drawn from the operating
   * system
   */
  readonly seed?: number;
  /**
   * CPUs of the workers, one for each, with the component `pinning`. @default worker n on CPU n,
   * modulo the machine's CPUs
   */
  readonly cpus?: readonly number[];
  /**
   * What the component `cluster` is given on the control thread, structured-cloned: this node's id
   * and address, say. @default undefined
   */
  readonly clusterData?: unknown;
  /** What is checked of code that runs well without. @default 'development' */
  readonly checks?: Checks;
  /**
   * Told of exits, restarts, long turns and lost workers. @default abnormal ones go to standard
   * error
   */
  readonly onEvent?: (event: SystemEvent) => void;
}

/** Options with every choice made. */
export type ResolvedActorSystemOptions = Required<ActorSystemOptions>;

/** One line of what was reserved at start. */
export interface Reservation {
  readonly name: string;
  readonly count: number;
  readonly sizeBytes: number;
}

/** An actor system. Every method is called on the thread that created the system. */
export interface ActorSystem extends BufferAllocator, NameRegistry, ClusterNameRegistry {
  readonly options: ResolvedActorSystemOptions;
  /** What was reserved at start, by section. */
  readonly reserved: readonly Reservation[];
  /** Resolves when the system begins to stop, whoever has asked for it, or when it fails. */
  readonly stopping: Promise<void>;
  /** Starts an actor that nobody supervises. @throws ActorsError */
  spawn<B extends AnyBehaviour>(behaviour: B, ...args: SpawnArguments<B>): ActorRef<B>;
  /**
   * The actor that has a name on another node. Mail waits until it is found; if there is none, the
   * reference is that of an actor that has ended. Each call asks anew, and takes a place among
   * `maxActors` until that actor has ended: keep the reference, do not ask for one per request.
   * While mail waits in it, later mail for all actors of that node and behaviour waits too, so
   * that each sender keeps its order.
   * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster, ACTORS_NAME_INVALID,
   *   ACTORS_ACTORS_EXHAUSTED
   */
  actorOn<B extends AnyBehaviour>(node: string, name: string, behaviour: B): ActorRef<B>;
  /**
   * The supervision tree that the cluster has once under this name: as the singleton below, as a
   * whole. One that has ended by itself, or did not start, is started by the next of the nodes that
   * call this, or here again after a while. Names of trees and of singletons are apart.
   * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster, and for the name of a
   *   tree that only this node has
   */
  singleton<S extends SupervisorSpec>(name: string, spec: S): SingletonTree<S>;
  /**
   * The actor that the cluster has once under this name. Every node that calls this may run it, one
   * at a time; when its node is gone, another one starts it anew, with the arguments given there.
   * The reference outlives that, as it outlives a restart. `self.epoch` fences what the actor does
   * outside.
   * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster, ACTORS_NAME_INVALID
   */
  singleton<B extends AnyBehaviour>(
    name: string,
    behaviour: B,
    ...args: SingletonArguments<B>
  ): ActorRef<B>;
  /**
   * A type of actors of which the cluster has one for each key (`Sharded`). Every node that calls
   * this runs its share of them, unless it says otherwise.
   * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster, ACTORS_NAME_INVALID,
   *   ACTORS_DEFINITION_INVALID for a name that has another behaviour
   */
  sharded<B extends KeyedBehaviour>(
    name: string,
    behaviour: B,
    options?: ShardedOptions,
  ): Sharded<B>;
  /**
   * Resolves when all children have started, in order. @throws ActorsError ACTORS_START_FAILED;
   * nothing is left then. ACTORS_OPTION_INVALID for the name of a tree that lives or starts
   */
  supervise<S extends SupervisorSpec>(name: string, spec: S): Promise<SupervisionTree<S>>;
  /** Sends an exit signal; false if the actor has ended already. */
  exit(ref: ActorRef, reason: ExitRequest): boolean;
  /** Every supervised tree, and the actors that nobody supervises, as they are now. */
  inspect(): ActorInfo;
  /**
   * One actor, supervised or not. @throws ActorsError ACTORS_VALUE_INVALID for a ref of another
   * system
   */
  inspectActor(ref: ActorRef): ActorInfo;
  /** Counts of what is in use. Looks at every actor and slot that was ever used. */
  stats(): SystemStats;
  /**
   * The other nodes of the cluster, as this one knows them; none without a cluster. Their reports
   * are renewed once a second, so a new node has none at first.
   */
  nodes(): readonly (Neighbour & Partial<NodeReport>)[];
  /**
   * This node's own report, and who decides; undefined without a cluster, and once it has stopped.
   * Renewed once a second, for people and health checks: what must be exact takes a singleton.
   */
  clusterStatus(): ClusterStatus | undefined;
  /**
   * Leaves the cluster for good. Once a majority has answered it hands over what it runs for the
   * cluster, stops as `stop` does, and is a member until then; the others hear of the end
   * of its actors as of `nodeLost`. Mail for them, also that of a `terminate`, gets there first,
   * for as long as `askTimeoutMs`; mail for a name that nobody has waits that long.
   * @throws ActorsError ACTORS_UNREACHABLE if no majority answers: nothing has changed then. Also
   *   if that is lost later, and `stopping` has resolved: then the others may still count on its
   *   vote, until it is started again with its storage. ACTORS_SYSTEM_STOPPED if it is removed
   *   meanwhile
   */
  leave(): Promise<void>;
  /**
   * Stops the trees in reverse order, then the workers; actors without a supervisor have 5 s for
   * their `terminate`, and are killed then. Pending asks fail with ACTORS_SYSTEM_STOPPED, and no
   * actor is alive any more. Idempotent. A `leave` under way has 3 s to be confirmed by a
   * majority; then this waits for its end. Mail under way to other nodes is waited for while it
   * arrives, for `askTimeoutMs` at most; mail that its actor has no room for is not.
   */
  stop(): Promise<void>;
  /** `stop`, for `await using`. A node stays a member of its cluster. */
  [Symbol.asyncDispose](): Promise<void>;
}
