/**
 * Links to actors whose start on another node is not answered yet. Such a link cannot be told
 * (bonds.ts): its other end has no id here. So the request is tethered, by its number, to the first
 * actor that is linked to it, until the links themselves have been told.
 *
 * TETHER-1: when a node is gone, an actor that it had tethered hears of that as over a link. One
 *   that was not linked runs on.
 */
import { indexOfId } from '../actor-id.js';
import { Signal } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Bonds } from './bonds.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';

export interface TethersParts {
  readonly thread: ActorThread;
  readonly border: Border;
  readonly bonds: Bonds;
}

/** An actor here, and the request that has started it. */
interface Started {
  readonly own: IdWords;
  readonly peer: Peer;
  readonly number: number;
}

/** See the file's header. */
export class Tethers {
  readonly #parts: TethersParts;
  /** Numbers of this node's spawns that are not answered. */
  readonly #asked = new Map<StandIn, number>();
  readonly #tethered = new Set<StandIn>();
  /** By the index of a block, the last in it: so an end need not be heard of. */
  readonly #started = new Map<number, Started>();

  constructor(parts: TethersParts) {
    this.#parts = parts;
  }

  /** True while a node that may answer has yet to be told of links. */
  get areOpen(): boolean {
    return [...this.#tethered].some(({ peer }) => peer.state === 'alive');
  }

  /** The request to start a stand-in's actor was sent. */
  asked(standIn: StandIn, number: number): void {
    this.#asked.set(standIn, number);
    this.look(standIn, Signal.related);
  }

  /** As `Bonds.look`. */
  look(standIn: StandIn, signals: number): void {
    const { thread, border } = this.#parts;
    const number = this.#asked.get(standIn);
    if (number === undefined) return;
    if (this.#tethered.has(standIn) && (signals & Signal.related) === 0) return; // BOND-5
    const linked = thread.relations.linkedTo(standIn).at(0);
    if (linked === undefined) return this.#untie(standIn, number);
    const { low, high } = border.idHere(linked);
    this.#tethered.add(standIn);
    standIn.peer.send(FrameKind.tether, { number, fromLow: low, fromHigh: high });
  }

  /** A stand-in's links have been told, or it has ended. */
  answered(standIn: StandIn): void {
    const number = this.#asked.get(standIn);
    if (number !== undefined) this.#untie(standIn, number);
    this.#asked.delete(standIn);
  }

  /** An actor is started for another node. */
  started(peer: Peer, number: number, own: IdWords): void {
    this.#started.set(indexOfId(own.low), { own, peer, number });
  }

  receive({ tethers, number: node }: Peer, { number, fromLow: low, fromHigh: high }: Frame): void {
    tethers.delete(number);
    const hasRoom = tethers.size < this.#parts.thread.memory.sizes.maxActors;
    if (high >>> 16 === node && hasRoom) tethers.set(number, { low, high });
  }

  /** A node is gone; its stand-ins have yet to end. */
  forget(gone: Peer): void {
    for (const [index, { own, peer, number }] of this.#started) {
      if (peer !== gone) continue;
      this.#started.delete(index);
      const other = peer.tethers.get(number);
      if (other !== undefined) this.#parts.bonds.lost(peer, own, other);
    }
    gone.tethers.clear();
  }

  #untie(standIn: StandIn, number: number): void {
    const { peer } = standIn;
    if (this.#tethered.delete(standIn) && peer.state !== 'gone')
      peer.send(FrameKind.tether, { number });
  }
}
