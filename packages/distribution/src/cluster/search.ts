/**
 * When a node compares its view with those of others out of turn, and where it looks for them.
 *
 * SEARCH-1 (CLUSTER-C3): gossip reaches a node only most likely. Where the log names a member that
 *   gossip has not, the node asks for it and does not wait for the next exchange of views.
 */
import { exchangeIntervalMs } from '../membership/scales.js';
import type { ClusterNodeParts } from './node-parts.js';

/** See the file's header. */
export class Search {
  readonly #parts: ClusterNodeParts;
  #seeds: readonly string[] = [];
  /** When it last knew every member, or asked. */
  #contentMs = 0;

  constructor(parts: ClusterNodeParts) {
    this.#parts = parts;
  }

  /** The seeds for the membership to ask now, if it is time: once for each list of them. */
  due(nowMs: number, hasMetAll: boolean): readonly string[] | undefined {
    const { swim, consensus, seedList, options } = this.#parts;
    if (hasMetAll) this.#contentMs = nowMs;
    // Longer in a larger cluster, where gossip takes more rounds and views cost more.
    const patienceMs = exchangeIntervalMs(options.timings.probeIntervalMs, swim.activeCount);
    // Without a leader, those whom it knows may have moved, or be a part that has met by itself.
    const isLost = swim.activeCount === 1 || consensus.status().leader === undefined;
    if (isLost || nowMs >= this.#contentMs + patienceMs) void seedList.refresh();
    if (this.#seeds === seedList.addresses) return undefined;
    this.#contentMs = nowMs;
    this.#seeds = seedList.addresses;
    return this.#seeds;
  }
}
