/** The actor system of a process on a simulated machine, in the place that its node gives it. */
import type { SimulatedMember } from '@ganglion/distribution/testing';
import type { Random, Timers } from '@ganglion/runtime/contract';
import type { AnyBehaviour } from '../../contract/behaviour.js';
import type { ClusterSeat } from '../../contract/cluster.js';
import { seatIn } from '../../remote/seat.js';
import type { SteppedOptions } from '../stepped.js';
import { wokenSystem } from './woken-system.js';
import type { WokenSystem } from './woken-system.js';

/** Breaks what systems stand on, for tests that see the checks fail. */
export interface Breakage {
  readonly seat?: (seat: ClusterSeat) => ClusterSeat;
  readonly timers?: (timers: Timers) => Timers;
}

const ROOT = new URL('.', import.meta.url).href;
const SIZES = {
  workers: 2, maxActors: 500, slots: 2_048, heapMiB: 4, relations: 512, timers: 64, names: 16,
};
export const STALL_MS_MAX = 15_000;
/** An ask's five seconds on the slowest clock, and the way to its end. */
export const ASK_MS_MAX = 5_500;

/** With the randomness that its program goes on with. */
export async function memberSystem(
  { parts, cluster }: SimulatedMember,
  behaviours: readonly AnyBehaviour[],
  { seat: breakSeat, timers: breakTimers }: Breakage,
  sizes: Partial<SteppedOptions> = {},
): Promise<{ readonly woken: WokenSystem; readonly random: Random }> {
  const random = parts.random.fork('actors');
  const own = { ...parts, random, timers: breakTimers?.(parts.timers) ?? parts.timers };
  const seat = await seatIn(cluster, {
    ...own, timers: parts.timers, data: undefined, emit: () => undefined,
  });
  const place = { seat: breakSeat?.(seat) ?? seat, root: ROOT };
  const woken = wokenSystem(own, { ...SIZES, ...sizes, behaviours, place, seed: random.u32() });
  return { woken, random };
}

export function anyOf<T>(from: readonly T[], random: Random): T {
  return from[random.below(from.length)] as T; // there are some
}
