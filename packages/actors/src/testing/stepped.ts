/**
 * An actor system without threads: the main thread's, the control thread's and the workers' ends in
 * one thread, over the same shared memory and the same code, stepped by a test in the order that it
 * chooses (orders.ts chooses at random). Time is virtual. Its own workers are not lost and not
 * watched, and the system is not stopped.
 */
import type { HostArena } from '@ganglion/memory/contract';
import { seededRandom } from '@ganglion/runtime';
import { virtualTime } from '@ganglion/runtime/testing';
import type { VirtualTime } from '@ganglion/runtime/testing';
import type {
  AnyBehaviour,
  ExitReason,
  ExitRequest,
  SpawnArguments,
} from '../contract/behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import type { KeyedBehaviour, Sharded, ShardedOptions } from '../contract/sharding.js';
import type { ActorScheduler } from '../contract/scheduling.js';
import type { SupervisorSpec } from '../contract/supervision.js';
import type { ActorSystem, Checks, SystemEvent } from '../contract/system.js';
import type { ActorTracer } from '../contract/tracing.js';
import type { SupervisionTree } from '../contract/tree.js';
import { indexOfId } from '../actor-id.js';
import { ActorsError } from '../errors.js';
import type { ExitListener } from '../exit-event.js';
import { GuardedQueue } from '../guarded-queue.js';
import { ThreadBlock } from '../layouts.js';
import { GENERATIONS, MAX_WORKERS } from '../limits.js';
import { SystemMemory } from '../memory.js';
import type { MemorySizes } from '../memory.js';
import { checkRange, schedulingDefaults } from '../options.js';
import { CONTROL_THREAD, MAIN_THREAD } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import type { Scheduling } from '../protocol.js';
import { ClusterCalls } from '../remote/cluster-calls.js';
import { requestActor } from '../remote/request.js';
import { drainInbox } from '../reply.js';
import { THREAD_OWNER } from '../buffers.js';
import { RunQueue } from '../run-queue.js';
import type { WorkerQueue } from '../run-queue.js';
import { schedulerComponents } from '../scheduler.js';
import { shardedOn } from '../sharded.js';
import { Sleeper } from '../sleeper.js';
import type { ActorThread } from '../thread.js';
import { threadFor, TracedThread } from '../traced-thread.js';
import { exit } from '../worker/relating.js';
import { Scheduler } from '../worker/scheduler.js';
import { workerOf, workerThread } from '../worker-threads.js';
import { PlainEnd } from './end.js';
import type { SteppedEnd } from './end.js';
import { copyEncodings, preemptible } from './preemption.js';
import { SteppedControl } from './stepped-control.js';
import type { SteppedControlParts } from './stepped-control.js';
import { SteppedWorker } from './stepped-worker.js';
import { stoppingThreads } from './stopping-threads.js';

/** Sizes of a stepped system. */
export type SteppedOptions = Partial<Omit<MemorySizes, 'node'> & Scheduling> & {
  /** Behaviours that every thread knows from the start. */
  readonly behaviours: readonly AnyBehaviour[];
  /** Arenas that actors see as `self.arenas`. @default none */
  readonly arenas?: readonly HostArena[];
  /** @default the built-in run queue */
  readonly scheduler?: ActorScheduler | undefined;
  readonly tracer?: ActorTracer | undefined;
  /** Of the threads' randomness, an integer from 0. @default 0 */
  readonly seed?: number;
  /** @default 'development' */
  readonly checks?: Checks;
  /** Shared with others (stepped-cluster.ts). @default a time of its own */
  readonly time?: VirtualTime;
  /** Clock and timers of the machine that it runs on. @default those of `time` */
  readonly machine?: Pick<VirtualTime, 'clock' | 'timers'>;
  /** Called whenever a thread that slept would be woken. @default nobody is told */
  readonly onWake?: () => void;
  /** Called before each atomic access of a thread, in `withPreemption`. @default nobody is told */
  readonly onAccess?: ((thread: number) => void) | undefined;
  /** Its place in a cluster. @default none */
  readonly place?: SteppedControlParts['place'];
  /** Of workers that a test has in the place of `workers`, and that may be lost. @default none */
  readonly threads?: SteppedControlParts['threads'];
};

