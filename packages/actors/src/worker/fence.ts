/**
 * Whether a worker may run what only one node of the cluster may (CLUSTER-C6).
 *
 * FENCE-1: an actor with an epoch runs nothing after the time until which its node's leases are
 *   held for certain, also when the process stood still: neither an init nor a message nor news. A
 *   turn that it is in goes on.
 * FENCE-2: that time moves on only after all whose lease is lost have their kill signals. So who
 *   sees the new time sees the signal too, and one that runs on among others does not.
 */
import { ActorBlock, SystemBlock } from '../layouts.js';
import { Signal } from '../phases.js';
import type { ActorThread } from '../thread.js';

/** The text of an exit for that reason. */
export const LEASE_LOST = 'its lease is not held for certain any more';

function isPastFence({ words, memory, clock }: ActorThread): boolean {
  const { system } = memory.region.plan.sections;
  const fenceMs = Atomics.load(words, system.word + SystemBlock.word.fenceMs);
  return ((fenceMs - Math.floor(clock.monotonicMs())) | 0) <= 0;
}

/** True if the lease that an actor runs under may have ended (FENCE-1, FENCE-2). */
export function isFenced(thread: ActorThread, block: number): boolean {
  return isPastFence(thread) ||
    (Atomics.load(thread.words, block + ActorBlock.word.signals) & Signal.killed) !== 0;
}

/** Why an actor is killed, as far as its worker knows: a signal carries no text. */
export function killText(thread: ActorThread, block: number): string {
  const hasEpoch = thread.words[block + ActorBlock.plain.epoch] !== 0;
  return hasEpoch && isPastFence(thread) ? LEASE_LOST : '';
}
