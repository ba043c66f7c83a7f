/**
 * Links between actors of two nodes. Each node links its own actor to the stand-in of the other,
 * and tells the other node what becomes of that link.
 *
 * BOND-1: whose link changed signals the stand-in. What its links are now, against those that the
 *   other node was told of, is what that node is told.
 * BOND-2: an exit that breaks a link is told with that link, in order with those made before and
 *   after, through whichever stand-in: the other node may not watch the actor yet, or not know of
 *   the link at all. What a watch tells breaks links only if it is the actor's end.
 * BOND-3: a link that the other node has no room for breaks, with the reason `linkRefused`.
 * BOND-4: the end of a link is acknowledged. Until then a link that the other node tells of is not
 *   made, unless this one has linked again: the end, which crosses it, ends it there. So when no
 *   frame is under way, two actors are linked on both nodes or on neither.
 * BOND-5: a new link or an exit costs the same however many links the stand-in has. All are read
 *   only at the signal `related`, as after an unlink, which does not say whose it was. A new link
 *   of an actor that has exited before does look at each other stand-in of the same actor.
 * BOND-6: an exit that has waited for a lookup ends the link of a later life on the other node,
 *   which is told of that link again.
 */
import { idKey, indexOfId } from '../actor-id.js';
import { exitEvent, readExit } from '../exit-event.js';
import { ActorBlock } from '../layouts.js';
import { Signal } from '../phases.js';
import type { News } from '../relations.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import { ifRoom } from './stand-ins.js';
import type { StandIns } from './stand-ins.js';

export interface BondsParts {
  readonly thread: ActorThread;
  readonly border: Border;
  readonly standIns: StandIns;
}

/** As in `FrameKind.link`. */
type ToldLink = Pick<Frame, 'fromLow' | 'fromHigh' | 'number' | 'detail'>;

const NO_EXIT = 0;

/** See the file's header. */
export class Bonds {
  readonly #parts: BondsParts;
  /** Links that both nodes know, by stand-in and `idKey` of the actor here. */
  readonly #known = new Map<StandIn, Map<number, IdWords>>();

  constructor(parts: BondsParts) {
    this.#parts = parts;
  }

