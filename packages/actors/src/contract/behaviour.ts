/**
 * Behaviours: what users write. A behaviour is a named export of a module that every worker imports
 * (ARCHITECTURE A5).
 */
import type { Clock, Random } from '@ganglion/runtime/contract';
import type { HostArena } from '@ganglion/memory/contract';
import type { BufferKeeper } from './buffers.js';
import type { SupervisorCaller } from './calls.js';
import type { Fields, MessageView, Messages, StateView } from './messages.js';
import type { NameRegistry } from './names.js';
import type { ActorRef } from './ref.js';
import type { TimerMaker } from './timers.js';
import type { KeyedBehaviour, Sharded } from './sharding.js';
import type { LetterHandler } from './letters.js';
import type { Relating, RelationHandlers } from './relations.js';

declare const ARGUMENTS: unique symbol;

/** Why an actor ended. The first three can be given to `exit`. */
export type ExitReason =
  | 'normal'
  | 'shutdown'
  | 'killed'
  | 'crashed'
  | 'startFailed'
  | 'behaviourUnknown'
  | 'workerLost'
  | 'stuck'
  | 'outOfMemory'
  /** Its link was with an actor that had ended for good, or no node has such an actor. */
  | 'noActor'
  /** Its node was removed from the cluster, or has left it. */
  | 'nodeLost'
  /** Of a link alone: the node of the other actor, which lives, had no room for it. */
  | 'linkRefused';

/** Reasons that a program can give. */
export type ExitRequest = 'normal' | 'shutdown' | 'killed';

/** Where an actor is started. */
export interface SpawnOptions {
  /**
   * Index of the worker that it stays on; or it begins on the one with the fewest runnable actors.
   * Not with `node` or `device`.
   * @default it begins on the spawner's; from the main thread on each worker in turn
   */
  readonly worker?: number | 'leastLoaded';
  /**
   * Id of a node of the cluster. The ref is good at once: mail waits for the start, and if there is
   * no such node or it refuses, the actor has ended. 'leastLoaded' is the node with the most room,
   * this one included and none that is suspect; a burst is shared by room. @default this node
   */
  readonly node?: string;
  /**
   * Name of a backend, such as 'cuda': the least loaded node of those that report such a device.
   * Not with the id of a node.
   */
  readonly device?: string;
}

/**
 * What a handler knows about its own actor. In handlers that return nothing it is a view that ends
 * with the turn.
 */
export interface Self<S, M> extends NameRegistry, Relating, SupervisorCaller, TimerMaker {
  readonly state: S;
  readonly ref: ActorRef<M>;
  /** Index of the worker. */
  readonly worker: number;
  /** Of a singleton and of a sharded actor: rises with each node that runs it. 0 of all others. */
  readonly epoch: number;
  /** Arenas given to createActorSystem. */
  readonly arenas: readonly HostArena[];
  readonly clock: Clock;
  readonly random: Random;
  /** Starts an actor; its init runs later, never inside this call (ACTORS-O8). */
  spawn<B extends AnyBehaviour>(behaviour: B, ...args: SpawnArguments<B>): ActorRef<B>;
  /** As of the system. */
  actorOn<B extends AnyBehaviour>(node: string, name: string, behaviour: B): ActorRef<B>;
  /**
   * References to sharded actors, as of the system; this node hosts none because of it. The `ref`
   * of a sharded actor itself ends with this start of it; that of its key does not.
   * An actor that has called this stays on its worker, so that its mail to a key keeps its order.
   */
  sharded<B extends KeyedBehaviour>(name: string, behaviour: B): Sharded<B>;
  /**
   * Runs a synchronous call into native code, a kernel say, and returns its result. Its time counts
   * neither for `turnReportMs` nor for `turnLimitMs` (KERNELS-H1), up to an hour for one call. The
   * worker still runs nothing else meanwhile.
   */
  native<T>(call: () => T): T;
  /**
   * Calls a synchronous function with zeros of the worker's stack, aligned to 16 bytes, and returns
   * its result. Calls that nest have ACTOR_STACK_SIZE together.
   * @throws ActorsError ACTORS_OPTION_INVALID; ACTORS_VIEW_EXPIRED if the function returns a view
   *   of the bytes, or a promise
   */
  scratch<T>(sizeBytes: number, use: (bytes: Uint8Array) => T): T;
  /**
   * Ends this actor with reason `normal` when the handler returns. Outside of a handler, as in a
   * callback of a socket, that would be the next one: there use `exit(self.ref, 'normal')`.
   */
  stop(): void;
  /** Sends an exit signal; none to a later incarnation of this actor itself. */
  exit(target: ActorRef, reason: ExitRequest): void;
}

/** `self` of an isolate-state actor, which may replace its state. */
export interface IsolateSelf<S, M> extends Omit<Self<S, M>, 'state'>, BufferKeeper {
  state: S;
}

