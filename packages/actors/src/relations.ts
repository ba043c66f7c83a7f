/**
 * Monitors and links of actors in shared memory: who is told of whose exits. One thread's end.
 * Exits are in relation-exits.ts, handlers and what a linked exit does in worker/news.ts, records
 * in relation-records.ts.
 *
 * Each actor has a list of its ends of relations and a list of those for which there are news. Any
 * thread puts an end into either; only the actor's owner takes, sweeps and settles them.
 *
 * RELATIONS-1 (ACTORS-O5): a relation takes its record when it is made. What happens to it later,
 *   news of exits included, needs none, and no slot.
 * RELATIONS-2: a monitor is told of every exit until its actor has ended for good: exits are
 *   counted and the last EXITS_KEPT kept, as many as end a supervisor by default. They are read
 *   one by one; the oldest counts those before it. The exit is written before the mark that queues
 *   the news; the reader clears the mark, then reads. So no exit stays unseen.
 * RELATIONS-3: a link is over with the first exit of either actor; of two exits at the same time
 *   one wins the state word. Of several links of the same two actors one tells. One that was
 *   severed keeps its reason, whatever exit follows.
 * RELATIONS-4: the list of an actor that ends for good is closed after its id has changed. An end
 *   that was offered before is settled then, a later one is refused to its maker; who has offered
 *   looks at the id again, for the list may be the next actor's. So a relation with an actor that
 *   ends meanwhile has its news once, as `noActor` if it came too late for the reason.
 * RELATIONS-5: only the actor's own thread reads its news, so what it ends before has none.
 * RELATIONS-6: ends that are over stay listed until a sweep, which comes when there are more of
 *   them than were useful at the last one and still are. So an actor keeps at most as many useless
 *   ends as useful ones, and a sweep costs no more than what it drops made.
 * RELATIONS-7 (ACTORS-W1): records are the truth, lists are how they are found. A thread changes
 *   another's actor's lists only within SENDING-1. What a dead thread had taken out of
 *   a list or was putting into one is put back (relation-survey.ts). An exit counts as told when
 *   the actor's phase or id says so; one that was being told is told again, and each record knows
 *   whether it was.
 * RELATIONS-8: of those several links the others end before the one tells. Who hears of the exit
 *   may link again at once, and must neither find an old link nor lose the new one.
 */
import { STACK_CLOSED } from '@ganglion/memory';
import { indexOfId } from './actor-id.js';
import { EXITS_KEPT, exitWord, readExit } from './exit-event.js';
import type { ExitRecord } from './exit-event.js';
import { ActorRelations, Relation } from './layouts.js';
import { MAX_RELATIONS } from './limits.js';
import type { Notices } from './notices.js';
import { Signal } from './phases.js';
import { RelationExits } from './relation-exits.js';
import { KEPT_MASK, RelationIndex } from './relation-index.js';
import type { RecordsParts, RelationRecords } from './relation-records.js';
import {
  Flag, listedBit, queuerOf, receiverOf, withMaker, withoutQueuer, withQueuer,
} from './relation-state.js';
import { RelationTelling } from './relation-telling.js';
import type { IdWords } from './spawn.js';

const { ends, news, unread, garbage } = ActorRelations.word;
const { kept } = ActorRelations.plain;
const { exits, event } = Relation.word;
const { seen } = Relation.plain;
/** Range of a record in the number of a monitor, which is ticket × range + record. */
const RECORD_RANGE: number = 1 + MAX_RELATIONS;
const NO_EVENT = 0;

/** What an actor is told. */
export interface News extends ExitRecord {
  readonly isLink: boolean;
  readonly monitor: number;
  /** Who ended. */
  readonly other: IdWords;
  /** Exits since the last news. */
  readonly exits: number;
  /** The monitor has later exits, and is among the news again. */
  readonly hasMore: boolean;
  /** The other had ended before the relation was made, so its reason is not known. */
  readonly isGone: boolean;
}

