/**
 * Actors of this node whose exits other nodes are told: those for which they have stand-ins. Each
 * node has a deputy here, a block of the control thread's that monitors them.
 *
 * WATCH-1: a node is told each exit, in order, and then that the actor has ended for good. One that
 *   had ended before is told as such at once.
 * WATCH-2: without a free monitor the actor is looked at from time to time, until one is free. Then
 *   the last of several exits is told, and an end as `noActor`. Many such actors take turns.
 * WATCH-3 (ACTORS-T1): a look tells the exits that it finds. Those that come meanwhile are the next
 *   one's: it would not end while the workers are as fast as this thread.
 * WATCH-4: the other nodes are told of an end before this one gives the actor's names to the next,
 *   also if its worker has not come to their monitors yet. They would take it for lost.
 */
import { idKey, indexOfId } from '../actor-id.js';
import type { ExitRecord } from '../exit-event.js';
import { ActorBlock } from '../layouts.js';
import { EXITED, Phase, reasonNumber, reasonOf } from '../phases.js';
import type { News } from '../relations.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Peer } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';
import { ifRoom } from './stand-ins.js';
import { sweep } from './sweep.js';
import type { ToldExit } from './told-exit.js';

/** A search for a free monitor reads them all. */
const RETRY_MS = 100;
/** Actors of one retry, and as many more as have come since the last: or the line never ends. */
export const RETRIED_MAX = 2_048;
const NO_ACTOR: ExitRecord = Object.freeze({ reason: 'noActor', incarnation: 0, hasRun: true });

/** Makes and ends blocks of the control thread. */
export interface DeputyBlocks {
  open(): IdWords;
  close(id: IdWords): void;
}

interface Watched {
  readonly id: IdWords;
  readonly peers: Set<Peer>;
  /** Those of them without a monitor: `last` may not be the last for them (WATCH-2). */
  unrecorded: Set<Peer> | undefined;
  last: ExitRecord;
}

/** A watch that has no monitor yet. */
interface Unrecorded {
  readonly peer: Peer;
  readonly watched: Watched;
  /** The last start that had exited when it was looked at. */
  readonly exited: number;
}

interface Taken {
  readonly news: News;
  /** When they were read: an actor that ends later has later news. */
  readonly isEnd: boolean;
}

/** See the file's header. */
export class Watches {
  readonly #thread: ActorThread;
  readonly #border: Border;
  readonly #blocks: DeputyBlocks;
  readonly #ready: ReadyBlocks;
  readonly #watched = new Map<number, Watched>();
  /** By the index of its deputy. */
  readonly #peers = new Map<number, Peer>();
  readonly #unrecorded: Unrecorded[] = [];
  #newcomers = 0;

  constructor(thread: ActorThread, border: Border, blocks: DeputyBlocks, ready: ReadyBlocks) {
    this.#thread = thread;
    this.#border = border;
    this.#blocks = blocks;
    this.#ready = ready;
  }

  /** A node has a stand-in for an actor. */
  begin(peer: Peer, own: IdWords): void {
    const key = idKey(own.low, own.high);
    const watched = this.#watched.get(key) ??
      { id: own, peers: new Set(), unrecorded: undefined, last: NO_ACTOR };
    if (watched.peers.has(peer)) return;
    watched.peers.add(peer);
    this.#watched.set(key, watched);
    // While others wait, one that is free is theirs.
    if (this.#unrecorded.length === 0 && this.#record(peer, own)) return;
    this.#newcomers += 1;
    this.#wait({ peer, watched, exited: this.#lastExited(own) });
  }

  /** True for a deputy, whose news were told, or will be (READY-4). */
  look(index: number): boolean {
    const peer = this.#peers.get(index);
    if (peer === undefined) return false;
    if (this.#ready.thinOutLinks('ends')) this.#tellNews(peer);
    else this.#ready.postpone(index);
    return true;
  }

  /** True for an actor whose end some node would be told. */
  has(own: IdWords): boolean {
    return this.#watched.has(idKey(own.low, own.high));
  }

  /** A supervisor starts the actor no more. */
  released(own: IdWords): void {
    const watched = this.#watched.get(idKey(own.low, own.high));
    if (watched === undefined) return;
    for (const peer of watched.peers) this.#tellNews(peer);
    for (const peer of watched.peers)
      this.#tellEnd(peer, own, watched.unrecorded?.has(peer) === true ? NO_ACTOR : watched.last);
  }

  /** This node has heard of the end of an actor of its own (WATCH-4). */
  ended(own: IdWords, { reason, incarnation = 0, hasRun }: ToldExit): void {
    const watched = this.#watched.get(idKey(own.low, own.high));
    // It may have come too late for the reason, unlike the others.
    if (watched === undefined || incarnation === 0) return;
    for (const peer of watched.peers) this.#tellNews(peer);
    for (const peer of watched.peers) this.#tellEnd(peer, own, { reason, incarnation, hasRun });
  }

  /** A node is gone. */
  forget(peer: Peer): void {
    sweep(this.#thread.timers, this.#watched.entries(), ([key, { peers }]) => {
      peers.delete(peer);
      if (peers.size === 0) this.#watched.delete(key);
    });
    const { deputy } = peer;
    if (deputy === undefined) return;
    this.#peers.delete(indexOfId(deputy.low));
    peer.deputy = undefined;
    this.#blocks.close(deputy);
    this.#thread.relations.exits.ended(deputy, 0);
  }

  #tellNews(peer: Peer): void {
    if (peer.deputy === undefined) return;
    this.#thread.relations.sweep(peer.deputy);
    const taken = this.#takeNews(peer.deputy);
    if (taken.some(({ isEnd }) => isEnd)) this.#ready.tellLinks();
    for (const { news, isEnd } of taken) {
      if (isEnd) this.#sendEnd(peer, news.other, news);
      else this.#tellExit(peer, news.other, news);
    }
  }

