/** The actors that one node has started in a shard, in one epoch. */
import { ActorBlock } from '../layouts.js';
import { Phase, Signal } from '../phases.js';
import { placeActor } from '../spawn.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Placement } from '../worker-threads.js';
import { isLetGo } from './let-go.js';
import type { Peer } from './peer.js';
import { workOf } from './work-of.js';

const { phase } = ActorBlock.word;
/** Actors before those that have ended are looked for. */
const SWEEP_AT = 64;

export interface ShardActorsParts {
  readonly thread: ActorThread;
  readonly place: () => Placement;
  /** Has a node told of the exits of an actor here. */
  readonly watch: (actor: IdWords, by: Peer) => void;
  /** As `IncomingMail.waiting`. */
  readonly awaited: () => ReadonlyMap<number, number>;
}

/** A type of sharded actors. */
export interface ShardedType {
  readonly name: string;
  readonly behaviour: number;
}

interface Started extends IdWords {
  /** Who has asked for it, and so may have mail on the way. */
  users: readonly Peer[];
}

/** See the file's header. */
export class ShardActors {
  readonly #parts: ShardActorsParts;
  readonly #type: ShardedType;
  readonly #byKey = new Map<string, Started>();
  readonly #dismissed = new Set<IdWords>();
  #sweepAt = SWEEP_AT;

  constructor(parts: ShardActorsParts, type: ShardedType) {
    this.#parts = parts;
    this.#type = type;
  }

  /**
   * The actor of a key, started if it does not run; undefined while it ends.
   * @throws ActorsError for want of room
   */
  open(user: Peer, key: string, epoch: number): IdWords | undefined {
    const { thread, place, watch } = this.#parts;
    const known = this.#byKey.get(key);
    if (known !== undefined && this.#watchLiving(known, user)) {
      const isEnding = thread.words[thread.blockOf(known.low) + phase] === Phase.terminating;
      if (!known.users.includes(user)) known.users = known.users.concat(user);
      return isEnding ? undefined : known;
    }
    const bytes = thread.encode(key, () => `the key ${key} of ${this.#type.name}`);
    const image = { behaviour: this.#type.behaviour, stateBytes: 0, bytes };
    const own = placeActor(thread, image, {
      placement: place(), restartType: 0, parent: 0, epoch,
      beforeStart: (placed) => watch(placed, user), // REQUEST-3
    });
    this.#byKey.set(key, { low: own.low, high: own.high, users: [user] });
    if (this.#byKey.size >= this.#sweepAt) this.#sweepAt = Math.max(SWEEP_AT, 2 * this.sweep());
    return own;
  }

  /** A user sends no more. */
  forget(user: Peer): void {
    for (const own of this.#byKey.values())
      if (own.users.includes(user)) own.users = own.users.filter((other) => other !== user);
  }

  /** Of all that had not ended at the last `sweep`. */
  keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** Forgets those that have ended. @returns how many have not */
  sweep(): number {
    for (const [key, own] of this.#byKey)
      if (isLetGo(this.#parts.thread, own)) this.#byKey.delete(key);
    return this.#byKey.size;
  }

  /**
   * Shuts down those that have nothing to do, and no user that may still send.
   * @returns the others' messages and turns
   */
  dismissIdle(maySend: (user: Peer) => boolean): number {
    const { thread } = this.#parts;
    const awaited = this.#parts.awaited();
    let backlog = 0;
    for (const own of this.#byKey.values()) {
      if (this.#dismissed.has(own)) continue;
      const work = workOf(thread, own, awaited);
      if (work === 0 && !own.users.some(maySend)) this.#dismiss(own);
      else backlog += work;
    }
    return backlog;
  }

  /** Shuts all down, whatever mail they have. */
  dismissAll(): void {
    for (const own of this.#byKey.values()) if (!this.#dismissed.has(own)) this.#dismiss(own);
  }

  kill(): void {
    const { notices } = this.#parts.thread.mail;
    for (const { low, high } of this.#byKey.values()) notices.signal(low, high, Signal.killed);
  }

  /** True if it lives once the watch has begun, so that its end has its reason (REQUEST-3). */
  #watchLiving(own: IdWords, user: Peer): boolean {
    const { thread, watch } = this.#parts;
    if (thread.isAlive(own.low, own.high)) watch(own, user);
    return thread.isAlive(own.low, own.high);
  }

  #dismiss(own: IdWords): void {
    this.#dismissed.add(own);
    this.#parts.thread.mail.notices.signal(own.low, own.high, Signal.shutdown);
  }
}
