/**
 * What an actor's exit does to its relations. Runs on its owner's thread. The rules are in
 * relations.ts.
 */
import { indexOfId } from './actor-id.js';
import { exitWord, isSameExit } from './exit-event.js';
import { ActorRelations, Relation } from './layouts.js';
import type { RelationIndex } from './relation-index.js';
import type { RelationRecords } from './relation-records.js';
import { Flag, listedBit, queuerOf, receiverOf, withQueuer } from './relation-state.js';
import type { RelationTelling } from './relation-telling.js';
import type { IdWords } from './spawn.js';

const { ends, garbage } = ActorRelations.word;
const { kept } = ActorRelations.plain;
const { exits, event } = Relation.word;
const NO_EVENT = 0;

/** True if news wait at the other end of a relation. */
const hasNewsAcross = (state: number, node: number): boolean =>
  queuerOf(state) !== 0 && receiverOf(state) !== (node & 1);

const isSevered = (state: number, node: number): boolean =>
  hasNewsAcross(state, node) && (state & Flag.gone) === 0;

/** True of a link that the exit of this end's actor breaks. */
function mayTell(state: number, node: number): boolean {
  if ((state & Flag.alive) === 0 || (state & Flag.isLink) === 0) return false;
  // A maker that saw the id change has queued the news of this exit itself (RELATIONS-4).
  return queuerOf(state) === 0 || (hasNewsAcross(state, node) && !isSevered(state, node));
}

/** One thread's end. */
export class RelationExits {
  readonly records: RelationRecords;
  private readonly telling: RelationTelling;
  private readonly index: RelationIndex;
  private readonly words: Int32Array;

  constructor(telling: RelationTelling, index: RelationIndex) {
    this.records = telling.records;
    this.telling = telling;
    this.index = index;
    this.words = telling.records.words;
  }

  /** Owner only: an exit of an actor that may start again. */
  exited(id: IdWords, exit: number): void {
    const head = this.records.head(indexOfId(id.low));
    if (Atomics.load(this.words, head + ends) !== 0) {
      this.index.forget(head);
      const first = this.records.lists.takeInOrder(head + ends);
      this.settle(id, first, exit, false);
    }
    this.telling.dropNews(head, id);
  }

  /** Owner only: the same for its monitors alone. Its links are told by `Relations.sever`. */
  exitedForMonitors(id: IdWords, exit: number): void {
    const { lists } = this.records;
    const head = this.records.head(indexOfId(id.low)) + ends;
    this.index.forget(head - ends);
    for (let node = lists.takeInOrder(head); node !== 0;) {
      const next = lists.next(node);
      const isLink = (this.records.stateOf(node >> 1) & Flag.isLink) !== 0;
      if (isLink || this.settleEnd(node, id, exit, false)) lists.push(head, node);
      node = next;
    }
  }

  /**
   * Owner only: an actor has ended for good, and its id has changed.
   * @param exit 0 if its last exit was told before
   */
  ended(id: IdWords, exit: number): void {
    const head = this.records.head(indexOfId(id.low));
    const last = this.records.lists.close(head + ends);
    if (last > 0) {
      this.index.forget(head);
      this.settle(id, this.records.lists.inOrder(last), exit, true);
      Atomics.store(this.words, head + garbage, 0);
      this.words[head + kept] = 0;
    }
    this.telling.dropNews(head, id);
  }

  private settle(id: IdWords, first: number, exit: number, isFinal: boolean): void {
    const { lists } = this.records;
    const head = this.records.head(indexOfId(id.low)) + ends;
    this.endDoubles(id, first);
    for (let node = first; node !== 0;) {
      const next = lists.next(node);
      if (this.settleEnd(node, id, exit, isFinal)) lists.push(head, node);
      node = next;
    }
  }

  /** Leaves the first link with each other actor to tell (RELATIONS-8). */
  private endDoubles(id: IdWords, first: number): void {
    const { records } = this;
    const linked = new Set<string>();
    for (let node = first; node !== 0; node = records.lists.next(node)) {
      if (!mayTell(records.stateOf(node >> 1), node) || !records.isOf(node, id)) continue;
      const { low, high } = records.actorOf(node ^ 1);
      const key = `${low} ${high}`;
      if (linked.has(key)) records.change(node >> 1, (state) => state & ~Flag.alive);
      linked.add(key);
    }
  }

  /** True if the end stays listed. */
  private settleEnd(node: number, id: IdWords, exit: number, isFinal: boolean): boolean {
    const { records } = this;
    const record = node >> 1;
    const isLink = (records.stateOf(record) & Flag.isLink) !== 0;
    if (!records.isOf(node, id)) this.telling.leaveStale(node);
    else if (isLink) this.breakLink(node, exit);
    else if ((node & 1) === 0) this.endOwn(node);
    else return this.tellMonitor(node, exit, isFinal);
    return false;
  }

  /** An actor's monitors end with it. */
  private endOwn(node: number): void {
    const before = this.telling.unlist(node, Flag.alive);
    if ((before & listedBit(1)) !== 0) this.telling.discarded(this.records.actorOf(node ^ 1));
  }

  private breakLink(node: number, exit: number): void {
    const { records } = this;
    const other = records.actorOf(node ^ 1);
    const side = 1 - (node & 1);
    const before = records.stateOf(node >> 1);
    if (isSevered(before, node)) return void this.telling.unlist(node);
    let tells = false;
    // News for the other are written by this actor's owner only. Their reader ends the link first.
    if ((before & Flag.alive) !== 0)
      Atomics.store(this.words, records.at(node >> 1) + event + side, exit);
    this.telling.queue(node ^ 1, other, (state) => {
      const rest = state & ~listedBit(node & 1);
      const hasNews = queuerOf(state) !== 0;
      tells = mayTell(state, node);
      if (!tells) return this.telling.made(rest & ~Flag.alive);
      return this.telling.made(hasNews ? rest : withQueuer(rest, records.stamp, side));
    });
    if (!tells) this.telling.discarded(other);
  }

  private tellMonitor(node: number, exit: number, isFinal: boolean): boolean {
    const { records } = this;
    const record = node >> 1;
    const watcher = records.actorOf(node ^ 1);
    const at = records.at(record);
    const before = this.words[at + exits];
    const isTold = before !== 0 && (exit === NO_EVENT ||
      isSameExit(this.words[at + exitWord(before)], exit));
    if (!isTold && exit !== NO_EVENT) {
      Atomics.store(this.words, at + exitWord(before + 1), exit);
      Atomics.store(this.words, at + exits, before + 1);
    }
    if (isTold && exit === NO_EVENT) {
      this.telling.unlist(node);
      this.telling.discarded(watcher);
      return false;
    }
    let stays = false;
    this.telling.queue(node ^ 1, watcher, (state) => {
      stays = !isFinal && (state & Flag.alive) !== 0;
      const rest = stays ? state : this.telling.made(state & ~listedBit(1));
      if ((state & Flag.alive) === 0 || queuerOf(state) !== 0) return rest;
      return withQueuer(exit === NO_EVENT ? rest | Flag.gone : rest, records.stamp, 0);
    });
    return stays;
  }
}
