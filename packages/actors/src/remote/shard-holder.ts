/**
 * The shards that this node holds, and the actors in them.
 *
 * SHARD-2 (CLUSTER-C6): a node contends for the leases of those shards only that belong on it among
 *   the nodes that host the type, as it knows them. An actor runs under the lease of its shard and
 *   ends with it. So two nodes that know different nodes may both want a shard, and one has it.
 * SHARD-3: a shard that belongs elsewhere is given up in order: every node says that it sends no
 *   more, the actors handle the mail that they have and are shut down, the lease is released. For
 *   each of that there is a limit, which for the mail is one of standing still; mail that comes
 *   later goes back to its senders.
 */
import { idKey, indexOfId } from '../actor-id.js';
import type { Lease } from '@ganglion/distribution/contract';
import { ActorsError } from '../errors.js';
import { ActorBlock } from '../layouts.js';
import { waitingFor } from '../mail-account.js';
import { Phase, Signal } from '../phases.js';
import { placeActor } from '../spawn.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { decodeUtf8 } from '../utf8.js';
import type { Placement } from '../worker-threads.js';
import { epochFields, epochIn, FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Leases } from './leases.js';
import type { Peer } from './peer.js';
import { homeOf, SHARDS, shardOf } from './shard-map.js';

const { scheduled } = ActorBlock.plain;
const { owner, phase } = ActorBlock.word;
/** Until the other nodes have answered, of whom none runs a user's code for that. */
const ANSWER_MS = 1_000;
/** Until actors have less mail than before, and until they have shut down. */
const REST_MS = 5_000;
/** Until a node that leaves shuts its actors down, whatever mail they have. */
const LEAVE_MS = 20_000;
const LOOK_MS = 10;
/** Actors of a shard before those that have ended are looked for. */
const SWEEP_AT = 64;

export interface ShardHolderParts {
  readonly thread: ActorThread;
  readonly leases: Leases;
  readonly place: () => Placement;
  /** Every node that is known, this one included. */
  readonly peers: () => readonly Peer[];
  readonly self: Peer;
  /** As `IncomingMail.waiting`. */
  readonly awaited: () => ReadonlyMap<number, number>;
}

interface Shard {
  readonly number: number;
  readonly actors: Map<string, IdWords>;
  sweepAt: number;
  /** `wanted` from when this node contends for the lease until it holds it. */
  state: 'none' | 'wanted' | 'open' | 'closing';
  lease: Lease | undefined;
  /** Who may still send to its actors. */
  readonly senders: Set<Peer>;
}

interface HostedType {
  readonly name: string;
  readonly behaviour: number;
  readonly shards: readonly Shard[];
}

/** See the file's header. */
export class ShardHolder {
  readonly #parts: ShardHolderParts;
  readonly #types = new Map<string, HostedType>();
  /** Nodes that host a type, by its name. */
  readonly #hosts = new Map<string, Set<Peer>>();
  #isLeaving = false;
  #leaveEndMs = Infinity;
  #left: Promise<void> = Promise.resolve();

  constructor(parts: ShardHolderParts) {
    this.#parts = parts;
  }

