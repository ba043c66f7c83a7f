import type { MemberChange } from '../contract.js';
import { membersOf } from './configuration.js';
import type { Configuration } from './contract.js';

/** Voters of the largest group; more make it slower and hardly safer (CLUSTER-C2). */
export const VOTERS_MAX = 7;

/** How many of a group's members vote: all but one of an even number, at most 7. */
export function voterCount(members: number): number {
  const count = Math.min(members, VOTERS_MAX);
  return count - (count % 2 === 0 ? 1 : 0);
}

/**
 * Who votes after a change of members, or without one: as many as there are, at most 7, and an odd
 * number; fewer if most of them would not be alive, for those could decide nothing ever again.
 * Voters stay voters; learners follow in the order in which they came. The leader comes first and
 * who is not alive last: a group of two ends with the only one that votes.
 */
export function configurationAfter(
  now: Configuration,
  change: MemberChange | undefined,
  leader: string,
  isAlive: (id: string) => boolean,
): Configuration {
  const all = new Set(membersOf(now));
  if (change !== undefined && 'add' in change) all.add(change.add);
  else if (change !== undefined) all.delete(change.remove);
  const rank = (id: string): number => (id === leader ? 0 : isAlive(id) ? 1 : 2);
  const members = [...all].toSorted((a, b) => rank(a) - rank(b));
  const alive = members.filter((id) => rank(id) < 2).length;
  const odd = Math.max(0, Math.min(voterCount(members.length), 2 * alive - 1));
  return { voters: members.slice(0, odd), outgoing: [], learners: members.slice(odd) };
}

/** Whether a configuration is what the change asks for, and nothing is under way. */
export function satisfies(now: Configuration, change: MemberChange): boolean {
  const members = membersOf(now);
  const isDone = 'add' in change ? members.includes(change.add) : !members.includes(change.remove);
  return isDone && now.outgoing.length === 0;
}
