/**
 * Finds out whether a view has missed the end of a claim, behind which others would wait for ever.
 * etcd 3.4.23 does not tell a watch that lags of the deletions at the revision of a compaction.
 *
 * CENSUS-1: a claim that has ended never comes back. So a view has missed an end if it has more
 *   claims up to some epoch than etcd has counted, and has heard all that there was by then.
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { Caller } from './gateway.js';
import { claimKey, keyOf } from './group-keys.js';
import type { GroupView } from './group-view.js';

export interface CensusOptions {
  readonly prefix: string;
  readonly gateway: Caller;
  readonly view: GroupView;
  readonly clock: Clock;
  /** From count to count, at least. */
  readonly pauseMs: number;
}

/** etcd had so many claims up to that epoch, at that revision. */
interface Count {
  readonly claims: number;
  readonly epoch: number;
  readonly revision: number;
}

/** See the file's header. */
export class Census {
  readonly #options: CensusOptions;
  #count: Count | undefined;
  #nextMs: number;

  constructor(options: CensusOptions) {
    this.#options = options;
    this.#nextMs = options.clock.monotonicMs() + options.pauseMs;
  }

  /**
   * True once for each count that shows it. Asks for the next, if it is time.
   * @param isSilent the watch has brought nothing for long
   */
  hasMissed(isSilent: boolean): boolean {
    const { view, clock } = this.#options;
    const count = this.#count;
    if (count === undefined && clock.monotonicMs() >= this.#nextMs) void this.#ask();
    if (count === undefined || (view.revision < count.revision && !isSilent)) return false;
    this.#count = undefined;
    return view.claimsThrough(count.epoch) > count.claims;
  }

  async #ask(): Promise<void> {
    type Counted = { readonly header: { readonly revision: string }; readonly count?: string };
    const { prefix, gateway, view, clock, pauseMs } = this.#options;
    const epoch = view.group.claims;
    if (epoch === 0) return;
    const [key, range_end] = [0, epoch + 1].map((each) => keyOf(prefix, claimKey(each)));
    this.#nextMs = Infinity;
    const range = { key, range_end, count_only: true };
    const answer = await gateway.call<Counted>('/v3/kv/range', range);
    this.#nextMs = clock.monotonicMs() + pauseMs;
    if (answer.kind !== 'done') return;
    const { header, count = 0 } = answer.body;
    this.#count = { claims: Number(count), epoch, revision: Number(header.revision) };
  }
}