  /** This node runs its share of a type from now on. */
  host(name: string, behaviour: number): void {
    if (this.#types.has(name)) return;
    const shards = Array.from({ length: SHARDS }, (_, number): Shard => ({
      number, actors: new Map(), sweepAt: SWEEP_AT,
      state: 'none', lease: undefined, senders: new Set(),
    }));
    this.#types.set(name, { name, behaviour, shards });
    this.#tellHosts(this.#parts.peers());
  }

  /** A node hosts a type, or no more. */
  hosted(peer: Peer, { detail, payload }: Frame): void {
    const name = decodeUtf8(payload);
    const hosts = this.#hosts.get(name) ?? new Set();
    this.#hosts.set(name, hosts);
    if (detail === 1) hosts.add(peer);
    else hosts.delete(peer);
    const type = this.#types.get(name);
    if (type !== undefined) for (const shard of type.shards) this.#assign(type, shard);
  }

  /** Tells a node that is new what this one hosts and holds. */
  met(peer: Peer): void {
    this.#tellHosts([peer]);
    for (const type of this.#types.values()) for (const shard of type.shards)
      if (shard.state === 'open') this.#tell(FrameKind.shard, type, shard, [peer]);
  }

  /** A node is gone. */
  forget(peer: Peer): void {
    for (const hosts of this.#hosts.values()) hosts.delete(peer);
    for (const { shards } of this.#types.values())
      for (const { senders } of shards) senders.delete(peer);
  }

  /** Contends for what belongs here now, and gives up what does not. */
  assign(): void {
    for (const type of this.#types.values())
      for (const shard of type.shards) this.#assign(type, shard);
  }

  /**
   * The actor of a key, started if it does not run; undefined if this node does not hold its shard.
   * @throws ActorsError ACTORS_BEHAVIOUR_UNKNOWN for another behaviour than the type's, and for
   *   want of room
   */
  open(name: string, key: string, behaviour: number): IdWords | undefined {
    const type = this.#types.get(name);
    const shard = type?.shards[shardOf(key)];
    if (type === undefined || shard?.state !== 'open' || shard.lease?.isHeld() !== true)
      return undefined;
    const { thread, place } = this.#parts;
    if (type.behaviour !== behaviour) {
      const own = thread.behaviourName(type.behaviour);
      throw new ActorsError('ACTORS_BEHAVIOUR_UNKNOWN', `actors of ${name} behave as ${own}`);
    }
    const known = shard.actors.get(key);
    if (known !== undefined && thread.isAlive(known.low, known.high)) {
      const isEnding = thread.words[thread.blockOf(known.low) + phase] === Phase.terminating;
      return isEnding ? undefined : known;
    }
    const bytes = thread.encode(key, () => `the key ${key} of ${name}`);
    const image = { behaviour, stateBytes: 0, bytes };
    const { epoch } = shard.lease;
    const own = placeActor(thread, image, { placement: place(), restartType: 0, parent: 0, epoch });
    shard.actors.set(key, own);
    this.#sweep(shard);
    return own;
  }

  /** A node sends no more to the actors of a shard. */
  closed(peer: Peer, frame: Frame): void {
    const shard = this.#types.get(decodeUtf8(frame.payload))?.shards[frame.detail];
    if (shard?.lease?.epoch === epochIn(frame)) shard.senders.delete(peer);
  }

  /** Gives everything up; resolves when that is done, or has passed all its limits. */
  leave(): Promise<void> {
    if (!this.#isLeaving) {
      this.#isLeaving = true;
      this.#left = this.#leave();
    }
    return this.#left;
  }

  /** After `leave`: takes its share again. */
  stay(): void {
    this.#isLeaving = false;
    this.#leaveEndMs = Infinity;
    this.#tellHosts(this.#parts.peers());
  }

  async #leave(): Promise<void> {
    this.#leaveEndMs = this.#parts.thread.clock.monotonicMs() + LEAVE_MS;
    this.#tellHosts(this.#parts.peers());
    this.assign();
    await this.#until(LEAVE_MS + REST_MS + ANSWER_MS, () =>
      [...this.#types.values()].every(({ shards }) =>
        shards.every(({ state }) => state !== 'open' && state !== 'closing')));
    // Mail that came back is on its way to its senders.
    if (this.#types.size > 0)
      await this.#until(ANSWER_MS, () => this.#parts.peers().every(({ isServed }) => isServed));
  }

  /** True if a shard belongs on this node, among those that host the type and answer. */
  #isHome({ name }: HostedType, { number }: Shard): boolean {
    if (this.#isLeaving) return false;
    const hosts = [...this.#hosts.get(name) ?? []].filter(({ state }) => state === 'alive');
    return homeOf(name, number, hosts.map(({ id }) => id)) === this.#parts.self.id;
  }

  #assign(type: HostedType, shard: Shard): void {
    const isHome = this.#isHome(type, shard);
    if (shard.state === 'none' && isHome) void this.#contend(type, shard);
    if (shard.state === 'open' && !isHome) void this.#giveUp(type, shard);
  }

  async #contend(type: HostedType, shard: Shard): Promise<void> {
    const { leases, peers } = this.#parts;
    shard.state = 'wanted';
    const lease = await leases.take(`shards/${type.name}/${shard.number}`, () => {
      shard.lease = undefined;
      shard.senders.clear();
      this.#signal(shard, Signal.killed);
      if (shard.state === 'open') void this.#end(type, shard);
    });
    // The system stops.
    if (lease === undefined) return;
    if (!lease.isHeld() || !this.#isHome(type, shard)) {
      leases.release(lease);
      shard.state = 'none';
      this.#assign(type, shard);
      return;
    }
    shard.lease = lease;
    shard.state = 'open';
    this.#tell(FrameKind.shard, type, shard, peers());
  }

  /** See SHARD-3. */
  async #giveUp(type: HostedType, shard: Shard): Promise<void> {
    const { peers } = this.#parts;
    const { senders } = shard;
    shard.state = 'closing';
    for (const peer of peers()) senders.add(peer);
    this.#tell(FrameKind.close, type, shard, peers());
    await this.#until(ANSWER_MS, () => senders.size === 0);
    await this.#untilRest(shard);
    this.#signal(shard, Signal.shutdown);
    await this.#until(REST_MS, () => this.#haveEnded(shard));
    await this.#end(type, shard);
  }

  /** Kills what runs in a shard, and lets another node have it when nothing does. */
  async #end(type: HostedType, shard: Shard): Promise<void> {
    shard.state = 'closing';
    this.#signal(shard, Signal.killed);
    await this.#until(Infinity, () => this.#haveEnded(shard));
    if (shard.lease !== undefined) this.#parts.leases.release(shard.lease);
    shard.lease = undefined;
    shard.state = 'none';
    shard.senders.clear();
    this.#assign(type, shard);
  }

  #signal({ actors }: Shard, bits: number): void {
    const { notices } = this.#parts.thread.mail;
    for (const { low, high } of actors.values()) notices.signal(low, high, bits);
  }

