/**
 * References that go to another node before their actor was started or found. That node makes a
 * stand-in whose mail waits, as it does here, and is told the actor when this node knows it.
 *
 * HAND-ON-1: nothing passes through the node that gave the reference, and once that has told the
 *   actor it may go. Before, the reference ends with it.
 * HAND-ON-2: the actor is told before any reference names it, so both have one stand-in there.
 */
import { idKey } from '../actor-id.js';
import { reasonNumber } from '../phases.js';
import type { IdWords } from '../spawn.js';
import { encodeUtf8 } from '../utf8.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import type { Peers } from './peers.js';
import type { StandIns } from './stand-ins.js';
import type { Strangers } from './strangers.js';
import { exitOf } from './told-exit.js';
import type { ToldExit } from './told-exit.js';

export interface HandOnsParts {
  readonly border: Border;
  readonly peers: Peers;
  readonly standIns: StandIns;
  readonly strangers: Strangers;
  readonly end: (standIn: StandIn, exit: ToldExit) => void;
}

/** See the file's header. */
export class HandOns {
  readonly #parts: HandOnsParts;
  /** Stand-ins without an actor, and the nodes that wait to hear it. */
  readonly #given = new Map<StandIn, Set<Peer>>();
  /** Stand-ins that were made for those of other nodes, with their place in `Peer.keys`. */
  readonly #taken = new Map<StandIn, { readonly giver: Peer; readonly key: number }>();

  constructor(parts: HandOnsParts) {
    this.#parts = parts;
  }

  /** True while a node waits for an actor that may yet be found. */
  get areOpen(): boolean {
    return [...this.#given.keys()].some(({ peer }) => peer.state === 'alive');
  }

  /** A reference to a stand-in without an actor is about to go to a node. */
  give(peer: Peer, standIn: StandIn): void {
    const { border, peers } = this.#parts;
    const takers = this.#given.get(standIn) ?? new Set<Peer>();
    if (peer === peers.self || takers.has(peer)) return;
    this.#given.set(standIn, takers.add(peer));
    const number = border.tell(peer, standIn.behaviour);
    peer.send(FrameKind.unresolved, { ...border.idHere(standIn), number });
  }

  /** The actor of a stand-in has become known. */
  found(standIn: StandIn, { low, high }: IdWords): void {
    this.#resolve(standIn, { fromLow: low, fromHigh: high });
  }

  /** A stand-in has ended for good. */
  ended(standIn: StandIn, { reason, text }: ToldExit): void {
    const taken = this.#taken.get(standIn);
    taken?.giver.keys.delete(taken.key);
    this.#taken.delete(standIn);
    if (!this.#given.has(standIn)) return;
    const payload = encodeUtf8(text);
    this.#resolve(standIn, { detail: reasonNumber(reason), payload });
  }

  /** A node will send such a reference. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
  take(giver: Peer, { low, high, number }: Frame): void {
    const behaviour = giver.behaviours.get(number);
    const key = idKey(low, high);
    if (behaviour === undefined || giver.keys.has(key)) return;
    const standIn = this.#parts.standIns.reserve(giver, behaviour);
    giver.keys.set(key, standIn);
    this.#taken.set(standIn, { giver, key });
  }

  /** That node knows the actor now, or that there is none. */
  resolved(giver: Peer, frame: Frame): void {
    const { strangers, end } = this.#parts;
    const standIn = giver.keys.get(idKey(frame.low, frame.high));
    if (standIn === undefined || !this.#taken.has(standIn) || standIn.actor !== undefined) return;
    if (frame.fromLow === 0) end(standIn, { ...exitOf(frame), incarnation: undefined });
    else strangers.bind(standIn, { low: frame.fromLow, high: frame.fromHigh });
  }

  #resolve(standIn: StandIn, fields: Partial<Frame>): void {
    const own = this.#parts.border.idHere(standIn);
    for (const peer of this.#given.get(standIn) ?? [])
      peer.send(FrameKind.resolved, { ...own, ...fields });
    this.#given.delete(standIn);
  }
}