  /** Something about a stand-in's relations has changed. */
  look(standIn: StandIn, signals: number = Signal.related): void {
    const { thread: { relations }, border } = this.#parts;
    // News wait for an actor that was asked for. They are not for the next one of a name or key.
    const isAwaited = standIn.actor === undefined && !border.follows(standIn);
    const exits = isAwaited ? [] : this.#takeNews(standIn);
    relations.sweep(standIn);
    if (standIn.actor === undefined) return;
    const readsAll = (signals & Signal.related) !== 0;
    const ids = readsAll ? relations.linkedTo(standIn) : relations.newlyLinkedTo(standIn);
    const linked = new Map(ids.map((id) => [idKey(id.low, id.high), id] as const));
    this.#tellExits(standIn, exits);
    const known = this.#known.get(standIn) ?? new Map<number, IdWords>();
    const added = [...linked].filter(([key]) => !known.has(key));
    if (added.some(([, id]) => this.#mayHaveExited(id)))
      this.#tellExitsBeside(standIn, standIn.actor);
    for (const [key, id] of added)
      if (this.#tell(FrameKind.link, standIn, id, NO_EXIT)) known.set(key, id);
    if (readsAll) this.#unlinkBut(standIn, linked);
    if (known.size > 0) this.#known.set(standIn, known);
    else this.#known.delete(standIn);
  }

  /** The other node has made or ended a link with an actor here. */
  changed(peer: Peer, own: IdWords, frame: Frame): void {
    const { thread, standIns } = this.#parts;
    const other = { low: frame.fromLow, high: frame.fromHigh };
    if (frame.kind === FrameKind.unlinked) return peer.unlinks.acknowledged(frame, other);
    if (isEnd(frame.kind, frame.detail)) peer.send(FrameKind.unlinked, fieldsOf(other, frame));
    // Of an actor that has ended that node hears by its watch.
    if (frame.fromHigh >>> 16 !== peer.number || !thread.isAlive(own.low, own.high)) return;
    if (frame.kind === FrameKind.unlink)
      for (const standIn of peer.standInsOf(other)) this.#end(standIn, own, frame.detail);
    else if (peer.unlinks.crosses(frame, other)) return;
    else if (!this.#link(peer, own, frame) && frame.detail === NO_EXIT) this.#refuse(peer, frame);
    // A stand-in passes links on, as it does mail.
    const passing = standIns.at(indexOfId(own.low));
    if (passing !== undefined) this.look(passing);
  }

  /** A node is gone before it could tell of a link (TETHER-1). False without room. */
  lost(peer: Peer, own: IdWords, end: Omit<ToldLink, 'number'>): boolean {
    const isAlive = this.#parts.thread.isAlive(own.low, own.high);
    return !isAlive || this.#link(peer, own, { ...end, number: -1 });
  }

  /** The end of its actor has broken all links of a stand-in. */
  broken(standIn: StandIn): void {
    this.#known.delete(standIn);
  }

  /** A stand-in goes off an actor that may live on, and its links end for that one too. */
  leave(standIn: StandIn): void {
    this.#unlinkBut(standIn, new Map());
    this.broken(standIn);
  }

  #unlinkBut(standIn: StandIn, linked: ReadonlyMap<number, IdWords>): void {
    const known = this.#known.get(standIn) ?? new Map<number, IdWords>();
    for (const [key, id] of known) {
      if (linked.has(key)) continue;
      known.delete(key);
      const stays = othersOf(standIn).some((other) => this.#known.get(other)?.has(key));
      if (!stays) this.#tell(FrameKind.unlink, standIn, id, NO_EXIT);
    }
  }

  /** An exit is written into its block before its news, unless a stand-in passes it on. */
  #mayHaveExited({ low, high }: IdWords): boolean {
    const { thread, standIns } = this.#parts;
    return Atomics.load(thread.words, thread.blockOf(low) + ActorBlock.word.exitReason) !== 0 ||
      standIns.at(indexOfId(low)) !== undefined || !thread.isAlive(low, high);
  }

  /** Those at the other stand-ins of its actor (BOND-2). */
  #tellExitsBeside(standIn: StandIn, { low, high }: IdWords): void {
    const { relations } = this.#parts.thread;
    for (const other of standIn.peer.standIns.get(idKey(low, high)) ?? []) {
      if (other !== standIn && relations.hasNews(other.index))
        this.#tellExits(other, this.#takeNews(other));
    }
  }

  #tellExits(standIn: StandIn, exits: readonly News[]): void {
    const { thread } = this.#parts;
    const { relations, mail } = thread;
    for (const { other, reason, incarnation, isGone } of exits) {
      const wasKnown = this.#known.get(standIn)?.delete(idKey(other.low, other.high)) === true;
      // It ended while this thread made the link (RELATIONS-4). Its watch has the reason.
      if (isGone) continue;
      const kind = wasKnown ? FrameKind.unlink : FrameKind.link;
      const exit = exitEvent(standIn.peer.reasonFor(reason), true, incarnation);
      this.#tell(kind, standIn, other, exit);
      if (!thread.isAlive(other.low, other.high)) continue;
      if (!wasKnown) this.#tellAgainBeside(standIn, other);
      // The link of its next life may have been seen already, and taken for this one.
      else if (relations.isLinked(standIn, other))
        mail.notices.signal(standIn.low, standIn.high, Signal.related);
    }
  }

  /** See BOND-6. */
  #tellAgainBeside(standIn: StandIn, own: IdWords): void {
    const { relations } = this.#parts.thread;
    const key = idKey(own.low, own.high);
    const twin = othersOf(standIn).find((other) =>
      this.#known.get(other)?.has(key) === true && relations.unreadExit(other, own) === NO_EXIT);
    if (twin !== undefined) this.#tell(FrameKind.link, twin, own, NO_EXIT);
  }

  #takeNews(standIn: StandIn): readonly News[] {
    const { relations } = this.#parts.thread;
    const taken: News[] = [];
    for (let node = relations.takeNews(standIn.index); node !== 0;) {
      const next = relations.nextNews(node);
      const news = relations.read(node, standIn);
      if (news !== undefined) taken.push(news);
      node = next;
    }
    return taken;
  }

