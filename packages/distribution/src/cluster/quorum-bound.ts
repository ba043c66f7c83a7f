/**
 * A consensus whose calls fail when there is no leader, instead of waiting for one.
 *
 * QUORUM-BOUND-1: an observer knows of the leader through others, and a follower may hear one that
 *   does not hear it. While calls wait they try by a read whether they reach it.
 */
import type { Clock, Timer, Timers } from '@ganglion/runtime/contract';
import type { Consensus, Lease, MemberChange } from '../contract.js';
import { DistributionError } from '../errors.js';
import { ConsensusFacade } from './consensus-facade.js';

export interface QuorumBoundOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Calls that wait when there has been no leader for so long are rejected. */
  readonly quorumMs: number;
}

/** Looks for a leader so often in that time, while calls wait. */
const LOOKS = 8;

class QuorumBound extends ConsensusFacade {
  readonly #inner: Consensus;
  readonly #options: QuorumBoundOptions;
  #timer: Timer | undefined;
  #ledMs = 0;
  /** When the last such read began, or calls began to wait. */
  #triedMs = 0;
  #isTrying = false;

  constructor(consensus: Consensus, options: QuorumBoundOptions) {
    super(consensus);
    this.#inner = consensus;
    this.#options = options;
  }

  override async propose(command: Uint8Array): Promise<number> {
    return this.#watch(super.propose(command));
  }

  override async read(): Promise<void> {
    return this.#watch(super.read());
  }

  override async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    const lease = this.passed(await this.#watch(super.lease(name, signal)));
    return { ...lease, release: () => this.#watch(lease.release()) };
  }

  override async changeMembers(change: MemberChange): Promise<void> {
    return this.#watch(super.changeMembers(change));
  }

  override async stop(): Promise<void> {
    this.#timer?.cancel();
    await super.stop();
  }

  async #watch<T>(call: Promise<T>): Promise<T> {
    if (this.#timer === undefined) {
      this.#ledMs = this.#options.clock.monotonicMs();
      this.#triedMs = this.#ledMs;
      this.#look();
    }
    const result = await call;
    // The read may wait behind many calls of this node: their answers are as good.
    if (this.#isTrying) this.#triedMs = this.#options.clock.monotonicMs();
    return result;
  }

  #look(): void {
    const { clock, timers, quorumMs } = this.#options;
    this.#timer = undefined;
    const nowMs = clock.monotonicMs();
    const { leader, role } = this.status();
    if (leader !== undefined) this.#ledMs = nowMs;
    if (nowMs - this.#ledMs >= quorumMs) {
      const who = this.name === 'raft' ? 'a majority of the voters' : this.name;
      this.endCalls(new DistributionError('DISTRIBUTION_NO_QUORUM',
        `there has been no leader for ${quorumMs} ms: ${who} is out of reach; ` +
        'whether the call takes effect later is unknown'));
    } else if (role !== 'leader' && this.pending > 0) this.#try(nowMs);
    if (this.pending > 0) this.#timer = timers.after(quorumMs / LOOKS, () => this.#look());
  }

  #try(nowMs: number): void {
    const { quorumMs } = this.#options;
    const sinceMs = nowMs - this.#triedMs;
    if (this.#isTrying && sinceMs >= quorumMs) {
      this.endCalls(new DistributionError('DISTRIBUTION_NO_QUORUM',
        `no leader has answered this node for ${quorumMs} ms; ` +
        'whether the call takes effect later is unknown'));
    } else if (!this.#isTrying && sinceMs >= quorumMs / 2) {
      this.#isTrying = true;
      this.#triedMs = nowMs;
      const end = (): void => void (this.#isTrying = false);
      this.#inner.read().then(end, end);
    }
  }
}

/** The same consensus, whose calls reject with DISTRIBUTION_NO_QUORUM when it has no leader. */
export function boundByQuorum(consensus: Consensus, options: QuorumBoundOptions): Consensus {
  return new QuorumBound(consensus, options);
}
