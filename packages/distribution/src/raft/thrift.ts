/**
 * Which followers a leader leaves out for a while, because a majority commits without them
 * ("thrifty": Moraru, Andersen and Kaminsky, SOSP 2013; decision 0047).
 *
 * THRIFT-1: those who are not spared are a majority of every set of voters, and had all that was
 *   committed when the others were spared.
 */
import { isMajorityWithout, membersOf } from './configuration.js';
import type { FollowerProgress } from './follower-progress.js';
import type { RaftLog } from './raft-log.js';

/** Commits in a row that a follower is late for, until another takes its place. */
const MISSES_MAX = 4;

/** See the file's header. One for each configuration of a leader. */
export class Thrift {
  readonly #log: RaftLog;
  readonly #followers: ReadonlyMap<string, FollowerProgress>;
  /** The best to spare: with a short log they would take their turns to stand in vain. */
  #lastInTurn: readonly string[] | undefined;
  /** They stay the same if they can: who has been left out has cold caches and cold code. */
  #spares: readonly string[] | undefined;
  #misses = 0;
  /** Of entries that may still be kept back; nobody is spared without some. */
  #roomBytes = 0;

  constructor(log: RaftLog, followers: ReadonlyMap<string, FollowerProgress>) {
    this.#log = log;
    this.#followers = followers;
  }

  spares(id: string): boolean {
    return this.#roomBytes > 0 && this.#spares?.includes(id) === true;
  }

  /**
   * After a commit. Spares nobody while one of those who would remain is behind.
   * @param bytesMax so much of new entries ends it
   */
  begin(bytesMax: number): void {
    if (this.#roomBytes > 0) return;
    this.#lastInTurn ??= this.#choose(membersOf(this.#log.latest.configuration));
    if (this.#spares === undefined || this.#areLevelWithout(this.#lastInTurn)) {
      this.#spares = this.#lastInTurn;
    } else if (this.#misses >= MISSES_MAX) {
      const byLead = [...this.#followers].toSorted(([, a], [, b]) => b.match - a.match);
      this.#spares = this.#choose(byLead.map(([id]) => id));
    }
    this.#misses = this.#areLevelWithout(this.#spares) ? 0 : this.#misses + 1;
    if (this.#misses === 0) this.#roomBytes = bytesMax;
  }

  appended(bytes: number): void {
    this.#roomBytes = Math.max(0, this.#roomBytes - bytes);
  }

  end(): void {
    this.#roomBytes = 0;
  }

  #areLevelWithout(spares: readonly string[]): boolean {
    return [...this.#followers]
      .every(([id, { match }]) => match >= this.#log.committed || spares.includes(id));
  }

  /** As many from the end as a majority can do without. */
  #choose(ranked: readonly string[]): readonly string[] {
    const spares: string[] = [];
    for (const id of ranked.filter((each) => this.#followers.has(each)).toReversed()) {
      if (isMajorityWithout(this.#log.latest.configuration, [...spares, id])) spares.push(id);
    }
    return spares;
  }
}
