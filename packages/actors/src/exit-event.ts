/** The end of one start of an actor, in one word of shared memory. */
import type { ExitReason } from './contract/behaviour.js';
import { Relation } from './layouts.js';
import { reasonNumber, reasonOf } from './phases.js';

const REASON_BITS = 4;
const REASON_MASK = (1 << REASON_BITS) - 1;
const RAN = 1 << REASON_BITS;
const INCARNATION_SHIFT = REASON_BITS + 1;
const { event: FIRST, otherNext, lastEvents } = Relation.offset;
/** The words of a monitor's ring, which lies around the second end of its record. */
const RING = Array.from({ length: Relation.size / 4 }, (_, word) => word)
  .filter((word) => (4 * word >= FIRST && 4 * word < otherNext) || 4 * word >= lastEvents);

/** Exits that a monitor keeps; one more place of its ring is being written. */
export const EXITS_KEPT: number = RING.length - 1;

/** The word of a monitor's record for its exit with this number. */
export function exitWord(number: number): number {
  return RING[(number >>> 0) % RING.length];
}

/** Told of every exit on its worker, before the actor's id changes. */
export type ExitListener = (
  low: number,
  reason: ExitReason,
  text: string,
  isSupervised: boolean,
) => void;

/** What a word says. */
export interface ExitRecord {
  readonly reason: ExitReason;
  readonly incarnation: number;
  /** False of a start that did not complete: the next has the same number. */
  readonly hasRun: boolean;
}

/**
 * @param ran its start had completed
 * @param incarnation starts that had completed
 */
export function exitEvent(reason: ExitReason, ran: boolean, incarnation: number): number {
  const number = ran ? incarnation : incarnation + 1;
  return reasonNumber(reason) | (ran ? RAN : 0) | (number << INCARNATION_SHIFT);
}

/** True if both are of one start that had completed: it has one end, whatever was its reason. */
export function isSameExit(one: number, other: number): boolean {
  return (one & RAN) !== 0 && (one & ~REASON_MASK) === (other & ~REASON_MASK);
}

/** What an event says. */
export function readExit(event: number): ExitRecord {
  const reason = reasonOf(event & REASON_MASK) ?? 'noActor';
  return { reason, incarnation: event >>> INCARNATION_SHIFT, hasRun: (event & RAN) !== 0 };
}
