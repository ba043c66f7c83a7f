/**
 * The members as one node believes them, and what follows from a fact: news for the others, an
 * event for the layers above, a refutation if the fact is about the node itself. It collects what
 * is to be sent and told; when to probe, to watch and to exchange views is decided elsewhere.
 */
import type { Random } from '@ganglion/runtime/contract';

import { Awareness } from './awareness.js';
import type { FactTable } from './fact-table.js';
import { Gossip } from './gossip.js';
import { INCARNATIONS_PER_START, lastOfStart } from './messages.js';
import type { MemberFact, MemberState, Outgoing, SwimBody } from './messages.js';
import type { ResolvedSwimOptions } from './options.js';
import { retransmitLimit } from './scales.js';
import { Suspicions } from './suspicions.js';
import { View } from './view.js';

/**
 * What happened to a member, the node itself included. `alive`, `suspect`, `left` and `removed` are
 * its new state, or its state in a new incarnation. `removalDue` says that a suspicion was not
 * refuted in time, so that its removal may be proposed. `conflict` says that a node at `address`
 * has this node's id: an earlier start whose count was lost, or, if it comes again and again,
 * another node; then one of the two must stop.
 */
export interface SwimEvent {
  readonly kind: MemberState | 'removalDue' | 'conflict';
  readonly id: string;
  readonly address: string;
  readonly incarnation: number;
}

/** Everything that one call gave rise to, in order. */
export interface SwimOutput {
  readonly messages: readonly Outgoing[];
  readonly events: readonly SwimEvent[];
}

/** Lifeguard's scores are 0 to 7: a node in doubt waits at most eight times as long. */
const AWARENESS_END = 8;

export class Roster {
  readonly options: ResolvedSwimOptions;
  readonly random: Random;
  readonly view: View;
  readonly awareness: Awareness = new Awareness(AWARENESS_END);
  /** The node itself. */
  readonly self: number;
  readonly #gossip: Gossip;
  readonly #suspicions: Suspicions;
  /** Until when each member that left or was removed is remembered, the first to go first. */
  readonly #gone = new Map<number, number>();
  #messages: Outgoing[] = [];
  #events: SwimEvent[] = [];
  #refusedCount = 0;

  constructor(options: ResolvedSwimOptions, facts: FactTable) {
    const { id, address, start, random } = options;
    this.options = options;
    this.random = random.fork(id);
    this.view = new View(facts, options.membersMax);
    this.#gossip = new Gossip(options.newsMax);
    this.#suspicions = new Suspicions(options);
    const incarnation = start * INCARNATIONS_PER_START;
    this.view.merge({ id, address, incarnation, state: 'alive' }, this.random);
    this.self = this.view.find(id) as number; // it was just merged
    this.#spread(this.self);
  }

  /** Members that were not taken in because there was no room. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  get hasNews(): boolean {
    return this.#gossip.size > 0;
  }

  /** Whether others are still to be told about the node itself. */
  get hasOwnNews(): boolean {
    return this.#gossip.has(this.self);
  }

  get state(): MemberState {
    return this.view.state(this.self);
  }

  isOther(member: number): boolean {
    return member !== this.self && this.view.isActive(member);
  }