/** `self` while the state does not exist yet. */
export type InitSelf<M> = Omit<IsolateSelf<never, M>, 'state'>;

/** The reductions that a `yield` of a generator handler costs, from 1. @default 1 */
export type Yielded = number | undefined;

/**
 * What a handler returns. A promise holds its actor until it settles. A generator is preempted at
 * its yields: when the turn's reductions are spent, other actors run before it goes on (ACTORS-S3).
 */
export type Handled =
  | void
  | Promise<void>
  | Generator<Yielded, void, unknown>
  | AsyncGenerator<Yielded, void, unknown>;

/**
 * What becomes of a tell when the mailbox is full: its sender is refused, or it is dropped and
 * counted. An ask is refused in any case.
 */
export type Overflow = 'refuse' | 'dropNewest';

/** Handlers by message name. */
export type Receive<Own, M> = {
  readonly [N in keyof M]: (self: Own, message: MessageView<M[N]>) => Handled;
};

/**
 * An actor whose state is a declared layout in shared memory. It starts as zeros and the fields
 * given to spawn.
 */
export interface SharedDefinition<F extends Fields, M extends Messages>
  extends RelationHandlers<Self<StateView<F>, M>>, LetterHandler<Self<StateView<F>, M>> {
  readonly state: F;
  readonly messages: M;
  readonly receive: Receive<Self<StateView<F>, M>, M>;
  /** @default 'refuse' */
  readonly mailbox?: Overflow;
}

/** An actor whose state is an ordinary object, made by `init` on its worker. */
export interface IsolateDefinition<S, A, M extends Messages, V = unknown>
  extends RelationHandlers<IsolateSelf<S, M>>, LetterHandler<IsolateSelf<S, M>> {
  readonly init: (self: InitSelf<M>, args: A) => S | Promise<S>;
  readonly messages: M;
  readonly receive: Receive<IsolateSelf<S, M>, M>;
  /** @default 'refuse' */
  readonly mailbox?: Overflow;
  /**
   * Runs when the actor ends or before it is restarted, except after `killed`. The exit is complete
   * when its promise settles; a supervisor waits for the child's `shutdownMs`, then kills. If that
   * is 0, a child that exits by itself has 5,000 ms. It needs a state: it does not run for an exit
   * that cuts `init` or `restore` short.
   */
  readonly terminate?: (self: IsolateSelf<S, M>, reason: ExitReason) => void | Promise<void>;
  /**
   * With `restore`, lets idle workers steal the actor: its state as a value that the codec encodes,
   * between two turns. It changes nothing, since the actor may stay after all. A throw is an exit.
   */
  readonly snapshot?: (state: NoInfer<S>) => V;
  /** Makes the state again on the other worker. Neither `terminate` nor `init` runs for a move. */
  readonly restore?: (self: InitSelf<M>, snapshot: V) => NoInfer<S> | Promise<NoInfer<S>>;
}

/** A handler as the scheduler calls it. */
export type Handler = (self: unknown, message: unknown) => unknown;

/** The parts of a definition that threads run. */
export interface BehaviourCode {
  readonly state: Fields | undefined;
  readonly receive: Readonly<Record<string, Handler>>;
  readonly mailbox: Overflow;
  readonly init: ((self: unknown, args: unknown) => unknown) | undefined;
  readonly terminate: ((self: unknown, reason: ExitReason) => unknown) | undefined;
  readonly snapshot: ((state: unknown) => unknown) | undefined;
  readonly restore: ((self: unknown, snapshot: unknown) => unknown) | undefined;
  readonly down: ((self: unknown, event: unknown) => unknown) | undefined;
  readonly exited: ((self: unknown, event: unknown) => unknown) | undefined;
  readonly returned: ((self: unknown, letter: unknown) => unknown) | undefined;
}

/** A behaviour. `module` and `name` are its identity on every thread. */
export interface Behaviour<M extends Messages = Messages, A = unknown> {
  readonly module: string;
  readonly name: string;
  readonly messages: M;
  readonly code: BehaviourCode;
  readonly [ARGUMENTS]?: () => A;
}

/** Any behaviour. */
export interface AnyBehaviour {
  readonly module: string;
  readonly name: string;
  readonly messages: Messages;
  readonly code: BehaviourCode;
}

/** What a behaviour is started with. */
export type ArgumentsOf<B> = B extends { readonly [ARGUMENTS]?: () => infer A } ? A : never;

/** Arguments of spawn after the behaviour. */
export type SpawnArguments<B> =
  undefined extends ArgumentsOf<B>
    ? [args?: ArgumentsOf<B>, options?: SpawnOptions]
    : [args: ArgumentsOf<B>, options?: SpawnOptions];

/** Arguments of `singleton` after the behaviour. */
export type SingletonArguments<B> =
  undefined extends ArgumentsOf<B> ? [args?: ArgumentsOf<B>] : [args: ArgumentsOf<B>];
