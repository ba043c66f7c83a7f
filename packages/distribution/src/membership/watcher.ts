/**
 * Heartbeats on a ring (CLUSTER-C4): members stand on it by the hash of their id, and each is
 * watched by the five after it. Whoever watches asks for the heartbeats, so that two nodes with
 * different views never take an unwatched member for a silent one.
 */
import type { FailureDetector } from '../contract.js';
import type { MemberFact } from './messages.js';
import type { Roster } from './roster.js';

interface Watched {
  readonly detector: FailureDetector;
  /** That of the last heartbeat. */
  incarnation: number;
}

/** Members that watch one. */
const WATCHERS = 5;

export class Watcher {
  readonly #roster: Roster;
  /** By id: a member's number may become another's. */
  #watched = new Map<string, Watched>();
  #nextMs = 0;
  /** `View.changes` at which `#watched` was chosen. */
  #chosenAt = -1;

  constructor(roster: Roster) {
    this.#roster = roster;
  }

  get ids(): string[] {
    return [...this.#watched.keys()];
  }

  /** 0 for a member that is not watched here. */
  phi(id: string, nowMs: number): number {
    return this.#watched.get(id)?.detector.phi(nowMs) ?? 0;
  }

  tick(nowMs: number): void {
    const { view, options } = this.#roster;
    for (const [id, { detector, incarnation }] of this.#watched) {
      if (!detector.silent(nowMs)) continue;
      // A new detector: one silence is one suspicion, also if only this node's link is cut.
      this.#watched.set(id, this.#watch());
      this.#roster.suspect(id, incarnation, nowMs);
    }
    if (nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + options.heartbeatIntervalMs;
    if (this.#chosenAt !== view.changes) this.#choose();
    for (const id of this.#watched.keys()) {
      const member = view.find(id) as number; // watched members are known
      this.#roster.sendFacts(view.address(member), { kind: 'watch' }, []);
    }
  }

  heartbeat({ id, incarnation }: MemberFact, nowMs: number): void {
    const watched = this.#watched.get(id);
    if (watched === undefined) return;
    watched.incarnation = incarnation;
    watched.detector.heartbeat(nowMs);
  }

  #watch(): Watched {
    return { detector: this.#roster.options.detector(), incarnation: 0 };
  }

  /** The members next before this one on the ring. */
  #choose(): void {
    const { view, self } = this.#roster;
    this.#chosenAt = view.changes;
    const nearest: { readonly member: number; readonly distance: number }[] = [];
    for (const member of view.members()) {
      if (!this.#roster.isOther(member)) continue;
      const distance = (view.hash(self) - view.hash(member)) >>> 0;
      if (nearest.length === WATCHERS && distance >= nearest[WATCHERS - 1].distance) continue;
      const place = nearest.findIndex((other) => distance < other.distance);
      nearest.splice(place < 0 ? nearest.length : place, 0, { member, distance });
      nearest.length = Math.min(nearest.length, WATCHERS);
    }
    this.#watched = new Map(nearest.map(({ member }) => {
      const id = view.id(member);
      return [id, this.#watched.get(id) ?? this.#watch()];
    }));
  }
}
