/** Majorities of a configuration. */
import { DistributionError } from '../errors.js';
import { requireText } from '../options.js';
import type { Configuration, RaftStatus } from './contract.js';
import { ID_LENGTH_MAX } from './options.js';

/** An election that a node stands in. */
export interface Election {
  readonly pre: boolean;
  readonly votes: Map<string, boolean>;
}

/** How an election stands. */
export type Outcome = 'won' | 'lost' | 'open';

/**
 * A voter that is listed twice would count twice, and two of them could each be a majority.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function requireRoles({ voters, learners }: Omit<Configuration, 'outgoing'>): void {
  const listed = new Set<string>();
  for (const id of [...voters, ...learners]) {
    requireText('a member', id, ID_LENGTH_MAX);
    if (listed.has(id)) {
      throw new DistributionError('DISTRIBUTION_OPTION_INVALID',
        `${id} is listed twice among the voters and learners`);
    }
    listed.add(id);
  }
}

/** All who receive the log, each once. */
export function membersOf({ voters, outgoing, learners }: Configuration): readonly string[] {
  return [...new Set([...voters, ...outgoing, ...learners])];
}

export function isMember(of: Configuration, id: string): boolean {
  return isVoter(of, id) || of.learners.includes(id);
}

export function isVoter({ voters, outgoing }: Configuration, id: string): boolean {
  return voters.includes(id) || outgoing.includes(id);
}

/** Of a node that does not lead. @param election that it stands in, if any */
export function roleIn(of: Configuration, id: string, election?: Election): RaftStatus['role'] {
  if (!isVoter(of, id)) return isMember(of, id) ? 'learner' : 'observer';
  return election === undefined ? 'follower' : 'candidate';
}

/** The last index that a majority of every set of voters has reached. */
export function agreedIndex(of: Configuration, reachedBy: (id: string) => number): number {
  const agreed = agreedAmong(of.voters, reachedBy);
  return of.outgoing.length === 0 ? agreed : Math.min(agreed, agreedAmong(of.outgoing, reachedBy));
}

/** Whether all others are a majority of every set of voters. */
export function isMajorityWithout(of: Configuration, absent: readonly string[]): boolean {
  return agreedIndex(of, (id) => (absent.includes(id) ? 0 : 1)) === 1;
}

/** Voters are few: to count them for each index is cheaper than to sort. */
function agreedAmong(voters: readonly string[], reachedBy: (id: string) => number): number {
  const reached = voters.map(reachedBy);
  let agreed = 0;
  for (const index of reached) {
    let count = 0;
    for (const other of reached) if (other >= index) count += 1;
    if (index > agreed && count >= majority(voters)) agreed = index;
  }
  return agreed;
}

/** @param votes by those who have answered */
export function outcomeOf(of: Configuration, votes: ReadonlyMap<string, boolean>): Outcome {
  const outcomes = votersOf(of).map((voters): Outcome => {
    const count = (vote: boolean): number => voters.filter((id) => votes.get(id) === vote).length;
    if (count(true) >= majority(voters)) return 'won';
    return count(false) > voters.length - majority(voters) ? 'lost' : 'open';
  });
  if (outcomes.includes('lost')) return 'lost';
  return outcomes.includes('open') ? 'open' : 'won';
}

function votersOf({ voters, outgoing }: Configuration): readonly (readonly string[])[] {
  return outgoing.length === 0 ? [voters] : [voters, outgoing];
}

function majority(voters: readonly string[]): number {
  return Math.floor(voters.length / 2) + 1;
}
