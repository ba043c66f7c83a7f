/**
 * Where the actors are that the cluster knows by a name: singletons, children of trees that move,
 * and those that were registered. Stand-ins follow a name from actor to actor.
 *
 * WHEREABOUTS-1: who follows a name has said so to every node, before or after its actor started;
 *   the node that has the actor tells it where that is.
 * WHEREABOUTS-2: of two actors the later has the higher epoch of a lease or, on one node, the
 *   higher number. What is told late of an earlier one changes nothing.
 * WHEREABOUTS-3: references outlive their actor. Their mail waits until the next one is known.
 * WHEREABOUTS-4: one that goes to another node follows the name there too.
 * WHEREABOUTS-5: nobody hears of the end of an actor that no stand-in is for (STAND-IN-5). So its
 *   node is asked whether it still has the name, before anything is made of that.
 * WHEREABOUTS-6: no new reference of another node finds an actor that is being handed over.
 * WHEREABOUTS-7: an exit signal waits for the answer who has the name, but for no actor to get it.
 * WHEREABOUTS-8: a node that follows a name watches its actor from when it is sent where that is.
 *   Until its own `watch` has come, a short life would be over, and its reason lost.
 */
import { idKey } from '../actor-id.js';
import { Signal } from '../phases.js';
import type { ActorThread } from '../thread.js';
import type { IdWords } from '../spawn.js';
import { decodeUtf8, encodeUtf8 } from '../utf8.js';
import type { Border } from './border.js';
import { epochFields, epochIn, FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { otherBehaviour } from './other-behaviour.js';
import type { Peer, StandIn } from './peer.js';
import type { StandIns } from './stand-ins.js';
import { missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';

export interface WhereaboutsParts {
  readonly thread: ActorThread;
  readonly border: Border;
  readonly standIns: StandIns;
  /** This node. */
  readonly self: Peer;
  /** The actor of a stand-in has ended, and another will be found. */
  readonly unbind: (standIn: StandIn, exit: ToldExit) => void;
  /** Every node that is known, this one included. */
  readonly peers: () => readonly Peer[];
  /** Has a node told of the exits of an actor here. Without one, `ended` is called for its end. */
  readonly watch: (actor: IdWords, by?: Peer) => void;
}

/** An actor of this node, under a name. */
interface Own {
  readonly name: string;
  readonly actor: IdWords;
  readonly epoch: number;
  readonly number: number;
  /** Undefined for who cares for its end otherwise. */
  readonly onEnd: (() => void) | undefined;
  isMoving: boolean;
}

/** The last actor of a name, as its node told it. */
interface Location {
  readonly epoch: number;
  readonly number: number;
  readonly peer: Peer;
  readonly actor: IdWords;
  /** Undefined for one that differs here. */
  readonly behaviour: number | undefined;
  /** Or it is about to. */
  hasEnded: boolean;
}

interface Followed {
  readonly standIns: Set<StandIn>;
  latest: Location | undefined;
}

const FOLLOWS = 1;
/** `rest` of a `located`: whether its actor may have got the name since the first `seek`. */
const [NEWS, ANSWER]: readonly Uint8Array[] = [Uint8Array.of(1), new Uint8Array(0)];

/** See the file's header. */
export class Whereabouts {
  readonly #parts: WhereaboutsParts;
  readonly #own = new Map<string, Own>();
  /** The names of each actor here that has some, by `idKey`. */
  readonly #names = new Map<number, Set<string>>();
  /** The nodes that follow a name. */
  readonly #followers = new Map<string, Set<Peer>>();
  readonly #followed = new Map<string, Followed>();
  readonly #byStandIn = new Map<StandIn, string>();
  readonly #asked = new Map<string, () => void>();
  #number = 0;

  constructor(parts: WhereaboutsParts) {
    this.#parts = parts;
  }

  /**
   * An actor of this node has a name, under the lease of an epoch.
   * @param onEnd called once when it has ended for good; its end is watched for that
   */
  announce(name: string, actor: IdWords, epoch: number, onEnd?: () => void): void {
    this.withdraw(name);
    this.#number += 1;
    const own = { name, actor, epoch, number: this.#number, onEnd, isMoving: false };
    this.#own.set(name, own);
    const key = idKey(actor.low, actor.high);
    this.#names.getOrInsertComputed(key, () => new Set()).add(name);
    for (const peer of this.#followers.get(name) ?? []) this.#tell(peer, own, NEWS);
    if (onEnd !== undefined) this.#parts.watch(actor);
  }

  /** Every node hears who has a name, so that whoever wants it knows that it is taken. */
  tellAll(name: string): void {
    const own = this.#own.get(name);
    if (own !== undefined) for (const peer of this.#parts.peers()) this.#tell(peer, own, NEWS);
  }

  /** No actor of this node has the name any more. */
  withdraw(name: string): void {
    const own = this.#own.get(name);
    if (own === undefined) return;
    const key = idKey(own.actor.low, own.actor.high);
    const names = this.#names.get(key);
    this.#own.delete(name);
    names?.delete(name);
    if (names?.size === 0) this.#names.delete(key);
  }

  /** The same, and who follows the name hears that it is nobody's. False if it was none's here. */
  giveUp(name: string): boolean {
    const own = this.#own.get(name);
    if (own === undefined) return false;
    this.withdraw(name);
    this.tellFree(name, own.epoch);
    return true;
  }

  /** Who follows a name hears that it is nobody's, under the lease of an epoch. */
  tellFree(name: string, epoch: number): void {
    this.#number += 1;
    const payload = encodeUtf8(name);
    for (const peer of this.#followers.get(name) ?? [])
      peer.send(FrameKind.located, { ...epochFields(epoch), detail: this.#number, payload });
  }

  /** The other nodes that follow a name. */
  othersFollowing(name: string): readonly Peer[] {
    return [...this.#followers.get(name) ?? []].filter((peer) => peer !== this.#parts.self);
  }

  /** Has those keep their mail (HANDOVER-1). @returns who they are */
  tellMoving(name: string): readonly Peer[] {
    const own = this.#own.get(name);
    if (own === undefined) return [];
    own.isMoving = true;
    const others = this.othersFollowing(name);
    const epoch = epochFields(own.epoch);
    for (const peer of others) peer.send(FrameKind.moving, { ...epoch, payload: encodeUtf8(name) });
    return others;
  }

  /** An actor of this node has ended for good. */
  ended({ low, high }: IdWords): void {
    for (const name of this.#names.get(idKey(low, high)) ?? []) {
      const own = this.#own.get(name);
      this.withdraw(name);
      own?.onEnd?.();
    }
  }

  /** From now on the stand-in is for whoever has the name. */
  follow(name: string, standIn: StandIn): void {
    const known = this.#followed.get(name);
    const followed = known ?? { standIns: new Set<StandIn>(), latest: undefined };
    followed.standIns.add(standIn);
    this.#byStandIn.set(standIn, name);
    this.#followed.set(name, followed);
    if (known === undefined)
      for (const peer of this.#parts.peers()) this.#seek(peer, name, FOLLOWS);
    else if (known.latest?.hasEnded !== false) return;
    else if (isWatched(known)) this.#bind(standIn, known.latest);
    else this.#seek(known.latest.peer, name, 0);
  }

  /** There may be mail or signals for a stand-in without an actor (WHEREABOUTS-5). */
  look(standIn: StandIn): void {
    const name = this.#byStandIn.get(standIn);
    if (name === undefined) return;
    const latest = this.#followed.get(name)?.latest;
    if (latest?.hasEnded !== false) return;
    // Now, for its node may never answer.
    if (latest.behaviour !== standIn.behaviour) standIn.exits = 0;
    this.#seek(latest.peer, name, 0);
  }

  /** What a stand-in follows, if it does. */
  nameOf(standIn: StandIn): string | undefined {
    return this.#byStandIn.get(standIn);
  }

  /** A node says which name one of its stand-ins follows, which will come as a reference. */
  import(peer: Peer, { low, high, number, payload }: Frame): void {
    const { standIns, self } = this.#parts;
    const behaviour = peer.behaviours.get(number);
    if (behaviour === undefined) return;
    const name = decodeUtf8(payload);
    const known = [...this.#followed.get(name)?.standIns ?? []]
      .find((standIn) => standIn.behaviour === behaviour);
    const standIn = known ?? standIns.reserve(self, behaviour);
    if (known === undefined) this.follow(name, standIn);
    peer.keys.set(idKey(low, high), standIn);
  }

  /** Asks every node for the actor of a name. @param found called once if one has it */
  ask(name: string, found: () => void): void {
    this.#asked.set(name, found);
    for (const peer of this.#parts.peers()) this.#seek(peer, name, 0);
  }

  /** The answers do not matter any more. */
  unask(name: string): void {
    this.#asked.delete(name);
  }

  /** A node seeks the actor of a name. */
  sought(peer: Peer, { detail, payload, rest }: Frame): void {
    const name = decodeUtf8(payload);
    const own = this.#own.get(name);
    if (detail === FOLLOWS) this.#followers.getOrInsertComputed(name, () => new Set()).add(peer);
    if (own !== undefined && (!own.isMoving || peer === this.#parts.self))
      this.#tell(peer, own, rest);
  }

  /** A node has the actor of a name, or has it no more. */
  told(peer: Peer, frame: Frame): void {
    const { low, high, detail, fromLow, payload } = frame;
    const name = decodeUtf8(payload);
    const isFree = low === 0;
    if (!isFree) {
      const found = this.#asked.get(name);
      this.#asked.delete(name);
      found?.();
    }
    const followed = this.#followed.get(name);
    if (followed === undefined) return;
    const { latest } = followed;
    const epoch = epochIn(frame);
    const isLater = latest === undefined || epoch > latest.epoch ||
      (epoch === latest.epoch && detail > latest.number);
    if (!isLater) {
      if (!latest.hasEnded && epoch === latest.epoch && detail === latest.number)
        for (const standIn of followed.standIns) this.#bind(standIn, latest);
      return;
    }
    const actor = { low, high };
    const behaviour = peer.behaviours.get(fromLow);
    const now = { epoch, number: detail, peer, actor, behaviour, hasEnded: isFree };
    followed.latest = now;
    for (const standIn of followed.standIns) {
      if (frame.rest[0] === NEWS[0]) standIn.exits = 0;
      if (!isFree) this.#bind(standIn, now);
      else if (standIn.actor !== undefined)
        this.#parts.unbind(standIn, missing('noActor', 'its name was taken from it'));
    }
  }

  /** The actor of a name wants no more mail, unless a later holder is known already. */
  moving(peer: Peer, frame: Frame): void {
    const followed = this.#followed.get(decodeUtf8(frame.payload));
    if (followed?.latest?.epoch === epochIn(frame)) {
      followed.latest.hasEnded = true;
      for (const standIn of followed.standIns) standIn.isMoving = standIn.actor !== undefined;
    }
    peer.send(FrameKind.kept, frame);
  }

  /** A node is there that may not know what this one follows. */
  met(peer: Peer): void {
    for (const name of this.#followed.keys()) this.#seek(peer, name, FOLLOWS, NEWS);
  }

  /** A node is gone. */
  forget(peer: Peer): void {
    for (const [name, followers] of this.#followers)
      if (followers.delete(peer) && followers.size === 0) this.#followers.delete(name);
    for (const { latest } of this.#followed.values())
      if (latest?.peer === peer) latest.hasEnded = true;
  }

  /** True if the stand-in follows a name: then it waits for the next actor instead of ending. */
  lost(standIn: StandIn, exit: ToldExit): boolean {
    const name = this.#byStandIn.get(standIn);
    if (name === undefined) return false;
    const latest = this.#followed.get(name)?.latest;
    if (latest !== undefined) latest.hasEnded = true;
    if (standIn.actor !== undefined) this.#parts.unbind(standIn, exit);
    return true;
  }

  #seek(peer: Peer, name: string, detail: number, rest = ANSWER): void {
    peer.send(FrameKind.seek, { detail, payload: encodeUtf8(name), rest });
  }

  #tell(peer: Peer, { name, actor, epoch, number }: Own, rest: Uint8Array): void {
    const { thread, border } = this.#parts;
    const behaviour = thread.behaviourOf(actor.low, actor.high);
    if (behaviour < 0) return;
    // Not spread: in a burst of names that took a tenth of the time.
    const { low, high } = border.actorOf(actor.low, actor.high);
    const told = epochFields(epoch);
    peer.send(FrameKind.located, {
      low,
      high,
      number: told.number,
      fromHigh: told.fromHigh,
      detail: number,
      fromLow: border.tell(peer, behaviour),
      payload: encodeUtf8(name),
      rest,
    });
    if (this.#followers.get(name)?.has(peer) === true) this.#parts.watch(actor, peer);
  }

  #bind(standIn: StandIn, { peer, actor, behaviour }: Location): void {
    const { thread, standIns, unbind } = this.#parts;
    // Told again, or its node has lost the lease for a while and the actor has lived on.
    if (standIn.actor?.low === actor.low && standIn.actor.high === actor.high) return;
    if (standIn.actor !== undefined)
      unbind(standIn, missing(standIn.isMoving ? 'shutdown' : 'nodeLost', 'it has moved'));
    standIn.peer = peer;
    if (behaviour !== standIn.behaviour) {
      const what = otherBehaviour(thread, behaviour, standIn.behaviour);
      standIns.refuseMail(standIn, `the actor of its name behaves as ${what}`);
      return;
    }
    peer.send(FrameKind.watch, actor);
    standIns.found(standIn, actor);
    // Links that were made meanwhile are told now (BOND-1).
    thread.mail.notices.signal(standIn.low, standIn.high, Signal.related);
  }
}

/** See WHEREABOUTS-5. */
function isWatched({ standIns }: Followed): boolean {
  for (const { actor } of standIns) if (actor !== undefined) return true;
  return false;
}
