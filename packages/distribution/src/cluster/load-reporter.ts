import type { Clock, Random } from '@ganglion/runtime/contract';
import type { GpuInfo, LoadProbe } from '../contract.js';
import type { SwimTimings } from '../membership/options.js';
import type { LoadBoard } from './load-board.js';
import type { LoadReport } from './messages.js';
import { requireReport } from './messages.js';

export interface LoadReporterParts {
  readonly id: string;
  readonly boot: string;
  readonly gpus: readonly GpuInfo[];
  readonly probe: LoadProbe;
  readonly clock: Clock;
  readonly board: LoadBoard;
  readonly loadMs: number;
  readonly random: Random;
  readonly timings: Pick<SwimTimings, 'gossipFanout'>;
  /** Members that answer. */
  readonly others: () => readonly { readonly address: string }[];
  /** To how many members one report is passed on, as a fact of the membership is. */
  readonly sentMax: () => number;
  readonly spread: (addresses: readonly string[], reports: readonly LoadReport[]) => void;
}

/** Measures this node, puts it on the board, and tells others what the board has. */
export class LoadReporter {
  readonly #parts: LoadReporterParts;
  #nextMs = 0;
  #sequence = 0;

  constructor(parts: LoadReporterParts) {
    this.#parts = parts;
  }

  tick(nowMs: number): void {
    this.#spread(nowMs);
    if (nowMs < this.#nextMs) return;
    this.#nextMs = Infinity;
    const { clock, loadMs } = this.#parts;
    const end = (): void => {
      this.#nextMs = clock.monotonicMs() + loadMs;
    };
    // Without figures there is no report: everybody sees the last one grow old.
    this.#report().then(end, end);
  }

  #spread(nowMs: number): void {
    const { board, random, timings, others: find, sentMax, spread } = this.#parts;
    const others = find();
    const fanout = Math.min(timings.gossipFanout, others.length);
    const reports = fanout === 0 ? [] : board.take(Math.ceil(sentMax() / fanout), nowMs);
    if (reports.length === 0) return;
    const first = random.below(others.length);
    const chosen = others.slice(first).concat(others.slice(0, first));
    spread(chosen.slice(0, fanout).map(({ address }) => address), reports);
  }

  async #report(): Promise<void> {
    const { id, boot, gpus, probe, clock, board } = this.#parts;
    const load = await probe.sample();
    this.#sequence += 1;
    const report = { id, boot, sequence: this.#sequence, ageMs: 0, gpus, load };
    requireReport(report); // or they would close the connection that gossip needs too
    board.put(report, clock.monotonicMs());
  }
}