/** Sizes unless given. */
export const steppedDefaults: Omit<MemorySizes, 'node'> = Object.freeze({
  workers: 2,
  maxActors: 1_000,
  slots: 4_096,
  heapMiB: 8,
  mailboxCapacity: 256,
  names: 64,
  timers: 256,
  relations: 64,
  generations: GENERATIONS,
});

/** One exit of an actor. */
export interface SteppedExit {
  readonly index: number;
  readonly reason: ExitReason;
  readonly text: string;
}

/** See the file's header. */
export interface SteppedSystem {
  readonly time: VirtualTime;
  readonly memory: SystemMemory;
  readonly main: ActorThread;
  readonly workers: readonly SteppedWorker[];
  /** All that can be stepped: main thread, workers, and control thread once it is used. */
  readonly ends: readonly SteppedEnd[];
  /** Of actors that nobody supervises. */
  readonly exits: readonly SteppedExit[];
  /** What `onEvent` of a system with threads would be told, but for those exits. */
  readonly events: readonly SystemEvent[];
  /** Spawns from the main thread onto a worker. */
  spawn<B extends AnyBehaviour>(
    worker: number,
    behaviour: B,
    ...args: SpawnArguments<B>
  ): ActorRef<B>;
  /** Spawns from the main thread onto another node of its cluster. */
  spawnOn<B extends AnyBehaviour>(
    node: string,
    behaviour: B,
    ...args: SpawnArguments<B>
  ): ActorRef<B>;
  /** As `actorOn` of a system with threads. */
  actorOn<B extends AnyBehaviour>(node: string, name: string, behaviour: B): ActorRef<B>;
  /** As of a system with threads, in a cluster. */
  readonly singleton: ActorSystem['singleton'];
  readonly registerInCluster: ActorSystem['registerInCluster'];
  readonly unregisterInCluster: ActorSystem['unregisterInCluster'];
  readonly actorInCluster: ActorSystem['actorInCluster'];
  readonly sharded: ActorSystem['sharded'];
  /** A buffer of the main thread. */
  readonly allocate: ActorSystem['allocate'];
  /** As of a system with threads, in a cluster; but asks of the main thread are left waiting. */
  readonly leave: ActorSystem['leave'];
  /** Begins the same without the leave. */
  stop(): void;
  /** The same actor, as a worker's thread addresses it. */
  on<P>(worker: number, ref: ActorRef<P>): ActorRef<P>;
  /** As of a system with threads. It resolves while the ends are stepped. */
  supervise<S extends SupervisorSpec>(name: string, spec: S): Promise<SupervisionTree<S>>;
  /** Sends an exit signal from the main thread; false if the actor has ended already. */
  exit(ref: ActorRef, reason: ExitRequest): boolean;
  /** Lets a worker do what it finds; returns the messages it handled. */
  step(worker: number, budget?: number): number;
  /** Lets a worker do what it finds and handle at most one message; returns how many. */
  stepMessage(worker: number): number;
  /** Steps all ends in turn, and promises between, until nothing moves. */
  settle(): Promise<void>;
}

const BUDGET = 1_000_000;
const QUIET_ROUNDS = 5;
const ASK_TIMEOUT_MS = 5_000;

/** Makes one. */
export function steppedSystem(options: SteppedOptions): SteppedSystem {
  return new Stepped(options);
}

/** Its methods are properties, so that a test may take them out of it. */
class Stepped implements SteppedSystem {
  readonly time: VirtualTime;
  readonly memory: SystemMemory;
  readonly main: ActorThread;
  readonly workers: readonly SteppedWorker[];
  readonly exits: SteppedExit[] = [];
  readonly events: SystemEvent[] = [];
  readonly #options: SteppedOptions;
  readonly #arenas: readonly HostArena[];
  readonly #mainEnd: SteppedEnd;
  #control: SteppedControl | undefined;
  #calls: ClusterCalls | undefined;
  #nextWorker = 0;