  /** False without room. */
  #link(peer: Peer, own: IdWords, { fromLow, fromHigh, number, detail: exit }: ToldLink): boolean {
    const { thread, standIns } = this.#parts;
    const { relations } = thread;
    const other = { low: fromLow, high: fromHigh };
    // The link may be one to a stand-in that follows a name.
    const linked = peer.firstOf(other, (standIn) => relations.isLinked(standIn, own));
    // Of an actor that has ended no behaviour is told, and any will do for its last moment.
    const isPassing = number < 0 && peer.firstOf(other) === undefined;
    const standIn = linked ?? ifRoom(() => isPassing
      ? standIns.make(peer, other, thread.behaviourOf(own.low, own.high))
      : this.#standInOf(peer, other, number));
    if (standIn === undefined) return false;
    const isMade = linked !== undefined || relations.make(standIn, own, true) !== 0;
    if (isPassing) standIns.ended(standIn, { ...readExit(exit), text: '' });
    else if (exit !== NO_EXIT) this.#end(standIn, own, exit);
    else if (isMade) {
      this.#known.getOrInsertComputed(standIn, () => new Map()).set(idKey(own.low, own.high), own);
    }
    return isMade;
  }

  #standInOf(peer: Peer, other: IdWords, behaviour: number): StandIn | undefined {
    if (behaviour < 0) return peer.firstOf(other);
    const { low } = this.#parts.border.standInOf(peer, other, behaviour);
    return peer.firstOf(other, (standIn) => standIn.low === low);
  }

  #end(standIn: StandIn, own: IdWords, exit: number): void {
    const { thread: { relations }, border, standIns } = this.#parts;
    this.#known.get(standIn)?.delete(idKey(own.low, own.high));
    if (exit === NO_EXIT) relations.unlink(standIn, own);
    else if (!border.follows(standIn)) relations.sever(standIn, own, exit);
    else relations.sever(standIn, own, standIns.countedOn(standIn, exit));
  }

  #refuse(peer: Peer, { low, high, fromLow, fromHigh }: Frame): void {
    const { thread } = this.#parts;
    const now = Atomics.load(thread.words, thread.blockOf(low) + ActorBlock.word.incarnation);
    const detail = exitEvent('linkRefused', true, now);
    const other = { low: fromLow, high: fromHigh };
    peer.unlinks.told({ low, high }, other);
    peer.send(FrameKind.unlink, fieldsOf(other, { low, high }, detail));
  }

  /** False for a link of an actor that has just ended: it is told with the news of that. */
  #tell(kind: number, { peer, actor }: StandIn, own: IdWords, exit: number): boolean {
    const { thread, border } = this.#parts;
    const behaviour = thread.behaviourOf(own.low, own.high);
    if (behaviour < 0 && kind === FrameKind.link && exit === NO_EXIT) return false;
    const here = border.idHere(own);
    const other = actor as IdWords; // `look` tells of no other stand-in
    const number = behaviour < 0 ? -1 : border.tell(peer, behaviour);
    if (!isEnd(kind, exit)) peer.unlinks.relinked(here, other);
    else if (behaviour >= 0) peer.unlinks.told(here, other); // no link is made to who has ended
    peer.send(kind, fieldsOf(other, here, exit, number));
    return true;
  }
}

/** Not spread: that took half the time of a burst of exits. */
function fieldsOf(to: IdWords, from: IdWords, detail = NO_EXIT, number = 0): Partial<Frame> {
  return { low: to.low, high: to.high, fromLow: from.low, fromHigh: from.high, number, detail };
}

/** The other node has one link for all that stand for its actor here. */
function othersOf(standIn: StandIn): readonly StandIn[] {
  const { peer, actor } = standIn;
  return actor === undefined ? [] : peer.standInsOf(actor).filter((other) => other !== standIn);
}

/** True for a frame after which there is no link. */
function isEnd(kind: number, exit: number): boolean {
  return kind === FrameKind.unlink || exit !== NO_EXIT;
}