interface NextExit extends Pick<News, 'hasMore'> {
  readonly exit: number;
  /** With those before it that were not kept; 0 if there is none. */
  readonly count: number;
}

const onlyExit = (exit: number): NextExit => ({ exit, count: 1, hasMore: false });

/** See the file's header. */
export class Relations {
  readonly records: RelationRecords;
  readonly exits: RelationExits;
  readonly telling: RelationTelling;
  readonly #words: Int32Array;
  readonly #notices: Notices;
  readonly #index: RelationIndex;

  constructor(parts: RecordsParts, notices: Notices) {
    this.telling = new RelationTelling(parts, notices);
    this.records = this.telling.records;
    this.#index = new RelationIndex(this.records);
    this.exits = new RelationExits(this.telling, this.#index);
    this.#words = parts.words;
    this.#notices = notices;
  }

  /** Opens the list of a free block for its next actor, whose id nobody has seen yet. */
  reopen(index: number): void {
    const head = this.records.head(index);
    if (this.#words[head + ends] === STACK_CLOSED) this.records.lists.reopen(head + ends);
  }

  /**
   * Owner of `own` only: makes a monitor or a link. An actor that has ended gives news at once.
   * @returns the monitor's number; 0 if no record is free
   */
  make(own: IdWords, other: IdWords, isLink: boolean): number {
    const { records } = this;
    const record = records.take(own, other);
    if (record === 0) return 0;
    const monitor = records.ticketOf(record) * RECORD_RANGE + record;
    const kind = isLink ? Flag.isLink : 0;
    records.change(record, (state) => state | Flag.alive | listedBit(0) | kind);
    records.lists.push(records.head(indexOfId(own.low)) + ends, 2 * record);
    if (!this.#reach(record, other)) this.telling.giveUp(2 * record, own);
    records.change(record, (state) => withMaker(state, 0));
    return monitor;
  }

  /** Puts the other's end into its list; false if it has ended for good (RELATIONS-4). */
  #reach(record: number, other: IdWords): boolean {
    const { records } = this;
    if (!records.exists(other)) return false;
    const index = indexOfId(other.low);
    this.#notices.enter(index);
    records.change(record, (state) => state | listedBit(1));
    const below = records.lists.offer(records.head(index) + ends, 2 * record + 1);
    if (below === STACK_CLOSED) records.change(record, (state) => state & ~listedBit(1));
    this.#notices.leave();
    if (below === STACK_CLOSED) return false;
    if (records.exists(other)) return true;
    this.telling.discarded(other);
    return false;
  }

  /** Owner of `own` only: true if the two are linked. */
  isLinked(own: IdWords, other: IdWords): boolean {
    return this.#links(own, other).length > 0;
  }

  /** Owner of `own` only: the exit of a linked actor whose news wait; 0 if none do. */
  unreadExit(own: IdWords, other: IdWords): number {
    const [node] = this.#links(own, other);
    const waits = node !== undefined && queuerOf(this.records.stateOf(node >> 1)) !== 0;
    return waits ? this.#nextExit(node, true).exit : NO_EVENT;
  }

  /** Owner of `own` only: ends the link; false if there is none. */
  unlink(own: IdWords, other: IdWords): boolean {
    return this.#endLinks(this.#links(own, other), own, other);
  }

  /** False if all were over. */
  #endLinks(nodes: readonly number[], own: IdWords, other: IdWords): boolean {
    let was = false;
    for (const node of nodes) {
      const before = this.records.change(node >> 1, (state) => state & ~Flag.alive);
      if ((before & Flag.alive) === 0) continue;
      was = true;
      this.telling.discarded(own);
      this.telling.discarded(other);
    }
    return was;
  }

  /** Owner of `own` only: the link ends for `other` as by an exit of `own`, which has none. */
  sever(own: IdWords, other: IdWords, exit: number): void {
    const { records } = this;
    const [node, ...doubles] = this.#links(own, other);
    if (node === undefined) return;
    this.#endLinks(doubles, own, other); // RELATIONS-8
    const side = 1 - (node & 1);
    Atomics.store(this.#words, records.at(node >> 1) + event + side, exit);
    let isOpen = false;
    this.telling.queue(node ^ 1, other, (state) => {
      isOpen = (state & Flag.alive) !== 0 && queuerOf(state) === 0;
      return isOpen ? withQueuer(state, records.stamp, side) : state;
    });
    // It may have news of the other's exit.
    if (!isOpen) this.#endLinks([node], own, other);
  }

  /** Owner only: whom an actor is linked to. */
  linkedTo(own: IdWords): readonly IdWords[] {
    const nodes = this.#index.endsOf(this.records.head(indexOfId(own.low)));
    return this.#linksAmong(nodes, own).map((node) => this.records.actorOf(node ^ 1));
  }

  /** Owner of a stand-in only: some of them, among whom are all since the last call. */
  newlyLinkedTo(own: IdWords): readonly IdWords[] {
    const nodes = this.#index.newEndsOf(this.records.head(indexOfId(own.low)));
    return this.#linksAmong(nodes, own).map((node) => this.records.actorOf(node ^ 1));
  }

  #links(own: IdWords, other: IdWords): readonly number[] {
    const nodes = this.#index.endsWith(this.records.head(indexOfId(own.low)), other);
    return this.#linksAmong(nodes, own, other);
  }

  /** Owner of `own` only: its ends of links that it has neither ended nor severed. */
  #linksAmong(nodes: readonly number[], own: IdWords, other?: IdWords): readonly number[] {
    const { records } = this;
    const found: number[] = [];
    for (const node of nodes) {
      const state = records.stateOf(node >> 1);
      if ((state & Flag.alive) === 0 || (state & Flag.isLink) === 0) continue;
      if (queuerOf(state) !== 0 && receiverOf(state) !== (node & 1)) continue;
      if (records.isOf(node, own) && (other === undefined || records.isOf(node ^ 1, other)))
        found.push(node);
    }
    return found;
  }

