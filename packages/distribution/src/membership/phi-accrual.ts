/**
 * The phi accrual failure detector (Hayashibara et al., 2004) with the logistic approximation of
 * the normal distribution. It owns the intervals between the heartbeats of one node, and no clock.
 */
import assert from 'node:assert/strict';
import type { FailureDetector } from '../contract.js';
import { refuseUnknownKeys, requireInteger, withDefaults } from '../options.js';

/** How a detector judges silence. */
export interface PhiAccrualOptions {
  /**
   * Phi from which the node counts as silent; 8 is wrong once in 10^8 intervals.
   * @default 8
   */
  readonly threshold?: number;
  /**
   * Intervals that are remembered; the oldest beyond it are dropped.
   * @default 1000
   */
  readonly windowMax?: number;
  /**
   * Least standard deviation, so that very regular heartbeats may still be late.
   * @default 100
   */
  readonly deviationMinMs?: number;
  /**
   * Silence that is expected now and then: collections, migrations, a busy network.
   * @default 3000
   */
  readonly pauseMs?: number;
  /**
   * The interval to expect before there are two heartbeats. Intervals that exceed it by more than
   * `pauseMs` may count as silence, and are then never learnt.
   * @default 1000
   */
  readonly firstIntervalMs?: number;
}

/** `PhiAccrualOptions` with every value set. */
export type ResolvedPhiAccrualOptions = Required<PhiAccrualOptions>;

/** Defaults of `PhiAccrualOptions`: for a local network (CLUSTER-C4). */
export const phiAccrualDefaults: ResolvedPhiAccrualOptions = Object.freeze({
  threshold: 8,
  windowMax: 1_000,
  deviationMinMs: 100,
  pauseMs: 3_000,
  firstIntervalMs: 1_000,
});

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolvePhiAccrualOptions(options: PhiAccrualOptions): ResolvedPhiAccrualOptions {
  refuseUnknownKeys('phi accrual', options, Object.keys(phiAccrualDefaults));
  const resolved = withDefaults(phiAccrualDefaults, options);
  requireInteger('threshold', resolved.threshold, { min: 1, max: 300 });
  requireInteger('windowMax', resolved.windowMax, { min: 2, max: 2 ** 16 });
  requireInteger('deviationMinMs', resolved.deviationMinMs, { min: 1, max: 2 ** 31 });
  requireInteger('pauseMs', resolved.pauseMs, { min: 0, max: 2 ** 31 });
  requireInteger('firstIntervalMs', resolved.firstIntervalMs, { min: 1, max: 2 ** 31 });
  return resolved;
}

/** A detector that learns how regular a node's heartbeats are. */
export interface PhiAccrual extends FailureDetector {
  /**
   * The node was heard. An interval that ended a silence beyond the threshold is not remembered:
   * it says how long the failure took, not how regular the node is.
   */
  heartbeat(nowMs: number): void;
  /**
   * How unlikely the present silence is: 1 in 10^phi. Never below 0; 0 before the first heartbeat;
   * Infinity for a silence whose likelihood is below the smallest double.
   */
  phi(nowMs: number): number;
  /** Whether phi has reached the threshold. */
  silent(nowMs: number): boolean;
}

class Detector implements PhiAccrual {
  readonly #options: ResolvedPhiAccrualOptions;
  readonly #intervalsMs: number[] = [];
  /** Where the next interval goes once the window is full. */
  #oldest = 0;
  #meanMs = 0;
  #deviationMs = 0;
  #lastMs: number | undefined;

  constructor(options: ResolvedPhiAccrualOptions) {
    this.#options = options;
  }

  heartbeat(nowMs: number): void {
    assert(Number.isFinite(nowMs), 'the time is given, in milliseconds');
    const silent = this.silent(nowMs);
    const lastMs = this.#lastMs;
    this.#lastMs = nowMs;
    if (lastMs === undefined) {
      const { firstIntervalMs } = this.#options;
      this.#remember(firstIntervalMs - firstIntervalMs / 4);
      this.#remember(firstIntervalMs + firstIntervalMs / 4);
    } else if (!silent) {
      this.#remember(nowMs - lastMs);
    }
  }

  phi(nowMs: number): number {
    if (this.#lastMs === undefined) return 0;
    const silenceMs = nowMs - this.#lastMs;
    const meanMs = this.#meanMs + this.#options.pauseMs;
    const y = (silenceMs - meanMs) / Math.max(this.#deviationMs, this.#options.deviationMinMs);
    const e = Math.exp(-y * (1.5976 + 0.070566 * y * y));
    if (silenceMs > meanMs) return -Math.log10(e / (1 + e));
    return Math.abs(Math.log10(1 - 1 / (1 + e))); // log10(1) would give −0
  }

  silent(nowMs: number): boolean {
    return this.phi(nowMs) >= this.#options.threshold;
  }

  /** Sums the whole window anew: running sums of squares would drift over months. */
  #remember(intervalMs: number): void {
    const intervals = this.#intervalsMs;
    if (intervals.length < this.#options.windowMax) {
      intervals.push(intervalMs);
    } else {
      intervals[this.#oldest] = intervalMs;
      this.#oldest = (this.#oldest + 1) % intervals.length;
    }
    let sum = 0;
    for (const value of intervals) sum += value;
    this.#meanMs = sum / intervals.length;
    let squares = 0;
    for (const value of intervals) squares += (value - this.#meanMs) ** 2;
    this.#deviationMs = Math.sqrt(squares / intervals.length);
  }
}

/**
 * A detector that has heard nothing yet.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function phiAccrual(options: PhiAccrualOptions = {}): PhiAccrual {
  return new Detector(resolvePhiAccrualOptions(options));
}
