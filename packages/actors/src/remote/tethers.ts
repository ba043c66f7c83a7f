/**
 * Links to actors whose start on another node is not answered yet. Such a link cannot be told
 * (bonds.ts): its other end has no id here. So the request is tethered, by its number, to one
 * actor that is linked to it, until the links themselves have been told.
 *
 * TETHER-1: when a node is gone, an actor that it had tethered hears of that as over a link, or of
 *   the exit that came before. Without room for the news it is killed, unless that was normal.
 */
import { indexOfId } from '../actor-id.js';
import { exitEvent, readExit } from '../exit-event.js';
import { Signal } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Bonds } from './bonds.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import { sweep } from './sweep.js';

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

const NO_EXIT = 0;
const NODE_LOST = exitEvent('nodeLost', true, 1);

const isNormal = (exit: number): boolean => readExit(exit).reason === 'normal';

/** See the file's header. */
export class Tethers {
  readonly #parts: TethersParts;
  /** Numbers of this node's spawns that are not answered. */
  readonly #asked = new Map<StandIn, number>();
  /** Those of them that are tethered, and to whom. */
  readonly #tethered = new Map<StandIn, IdWords>();
  /** By the index of a block, the last in it: so an end need not be heard of. */
  readonly #started = new Map<number, Started>();

  constructor(parts: TethersParts) {
    this.#parts = parts;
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
    const exitOf = (id: IdWords): number => thread.relations.unreadExit(standIn, id);
    const last = this.#tethered.get(standIn);
    if (last && (signals & Signal.related) === 0 && exitOf(last) === NO_EXIT) return; // BOND-5
    const all = thread.relations.linkedTo(standIn);
    const linked = all.find((id) => !isNormal(exitOf(id))) ?? all.at(0);
    if (linked === undefined) return this.#untie(standIn, number);
    const { low: fromLow, high: fromHigh } = border.idHere(linked);
    this.#tethered.set(standIn, linked);
    standIn.peer.send(FrameKind.tether, { number, fromLow, fromHigh, detail: exitOf(linked) });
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

  receive({ tethers, number: node }: Peer, { number, fromLow, fromHigh, detail }: Frame): void {
    tethers.delete(number);
    const hasRoom = tethers.size < this.#parts.thread.memory.sizes.maxActors;
    if (fromHigh >>> 16 === node && hasRoom)
      tethers.set(number, { fromLow, fromHigh, detail: detail || NODE_LOST });
  }

  /** A node is gone; its stand-ins have yet to end. */
  forget(gone: Peer): void {
    const { thread, bonds } = this.#parts;
    if (gone.tethers.size > 0) for (const { own, peer, number } of this.#started.values()) {
      const end = peer === gone ? peer.tethers.get(number) : undefined;
      if (end === undefined || bonds.lost(peer, own, end) || isNormal(end.detail)) continue;
      thread.mail.notices.signal(own.low, own.high, Signal.killed);
    }
    gone.tethers.clear();
    sweep(thread.timers, this.#started.entries(), ([index, { peer }]) => {
      if (peer === gone) this.#started.delete(index);
    });
  }

  #untie(standIn: StandIn, number: number): void {
    if (this.#tethered.delete(standIn)) standIn.peer.send(FrameKind.tether, { number });
  }
}