  /** Waits while the backlog falls below its least so far, which it can only so often. */
  async #untilRest(shard: Shard): Promise<void> {
    const { clock, timers } = this.#parts.thread;
    for (let [least, endMs] = [Infinity, 0]; ; await timers.sleep(LOOK_MS)) {
      const backlog = this.#backlog(shard);
      if (backlog < least) [least, endMs] = [backlog, clock.monotonicMs() + REST_MS];
      if (backlog === 0 || clock.monotonicMs() >= Math.min(endMs, this.#leaveEndMs)) return;
    }
  }

  /** The messages that wait for a shard's actors, and the actors that are in a turn. */
  #backlog({ actors }: Shard): number {
    const { thread } = this.#parts;
    const awaited = this.#parts.awaited();
    let count = 0;
    for (const own of actors.values()) {
      // In this order: a worker marks an actor as scheduled before it gives credits back.
      const waiting = Math.max(0, waitingFor(thread, indexOfId(own.low)));
      const busy = thread.words[thread.blockOf(own.low) + scheduled];
      if (thread.isAlive(own.low, own.high))
        count += waiting + busy + (awaited.get(idKey(own.low, own.high)) ?? 0);
    }
    return count;
  }

  #haveEnded({ actors }: Shard): boolean {
    const { thread } = this.#parts;
    const { words } = thread;
    for (const [key, { low, high }] of actors) {
      const block = thread.blockOf(low);
      const isFree = Atomics.load(words, block + phase) === Phase.free;
      // Its worker returns its last mail before it lets go of the block.
      const isEnding = isFree && Atomics.load(words, block + owner) !== 0;
      if (isEnding || thread.isAlive(low, high)) return false;
      actors.delete(key);
    }
    return true;
  }

  async #until(limitMs: number, holds: () => boolean): Promise<void> {
    const { clock, timers } = this.#parts.thread;
    const endMs = clock.monotonicMs() + limitMs;
    while (!holds() && clock.monotonicMs() < endMs) await timers.sleep(LOOK_MS);
  }

  /** Forgets actors that have ended, when there are twice as many as lived the last time. */
  #sweep(shard: Shard): void {
    const { actors } = shard;
    if (actors.size < shard.sweepAt) return;
    for (const [key, { low, high }] of actors)
      if (!this.#parts.thread.isAlive(low, high)) actors.delete(key);
    shard.sweepAt = Math.max(SWEEP_AT, 2 * actors.size);
  }

  #tellHosts(peers: readonly Peer[]): void {
    const detail = this.#isLeaving ? 0 : 1;
    for (const name of this.#types.keys()) {
      const payload = new TextEncoder().encode(name);
      for (const peer of peers) peer.send(FrameKind.host, { detail, payload });
    }
  }

  #tell(kind: number, type: HostedType, shard: Shard, peers: readonly Peer[]): void {
    const fields = {
      ...epochFields(shard.lease?.epoch ?? 0),
      detail: shard.number,
      payload: new TextEncoder().encode(type.name),
    };
    for (const peer of peers) peer.send(kind, fields);
  }
}