  take(): SwimOutput {
    const output = { messages: this.#messages, events: this.#events };
    this.#messages = [];
    this.#events = [];
    return output;
  }

  get isTaken(): boolean {
    return this.#messages.length === 0 && this.#events.length === 0;
  }

  /** Sends a message with as much news as it may carry. */
  send(to: string, body: SwimBody): void {
    const limit = retransmitLimit(this.options.retransmitFactor, this.view.activeCount);
    const news = this.#gossip.take(this.options.updatesMax, limit);
    this.sendFacts(to, body, news.map(({ member, by }) => (
      by === undefined ? this.view.fact(member) : { ...this.view.fact(member), by }
    )));
  }

  sendFacts(to: string, body: SwimBody, updates: readonly MemberFact[]): void {
    this.#messages.push({ to, message: { from: this.view.fact(this.self), updates, ...body } });
  }

  /** Takes a fact over if it is newer. `isNews` is false where the sender's peers know it. */
  learn(fact: MemberFact, nowMs: number, isNews = true): void {
    const { id, state } = fact;
    if (id === this.options.id) {
      this.#hearOfSelf(fact);
      return;
    }
    const known = this.view.find(id);
    const isGone = state === 'left' || state === 'removed';
    // Or views would remind each other of those who went for ever.
    if (known === undefined && isGone) return;
    if (known === undefined) this.#makeRoom();
    const merged = this.view.merge(fact, this.random);
    if (merged === 'refused') {
      this.#refusedCount += 1;
      return;
    }
    const member = this.view.find(id) as number; // known, or just merged
    if (merged === 'newer') this.#follow(member, fact, nowMs, isNews);
    else if (merged === 'older') this.#correct(member);
    else if (state === 'suspect' && fact.by !== undefined) this.#confirm(member, fact.by);
  }

  /** This node found a member silent, which it knew by that incarnation. */
  suspect(id: string, incarnation: number, nowMs: number): void {
    const member = this.view.find(id);
    if (member === undefined || !this.isOther(member)) return;
    const fact = this.view.fact(member);
    // The silence of an earlier start says nothing of this one.
    if (lastOfStart(incarnation) !== lastOfStart(fact.incarnation)) return;
    this.learn({ ...fact, state: 'suspect', by: this.options.id }, nowMs);
    this.#suspicions.witness(member);
  }

  isHearsay(id: string): boolean {
    const member = this.view.find(id);
    return member !== undefined && this.#suspicions.isHearsay(member);
  }

  /** A decision was made; it covers every incarnation of the member's present start. */
  remove(id: string, nowMs: number): void {
    const member = this.view.find(id);
    if (member === undefined) return;
    const fact = this.view.fact(member);
    const incarnation = lastOfStart(fact.incarnation);
    this.learn({ ...fact, incarnation, state: 'removed' }, nowMs);
  }

  leave(): void {
    this.#become({ ...this.view.fact(this.self), state: 'left' });
    this.#spread(this.self);
  }

  /** Ends what has run out: suspicions, and the memory of members that went. */
  expire(nowMs: number): void {
    for (const member of this.#suspicions.takeDue(nowMs)) this.tell('removalDue', member);
    for (const [member, untilMs] of this.#gone) {
      if (untilMs > nowMs) break;
      this.#forget(member);
    }
  }

  #follow(member: number, { state, by }: MemberFact, nowMs: number, isNews: boolean): void {
    this.#gone.delete(member);
    this.#suspicions.end(member);
    if (state === 'suspect') {
      this.#suspicions.begin(member, by, this.view.activeCount, nowMs);
    } else if (state !== 'alive') {
      this.#gone.set(member, nowMs + this.options.goneMs);
    }
    if (isNews) this.#spread(member, by);
    this.tell(state, member);
  }

  /** Somebody still spreads what is out of date: what holds becomes news again. */
  #correct(member: number): void {
    if (!this.#gossip.has(member)) this.#spread(member);
  }

  #confirm(member: number, by: string): void {
    if (this.#suspicions.confirm(member, by)) this.#spread(member, by);
  }

  /**
   * Only a node itself says that it is alive, so what others say of it is either its own word or an
   * error, which it refutes by a higher incarnation. A removal is no error.
   */
  #hearOfSelf(fact: MemberFact): void {
    const own = this.view.fact(this.self);
    if (own.state !== 'alive' || fact.incarnation < own.incarnation) return;
    if (fact.state === 'removed') {
      this.#become(fact);
      this.tell('removed', this.self);
      return;
    }
    const isOwnWord = fact.state === 'alive' && fact.address === own.address;
    if (isOwnWord && fact.incarnation === own.incarnation) return;
    if (fact.state === 'alive' && !isOwnWord) {
      const { id, address, incarnation } = fact;
      this.#events.push({ kind: 'conflict', id, address, incarnation });
    }
    // It stays suspect until it is removed; else that removal would cover its next start.
    if (fact.incarnation === lastOfStart(fact.incarnation)) return;
    this.awareness.add(1);
    this.#become({ ...own, incarnation: fact.incarnation + 1 });
    this.#spread(this.self);
  }

  #become(fact: MemberFact): void {
    this.view.merge({ ...fact, address: this.options.address }, this.random);
  }

  #spread(member: number, by?: string): void {
    this.#gossip.put({ member, by });
  }

  tell(kind: SwimEvent['kind'], member: number): void {
    const { id, address, incarnation } = this.view.fact(member);
    this.#events.push({ kind, id, address, incarnation });
  }

  #makeRoom(): void {
    if (this.view.size < this.options.membersMax) return;
    const [first] = this.#gone.keys();
    if (first !== undefined) this.#forget(first);
  }

  #forget(member: number): void {
    this.#gone.delete(member);
    this.#gossip.drop(member);
    this.view.forget(member);
  }
}
