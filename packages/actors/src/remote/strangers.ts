/**
 * Actors of nodes that this one has not met. A third node may have, and tell of them.
 *
 * STRANGER-1: a reference to one is good at once, and its mail waits. It has ended if its node is
 *   not met in the time of an ask.
 */
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { FrameKind } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import type { Peers } from './peers.js';
import type { StandIns } from './stand-ins.js';
import { missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';

export interface StrangersParts {
  readonly thread: ActorThread;
  readonly peers: Peers;
  readonly standIns: StandIns;
  /** The actor of a stand-in is known. */
  readonly found: (standIn: StandIn, actor: IdWords) => void;
  readonly end: (standIn: StandIn, exit: ToldExit) => void;
}

/** See the file's header. */
export class Strangers {
  readonly #parts: StrangersParts;
  readonly #waiting = new Map<StandIn, IdWords>();
  /** The first that waits for each actor, by `textOf`. */
  readonly #byActor = new Map<string, StandIn>();

  constructor(parts: StrangersParts) {
    this.#parts = parts;
  }

  /** For an actor of a node that was not met. @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
  standInFor(actor: IdWords, behaviour: number): StandIn {
    const { standIns, peers } = this.#parts;
    const known = this.#byActor.get(textOf(actor));
    if (known !== undefined) return known;
    const standIn = standIns.reserve(peers.self, behaviour);
    this.bind(standIn, actor);
    return standIn;
  }

  /** A stand-in is for an actor of any node, at once or when that is met. */
  bind(standIn: StandIn, actor: IdWords): void {
    const { thread, peers, found, end } = this.#parts;
    const peer = peers.all.find(({ number }) => number === actor.high >>> 16);
    standIn.peer = peer ?? peers.self;
    if (peer !== undefined) {
      peer.send(FrameKind.watch, actor);
      found(standIn, actor);
      return;
    }
    if (peers.isGone(actor.high >>> 16)) {
      end(standIn, missing('nodeLost', 'its node is gone'));
      return;
    }
    this.#waiting.set(standIn, actor);
    if (!this.#byActor.has(textOf(actor))) this.#byActor.set(textOf(actor), standIn);
    thread.timers.after(thread.askTimeoutMs, () => {
      if (this.#take(standIn)) end(standIn, missing('nodeLost', 'its node is not known here'));
    });
  }

  met(peer: Peer): void {
    for (const [standIn, actor] of this.#waiting)
      if (actor.high >>> 16 === peer.number && this.#take(standIn)) this.bind(standIn, actor);
  }

  /** False for one that waits no more. */
  #take(standIn: StandIn): boolean {
    const actor = this.#waiting.get(standIn);
    if (actor !== undefined) this.#byActor.delete(textOf(actor));
    return this.#waiting.delete(standIn);
  }
}

function textOf({ low, high }: IdWords): string {
  return `${low} ${high}`;
}
