/**
 * What one node believes of all members, in 13 bytes a member beside the shared table of texts
 * (CLUSTER-C9). It merges facts and owns the order of probes; it sends nothing.
 *
 * Members are numbers of `FactTable.ids`. Invariants: (1) `#order[0 .. size)` holds each known
 * member once; (2) `activeCount` and `digest` cover the members that are alive or suspect; (3) the
 * facts of a member only ever rise in the order of `MemberFact`, until it is forgotten.
 */
import type { Random } from '@ganglion/runtime/contract';

import { mixed } from './fact-table.js';
import type { FactTable } from './fact-table.js';
import type { MemberFact, MemberState } from './messages.js';

const STATES: readonly MemberState[] = ['alive', 'suspect', 'left', 'removed'];
/** States are stored as their place in STATES plus 1; 0 is a member that is not known. */
const SUSPECT = 2;

/** What a fact was to a view: `refused` means that there was no room for another member. */
export type Merged = 'newer' | 'same' | 'older' | 'refused';

/** One node's beliefs. */
export class View {
  readonly #facts: FactTable;
  readonly #membersMax: number;
  #states = new Uint8Array(0);
  #incarnations = new Uint32Array(0);
  #addresses = new Uint32Array(0);
  #order = new Uint32Array(0);
  #size = 0;
  #nextInOrder = 0;
  #activeCount = 0;
  #digest = 0;
  #changes = 0;

  constructor(facts: FactTable, membersMax: number) {
    this.#facts = facts;
    this.#membersMax = membersMax;
  }

  /** Known members, those that left or were removed included. */
  get size(): number {
    return this.#size;
  }

  /** Members that are alive or suspect. */
  get activeCount(): number {
    return this.#activeCount;
  }

  /** Differs between views that differ in an active member, but for one pair in 2^32. */
  get digest(): number {
    return this.#digest;
  }

  /** Rises whenever a member becomes active or ceases to be, and with its incarnation. */
  get changes(): number {
    return this.#changes;
  }

  get sizeBytes(): number {
    return this.#states.byteLength + this.#incarnations.byteLength + this.#addresses.byteLength
      + this.#order.byteLength;
  }

  /** The number of a known member. */
  find(id: string): number | undefined {
    const member = this.#facts.ids.numberOf(id);
    return member === undefined || !this.#knows(member) ? undefined : member;
  }

  id(member: number): string {
    return this.#facts.ids.text(member);
  }

  hash(member: number): number {
    return this.#facts.ids.hash(member);
  }

  state(member: number): MemberState {
    return STATES[this.#states[member] - 1];
  }

  isActive(member: number): boolean {
    return this.#states[member] > 0 && this.#states[member] <= SUSPECT;
  }

  incarnation(member: number): number {
    return this.#incarnations[member];
  }

  address(member: number): string {
    return this.#facts.addresses.text(this.#addresses[member]);
  }

  fact(member: number): MemberFact {
    return {
      id: this.id(member),
      address: this.address(member),
      incarnation: this.incarnation(member),
      state: this.state(member),
    };
  }

  /** Known members in no order that means anything. The view must not change meanwhile. */
  *members(): Generator<number, void> {
    for (let place = 0; place < this.#size; place += 1) yield this.#order[place];
  }

  /** Takes a fact over if it is newer. A new member gets a random place among those to probe. */
  merge(fact: MemberFact, random: Random): Merged {
    const code = STATES.indexOf(fact.state) + 1;
    const known = this.find(fact.id);
    if (known === undefined) {
      if (this.#size === this.#membersMax) return 'refused';
      this.#write(this.#add(fact.id, random), fact, code);
      return 'newer';
    }
    const rise = fact.incarnation - this.#incarnations[known] || code - this.#states[known];
    if (rise < 0) return 'older';
    if (rise === 0) return 'same';
    this.#facts.addresses.release(this.#addresses[known]);
    this.#count(known, -1);
    this.#write(known, fact, code);
    return 'newer';
  }

  /** Forgets a member that is not active. */
  forget(member: number): void {
    const place = this.#order.indexOf(member);
    this.#size -= 1;
    this.#order[place] = this.#order[this.#size];
    this.#states[member] = 0;
    this.#facts.addresses.release(this.#addresses[member]);
    this.#facts.ids.release(member);
  }

  /**
   * The next member to probe that `accept` takes. Each comes once a round, and each round has
   * another order, so that the time until a failure is met is bounded.
   */
  next(random: Random, accept: (member: number) => boolean): number | undefined {
    // What is left of this round, and the whole of the next.
    for (let tries = 0; tries < 2 * this.#size; tries += 1) {
      if (this.#nextInOrder >= this.#size) {
        this.#shuffle(random);
        this.#nextInOrder = 0;
      }
      const member = this.#order[this.#nextInOrder];
      this.#nextInOrder += 1;
      if (accept(member)) return member;
    }
    return undefined;
  }

  /** Up to `count` members that `accept` takes, from a random place of the order on. */
  pick(count: number, random: Random, accept: (member: number) => boolean): number[] {
    const picked: number[] = [];
    const start = random.below(this.#size);
    for (let tries = 0; tries < this.#size && picked.length < count; tries += 1) {
      const member = this.#order[(start + tries) % this.#size];
      if (accept(member)) picked.push(member);
    }
    return picked;
  }

  #knows(member: number): boolean {
    return member < this.#states.length && this.#states[member] !== 0;
  }

  #add(id: string, random: Random): number {
    const member = this.#facts.ids.hold(id);
    this.#reserve(member);
    // The newcomer takes a random place among those still to come in this round.
    const toCome = Math.max(0, this.#size - this.#nextInOrder);
    const place = this.#size - random.below(toCome + 1);
    this.#order[this.#size] = this.#order[place];
    this.#order[place] = member;
    this.#size += 1;
    return member;
  }

  #write(member: number, fact: MemberFact, code: number): void {
    this.#states[member] = code;
    this.#incarnations[member] = fact.incarnation;
    this.#addresses[member] = this.#facts.addresses.hold(fact.address);
    this.#count(member, 1);
  }

  /** Adds a member to the sums over active ones, or takes it out again. */
  #count(member: number, sign: 1 | -1): void {
    if (!this.isActive(member)) return;
    this.#activeCount += sign;
    this.#changes += 1;
    const word = mixed(this.#incarnations[member]) + this.#states[member];
    this.#digest = (this.#digest ^ mixed(this.hash(member) ^ word)) >>> 0;
  }

  /** Room for a member and an eighth more, which keeps a large view below 16 bytes a member. */
  #reserve(member: number): void {
    if (member < this.#states.length) return;
    const length = member + 8 + (member >> 3);
    this.#states = grown(this.#states, new Uint8Array(length));
    this.#incarnations = grown(this.#incarnations, new Uint32Array(length));
    this.#addresses = grown(this.#addresses, new Uint32Array(length));
    this.#order = grown(this.#order, new Uint32Array(length));
  }

  #shuffle(random: Random): void {
    for (let last = this.#size - 1; last > 0; last -= 1) {
      const place = random.below(last + 1);
      const member = this.#order[place];
      this.#order[place] = this.#order[last];
      this.#order[last] = member;
    }
  }
}

function grown<T extends Uint8Array | Uint32Array>(from: T, to: T): T {
  to.set(from);
  return to;
}
