/**
 * The stand-ins that one thread has made for the keys of a type. A node has few places, and there
 * is no end of keys: so each new key has the thread give back some that it does not use any more.
 *
 * PLACE-1: a key has one place on a thread, since two would not keep the order of one sender. So it
 *   is given back only when all its mail has left, and no tell waits for it. Nor during a
 *   send, whose payload may need a new place while its receiver's has no mail yet.
 * PLACE-2: it is kept for good once anybody else may know its id. An id is two words, of which
 *   nobody counts the copies.
 * PLACE-3: it stays while it stands for an actor, and for IDLE_MS after. Exits and monitors reach
 *   an actor through it, and letters of an actor that has ended come back through it.
 * PLACE-4: so that one sender has one place for a key, an actor that uses keys stays on its worker,
 *   and the successor of a worker has its places. What is kept is marked in shared memory for that.
 * PLACE-5: no place takes one of the last blocks of its node. Mail keeps a place until its actor
 *   has started, so none could start on a node that places have filled.
 */
import { indexOfId } from '../actor-id.js';
import type { ActorRef } from '../contract/ref.js';
import { ActorsError } from '../errors.js';
import type { SendCount } from '../generated/key-senders.js';
import { waitingFor } from '../mail-account.js';
import { Signal } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { unmarkPlace } from './left-places.js';
import type { LeftPlaces } from './left-places.js';
import { isHandedOut, setHandedOut, unboundMs } from './stand-in-marks.js';

/** So old, and without an actor for so long, a place may go. */
export const IDLE_MS = 20_000;
/** For each new key. At a steady rate there are a seventh more places than IDLE_MS brings keys. */
export const LOOKS = 4;
/** One block of so many is left to actors (PLACE-5). */
const SPARE_SHARE = 16;

/** Of one key. */
export interface KeyPlace {
  readonly key: string;
  readonly standIn: ActorRefObject;
  readonly madeMs: number;
  state: 'loose' | 'kept' | 'givenBack';
  /** What `Sharded.of` has made of it. */
  ref: ActorRef | undefined;
}

/** See PLACE-5. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
export function requireRoom({ memory }: ActorThread, type: string, key: string): void {
  const spare = Math.floor(memory.sizes.maxActors / SPARE_SHARE);
  if (spare === 0 || memory.indices.free > spare) return;
  const text = `the last ${spare} actor blocks are left to actors (option maxActors)`;
  throw new ActorsError('ACTORS_ACTORS_EXHAUSTED', `key ${key} of ${type}: ${text}`);
}

/** See the file's header. */
export class KeyPlaces implements SendCount {
  sends = 0;
  readonly #thread: ActorThread;
  readonly #left: LeftPlaces | undefined;
  readonly #request: (key: string) => ActorRefObject;
  readonly #byKey = new Map<string, KeyPlace>();
  /** Those that were loose at the last look, in no order, and which is looked at next. */
  readonly #loose: KeyPlace[] = [];
  #next = 0;

  /**
   * @param left of all types, on a successor
   * @param request makes a stand-in for a key, or takes the one that was left
   */
  constructor(
    thread: ActorThread,
    left: LeftPlaces | undefined,
    request: (key: string) => ActorRefObject,
  ) {
    this.#thread = thread;
    this.#left = left;
    this.#request = request;
  }

  /** Undefined if the key has none. */
  find(key: string): KeyPlace | undefined {
    const known = this.#byKey.get(key);
    return known?.standIn.alive === true ? known : undefined;
  }

  /** The place of a key, made if it has none. @throws what `request` throws */
  of(key: string): KeyPlace {
    return this.find(key) ?? this.#make(key);
  }

  /** See PLACE-2. */
  keep(place: KeyPlace): void {
    if (place.state === 'kept') return;
    place.state = 'kept';
    if (place.standIn.alive) setHandedOut(this.#thread, place.standIn.low, true);
  }

  #make(key: string): KeyPlace {
    const madeMs = this.#thread.coarseMs || this.#thread.clock.monotonicMs();
    // First, so that a node without room has some again soon.
    if (this.sends === 0) this.#lookAtSome(madeMs);
    const standIn = this.#request(key);
    const place: KeyPlace = { key, standIn, madeMs, state: 'loose', ref: undefined };
    this.#byKey.set(key, place);
    this.#loose.push(place);
    return place;
  }

  #lookAtSome(nowMs: number): void {
    const looks = Math.min(LOOKS, this.#loose.length);
    for (let look = 0; look < looks; look++) this.#look(nowMs);
    for (let look = 0; look < LOOKS; look++) this.#left?.look((id) => this.#giveBack(id, nowMs));
  }

  #look(nowMs: number): void {
    const loose = this.#loose;
    if (this.#next === 0) this.#next = loose.length;
    const place = loose[--this.#next];
    if (place.state === 'loose' && nowMs - place.madeMs >= IDLE_MS) {
      if (isHandedOut(this.#thread, place.standIn.low)) place.state = 'kept';
      else if (this.#giveBack(place.standIn, nowMs)) place.state = 'givenBack';
      if (place.state === 'givenBack') this.#byKey.delete(place.key);
    }
    if (place.state === 'loose') return;
    loose[this.#next] = loose[loose.length - 1];
    loose.pop();
  }

  /** False if a rule says no. */
  #giveBack(standIn: IdWords, nowMs: number): boolean {
    const thread = this.#thread;
    if (isHandedOut(thread, standIn.low) || !this.#isIdle(standIn, nowMs)) return false;
    unmarkPlace(thread, standIn);
    thread.mail.notices.signal(standIn.low, standIn.high, Signal.end);
    return true;
  }

  /** In this order: mail leaves only for an actor that runs, whose end is dated before it shows. */
  #isIdle({ low, high }: IdWords, nowMs: number): boolean {
    const thread = this.#thread;
    if (waitingFor(thread, indexOfId(low)) > 0 || thread.waits.isFor(low, high)) return false;
    return !thread.isRunning(low, high) && nowMs - unboundMs(thread, low) >= IDLE_MS;
  }
}
