import type { Random } from '@ganglion/runtime/contract';

import type { FailureDetector } from '../contract.js';
import { DistributionError } from '../errors.js';
import {
  refuseUnknownKeys, requireGiven, requireInteger, requireText, withDefaults,
} from '../options.js';
import { INCARNATIONS_PER_START, INCARNATION_MAX } from './messages.js';
import { phiAccrual, phiAccrualDefaults, resolvePhiAccrualOptions } from './phi-accrual.js';
import type { PhiAccrualOptions, ResolvedPhiAccrualOptions } from './phi-accrual.js';

/** Times and counts that follow from the network between the nodes. */
export interface SwimTimings {
  /** One random member is probed in each. */
  readonly probeIntervalMs: number;
  /** Wait for a direct ack before others are asked to probe; shorter than the interval. */
  readonly probeTimeoutMs: number;
  /** Members that are asked to probe one that did not answer. */
  readonly indirectProbes: number;
  /** Gossip rounds; a round without news sends nothing. */
  readonly gossipIntervalMs: number;
  /** Members that hear the news of one round. */
  readonly gossipFanout: number;
  /**
   * A fact is sent so many times log10 of the cluster's size. That is against chance as well as
   * loss: where each node tells k others at random, about e^-k of them hear nothing.
   */
  readonly retransmitFactor: number;
  /** The least time-out of a suspicion in probe intervals times log10 of the size. */
  readonly suspicionFactor: number;
  /** The time-out of a suspicion that nobody confirms, in least ones. */
  readonly suspicionMaxFactor: number;
  /** Exchanges of whole views, in a cluster of at most 32. */
  readonly exchangeIntervalMs: number;
  /** Heartbeats of the watched members (CLUSTER-C4). */
  readonly heartbeatIntervalMs: number;
  /** Its `firstIntervalMs` is raised to `heartbeatIntervalMs`. */
  readonly phi: PhiAccrualOptions;
  /**
   * Makes a detector for each member that is watched, and a new one after each silence. One is made
   * on trial, and refused if it takes the time between two heartbeats for a silence.
   * @default `phiAccrual(phi)`
   */
  readonly detector?: () => FailureDetector;
}

/** Limits of what a node keeps and sends. */
export interface SwimLimits {
  /**
   * Known members, those that left or were removed included. Beyond it the one that went first is
   * forgotten; if none went, the new one is not taken in and counted in `refusedCount`.
   * @default 16384
   */
  readonly membersMax?: number;
  /**
   * Members whose news is passed on at once; beyond it the news sent most often is dropped.
   * @default 1024
   */
  readonly newsMax?: number;
  /**
   * Facts in one message other than a page of a view.
   * @default 16
   */
  readonly updatesMax?: number;
  /**
   * Facts in one page of a view.
   * @default 1024
   */
  readonly pageMax?: number;
  /**
   * Probes on behalf of others at once; beyond it a request is not answered.
   * @default 256
   */
  readonly relaysMax?: number;
  /**
   * How long members that left or were removed are remembered, so that old news does not bring them
   * back.
   * @default 3600000
   */
  readonly goneMs?: number;
}

/** How a node takes part. Without timings it takes those of `swimPresets.lan`. */
export interface SwimOptions extends Partial<SwimTimings>, SwimLimits {
  /** 1 to 128 characters, unlike every other node's; a node that lost its disk needs a new one. */
  readonly id: string;
  /** Where the others reach it; 1 to 256 characters. */
  readonly address: string;
  /**
   * How often the node has started with this id, from 1 on; on disk before the node sends anything
   * (CLUSTER-C3).
   */
  readonly start: number;
  readonly random: Random;
}

/** `SwimOptions` with every value set. */
export type ResolvedSwimOptions =
  Required<Omit<SwimOptions, 'phi'>> & { readonly phi: ResolvedPhiAccrualOptions };

const lan: SwimTimings = Object.freeze({
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500, // hundreds of round trips: late answers come from busy nodes
  indirectProbes: 3,
  gossipIntervalMs: 200,
  gossipFanout: 3,
  retransmitFactor: 4,
  suspicionFactor: 4,
  suspicionMaxFactor: 6,
  exchangeIntervalMs: 30_000,
  heartbeatIntervalMs: 1_000,
  phi: phiAccrualDefaults,
});

