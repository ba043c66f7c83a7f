/**
 * One node of a Raft group as a pure state machine: time comes as ticks, messages as data, and what
 * is to be stored, sent and applied leaves as a `Ready` (CLUSTER-C7).
 *
 * RAFT-1: a node votes once in a term, for a log that is no older than its own (§3.4, §3.6.1).
 * RAFT-2: who hears from a leader gives its vote to nobody, unless that leader asked for it
 *   (§4.2.3); who would stand first asks whether it would win (§9.6).
 * RAFT-3: a leader replaces nothing in its own log; a follower's log follows the leader's (§3.5).
 * RAFT-4: who is outside of the group takes what is committed from any node, and believes members
 *   only about the leader; a member believes only the leader itself.
 * RAFT-5: of two that ask at once whether they would win, the one with the higher id gives way. Far
 *   apart, both would else be told yes, and split the vote time after time.
 * RAFT-6: who doubts its leader follows it still, but asks and votes as if there were none.
 */
import assert from 'node:assert/strict';
import type { Election } from './configuration.js';
import {
  isMajorityWithout, isMember, isVoter, membersOf, outcomeOf, roleIn,
} from './configuration.js';
import type {
  ConfirmedRead, HardState, Letter, RaftMessage, RaftStatus, Ready, Snapshot, StoredState,
} from './contract.js';
import { Fetches } from './fetches.js';
import { takeEntries, takeSnapshot } from './follower.js';
import { Leader, notLeader } from './leader.js';
import type { MessageOf } from './messages.js';
import { answerToStale, byUrgency, isLeaders } from './messages.js';
import type { RaftNodeOptions, ResolvedRaftNodeOptions } from './options.js';
import { resolveRaftNodeOptions } from './options.js';
import { RaftLog } from './raft-log.js';
import { Silence } from './silence.js';

/** See the file's header. */
export class RaftNode {
  readonly id: string;
  readonly #options: ResolvedRaftNodeOptions;
  readonly #log: RaftLog;
  #hardState: HardState;
  #storedHardState: HardState;
  #leaderId: string | undefined;
  #leader: Leader | undefined;
  #election: Election | undefined;
  #doubtedTerm: number | undefined;
  readonly #silence: Silence;
  readonly #fetches: Fetches;
  #outbox: RaftMessage[] = [];
  #reads: ConfirmedRead[] = [];
  #received: Snapshot | undefined;
  #outstanding: Ready | undefined;

