/**
 * When a voter doubts a leader that it still hears (RAFT-6): what that sends only trickles in.
 * Renewals wait as all else does, and another leader may have a better link.
 *
 * TRICKLE-1: it doubts one that has sent only notices (NOTICE-1) for half a lease, or that has left
 *   an entry uncommitted for a quarter. That word has come through the leader's queue once more
 *   than the entry, so the voter's own clock tells how long the queue is.
 * TRICKLE-2: once a leader was replaced so, it doubts none for ten minutes. If all links are slow,
 *   each would else be replaced before its entries have arrived.
 */
import type { RaftMessage, RaftStatus } from './contract.js';
import type { ResolvedRaftOptions } from './raft-options.js';

const REST_MS = 600_000;
/** Shares of a lease. A renewal passes the queue twice, and has two thirds of a lease for that. */
const HELD = 1 / 2;
const UNCOMMITTED = 1 / 4;

type Options = Pick<ResolvedRaftOptions, 'tickMs' | 'leaseMs'>;

/** See the file's header. Its times pass by ticks. */
export class Trickle {
  readonly #options: Options;
  /** Of the latest leader. */
  #term = 0;
  /** Since its last heartbeat that was no notice. */
  #heldMs = 0;
  /** The index of an entry, and since when that is not committed. */
  #awaited = 0;
  #awaitedMs = 0;
  /** Since the leader was last seen to be late. */
  #lateMs = Infinity;
  #restMs = 0;

  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether the leader is in doubt. That outlasts its cause, so that the voters doubt together. */
  tick(status: RaftStatus): boolean {
    const { tickMs, leaseMs } = this.#options;
    const { role, term, leader } = status;
    this.#lateMs += tickMs;
    this.#restMs -= tickMs;
    const isSuccessor = leader !== undefined && term > this.#term;
    if (isSuccessor) this.#meetSuccessor(term);
    const isVoter = role === 'follower' || role === 'candidate';
    const isJudge = isVoter && leader !== undefined && !isSuccessor && this.#restMs <= 0;
    this.#heldMs = isJudge ? this.#heldMs + tickMs : 0;
    this.#awaitedMs = isJudge && status.committed < this.#awaited ? this.#awaitedMs + tickMs : 0;
    if (this.#awaitedMs === 0) this.#awaited = status.lastIndex;
    const isLate = this.#heldMs >= HELD * leaseMs || this.#awaitedMs >= UNCOMMITTED * leaseMs;
    if (isLate) this.#lateMs = 0;
    return isJudge && this.#lateMs <= UNCOMMITTED * leaseMs;
  }

  hear(message: RaftMessage): void {
    const isBeat = message.kind === 'heartbeat' && message.round > 0;
    if (isBeat && message.term >= this.#term) this.#heldMs = 0;
  }

  #meetSuccessor(term: number): void {
    this.#term = term;
    if (this.#lateMs < this.#options.leaseMs) this.#restMs = REST_MS;
  }
}