  /** See WATCH-3. */
  #takeNews(deputy: IdWords): readonly Taken[] {
    const { relations } = this.#thread;
    const taken: Taken[] = [];
    for (let hasMore = true; hasMore;) {
      hasMore = false;
      for (let node = relations.takeNews(indexOfId(deputy.low)); node !== 0;) {
        const next = relations.nextNews(node);
        const news = relations.read(node, deputy);
        node = next;
        if (news === undefined) continue;
        const { low, high } = news.other;
        hasMore ||= news.hasMore;
        taken.push({ news, isEnd: !news.hasMore && !this.#thread.isAlive(low, high) });
      }
    }
    return taken;
  }

  /** False without room. */
  #record(peer: Peer, own: IdWords): boolean {
    peer.deputy ??= ifRoom(() => this.#deputyOf(peer));
    return peer.deputy !== undefined && this.#thread.relations.make(peer.deputy, own, false) !== 0;
  }

  #wait(watch: Unrecorded): void {
    (watch.watched.unrecorded ??= new Set()).add(watch.peer);
    if (this.#unrecorded.push(watch) === 1) this.#retryLater();
  }

  #retryLater(): void {
    this.#thread.timers.after(RETRY_MS, () => this.#retry());
  }

  /** See WATCH-2. */
  #retry(): void {
    let hasRoom = true;
    const retried = this.#unrecorded.splice(0, RETRIED_MAX + this.#newcomers);
    this.#newcomers = 0;
    if (this.#unrecorded.length > 0) this.#retryLater();
    for (const watch of retried) {
      const { peer, watched } = watch;
      const { id, peers } = watched;
      watched.unrecorded?.delete(peer);
      if (!peers.has(peer) || peer.state === 'gone') continue;
      // A start hides the exit before it just before it completes, and may begin while this looks.
      const before = this.#lastExited(id);
      const isTried: boolean = hasRoom && this.#wordOf(id, 'phase') !== Phase.starting;
      const isRecorded: boolean = isTried && this.#record(peer, id);
      if (isTried) hasRoom = isRecorded;
      // After the monitor, which tells what is later than this.
      const exited = Math.max(before, this.#lastExited(id));
      const reason = reasonOf(this.#wordOf(id, 'exitReason')) ?? 'noActor';
      if (!this.#thread.isAlive(id.low, id.high)) {
        if (!isRecorded) this.#tellEnd(peer, id, NO_ACTOR);
        continue;
      }
      if (exited > watch.exited)
        this.#tell(peer, id, { reason, incarnation: exited, hasRun: true });
      if (!isRecorded) this.#wait({ peer, watched, exited: Math.max(exited, watch.exited) });
    }
  }

  /** Never too high: the count of starts is read before the phase. Not late either (LIVES-6). */
  #lastExited(id: IdWords): number {
    const starts = this.#wordOf(id, 'incarnation');
    const scheduled = this.#thread.blockOf(id.low) + ActorBlock.plain.scheduled;
    const hasExited = Atomics.load(this.#thread.words, scheduled) === EXITED ||
      this.#wordOf(id, 'phase') === Phase.down;
    return hasExited ? starts : Math.max(0, starts - 1);
  }

  #wordOf({ low }: IdWords, name: 'incarnation' | 'exitReason' | 'phase'): number {
    return Atomics.load(this.#thread.words, this.#thread.blockOf(low) + ActorBlock.word[name]);
  }

  #tell(peer: Peer, own: IdWords, exit: ExitRecord): void {
    if (this.#thread.isAlive(own.low, own.high)) this.#tellExit(peer, own, exit);
    else this.#tellEnd(peer, own, exit);
  }

  #tellExit(peer: Peer, own: IdWords, exit: ExitRecord): void {
    const watched = this.#watched.get(idKey(own.low, own.high));
    if (watched !== undefined) watched.last = exit;
    this.#send(FrameKind.exit, peer, own, exit);
  }

  #tellEnd(peer: Peer, own: IdWords, exit: ExitRecord): void {
    this.#ready.tellLinks();
    this.#sendEnd(peer, own, exit);
  }

  /** After its links were told (READY-3). */
  #sendEnd(peer: Peer, own: IdWords, exit: ExitRecord): void {
    const key = idKey(own.low, own.high);
    const peers = this.#watched.get(key)?.peers;
    peers?.delete(peer);
    if (peers?.size === 0) this.#watched.delete(key);
    this.#send(FrameKind.end, peer, own, exit);
  }

  #send(kind: number, peer: Peer, own: IdWords, { reason, incarnation, hasRun }: ExitRecord): void {
    const { low, high } = this.#border.idHere(own);
    const detail = reasonNumber(peer.reasonFor(reason));
    peer.send(kind, { low, high, number: incarnation, detail, fromLow: hasRun ? 0 : 1 });
  }

  #deputyOf(peer: Peer): IdWords {
    const deputy = this.#blocks.open();
    this.#peers.set(indexOfId(deputy.low), peer);
    return deputy;
  }
}
