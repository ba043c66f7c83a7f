/**
 * When a voter doubts a leader that it still hears (RAFT-6): what that sends only trickles in.
 * Renewals wait as all else does, and another leader may have a better link.
 *
 * TRICKLE-1: it doubts one that for half a lease has sent only notices (NOTICE-1), or has left an
 *   entry uncommitted. The word of a commit comes through the leader's queue once more than the
 *   entry, so the voter's own clock tells how long that queue is. A quarter of a lease is enough
 *   for two entries in a row: the queue is then no burst that ends by itself.
 * TRICKLE-2: once a leader was replaced so, it doubts none for ten minutes. If all links are slow,
 *   each would else be replaced before its entries have arrived.
 */
import type { RaftMessage, RaftStatus } from './contract.js';
import type { ResolvedRaftOptions } from './raft-options.js';

const REST_MS = 600_000;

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
  /** How long the one before it took. */
  #tookMs = 0;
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
    this.#await(status, isJudge);
    const onceMs = Math.max(this.#heldMs, this.#awaitedMs);
    const twiceMs = Math.min(this.#tookMs, this.#awaitedMs);
    if (onceMs >= leaseMs / 2 || twiceMs >= leaseMs / 4) this.#lateMs = 0;
    return isJudge && this.#lateMs <= leaseMs / 2;
  }

  hear(message: RaftMessage): void {
    const isBeat = message.kind === 'heartbeat' && message.round > 0;
    if (isBeat && message.term >= this.#term) this.#heldMs = 0;
  }

  #await({ committed, lastIndex }: RaftStatus, isJudge: boolean): void {
    // An entry may be cut off, with the end of a log that no majority had.
    if (isJudge && committed < this.#awaited && this.#awaited <= lastIndex) {
      this.#awaitedMs += this.#options.tickMs;
      return;
    }
    this.#tookMs = isJudge ? this.#awaitedMs : 0;
    this.#awaited = lastIndex;
    this.#awaitedMs = 0;
  }

  #meetSuccessor(term: number): void {
    this.#term = term;
    if (this.#lateMs < this.#options.leaseMs) this.#restMs = REST_MS;
  }
}