  /**
   * @param stored what the last `Ready` left on stable storage, or a founding state.
   * @throws DistributionError DISTRIBUTION_OPTION_INVALID
   */
  constructor(options: RaftNodeOptions, stored: StoredState) {
    this.#options = resolveRaftNodeOptions(options);
    this.id = options.id;
    this.#log = new RaftLog(stored);
    this.#hardState = stored.hardState;
    this.#storedHardState = stored.hardState;
    assert(this.#log.lastTerm <= stored.hardState.term, 'no entry is of a term to come');
    this.#silence = new Silence(this.#options);
    this.#fetches = new Fetches(this.#log, this.#options);
  }

  get status(): RaftStatus {
    const { committed, lastIndex, latest } = this.#log;
    const { term } = this.#hardState;
    const role = this.#leader ? 'leader' : roleIn(latest.configuration, this.id, this.#election);
    return { role, term, leader: this.#leaderId, committed, lastIndex };
  }

  get log(): Pick<RaftLog, 'committed' | 'lastIndex' | 'latest' | 'termOf'> {
    return this.#log;
  }

  /** Time passes. */
  tick(): void {
    this.#fetches.tick();
    if (this.#leader !== undefined) {
      if (!this.#leader.tick()) this.#follow(this.#hardState.term, undefined);
      return;
    }
    this.#silence.tick();
    if (!this.#silence.isLong) return;
    const { voters } = this.#log.latest.configuration;
    const heirs = this.#leaderId === undefined ? [] : voters.filter((id) => id !== this.#leaderId);
    if (!this.#silence.isOver(heirs.indexOf(this.id))) return;
    if (this.#log.mayLead(this.#options)) this.#stand(true);
    else this.#leaderId = undefined;
  }

  /** Says at each tick whether the leader of this term is in doubt (RAFT-6). */
  doubt(isDoubted: boolean): void {
    const { electionTicks, random } = this.#options;
    const isFollowing = this.#leaderId !== undefined && this.#leader === undefined;
    this.#doubtedTerm = isDoubted && isFollowing ? this.#hardState.term : undefined;
    const mayAsk = this.#isDoubting && this.#log.mayLead(this.#options);
    if (mayAsk && random.below(electionTicks) === 0) this.#campaign(true, false);
  }

  /**
   * Says where the command will be, if it is committed in this term. Its bytes must not change.
   * @throws DistributionError DISTRIBUTION_NOT_LEADER, DISTRIBUTION_UNCOMMITTED_FULL,
   *   DISTRIBUTION_OPTION_INVALID
   */
  propose(data: Uint8Array): { readonly index: number; readonly term: number } {
    return this.#requireLeader().propose(data);
  }

  /**
   * Changes who takes part. It is done when an entry without `outgoing` is committed.
   * @throws DistributionError DISTRIBUTION_NOT_LEADER, DISTRIBUTION_CHANGE_PENDING while another
   *   change, or the leader's first entry, is not committed; DISTRIBUTION_OPTION_INVALID
   */
  reconfigure(voters: readonly string[], learners: readonly string[]): void {
    this.#requireLeader().reconfigure(voters, learners);
  }

  /**
   * Asks for an index that covers everything committed so far; it comes with a `Ready`, or never if
   * the leader changes. @param read a number of the caller's, not used before, in no earlier start
   * @throws DistributionError DISTRIBUTION_NOT_LEADER if none is known, DISTRIBUTION_READS_FULL
   */
  read(read: number): void {
    if (this.#leader !== undefined) this.#leader.read({ from: this.id, read });
    else if (this.#leaderId === undefined) throw notLeader(this.id, this.#leaderId);
    else this.#send({ kind: 'read', to: this.#leaderId, read });
  }

  /**
   * Asks a node for what is committed and not here. It is for who is outside of the group, and for
   * who may be without knowing: members get the log from their leader.
   * @param waits the answer may take until there is something, for less than an election's time
   */
  fetch(from: string, waits: boolean): void {
    this.#send({ kind: 'fetch', to: from, index: this.#log.committed, waits });
  }

  /** Has followers told what is committed, which later entries and heartbeats would tell too. */
  announce(): void {
    this.#leader?.announce();
  }

  /** After a commit: until the next `announce` or `tick`, entries may go to a majority only. */
  economize(): void {
    this.#leader?.economize();
  }

  /**
   * Hands leadership to another voter once its log is equal; given up after an election's time.
   * @throws DistributionError DISTRIBUTION_NOT_LEADER, DISTRIBUTION_OPTION_INVALID
   */
  transferLeadership(to: string): void {
    this.#requireLeader().transferTo(to);
  }

  /** Steps down. Gives the message, if any, that has an heir stand at once; it needs no disk. */
  resign(): readonly RaftMessage[] {
    const [to, { term }] = [this.#leader?.heir, this.#hardState];
    if (this.#leader !== undefined) this.#follow(term, undefined);
    return to === undefined ? [] : [{ kind: 'timeoutNow', from: this.id, to, term }];
  }

  /**
   * Drops what a snapshot of everything up to `index` stands for. The driver stores the result
   * before it removes entries from its own log.
   * @param index of an entry that was applied
   * @returns undefined if a later snapshot has come from the leader meanwhile
   */
  compact(index: number, data: Uint8Array): Snapshot | undefined {
    return this.#log.compact(index, data, this.#options);
  }

  /** Work for the driver, or undefined. `advance` comes before the next call. */
  ready(): Ready | undefined {
    assert(this.#outstanding === undefined, 'the last Ready is done');
    this.#leader?.flush();
    this.#settleConfiguration();
    for (const answer of this.#fetches.take()) {
      this.#send({ ...answer, leader: this.#isMember() ? this.#leaderId : undefined });
    }
    const log = this.#log;
    const isStored = this.#hardState.term === this.#storedHardState.term &&
      this.#hardState.vote === this.#storedHardState.vote;
    const isQuiet = isStored && this.#outbox.length === 0 && this.#reads.length === 0;
    if (isQuiet && this.#received === undefined && !log.hasWork) return undefined;
    const { urgent, messages } = byUrgency(this.#outbox, isStored);
    const ready: Ready = {
      urgent, messages,
      hardState: isStored ? undefined : this.#hardState,
      snapshot: this.#received,
      entries: log.slice(log.stored + 1),
      committed: log.takeCommitted(),
      reads: this.#reads,
    };
    this.#outbox = [];
    this.#reads = [];
    this.#received = undefined;
    this.#outstanding = ready;
    return ready;
  }

  /** The last `Ready` is done. */
  advance(): void {
    assert(this.#outstanding !== undefined, 'there is a Ready');
    const { entries, hardState } = this.#outstanding;
    const last = entries.at(-1);
    if (last !== undefined) this.#log.storedTo(last);
    if (hardState !== undefined) this.#storedHardState = hardState;
    this.#outstanding = undefined;
  }

  /** Takes a message to this node. */
  step(message: RaftMessage): void {
    if (message.to !== this.id) assert.fail(`a message to ${message.to} came to ${this.id}`);
    const { term } = this.#hardState;
    if (message.kind === 'fetch') this.#fetches.add(message.from, message.index, message.waits);
    else if (message.kind === 'fetched') this.#learn(message);
    else if (message.term < term) answerToStale(message).forEach((answer) => this.#send(answer));
    else if (message.term === term || this.#meetTerm(message)) this.#handle(message);
  }

  #handle(message: RaftMessage): void {
    switch (message.kind) {
      case 'vote':
        return this.#answerVote(message);
      case 'voteReply':
        return this.#countVote(message);
      case 'append':
        this.#hear(message.from);
        return this.#send(takeEntries(this.#log, message));
      case 'heartbeat':
        this.#hear(message.from);
        this.#log.commitTo(message.committed);
        return this.#send({ kind: 'heartbeatReply', to: message.from, round: message.round });
      case 'committed':
        return this.#log.commitTo(message.committed);
      case 'snapshot':
        this.#hear(message.from);
        this.#take(message.snapshot);
        return this.#send({ kind: 'appended', to: message.from, index: this.#log.committed });
      case 'timeoutNow':
        return this.#log.mayLead(this.#options) ? this.#stand(false, true) : undefined;
      case 'readReply':
        return void this.#reads.push({ read: message.read, index: message.index });
      default:
        return this.#leader?.receive(message);
    }
  }

  /** A later term. False if the message is not for a node that has a leader (RAFT-2). */
  #meetTerm(message: RaftMessage): boolean {
    if (message.kind === 'vote') {
      if (this.#isLed() && !message.transfer) return false;
      if (message.pre) return true;
    }
    if (message.kind === 'voteReply' && message.pre && message.granted) return true;
    this.#follow(message.term, isLeaders(message) ? message.from : undefined);
    return true;
  }

  #learn({ term, leader, snapshot, entries }: MessageOf<'fetched'>): void {
    if (term > this.#hardState.term) this.#follow(term, undefined);
    if (this.#leader !== undefined) return;
    const { latest } = this.#log;
    if (snapshot !== undefined) this.#take(snapshot);
    this.#log.learn(entries);
    // Votes that lost this term's election may be a majority of the voters that its winner chose.
    if (this.#log.latest !== latest) this.#election = undefined;
    const isNews = leader !== undefined && leader !== this.id && term === this.#hardState.term;
    if (isNews && !this.#isMember()) this.#hear(leader);
  }

  #answerVote({ from, pre, term, lastIndex, lastTerm }: MessageOf<'vote'>): void {
    const { vote, term: own } = this.#hardState;
    const isFree = vote === from || (vote === undefined && this.#leaderId === undefined);
    const isRecent = lastTerm > this.#log.lastTerm ||
      (lastTerm === this.#log.lastTerm && lastIndex >= this.#log.lastIndex);
    const isLongEnough = lastIndex >= this.#options.joinedEntry;
    const granted = isLongEnough && isRecent && (isFree || (pre && term > own));
    if (granted && from < this.id && this.#election?.pre === true) this.#election = undefined;
    if (granted && !pre) {
      this.#hardState = { term: own, vote: from };
      this.#silence.end();
    }
    this.#send({ kind: 'voteReply', to: from, pre, granted }, granted ? term : own);
    if (pre && !isRecent && this.#isNeededHeir()) this.#stand(true);
  }

  /** Its leader is silent and nobody wins without this node: it waits for no turn of a laggard. */
  #isNeededHeir(): boolean {
    return this.#leaderId !== undefined && !this.#isLed() && this.#log.mayLead(this.#options) &&
      !isMajorityWithout(this.#log.latest.configuration, [this.#leaderId, this.id]);
  }

  #countVote({ from, pre, granted, term }: MessageOf<'voteReply'>): void {
    const asked = this.#hardState.term + (pre && granted ? 1 : 0);
    if (this.#election?.pre !== pre || term !== asked) return;
    this.#election.votes.set(from, granted);
    this.#closeElection(false);
  }

  #take(snapshot: Snapshot): void {
    if (takeSnapshot(this.#log, snapshot)) this.#received = snapshot;
  }

  #stand(pre: boolean, transfer = false): void {
    this.#silence.draw();
    this.#leaderId = undefined;
    if (!pre) this.#hardState = { term: this.#hardState.term + 1, vote: this.id };
    this.#campaign(pre, transfer);
  }

  #campaign(pre: boolean, transfer: boolean): void {
    this.#election = { pre, votes: new Map([[this.id, true]]) };
    this.#closeElection(transfer);
    if (this.#election?.pre !== pre) return;
    const { lastIndex, lastTerm } = this.#log;
    for (const to of membersOf(this.#log.latest.configuration)) {
      const asks = to !== this.id && isVoter(this.#log.latest.configuration, to);
      const letter = { kind: 'vote', to, pre, transfer, lastIndex, lastTerm } as const;
      if (asks) this.#send(letter, this.#hardState.term + (pre ? 1 : 0));
    }
  }

  #closeElection(transfer: boolean): void {
    if (this.#election === undefined) return;
    const { pre, votes } = this.#election;
    const outcome = outcomeOf(this.#log.latest.configuration, votes);
    if (outcome === 'open') return;
    this.#election = undefined;
    if (outcome === 'lost') return;
    if (pre) this.#stand(false, transfer);
    else this.#lead();
  }

  #lead(): void {
    this.#leaderId = this.id;
    this.#leader = new Leader({
      options: this.#options,
      log: this.#log,
      term: this.#hardState.term,
      send: (letter) => this.#send(letter),
      confirmed: ({ from, read }, index) => {
        if (from === this.id) this.#reads.push({ read, index });
        else this.#send({ kind: 'readReply', to: from, read, index });
      },
    });
  }

  #follow(term: number, leader: string | undefined): void {
    const { vote, term: own } = this.#hardState;
    this.#hardState = { term, vote: term === own ? vote : undefined };
    this.#leaderId = leader;
    this.#leader = undefined;
    this.#election = undefined;
    this.#silence.draw();
  }

  #hear(leader: string): void {
    if (this.#leader !== undefined) assert.fail(`${leader} and ${this.id} lead in one term`);
    this.#leaderId = leader;
    if (!this.#isDoubting) this.#election = undefined;
    this.#silence.end();
  }

  /** Ends a change of voters when its first half is committed, and leads no group it has left. */
  #settleConfiguration(): void {
    const { index, configuration } = this.#log.latest;
    if (this.#leader === undefined || index > this.#log.committed) return;
    if (configuration.outgoing.length > 0) {
      const settled = { ...configuration, outgoing: [] };
      this.#leader.append({ kind: 'configuration', configuration: settled });
      this.#leader.flush();
    } else if (!isVoter(configuration, this.id)) this.#outbox.push(...this.resign());
  }

  #send(letter: Letter, term = this.#hardState.term): void {
    this.#outbox.push({ from: this.id, term, ...letter });
  }

  #requireLeader(): Leader {
    if (this.#leader !== undefined && this.#leader.transfer === undefined) return this.#leader;
    throw notLeader(this.id, this.#leaderId);
  }

  #isLed(): boolean {
    const isTrusted = this.#leaderId !== undefined && !this.#silence.isLong && !this.#isDoubting;
    return this.#leader !== undefined || isTrusted;
  }

  get #isDoubting(): boolean {
    return this.#doubtedTerm === this.#hardState.term;
  }

  #isMember(): boolean {
    return isMember(this.#log.latest.configuration, this.id);
  }
}
