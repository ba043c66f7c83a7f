/**
 * Raft's safety properties (Ongaro and Ousterhout 2014, figure 3) among running nodes, checked at
 * each `Ready`: nothing leaves a node in another way. A step costs as much as it has changed.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Entry, RaftStatus, RaftWitness, Ready, Snapshot } from '../raft/contract.js';
import { RaftConduct } from './raft-conduct.js';

/** The log of one start of a node, and up to which index each property was checked on it. */
class LogCopy {
  readonly id: string;
  before: Pick<Snapshot, 'index' | 'term'> = { index: 0, term: 0 };
  matched = 0;
  committed = 0;
  complete = 0;
  readonly #entries: Entry[] = [];

  constructor(id: string) {
    this.id = id;
  }

  at(index: number): Entry | undefined {
    return this.#entries[index - this.before.index - 1];
  }

  take({ snapshot, entries }: Pick<Ready, 'snapshot' | 'entries'>): void {
    if (snapshot !== undefined) {
      this.before = snapshot;
      this.#entries.length = 0;
      this.matched = snapshot.index;
      this.committed = snapshot.index;
    }
    for (const entry of entries) {
      if (entry.index <= this.before.index) continue;
      this.#entries.length = entry.index - this.before.index - 1;
      this.#entries.push(entry);
      this.matched = Math.min(this.matched, entry.index - 1);
      this.committed = Math.min(this.committed, entry.index - 1);
      this.complete = Math.min(this.complete, entry.index - 1);
    }
  }
}

function haveOneContent(a: Entry, b: Entry): boolean {
  if (a.kind === 'command' && b.kind === 'command') return Buffer.compare(a.data, b.data) === 0;
  return isDeepStrictEqual(a, b);
}

/** See the file's header. Of each property the first violation is told: the others follow it. */
export class RaftSafety {
  readonly #violate: (sentence: string) => void;
  readonly #violated = new Set<string>();
  /** By term. */
  readonly #leaders = new Map<number, string>();
  /** By index, one for each term. */
  readonly #entries = new Map<number, { readonly entry: Entry; readonly termBefore: number }[]>();
  /** By index: the entry's term, and that of the first node that knew it to be committed. */
  readonly #commits = new Map<number, { readonly term: number; readonly inTerm: number }>();
  readonly #counts = { steps: 0, snapshotsInstalled: 0, startsFromSnapshots: 0 };

  constructor(violate: (sentence: string) => void) {
    this.#violate = violate;
  }

  get counts(): Readonly<Record<string, number>> {
    return { ...this.#counts, leaders: this.#leaders.size };
  }

  /** For one start of a node. */
  witness(id: string): RaftWitness {
    const log = new LogCopy(id);
    const conduct = new RaftConduct((rule, account) => this.#fail(rule, `${id} ${account}`));
    return {
      began: (stored) => {
        if (stored.snapshot.index > 0) this.#counts.startsFromSnapshots += 1;
        log.take(stored);
        conduct.began(stored);
      },
      stepped: (status, ready) => {
        this.#counts.steps += 1;
        if (ready.snapshot !== undefined) this.#counts.snapshotsInstalled += 1;
        log.take(ready);
        conduct.stepped(status, ready);
        const isLeader = status.role === 'leader';
        // A sole voter wins before its term is stored. Until then a crash undoes that unseen.
        if (isLeader && ready.hardState !== undefined) return;
        this.#checkMatching(log);
        this.#checkCommits(log, status);
        if (isLeader) this.#checkLeader(log, status);
      },
    };
  }

  /** Equal entries after equal terms: by induction the logs are equal up to there. */
  #checkMatching(log: LogCopy): void {
    for (let entry = log.at(log.matched + 1); entry; entry = log.at(log.matched + 1)) {
      const { index, term } = entry;
      const termBefore = (log.at(index - 1) ?? log.before).term;
      const all = this.#entries.get(index) ?? [];
      const known = all.find((each) => each.entry.term === term);
      if (known === undefined) this.#entries.set(index, [...all, { entry, termBefore }]);
      else if (known.termBefore !== termBefore || !haveOneContent(known.entry, entry)) {
        this.#fail('log matching', `${log.id} has another log up to ${index} of term ${term}`);
      }
      log.matched = index;
    }
  }

  /** Where logs match, index and term name an entry. */
  #checkCommits(log: LogCopy, { committed, term: inTerm }: RaftStatus): void {
    for (let index = log.committed; index <= committed; index += 1) {
      const { term } = log.at(index) ?? log.before;
      const known = this.#commits.get(index);
      if (known === undefined) this.#commits.set(index, { term, inTerm });
      else if (known.term !== term) {
        this.#fail('state machine safety', `${log.id} commits another entry ${index}`);
      }
    }
    log.committed = committed;
  }

  #checkLeader(log: LogCopy, { term }: RaftStatus): void {
    const { id } = log;
    const known = this.#leaders.get(term);
    if (known === undefined) this.#leaders.set(term, id);
    else if (known !== id) this.#fail('election safety', `${known} and ${id} lead term ${term}`);
    for (let index = Math.max(log.complete, log.before.index) + 1; ; index += 1) {
      const commit = this.#commits.get(index);
      // A leader that is cut off need not have what its successors commit.
      if (commit === undefined || commit.inTerm > term) return;
      if (log.at(index)?.term !== commit.term) {
        this.#fail('leader completeness', `${id} leads term ${term} without entry ${index}`);
      }
      log.complete = index;
    }
  }

  #fail(property: string, account: string): void {
    if (!this.#violated.has(property)) this.#violate(`${property}: ${account}`);
    this.#violated.add(property);
  }
}
