/**
 * The ends of links of an actor that has many ends, by the other actor, so that a link or an unlink
 * does not walk all of them. Private to one thread; the list stays what is true (relations.ts).
 *
 * RELATION-INDEX-1: until it is taken, a list only grows at its head. So an index needs only the
 *   ends above the newest that it has seen.
 * RELATION-INDEX-2: an index holds while the actor's `kept` names its thread. Who takes the list
 *   clears that, on whatever thread the actor is by then.
 */
import { ActorRelations } from './layouts.js';
import type { RelationRecords } from './relation-records.js';
import { Flag, threadOf } from './relation-state.js';
import type { IdWords } from './spawn.js';

const { ends } = ActorRelations.word;
const { kept } = ActorRelations.plain;
const KEPT_BITS = 21;
/** A walk of so many ends takes some microseconds. */
const WALKED_MAX = 256;

/** Of the word `kept`, the count. */
export const KEPT_MASK: number = 2 ** KEPT_BITS - 1;

interface Indexed {
  newest: number;
  /** By the low word of the other actor's id, the newest first. */
  readonly links: Map<number, readonly number[]>;
}

/** One thread's, of the actors that it owns. An actor is named by the word of its heads. */
export class RelationIndex {
  readonly #records: RelationRecords;
  readonly #byHead = new Map<number, Indexed>();
  /** The newest end that `newEndsOf` has given. */
  readonly #given = new Map<number, number>();

  constructor(records: RelationRecords) {
    this.#records = records;
  }

  /** An actor's ends, the newest first, down to and without `seen`. */
  endsOf(head: number, seen = 0): readonly number[] {
    const { words, lists } = this.#records;
    const nodes: number[] = [];
    let node = Atomics.load(words, head + ends);
    for (; node > 0 && node !== seen; node = lists.next(node)) nodes.push(node);
    return nodes;
  }

  /** Those since the last call; all once its list was taken. Of an actor that never moves. */
  newEndsOf(head: number): readonly number[] {
    const added = this.endsOf(head, this.#given.get(head));
    if (added.length > 0) this.#given.set(head, added[0]);
    return added;
  }

  /** Some of them, among which are those of all its living links with `other`. */
  endsWith(head: number, other: IdWords): readonly number[] {
    const known = this.#isOwn(head) ? this.#byHead.get(head) : undefined;
    const added = this.endsOf(head, known?.newest);
    if (known === undefined && added.length <= WALKED_MAX) return added;
    const indexed = known ?? this.#begin(head);
    indexed.newest = added.at(0) ?? indexed.newest;
    for (const node of added.toReversed()) this.#add(indexed, node);
    return indexed.links.get(other.low) ?? [];
  }

  /** For who takes an actor's list, before any end is put back (RELATION-INDEX-2). */
  forget(head: number): void {
    this.#records.words[head + kept] &= KEPT_MASK;
    this.#byHead.delete(head);
    this.#given.delete(head);
  }

  #begin(head: number): Indexed {
    const { words, stamp } = this.#records;
    // Of actors that have gone to other threads.
    for (const other of this.#byHead.keys()) if (!this.#isOwn(other)) this.#byHead.delete(other);
    const indexed = { newest: 0, links: new Map() };
    this.#byHead.set(head, indexed);
    words[head + kept] = (words[head + kept] & KEPT_MASK) | (threadOf(stamp) << KEPT_BITS);
    return indexed;
  }

  #add({ links }: Indexed, node: number): void {
    if (!this.#isLivingLink(node)) return;
    const { low } = this.#records.actorOf(node ^ 1);
    const before = links.get(low) ?? [];
    links.set(low, [node, ...before.filter((one) => this.#isLivingLink(one))]);
  }

  #isLivingLink(node: number): boolean {
    const state = this.#records.stateOf(node >> 1);
    return (state & Flag.alive) !== 0 && (state & Flag.isLink) !== 0;
  }

  #isOwn(head: number): boolean {
    const { words, stamp } = this.#records;
    return words[head + kept] >>> KEPT_BITS === threadOf(stamp);
  }
}
