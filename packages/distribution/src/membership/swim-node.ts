/**
 * Membership of one node as a state machine: SWIM (Das et al., 2002) with Lifeguard's extensions
 * (Dadgar et al., 2018), phi accrual on a ring, and exchanges of views. It knows no clock, network
 * or disk; whoever drives it passes time and messages in and carries out what comes out.
 */
import assert from 'node:assert/strict';

import { Exchange } from './exchange.js';
import { FactTable } from './fact-table.js';
import { lastOfStart } from './messages.js';
import type { MemberFact, MemberState, SwimMessage } from './messages.js';
import { resolveSwimOptions } from './options.js';
import type { ResolvedSwimOptions, SwimOptions } from './options.js';
import { Prober } from './prober.js';
import { Roster } from './roster.js';
import type { SwimOutput } from './roster.js';
import { Watcher } from './watcher.js';

/**
 * One node's part in the membership of its cluster.
 *
 * SWIM-1: silence makes a member `suspect`, whatever noticed it, and never more. A member is
 *   removed by `remove` alone, at any node, when those who decide about members decided so.
 * SWIM-2: a member that is alive refutes a suspicion by a higher incarnation. A removal covers all
 *   incarnations of the start that the deciding node knew. A later start is a member again, told by
 *   an event, until whoever holds the decided membership removes it too.
 * SWIM-3: nodes that can reach each other come to hold the same facts.
 * SWIM-4: after `removed` about itself a node is silent for good. After `leave` it goes on to
 *   answer and to gossip; `left` about itself says that it was told often enough to stop.
 * SWIM-5: a pause of this node is no silence of others. Of the time between two calls, no more than
 *   two gossip intervals count.
 * SWIM-6: a suspicion is hearsay until this node has found the member silent too, or a refutation
 *   has had the time to come: a probe interval, times log10 of the size beyond ten members.
 *
 * Times are monotonic milliseconds of this node and never go back. `take` is called after every
 * other method that changes anything, before the next.
 */
export interface SwimNode {
  readonly id: string;
  /** The node's own state as it knows it. */
  readonly state: MemberState;
  /** Members that are alive or suspect, itself included. */
  readonly activeCount: number;
  /** Facts about members that were not taken in, because `membersMax` were known. */
  readonly refusedCount: number;
  /** The members whose heartbeats this node takes phi from, at most five. */
  readonly watched: readonly string[];
  /**
   * Addresses of nodes to get to know the cluster by, instead of those of an earlier call. One is
   * asked at the next tick; all are while nobody is known, and again each probe interval.
   */
  join(seeds: readonly string[]): void;
  /** Does what is due. Called at least every gossip interval. */
  tick(nowMs: number): void;
  /** Messages are well-formed: whoever decodes them has checked states, numbers and lengths. */
  receive(message: SwimMessage, nowMs: number): void;
  /** Carries out a decision that was made outside. Unknown members are ignored. */
  remove(id: string, nowMs: number): void;
  leave(): void;
  /** What the last call gave rise to. Messages may be lost, events may not. */
  take(): SwimOutput;
  member(id: string): MemberFact | undefined;
  /** Whether the member is suspect by hearsay only (SWIM-6). That ends in a `tick`. */
  isHearsay(id: string): boolean;
  /** Every known member, itself and those that left or were removed included. */
  members(): MemberFact[];
  /** How unlikely a watched member's silence is; 0 for members that others watch. */
  phi(id: string, nowMs: number): number;
}

class Swim implements SwimNode {
  readonly id: string;
  readonly #roster: Roster;
  readonly #prober: Prober;
  readonly #watcher: Watcher;
  readonly #exchange: Exchange;
  #nextGossipMs = 0;
  /** When it was last called, and how much of the time until then does not count (SWIM-5). */
  #calledMs = Infinity;
  #pausedMs = 0;
  /** Whether the others know that the node left. */
  #isDeparted = false;

  constructor(roster: Roster) {
    this.id = roster.options.id;
    this.#roster = roster;
    this.#prober = new Prober(roster);
    this.#watcher = new Watcher(roster);
    this.#exchange = new Exchange(roster);
  }

  get state(): MemberState {
    return this.#roster.state;
  }

  get activeCount(): number {
    return this.#roster.view.activeCount;
  }

  get refusedCount(): number {
    return this.#roster.refusedCount;
  }

  get watched(): readonly string[] {
    return this.#watcher.ids;
  }

  join(seeds: readonly string[]): void {
    this.#exchange.join(seeds);
  }

  tick(clockMs: number): void {
    this.#requireTaken();
    const nowMs = this.#advance(clockMs);
    if (this.state === 'removed') return;
    if (this.state === 'alive') {
      this.#roster.expire(nowMs);
      this.#prober.tick(nowMs);
      this.#watcher.tick(nowMs);
      this.#exchange.tick(nowMs);
    }
    this.#gossip(nowMs);
  }

