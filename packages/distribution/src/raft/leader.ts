/**
 * What only a leader does: it brings its log to the others, learns what is committed, and confirms
 * that it still leads.
 *
 * RAFT-LEADER-1: an entry is committed by count only if it is of the leader's term (§3.6.2); those
 *   before it are committed with it. The leader counts itself once the entry is on its own disk.
 * RAFT-LEADER-2: a read is confirmed by a majority that answers a heartbeat sent after it came, and
 *   only once an entry of this term is committed (§6.4).
 * RAFT-LEADER-3: entries are kept from a follower for a tick at most (thrift.ts), and never so many
 *   that a snapshot could take their place.
 * RAFT-LEADER-4: who steps down of its own accord has its heir stand at once (§3.10, §4.2.2). It
 *   does not wait for that one's log: if the heir loses, the others wait as after any election.
 */
import { DistributionError } from '../errors.js';
import { requireBytes, requireInteger } from '../options.js';
import type { Configuration, Entry, Letter, RaftMessage } from './contract.js';
import { agreedIndex, isVoter, membersOf, outcomeOf, requireRoles } from './configuration.js';
import { FollowerProgress } from './follower-progress.js';
import type { ResolvedRaftNodeOptions } from './options.js';
import type { RaftLog } from './raft-log.js';
import { sizeOf } from './raft-log.js';
import { Thrift } from './thrift.js';

interface PendingRead {
  readonly from: string;
  readonly read: number;
}

/** Reads that one round of heartbeats confirms. */
interface ReadRound {
  readonly round: number;
  readonly index: number;
  readonly reads: readonly PendingRead[];
  readonly answers: Map<string, boolean>;
}

export interface LeaderParts {
  readonly options: ResolvedRaftNodeOptions;
  readonly log: RaftLog;
  readonly term: number;
  send(letter: Letter): void;
  /** A read was confirmed at this index. */
  confirmed(read: PendingRead, index: number): void;
}

/** See the file's header. One for each term that a node leads. */
export class Leader {
  /** To whom leadership is being handed, and the ticks since. */
  transfer: { readonly to: string; ticks: number } | undefined;
  /** Data of the entries that it has added and that are not committed. */
  #uncommittedBytes = 0;
  readonly #parts: LeaderParts;
  readonly #followers = new Map<string, FollowerProgress>();
  #thrift: Thrift;
  #announced = 0;
  #heartbeatTicks = 0;
  #countTicks = 0;
  /** Of heartbeats; it rises with each message of entries and each round of reads. */
  #round = 1;
  /** Messages of members so far. */
  #heard = 0;
  #waitingReads: PendingRead[] = [];
  #rounds: ReadRound[] = [];

  constructor(parts: LeaderParts) {
    this.#parts = parts;
    this.#thrift = new Thrift(parts.log, this.#followers);
    const { index, configuration } = parts.log.latest;
    this.append(index === 0 ? { kind: 'configuration', configuration } : { kind: 'empty' });
  }