/** Timings by the network between the nodes. */
export const swimPresets: {
  /** One data centre: round trips of about a millisecond. */
  readonly lan: SwimTimings;
  /** Several regions: round trips up to half a second, and losses that come in bursts. */
  readonly wan: SwimTimings;
  /** One machine: nothing is lost, only processes pause. */
  readonly local: SwimTimings;
} = Object.freeze({
  lan,
  wan: Object.freeze({
    ...lan,
    probeIntervalMs: 5_000, // room for an indirect probe over four slow hops
    probeTimeoutMs: 3_000,
    gossipIntervalMs: 500,
    gossipFanout: 4, // makes up for the longer rounds
    suspicionFactor: 6, // more confirmations, because whole regions lose sight of each other
    exchangeIntervalMs: 60_000, // views are the largest messages, and links cost more
    heartbeatIntervalMs: 2_000,
    phi: Object.freeze({
      ...phiAccrualDefaults,
      threshold: 12, // intervals over long links have more outliers than a normal distribution
      deviationMinMs: 200,
      pauseMs: 10_000, // a route that is replaced is silent for seconds
      firstIntervalMs: 2_000,
    }),
  }),
  local: Object.freeze({
    ...lan,
    probeTimeoutMs: 200,
    indirectProbes: 1, // another path is the same loopback
    gossipIntervalMs: 100,
    suspicionFactor: 3,
    exchangeIntervalMs: 15_000,
  }),
});

const limits: Required<SwimLimits> = Object.freeze({
  membersMax: 16_384,
  newsMax: 1_024,
  updatesMax: 16,
  pageMax: 1_024,
  relaysMax: 256,
  goneMs: 3_600_000,
});

const KEYS = Object.freeze([
  'id', 'address', 'start', 'random', 'detector', ...Object.keys(lan), ...Object.keys(limits),
]);
const DURATIONS = Object.freeze([
  'gossipIntervalMs', 'exchangeIntervalMs', 'heartbeatIntervalMs', 'goneMs',
] as const);
const FACTORS = Object.freeze([
  'gossipFanout', 'retransmitFactor', 'suspicionFactor', 'suspicionMaxFactor',
] as const);
const COUNTS = Object.freeze([
  'membersMax', 'newsMax', 'updatesMax', 'pageMax', 'relaysMax',
] as const);
const DURATION = Object.freeze({ min: 1, max: 2 ** 31 });
const FACTOR = Object.freeze({ min: 1, max: 64 });
const COUNT = Object.freeze({ min: 1, max: 2 ** 20 });

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function resolveSwimOptions(options: SwimOptions): ResolvedSwimOptions {
  refuseUnknownKeys('swim', options, KEYS);
  requireGiven('swim', options, ['random']);
  const resolved = withDefaults({ ...lan, ...limits }, options);
  requireText('id', resolved.id, 128);
  requireText('address', resolved.address, 256);
  const startMax = Math.floor(INCARNATION_MAX / INCARNATIONS_PER_START);
  requireInteger('start', resolved.start, { min: 1, max: startMax });
  requireInteger('probeIntervalMs', resolved.probeIntervalMs, { min: 2, max: DURATION.max });
  const timeoutMax = resolved.probeIntervalMs - 1;
  requireInteger('probeTimeoutMs', resolved.probeTimeoutMs, { min: 1, max: timeoutMax });
  requireInteger('indirectProbes', resolved.indirectProbes, { min: 0, max: FACTOR.max });
  for (const name of DURATIONS) requireInteger(name, resolved[name], DURATION);
  for (const name of FACTORS) requireInteger(name, resolved[name], FACTOR);
  for (const name of COUNTS) requireInteger(name, resolved[name], COUNT);
  const given = resolvePhiAccrualOptions(resolved.phi);
  const firstIntervalMs = Math.max(given.firstIntervalMs, resolved.heartbeatIntervalMs);
  const phi = { ...given, firstIntervalMs };
  const { detector = () => phiAccrual(phi) } = resolved;
  requirePatience(detector(), resolved.heartbeatIntervalMs);
  return { ...resolved, phi, detector };
}

/** Without it, members that are well would be suspected after each of their heartbeats. */
function requirePatience(detector: FailureDetector, intervalMs: number): void {
  detector.heartbeat(0);
  if (!detector.silent(intervalMs)) return;
  throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
    `heartbeatIntervalMs is ${intervalMs}, which the detector takes for a silence`);
}
