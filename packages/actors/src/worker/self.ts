/** The object that handlers get as `self`. */
import type { Clock, Random } from '@ganglion/runtime/contract';
import type { HostArena } from '@ganglion/memory/contract';
import { indexOfId } from '../actor-id.js';
import type { AnyBehaviour, ExitRequest, SpawnOptions } from '../contract/behaviour.js';
import type { OwnedBuffer } from '../contract/buffers.js';
import type { NameRegistry, WhenRegisteredOptions } from '../contract/names.js';
import { epochOf } from '../epoch.js';
import { ActorsError } from '../errors.js';
import { ActorBlock } from '../layouts.js';
import { viewExpired } from '../generated/views.js';
import { Phase } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { requestActor, requestSpawn } from '../remote/request.js';
import type { ActorRef } from '../contract/ref.js';
import type { Timer } from '../contract/timers.js';
import type { Relating } from '../contract/relations.js';
import type { KeyedBehaviour, Sharded } from '../contract/sharding.js';
import { shardedOn } from '../sharded.js';
import type { ActorThread } from '../thread.js';
import type { CalledSupervisor, HandlerCalls } from '../tree/calls.js';
import type { LaterObject } from '../timer-messages.js';
import type { Scheduling } from '../protocol.js';
import { isForOtherNode, placementOf } from '../worker-threads.js';
import { demonitor, exit, link, monitor, requireRef, unlink } from './relating.js';
import { asNative } from './turn-mark.js';

/** What a worker gives to the actors on it. */
export interface WorkerHome extends Scheduling {
  readonly thread: ActorThread;
  /** Index of the worker, from 0. */
  readonly worker: number;
  readonly arenas: readonly HostArena[];
  /** Calls to supervisors, where there is a control thread of its own. */
  readonly calls?: HandlerCalls;
}

/**
 * See Self in behaviour.ts. One per isolate-state actor; one per shared-state behaviour, pointed at
 * each in turn.
 */
export class ActorSelf implements NameRegistry, Relating {
  private readonly home: WorkerHome;
  low: number;
  high: number;
  state: unknown;
  /** Set by `stop`; the scheduler ends the actor after the handler. */
  stopRequested = false;
  /** The actor's incarnation when this one's ended; −1 until then. */
  private endedIn = -1;

  constructor(home: WorkerHome, low: number, high: number, state: unknown) {
    this.home = home;
    this.low = low;
    this.high = high;
    this.state = state;
  }

  get ref(): ActorRefObject {
    return this.home.thread.refAt(this.low, this.high) ?? this.expired();
  }

  /** Its incarnation has ended: it makes no timers or relations for the next one. */
  get isOver(): boolean {
    return this.endedIn >= 0;
  }

  /** On the owner's thread, when its incarnation ends. */
  end(): void {
    if (!this.isOver) this.endedIn = this.home.thread.incarnationOf(this.low, this.high);
  }

  get worker(): number {
    return this.home.worker;
  }

  get epoch(): number {
    return epochOf(this.home.thread, this.low);
  }

  get arenas(): readonly HostArena[] {
    return this.home.arenas;
  }

  get clock(): Clock {
    return this.home.thread.clock;
  }

  get random(): Random {
    return this.home.thread.random;
  }

  spawn(behaviour: AnyBehaviour, args?: unknown, options?: SpawnOptions): ActorRef {
    const { thread, worker } = this.home;
    if (options !== undefined && isForOtherNode(options))
      return requestSpawn(thread, behaviour, args, options);
    const placement = options?.worker === undefined
      ? thread.here
      : placementOf(thread, options.worker, () => worker);
    return thread.spawn(behaviour, args, placement);
  }

  actorOn<B extends AnyBehaviour>(node: string, name: string, behaviour: B): ActorRef<B> {
    return requestActor(this.home.thread, behaviour, { node, name }).as(behaviour);
  }

  sharded<B extends KeyedBehaviour>(name: string, behaviour: B): Sharded<B> {
    const { thread } = this.home;
    const actors = shardedOn(thread, name, behaviour);
    const block = thread.blockOf(this.low);
    const isHere = thread.isAlive(this.low, this.high) &&
      thread.words[block + ActorBlock.word.owner] === thread.index;
    if (isHere) thread.words[block + ActorBlock.plain.isPinned] = 1; // PLACE-4
    return actors;
  }

  supervisor(path: string, behaviour?: AnyBehaviour): CalledSupervisor {
    const { calls } = this.home;
    if (calls !== undefined) return calls.supervisor(path, behaviour);
    const text = `${path}: handlers of a stepped system cannot call supervisors`;
    throw new ActorsError('ACTORS_OPTION_INVALID', text);
  }

