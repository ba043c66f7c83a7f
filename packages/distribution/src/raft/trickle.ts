/**
 * How long a voter keeps a leader of which it gets only notices (NOTICE-1).
 *
 * TRICKLE-1: it gives up on one whose heartbeats have been held up for half a lease: renewals wait
 *   as they do, and another leader may have a better link. If none has come after as long again,
 *   the slow link is its own, and it follows for another half.
 * TRICKLE-2: once a leader was replaced so, it gives up on none for ten minutes. If all links are
 *   slow, each would else be replaced before its entries have arrived.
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
  #restMs = 0;
  /** Since it last refused a notice. A heartbeat may yet come between that and the successor. */
  #refusedMs = Infinity;

  constructor(options: Options) {
    this.#options = options;
  }

  tick(role: RaftStatus['role']): void {
    const { tickMs } = this.#options;
    if (role === 'leader') this.#meetSuccessor();
    this.#heldMs = role === 'follower' || role === 'candidate' ? this.#heldMs + tickMs : 0;
    this.#restMs -= tickMs;
    this.#refusedMs += tickMs;
  }

  /** False for a notice that the node is not to hear. */
  passes(message: RaftMessage): boolean {
    if (message.kind !== 'heartbeat' || message.term < this.#term) return true;
    if (message.term > this.#term) this.#meetSuccessor();
    if (message.round > 0 || message.term > this.#term) this.#heldMs = 0;
    this.#term = message.term;
    const { leaseMs } = this.#options;
    const isRefused = this.#restMs <= 0 && 2 * (this.#heldMs % leaseMs) >= leaseMs;
    if (isRefused) this.#refusedMs = 0;
    return !isRefused;
  }

  #meetSuccessor(): void {
    if (this.#refusedMs < this.#options.leaseMs) this.#restMs = REST_MS;
  }
}
