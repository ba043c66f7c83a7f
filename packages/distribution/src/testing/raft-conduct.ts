/**
 * Rules that one Raft node keeps by itself. To break one harms a safety property only after a rare
 * chain of faults; here it shows the first time. Sections are those of Ongaro's dissertation.
 */
import type {
  Configuration, HardState, RaftStatus, RaftWitness, Ready, Snapshot, StoredState,
} from '../raft/contract.js';

type Fail = (rule: string, account: string) => void;

function areSame(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((id) => others.includes(id));
}

/** §4.3: voters change only by way of a joint configuration, and that begins after a plain one. */
function mayFollow(next: Configuration, last: Configuration): boolean {
  if (last.voters.length === 0) return true; // who joins learns of the founders from the log
  if (next.outgoing.length === 0) return areSame(next.voters, last.voters);
  return last.outgoing.length === 0 && areSame(next.outgoing, last.voters);
}

/** See the file's header. For one start of a node. */
export class RaftConduct implements RaftWitness {
  readonly #fail: Fail;
  #stored: HardState = { term: 0, vote: undefined };
  /** That of its snapshot, and those of the entries after it. */
  #configurations: Pick<Snapshot, 'index' | 'configuration'>[] = [];

  constructor(fail: Fail) {
    this.#fail = fail;
  }

  began({ hardState, snapshot, entries }: StoredState): void {
    this.#stored = hardState;
    const later = entries.filter(({ index }) => index > snapshot.index);
    this.#configurations = [snapshot, ...later.filter((entry) => entry.kind === 'configuration')];
  }

  stepped(status: RaftStatus, ready: Ready): void {
    this.#checkSent(ready.urgent);
    this.#stored = ready.hardState ?? this.#stored;
    this.#checkSent(ready.messages);
    this.#checkChanges(status, ready);
  }

  /** §3.8. Pre-votes promise nothing. */
  #checkSent(messages: Ready['messages']): void {
    for (const message of messages) {
      const { kind, term, from, to } = message;
      if (term < this.#stored.term || ('pre' in message && message.pre)) continue;
      const votes = kind === 'vote' || (kind === 'voteReply' && message.granted);
      const isVoteStored = !votes || this.#stored.vote === (kind === 'vote' ? from : to);
      if (term > this.#stored.term || !isVoteStored)
        this.#fail('stored promises', `sends ${kind} of term ${term}, which a crash would undo`);
    }
  }

  #checkChanges({ role, term, committed }: RaftStatus, { snapshot, entries }: Ready): void {
    if (snapshot !== undefined) this.#configurations = [snapshot];
    const known = this.#configurations;
    for (const entry of entries) {
      while (known[known.length - 1].index >= entry.index) known.pop();
      if (entry.kind !== 'configuration') continue;
      const last = known[known.length - 1];
      const isEarly = role === 'leader' && entry.term === term && last.index > committed;
      if (isEarly || !mayFollow(entry.configuration, last.configuration))
        this.#fail('joint consensus', `goes from configuration ${last.index} to ${entry.index}`);
      known.push(entry);
    }
  }
}