  /** Owner of `own` only: ends a monitor; no news of it come after (RELATIONS-5). */
  demonitor(own: IdWords, monitor: number): boolean {
    const { records } = this;
    if (!Number.isSafeInteger(monitor) || monitor <= 0) return false;
    const record = monitor % RECORD_RANGE;
    const isRecord = record > 0 && record <= records.count;
    if (!isRecord || records.ticketOf(record) !== Math.floor(monitor / RECORD_RANGE)) return false;
    if (!records.isOf(2 * record, own)) return false;
    if ((records.stateOf(record) & Flag.isLink) !== 0) return false;
    const before = records.change(record, (state) => state & ~Flag.alive);
    if ((before & Flag.alive) === 0) return false;
    this.telling.discarded(own);
    if ((before & listedBit(1)) !== 0) this.telling.discarded(records.actorOf(2 * record + 1));
    return true;
  }

  /** Owner only: true if there are news for an actor. */
  hasNews(index: number): boolean {
    const head = this.records.head(index);
    return (this.#words[head + unread] | this.#words[head + news]) !== 0;
  }

  /**
   * Owner only: takes the news that were kept, or else all; in order. Follow with `nextNews`,
   * before each is read.
   */
  takeNews(index: number): number {
    const head = this.records.head(index);
    if (this.#words[head + unread] !== 0) return this.records.news.take(head + unread);
    return this.records.news.takeInOrder(head + news);
  }

  /** Owner only: signals an actor if there are news for it. */
  remind(index: number, { low, high }: IdWords): void {
    if (this.hasNews(index)) this.#notices.signal(low, high, Signal.related);
  }

  nextNews(node: number): number {
    return this.records.news.next(node);
  }

  isLink(node: number): boolean {
    return (this.records.stateOf(node >> 1) & Flag.isLink) !== 0;
  }

  /** True if its news are of no use any more. */
  isEnded(node: number): boolean {
    return (this.records.stateOf(node >> 1) & Flag.alive) === 0;
  }

  /**
   * Owner only: keeps news that were taken for another time, in their order.
   * @param rest the first of those that follow `passed` and are still linked; 0 for none
   */
  keepNews(index: number, passed: readonly number[], rest: number): void {
    const list = this.records.head(index) + unread;
    this.#words[list] = rest;
    for (const node of passed.toReversed()) this.records.news.push(list, node);
  }

  /** Owner only: the news of an end that was taken; undefined if they are of no use any more. */
  read(node: number, own: IdWords): News | undefined {
    const { records } = this;
    const record = node >> 1;
    const other = records.actorOf(node ^ 1);
    const isOwn = records.isOf(node, own);
    const monitor = records.ticketOf(record) * RECORD_RANGE + record;
    const isLink = this.isLink(node);
    const before = records.change(record, (state) =>
      this.telling.made(withoutQueuer(isOwn && !isLink ? state : state & ~Flag.alive)));
    if (!isOwn || (before & Flag.alive) === 0) return undefined;
    // An exit takes its end out of its list; `sever` does not.
    if (isLink && (before & listedBit(1 - (node & 1))) !== 0) this.telling.discarded(other);
    const isGone = (before & Flag.gone) !== 0;
    const { exit, count, hasMore } = isGone ? onlyExit(NO_EVENT) : this.#nextExit(node, isLink);
    if (hasMore) {
      this.telling.queue(node, own, (state) =>
        (queuerOf(state) === 0 ? withQueuer(state, records.stamp, 0) : state));
    } else if (isLink || isGone || (before & listedBit(1)) === 0) {
      if (!isLink) records.change(record, (state) => state & ~Flag.alive);
      this.telling.discarded(own);
    }
    if (count === 0) return undefined;
    const { reason, incarnation, hasRun } = readExit(exit);
    return { isLink, monitor, other, exits: count, hasMore, isGone, reason, incarnation, hasRun };
  }

  #nextExit(node: number, isLink: boolean): NextExit {
    const words = this.#words;
    const at = this.records.at(node >> 1);
    if (isLink) return onlyExit(Atomics.load(words, at + event + (node & 1)));
    const told = words[at + seen];
    for (;;) {
      const number = Atomics.load(words, at + exits);
      const untold = (number - told) | 0;
      const count = untold === 0 ? 0 : 1 + Math.max(0, untold - EXITS_KEPT);
      const exit = Atomics.load(words, at + exitWord(told + count));
      if (Atomics.load(words, at + exits) !== number) continue;
      words[at + seen] = told + count;
      return { exit, count, hasMore: count < untold };
    }
  }

  /** Owner only: drops the useless ends, if they are more than the others (RELATIONS-6). */
  sweep(id: IdWords): void {
    const { lists } = this.records;
    const head = this.records.head(indexOfId(id.low));
    const useless = Atomics.load(this.#words, head + garbage);
    if (2 * useless <= (this.#words[head + kept] & KEPT_MASK)) return;
    this.#index.forget(head);
    let useful = 0;
    for (let node = lists.takeInOrder(head + ends); node !== 0;) {
      const next = lists.next(node);
      if (this.#isUseful(node, id)) {
        useful += 1;
        lists.push(head + ends, node);
      } else if (this.records.isOf(node, id))
        this.telling.unlist(node, (node & 1) === 0 ? Flag.alive : 0);
      else this.telling.leaveStale(node);
      node = next;
    }
    this.#words[head + kept] = useful;
    Atomics.sub(this.#words, head + garbage, useless);
  }

  #isUseful(node: number, id: IdWords): boolean {
    const state = this.records.stateOf(node >> 1);
    if ((state & Flag.alive) === 0 || !this.records.isOf(node, id)) return false;
    // Of a monitor that has had its last news nothing is left to do.
    const isOwnMonitor = (state & Flag.isLink) === 0 && (node & 1) === 0;
    return !isOwnMonitor || (state & listedBit(1)) !== 0 || queuerOf(state) !== 0;
  }
}