  receive(message: SwimMessage, clockMs: number): void {
    this.#requireTaken();
    const nowMs = this.#advance(clockMs);
    if (this.state === 'removed' || message.from.id === this.id) return;
    if (!this.#greet(message, nowMs)) return;
    if (message.kind === 'view') {
      this.#exchange.receive(message, nowMs);
      return;
    }
    for (const fact of message.updates) this.#roster.learn(fact, nowMs);
    this.#answer(message, nowMs);
  }

  remove(id: string, clockMs: number): void {
    this.#requireTaken();
    this.#roster.remove(id, this.#advance(clockMs));
  }

  leave(): void {
    this.#requireTaken();
    if (this.state === 'alive') this.#roster.leave();
  }

  take(): SwimOutput {
    return this.#roster.take();
  }

  member(id: string): MemberFact | undefined {
    const member = this.#roster.view.find(id);
    return member === undefined ? undefined : this.#roster.view.fact(member);
  }

  isHearsay(id: string): boolean {
    return this.#roster.isHearsay(id);
  }

  members(): MemberFact[] {
    const { view } = this.#roster;
    return [...view.members()].map((member) => view.fact(member));
  }

  phi(id: string, clockMs: number): number {
    return this.#watcher.phi(id, clockMs - this.#pausedUntil(clockMs));
  }

  #pausedUntil(clockMs: number): number {
    const lateMs = this.#calledMs + 2 * this.#roster.options.gossipIntervalMs;
    return this.#pausedMs + Math.max(0, clockMs - lateMs);
  }

  /** The time that all parts go by. */
  #advance(clockMs: number): number {
    assert(Number.isFinite(clockMs), 'the time is given, in milliseconds');
    this.#pausedMs = this.#pausedUntil(clockMs);
    this.#calledMs = clockMs;
    return clockMs - this.#pausedMs;
  }

  /** What was not taken would grow without bound. */
  #requireTaken(): void {
    assert(this.#roster.isTaken, 'take() was called after the last change');
  }

  /**
   * Learns of the sender, and tells it if something else holds of it, so that it can refute that.
   * False for a sender that was removed: its other words do not count.
   */
  #greet({ kind, from, updates }: SwimMessage, nowMs: number): boolean {
    this.#roster.learn(from, nowMs);
    const held = this.member(from.id);
    if (held === undefined) return true;
    const agrees = held.incarnation === from.incarnation && held.state === from.state
      && held.address === from.address;
    // Two that can refute nothing would answer each other's corrections for ever.
    const isEcho = kind === 'gossip' && updates[0]?.id === this.id
      && held.incarnation === lastOfStart(held.incarnation);
    if (!agrees && !isEcho) this.#roster.sendFacts(from.address, { kind: 'gossip' }, [held]);
    return held.state !== 'removed';
  }

  #answer(message: SwimMessage, nowMs: number): void {
    const { from } = message;
    switch (message.kind) {
      case 'ping':
        if (message.target !== this.id) return;
        this.#roster.send(from.address, { kind: 'ack', sequence: message.sequence });
        return;
      case 'ack': this.#prober.ack(message.sequence); return;
      case 'nack': this.#prober.nack(message.sequence); return;
      case 'pingRequest': this.#prober.relay(message, nowMs); return;
      case 'watch': this.#roster.sendFacts(from.address, { kind: 'heartbeat' }, []); return;
      case 'heartbeat': this.#watcher.heartbeat(from, nowMs); return;
      case 'digest': this.#exchange.compare(message.digest, from.address); return;
      default:
    }
  }

  #gossip(nowMs: number): void {
    if (nowMs < this.#nextGossipMs) return;
    const { view, random, options } = this.#roster;
    this.#nextGossipMs = nowMs + options.gossipIntervalMs;
    const isOther = (member: number): boolean => this.#roster.isOther(member);
    const heard = this.#roster.hasNews ? view.pick(options.gossipFanout, random, isOther) : [];
    for (const member of heard) this.#roster.send(view.address(member), { kind: 'gossip' });
    if (this.state !== 'left' || this.#isDeparted) return;
    this.#isDeparted = heard.length === 0 || !this.#roster.hasOwnNews;
    if (this.#isDeparted) this.#roster.tell('left', this.#roster.self);
  }
}

/**
 * A node that knows only itself; `join` makes it look for others.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function swimNode(options: SwimOptions): SwimNode {
  return swimNodeOver(resolveSwimOptions(options), new FactTable());
}

/** The same over a table that many nodes of one process share, as simulated ones do. */
export function swimNodeOver(options: ResolvedSwimOptions, facts: FactTable): SwimNode {
  return new Swim(new Roster(options, facts));
}