  constructor(options: SteppedOptions) {
    const { time = virtualTime(), arenas = [], place } = options;
    this.#arenas = arenas;
    const sizes: MemorySizes = { ...steppedDefaults, ...checkedSizes(options), node: 0 };
    this.#options = options;
    this.time = time;
    this.memory = new SystemMemory(sizes);
    this.main = this.#threadAt(MAIN_THREAD);
    this.#mainEnd = mainEnd(this.main);
    this.workers = Array.from({ length: sizes.workers }, (_worker, worker) => this.#worker(worker));
    if (place !== undefined) this.#control = this.#newControl();
  }

  get ends(): readonly SteppedEnd[] {
    return [this.#mainEnd, ...this.workers, ...(this.#control?.ends ?? [])];
  }

  readonly spawn = <B extends AnyBehaviour>(
    worker: number,
    behaviour: B,
    ...args: SpawnArguments<B>
  ): ActorRef<B> => {
    const placement = { thread: this.#at(worker).thread.index, isPinned: false };
    return this.main.spawn(behaviour, args[0], placement).as(behaviour);
  };

  readonly spawnOn = <B extends AnyBehaviour>(
    node: string,
    behaviour: B,
    ...args: SpawnArguments<B>
  ): ActorRef<B> => requestActor(this.main, behaviour, { node, args: args[0] }).as(behaviour);

  readonly allocate: SteppedSystem['allocate'] = (sizeBytes) =>
    this.main.buffers.allocate(THREAD_OWNER, sizeBytes);

  readonly actorOn = <B extends AnyBehaviour>(
    node: string,
    name: string,
    behaviour: B,
  ): ActorRef<B> => requestActor(this.main, behaviour, { node, name }).as(behaviour);

  // The contract's types say which subject has which result.
  readonly singleton = ((name: string, subject: AnyBehaviour | SupervisorSpec, args?: unknown) =>
    this.#cluster.singleton(name, subject, args)) as ActorSystem['singleton'];

  readonly registerInCluster: ActorSystem['registerInCluster'] = (name, ref) =>
    this.#cluster.registerInCluster(name, ref);
  readonly unregisterInCluster: ActorSystem['unregisterInCluster'] = (name) =>
    this.#cluster.unregisterInCluster(name);

  readonly actorInCluster: ActorSystem['actorInCluster'] = (name, behaviour) =>
    this.#cluster.actorInCluster(name, behaviour);

  readonly leave = (): Promise<void> => this.#controlled.leave();
  readonly stop = (): void => this.#controlled.stop();

  readonly sharded = <B extends KeyedBehaviour>(
    name: string,
    behaviour: B,
    { hosts = true }: ShardedOptions = {},
  ): Sharded<B> => {
    const actors = shardedOn(this.main, name, behaviour);
    const host = { kind: 'host', name, behaviour: this.main.programFor(behaviour) } as const;
    if (hosts) this.#controlled.post(host);
    return actors;
  };

  readonly on = <P>(worker: number, ref: ActorRef<P>): ActorRef<P> => {
    const { low, high } = ref as ActorRef as ActorRefObject;
    return this.#at(worker).thread.makeRef(low, high) as ActorRef as ActorRef<P>;
  };

  readonly supervise = <S extends SupervisorSpec>(
    name: string,
    spec: S,
  ): Promise<SupervisionTree<S>> => {
    return this.#controlled.trees.supervise(name, spec);
  };

  readonly exit = (ref: ActorRef, reason: ExitRequest): boolean => exit(this.main, ref, reason);

  readonly step = (worker: number, budget: number = BUDGET): number =>
    this.#at(worker).scheduler.step(budget);

  readonly stepMessage = (worker: number): number => this.#at(worker).stepMessage();

  readonly settle = async (): Promise<void> => {
    for (let quiet = 0; quiet < QUIET_ROUNDS; quiet++) {
      for (const { hasWork, scheduler } of this.workers)
        if (scheduler.step(BUDGET) > 0 || hasWork) quiet = 0;
      for (const end of this.#control?.ends ?? []) {
        if (!end.hasWork) continue;
        end.step();
        quiet = 0;
      }
      this.#mainEnd.step();
      await this.time.run(0);
    }
  };

  get #cluster(): ClusterCalls {
    this.#calls ??= new ClusterCalls(this.main, this.#controlled.trees);
    return this.#calls;
  }

  get #controlled(): SteppedControl {
    this.#control ??= this.#newControl();
    return this.#control;
  }

  #newControl(): SteppedControl {
    const { place, threads, onWake = () => undefined } = this.#options;
    return new SteppedControl({
      main: this.main,
      thread: this.#threadAt(CONTROL_THREAD, place && new RunQueue(this.memory.blockCount)),
      takeWorker: () => (this.#nextWorker = (this.#nextWorker + 1) % this.workers.length),
      onEvent: (event) => this.events.push(event),
      onPost: onWake,
      place,
      threads: threads ?? (place && stoppingThreads(this.workers)),
    });
  }

  #at(worker: number): SteppedWorker {
    const found = this.workers[worker];
    if (found === undefined) throw new RangeError(`a stepped system has no worker ${worker}`);
    return found;
  }

  #threadAt(index: number, runQueue?: WorkerQueue): ActorThread {
    const { clock, timers } = this.#options.machine ?? this.time;
    const { checks, tracer, onWake, onAccess } = this.#options;
    const memory = onAccess ? preemptible(this.memory, () => onAccess(index)) : this.memory;
    const random = seededRandom((this.#options.seed ?? 0) * 2 * MAX_WORKERS + index);
    const parts = { memory, index, clock, timers, random, runQueue, checks };
    const worker = index === MAIN_THREAD || index === CONTROL_THREAD ? undefined : workerOf(index);
    const thread = threadFor(
      { ...parts, askTimeoutMs: ASK_TIMEOUT_MS },
      { tracer: index === CONTROL_THREAD ? undefined : tracer, worker },
      (event) => this.events.push(event),
    );
    for (const behaviour of this.#options.behaviours) thread.programFor(behaviour);
    if (onAccess !== undefined) copyEncodings(thread.codec);
    if (onWake !== undefined) {
      thread.mail.notices.wake = onWake;
      thread.mail.runQueue.onFirst = onWake;
      // Generated tells call `wake` only for a thread that says so (NOTICE-4).
      thread.words[thread.mail.threadBlock + ThreadBlock.word.sleeping] = 1;
    }
    return thread;
  }

  #worker(worker: number): SteppedWorker {
    const index = workerThread(worker, this.memory.sizes.workers);
    const thread = this.#threadAt(index, this.#queueOf(worker));
    thread.actorTimers.onRefused = (count, text) =>
      this.events.push({ kind: 'timersRefused', worker, count, text });
    const onExit: ExitListener = (low, reason, text, isSupervised) => {
      if (thread instanceof TracedThread) thread.exited(low, reason, text);
      if (!isSupervised) this.exits.push({ index: indexOfId(low), reason, text });
    };
    const { reductions, stealThreshold } = { ...schedulingDefaults, ...this.#options };
    const home = { thread, worker, arenas: this.#arenas, reductions, stealThreshold };
    return new SteppedWorker(worker, thread, new Scheduler(home, onExit));
  }

  #queueOf(worker: number): GuardedQueue | undefined {
    const { scheduler } = this.#options;
    if (scheduler === undefined) return undefined;
    const random = seededRandom(worker);
    const components = schedulerComponents(this.memory, worker, { ...this.time, random });
    return new GuardedQueue(scheduler, components, (text) =>
      this.events.push({ kind: 'schedulerReplaced', worker, text }));
  }
}

function mainEnd(thread: ActorThread): SteppedEnd {
  const sleeper = new Sleeper(thread);
  return new PlainEnd('main', () => sleeper.hasWork, () => drainInbox(thread));
}

/** The options that are no numbers with a range. */
const PARTS: readonly string[] = [
  'behaviours', 'arenas', 'scheduler', 'tracer', 'seed', 'checks', 'time', 'machine', 'onWake',
  'onAccess', 'place', 'threads',
] satisfies (keyof SteppedOptions)[];

/** @throws ActorsError ACTORS_OPTION_INVALID */
function checkedSizes(options: SteppedOptions): Partial<MemorySizes> {
  const given = Object.entries(options).filter(([name]) => !PARTS.includes(name));
  for (const [name, setting] of given) {
    if (!Object.hasOwn(steppedDefaults, name) && !Object.hasOwn(schedulingDefaults, name))
      throw new ActorsError('ACTORS_OPTION_INVALID', `a stepped system has no option ${name}`);
    // A test may want these scarcer than threads could work with.
    checkRange(name, setting, name === 'slots' || name === 'heapMiB' ? 1 : undefined);
  }
  return Object.fromEntries(given);
}