  after(delayMs: number, target: ActorRef): LaterObject {
    return this.later(delayMs, target, false);
  }

  every(periodMs: number, target: ActorRef): LaterObject {
    return this.later(periodMs, target, true);
  }

  cancel(timer: Timer): boolean {
    this.check();
    return this.home.thread.actorTimers.cancel(this.low, this.high, timer);
  }

  private later(delayMs: number, target: ActorRef, isInterval: boolean): LaterObject {
    this.check();
    const { thread } = this.home;
    if (this.isOver) throw thread.actorTimers.ofEnded(this.low);
    return thread.actorTimers.later(this, delayMs, target, isInterval);
  }

  allocate(sizeBytes: number): OwnedBuffer {
    return this.home.thread.buffers.allocate(this.keeper(), sizeBytes);
  }

  keep(buffer: OwnedBuffer): OwnedBuffer {
    return this.home.thread.buffers.move(buffer, this.keeper(), 'keep()');
  }

  /** The index of an actor that may own buffers (OWNED-4). */
  private keeper(): number {
    this.checkNotOver('buffers');
    const { thread } = this.home;
    const program = thread.programAt(thread.behaviourOf(this.low, this.high), this.low);
    if (program.stateLayout === undefined) return indexOfId(this.low);
    const text = `${program.behaviour.name} has shared state: only actors with init own buffers`;
    throw new ActorsError('ACTORS_NOT_SUPPORTED', text);
  }

  scratch<T>(sizeBytes: number, use: (bytes: Uint8Array) => T): T {
    const { thread } = this.home;
    return thread.references.lent.during(() => thread.scratch(sizeBytes, use));
  }

  /** Its actor goes on on another worker: what this one changed would be lost. */
  retire(): void {
    this.end();
    this.low = 0;
    Object.defineProperty(this, 'state', { get: moved, set: moved });
  }

  native<T>(call: () => T): T {
    this.check();
    return asNative(this.home.thread, call);
  }

  stop(): void {
    this.check();
    this.stopRequested = true;
  }

  exit(target: ActorRef, reason: ExitRequest): void {
    // A socket that `terminate` has closed may call back when the next incarnation runs (LIVES-4).
    const { low, high } = requireRef(this.home.thread, target, 'exit');
    if (low === this.low && high === this.high && this.isSucceeded()) return;
    exit(this.home.thread, target, reason);
  }

  monitor(target: ActorRef): number {
    this.checkNotOver('monitors');
    return monitor(this.home.thread, this, target);
  }

  demonitor(number: number): boolean {
    this.check();
    return demonitor(this.home.thread, this, number);
  }

  link(target: ActorRef): void {
    this.checkNotOver('links');
    link(this.home.thread, this, target);
  }

  unlink(target: ActorRef): boolean {
    this.check();
    return !this.isSucceeded() && unlink(this.home.thread, this, target);
  }

  register(name: string, ref: ActorRef): void {
    this.home.thread.names.register(name, ref);
  }

  unregister(name: string): boolean {
    return this.home.thread.names.unregister(name);
  }

  whereis<B extends AnyBehaviour>(name: string, behaviour: B): ActorRef<B> | undefined;
  whereis(name: string): ActorRef | undefined;
  whereis(name: string, behaviour?: AnyBehaviour): ActorRef | undefined {
    const { names } = this.home.thread;
    return behaviour === undefined ? names.whereis(name) : names.whereis(name, behaviour);
  }

  whenRegistered<B extends AnyBehaviour>(
    name: string,
    behaviour: B,
    options?: WhenRegisteredOptions,
  ): Promise<ActorRef<B>> {
    return this.home.thread.names.whenRegistered(name, behaviour, options);
  }

  names(): readonly string[] {
    return this.home.thread.names.names();
  }

  /** With development checks: a shared-state actor's is its only in a turn (VIEW-1). */
  private check(): void {
    if (this.low === 0) this.expired();
  }

  /** What it takes now would be the next incarnation's (LIVES-4). */
  private checkNotOver(what: string): void {
    this.check();
    if (this.isOver) throw new ActorsError('ACTORS_EXITED', `an actor that ends takes no ${what}`);
  }

  /** True once its exit is complete: links and signals are a later incarnation's (LIVES-4). */
  private isSucceeded(): boolean {
    if (!this.isOver) return false;
    const { thread } = this.home;
    const phase = thread.words[thread.blockOf(this.low) + ActorBlock.word.phase];
    if (phase === Phase.down || phase === Phase.starting) return true;
    return thread.incarnationOf(this.low, this.high) > this.endedIn;
  }

  private expired(): never {
    throw viewExpired('self was used after its turn');
  }
}

function moved(): never {
  throw viewExpired('self was used after its actor had moved to another worker');
}
