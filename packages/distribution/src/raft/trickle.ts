/**
 * How long a voter keeps a leader of which it gets only notices (NOTICE-1).
 *
 * TRICKLE-1: it gives up on one whose heartbeats have been held up for half a lease: renewals wait
 *   as they do, and another leader may have a better link.
 * TRICKLE-2: it does not do so again for ten minutes. If all links are slow, each leader would else
 *   be replaced before its entries have arrived.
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
  #hasGivenUp = false;

  constructor(options: Options) {
    this.#options = options;
  }

  tick(role: RaftStatus['role']): void {
    const { tickMs } = this.#options;
    this.#heldMs = role === 'follower' || role === 'candidate' ? this.#heldMs + tickMs : 0;
    this.#restMs -= tickMs;
  }

  /** False for a notice that the node is not to hear. */
  passes(message: RaftMessage): boolean {
    if (message.kind !== 'heartbeat' || message.term < this.#term) return true;
    if (message.round > 0 || message.term > this.#term) {
      this.#term = message.term;
      this.#heldMs = 0;
      this.#hasGivenUp = false;
    } else if (2 * this.#heldMs >= this.#options.leaseMs && this.#restMs <= 0) {
      this.#restMs = REST_MS;
      this.#hasGivenUp = true;
    }
    return !this.#hasGivenUp;
  }
}