  /** The other voter with most of the log, and of several the last that was heard. */
  get heir(): string | undefined {
    const { configuration } = this.#parts.log.latest;
    const voters = [...this.#followers].filter(([id]) => isVoter(configuration, id));
    return voters.toSorted(([, a], [, b]) => b.match - a.match || b.heard - a.heard)[0]?.[0];
  }

  /** @throws DistributionError DISTRIBUTION_UNCOMMITTED_FULL */
  propose(data: Uint8Array): Entry {
    requireBytes('command', data);
    const bytes = this.#uncommittedBytes + data.length;
    const { uncommittedBytesMax } = this.#parts.options;
    if (this.#uncommittedBytes > 0 && bytes > uncommittedBytesMax) {
      throw new DistributionError('DISTRIBUTION_UNCOMMITTED_FULL',
        `${bytes} bytes of commands would wait to be committed, the limit is ` +
        `${uncommittedBytesMax}`);
    }
    return this.append({ kind: 'command', data });
  }

  /** @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_CHANGE_PENDING */
  reconfigure(voters: readonly string[], learners: readonly string[]): void {
    requireInteger('voters.length', voters.length, { min: 1, max: 2 ** 20 });
    requireRoles({ voters, learners });
    const { log, options, term } = this.#parts;
    const { index, configuration } = log.latest;
    const isLeading = log.termOf(log.committed) === term;
    if (index > log.committed || configuration.outgoing.length > 0 || !isLeading) {
      throw new DistributionError('DISTRIBUTION_CHANGE_PENDING',
        `${options.id} cannot change the group yet: an earlier change is not committed`);
    }
    const outgoing = configuration.voters;
    const isSame = voters.length === outgoing.length && voters.every((id) => outgoing.includes(id));
    const next = { voters: [...voters], outgoing: isSame ? [] : outgoing, learners: [...learners] };
    this.append({ kind: 'configuration', configuration: next });
  }

  append(content: EntryContent): Entry {
    const { log, term } = this.#parts;
    const entry: Entry = { index: log.lastIndex + 1, term, ...content };
    log.append(entry);
    this.#uncommittedBytes += sizeOf(entry);
    this.#thrift.appended(sizeOf(entry));
    if (entry.kind === 'configuration' || this.#followers.size === 0) this.#meetMembers();
    return entry;
  }

  /** @throws DistributionError DISTRIBUTION_READS_FULL */
  read(read: PendingRead): void {
    if (this.#takeRead(read)) return;
    const { readsMax } = this.#parts.options;
    throw new DistributionError('DISTRIBUTION_READS_FULL', `${readsMax} reads wait`);
  }

  /** False if it must step down: no majority has answered for an election's time. */
  tick(): boolean {
    const { electionTicks, heartbeatTicks } = this.#parts.options;
    this.#thrift.end();
    this.#heartbeatTicks += 1;
    this.#countTicks += 1;
    if (this.transfer !== undefined && ++this.transfer.ticks >= electionTicks) {
      this.transfer = undefined;
    }
    if (this.#heartbeatTicks >= heartbeatTicks) this.#sendHeartbeats();
    if (this.#countTicks < electionTicks) return true;
    this.#countTicks = 0;
    const heard = [...this.#followers].map(([id, progress]) => [id, progress.count()] as const);
    return this.#isMajority(new Map(heard));
  }

  receive(message: RaftMessage): void {
    if (message.kind === 'read') this.#takeRead(message); // observers ask too
    const progress = this.#followers.get(message.from);
    if (progress === undefined) return; // no member any more
    const { log } = this.#parts;
    progress.isActive = true;
    progress.heard = ++this.#heard;
    if (message.kind === 'appended') {
      progress.reached(message.index);
      this.#offerTransfer();
    } else if (message.kind === 'refused') {
      progress.refused(
        message.previousIndex, log.lastOfTerm(message.index, message.indexTerm).index);
    } else if (message.kind === 'heartbeatReply') {
      progress.answered(log.lastIndex, message.round);
      for (const { round, answers } of this.#rounds) {
        if (round <= message.round) answers.set(message.from, true);
      }
      this.#confirmReads();
    }
  }

  /** Sends what there is to send, and commits what a majority has. */
  flush(): void {
    this.#commit();
    this.#beginRound();
    const { log, options } = this.#parts;
    for (const [id, progress] of this.#followers) {
      const mayWait = log.lastIndex - progress.next < options.trailingEntries;
      if (mayWait && this.#thrift.spares(id)) continue;
      this.#feed(id, progress);
      const committed = Math.min(progress.match, this.#announced);
      if (committed <= progress.told) continue;
      progress.told = committed;
      this.#parts.send({ kind: 'committed', to: id, committed });
    }
  }

  /** RAFT-LEADER-3. */
  economize(): void {
    const { appendBytesMax, trailingBytesMax } = this.#parts.options;
    this.#thrift.begin(Math.min(appendBytesMax, trailingBytesMax));
  }

  /** Has followers told what is committed now, each once it has that. */
  announce(): void {
    this.#thrift.end();
    this.#announced = this.#parts.log.committed;
  }

  /** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
  transferTo(id: string): void {
    const { log, options } = this.#parts;
    if (id === options.id || !isVoter(log.latest.configuration, id)) {
      throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
        `${options.id} can hand its lead only to another voter, which ${id} is not`);
    }
    this.#thrift.end();
    this.transfer = { to: id, ticks: 0 };
    this.#offerTransfer();
  }

  /** False if too many wait. */
  #takeRead({ from, read }: PendingRead): boolean {
    const waiting =
      this.#rounds.reduce((sum, { reads }) => sum + reads.length, this.#waitingReads.length);
    const isFree = waiting < this.#parts.options.readsMax;
    if (isFree) this.#waitingReads.push({ from, read });
    return isFree;
  }

  #offerTransfer(): void {
    const to = this.transfer?.to;
    if (to === undefined) return;
    const isEqual = this.#followers.get(to)?.match === this.#parts.log.lastIndex;
    if (isEqual) this.#parts.send({ kind: 'timeoutNow', to });
  }

  #commit(): void {
    const { log, options, term } = this.#parts;
    if (log.committed === log.lastIndex) return;
    const reached = (id: string): number =>
      (id === options.id ? log.stored : this.#followers.get(id)?.match ?? 0);
    const agreed = agreedIndex(log.latest.configuration, reached);
    if (agreed <= log.committed || log.termOf(agreed) !== term) return;
    for (const entry of log.slice(log.committed + 1, agreed)) {
      if (entry.term === term) this.#uncommittedBytes -= sizeOf(entry);
    }
    log.commitTo(agreed);
  }

  #feed(id: string, progress: FollowerProgress): void {
    const { log, options, send } = this.#parts;
    while (progress.wants(log.lastIndex)) {
      const previousIndex = progress.next - 1;
      const previousTerm = log.termOf(previousIndex);
      this.#round += 1;
      if (previousTerm === undefined) {
        progress.sentSnapshot(this.#round);
        send({ kind: 'snapshot', to: id, snapshot: log.snapshot });
        return;
      }
      const entries = log.slice(progress.next, log.lastIndex, options.appendBytesMax);
      progress.sent(previousIndex + entries.length, this.#round);
      const { committed } = log;
      progress.told = Math.max(progress.told, Math.min(committed, previousIndex + entries.length));
      send({ kind: 'append', to: id, previousIndex, previousTerm, entries, committed });
    }
  }

  #sendHeartbeats(): void {
    this.#heartbeatTicks = 0;
    for (const [id, { match }] of this.#followers) {
      const committed = Math.min(match, this.#parts.log.committed);
      this.#parts.send({ kind: 'heartbeat', to: id, committed, round: this.#round });
    }
  }

  /** All reads that wait share a round. */
  #beginRound(): void {
    const { log, term } = this.#parts;
    if (this.#waitingReads.length === 0 || log.termOf(log.committed) !== term) return;
    this.#round += 1;
    const reads = this.#waitingReads;
    this.#waitingReads = [];
    this.#rounds.push({ round: this.#round, index: log.committed, reads, answers: new Map() });
    this.#sendHeartbeats();
    this.#confirmReads();
  }

  #confirmReads(): void {
    while (this.#rounds[0] !== undefined && this.#isMajority(this.#rounds[0].answers)) {
      const [{ reads, index }] = this.#rounds.splice(0, 1) as [ReadRound];
      for (const read of reads) this.#parts.confirmed(read, index);
      // Such a read ends when its node has applied so much.
      if (reads.some(({ from }) => from !== this.#parts.options.id)) this.announce();
    }
  }

  /** With itself, if it votes. */
  #isMajority(answers: ReadonlyMap<string, boolean>): boolean {
    const { log, options } = this.#parts;
    const all = new Map(answers).set(options.id, true);
    return outcomeOf(log.latest.configuration, all) === 'won';
  }

  #meetMembers(): void {
    const { log, options } = this.#parts;
    this.#thrift = new Thrift(log, this.#followers);
    const members = membersOf(log.latest.configuration).filter((id) => id !== options.id);
    for (const id of this.#followers.keys()) if (!members.includes(id)) this.#followers.delete(id);
    for (const id of members) {
      if (this.#followers.has(id)) continue;
      this.#followers.set(id, new FollowerProgress(log.lastIndex, options.inflightMax));
    }
  }
}

/** The refusal of node `id`, which holds `leader` for the leader. */
export function notLeader(id: string, leader: string | undefined): DistributionError {
  const known = leader === id ? 'it is handing over' : `${leader} leads`;
  const text = leader === undefined ? 'no leader is known' : known;
  return new DistributionError('DISTRIBUTION_NOT_LEADER', `${id} does not lead: ${text}`);
}

/** What an entry says, before it has a place in the log. */
export type EntryContent =
  | { readonly kind: 'command'; readonly data: Uint8Array }
  | { readonly kind: 'configuration'; readonly configuration: Configuration }
  | { readonly kind: 'empty' };
