/**
 * Actors of this node whose exits other nodes are told: those for which they have stand-ins. Each
 * node has a deputy here, a block of the control thread's that monitors them.
 *
 * WATCH-1: a node is told each exit, in order, and then that the actor has ended for good. One that
 *   had ended before is told as such at once.
 */
import { indexOfId } from '../actor-id.js';
import type { ExitReason } from '../contract/behaviour.js';
import { reasonNumber } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import { idKey } from './peer.js';
import type { Peer } from './peer.js';

/** Makes and ends blocks of the control thread. */
export interface DeputyBlocks {
  open(): IdWords;
  close(id: IdWords): void;
}

interface Watched {
  readonly id: IdWords;
  readonly peers: Set<Peer>;
  reason: ExitReason;
  incarnation: number;
}

/** See the file's header. */
export class Watches {
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #blocks: DeputyBlocks;
  readonly #watched = new Map<number, Watched>();
  /** By the index of its deputy. */
  readonly #peers = new Map<number, Peer>();

  constructor(thread: ActorThread, border: Border, blocks: DeputyBlocks) {
    this.#thread = thread;
    this.#border = border;
    this.#blocks = blocks;
  }

  /** A node has a stand-in for an actor. */
  begin(peer: Peer, own: IdWords): void {
    peer.deputy ??= this.#deputyOf(peer);
    const key = idKey(own.low, own.high);
    const watched = this.#watched.get(key) ??
      { id: own, peers: new Set(), reason: 'noActor', incarnation: 0 };
    if (watched.peers.has(peer)) return;
    watched.peers.add(peer);
    this.#watched.set(key, watched);
    if (this.#thread.relations.make(peer.deputy, own, false) !== 0) return;
    // Without a record its end would stay unknown there.
    watched.peers.delete(peer);
    this.#tellEnd(peer, own, 'noActor', 0, 'no monitor is free (option relations)');
  }

  /** True for a deputy, whose news were told. */
  look(index: number): boolean {
    const peer = this.#peers.get(index);
    if (peer?.deputy === undefined) return false;
    const { relations } = this.#thread;
    relations.sweep(peer.deputy);
    for (let node = relations.takeNews(index); node !== 0;) {
      const next = relations.nextNews(node);
      const news = relations.read(node, peer.deputy);
      if (news !== undefined) this.#tell(peer, news.other, news.reason, news.incarnation);
      node = next;
    }
    return true;
  }

  /** A supervisor starts the actor no more. */
  released(own: IdWords): void {
    const watched = this.#watched.get(idKey(own.low, own.high));
    if (watched === undefined) return;
    for (const peer of watched.peers) if (peer.deputy) this.look(indexOfId(peer.deputy.low));
    for (const peer of watched.peers)
      this.#tellEnd(peer, own, watched.reason, watched.incarnation, '');
  }

  /** A node is gone. */
  forget(peer: Peer): void {
    if (peer.deputy === undefined) return;
    this.#peers.delete(indexOfId(peer.deputy.low));
    for (const [key, { peers }] of this.#watched) {
      peers.delete(peer);
      if (peers.size === 0) this.#watched.delete(key);
    }
    const { deputy } = peer;
    peer.deputy = undefined;
    this.#blocks.close(deputy);
    this.#thread.relations.exits.ended(deputy, 0);
  }

  #tell(peer: Peer, own: IdWords, reason: ExitReason, incarnation: number): void {
    if (!this.#thread.isAlive(own.low, own.high)) {
      this.#tellEnd(peer, own, reason, incarnation, '');
      return;
    }
    const watched = this.#watched.get(idKey(own.low, own.high));
    if (watched !== undefined) Object.assign(watched, { reason, incarnation });
    const actor = this.#border.idHere(own);
    peer.send(FrameKind.exit, { ...actor, number: incarnation, detail: reasonNumber(reason) });
  }

  #tellEnd(
    peer: Peer, own: IdWords, reason: ExitReason, incarnation: number, text: string,
  ): void {
    const key = idKey(own.low, own.high);
    const peers = this.#watched.get(key)?.peers;
    peers?.delete(peer);
    if (peers?.size === 0) this.#watched.delete(key);
    peer.send(FrameKind.end, {
      ...this.#border.idHere(own),
      number: incarnation,
      detail: reasonNumber(reason),
      payload: new TextEncoder().encode(text),
    });
  }

  #deputyOf(peer: Peer): IdWords {
    const deputy = this.#blocks.open();
    this.#peers.set(indexOfId(deputy.low), peer);
    return deputy;
  }
}
