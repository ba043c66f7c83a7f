/**
 * Groups of actors, addressed together: plain code over references, on the thread that holds them.
 *
 * GROUP-1: results and failures are in the order of the members (rank), whatever the order of the
 *   replies; so a reduce of the same replies has the same result every time.
 * GROUP-2: of a gather at most `atOnce` asks wait at a time, and it settles when none does.
 * GROUP-3: the tree of a reduction is binomial, and depends on the number of members alone.
 */
import type { ActorRef } from './contract/ref.js';
import { ActorsError, requireOptions } from './errors.js';
import { MAX_PENDING_ASKS } from './limits.js';
import { ActorRefObject } from './ref-object.js';

/** How a group is asked. */
export interface GatherOptions {
  /** Asks that may wait at a time, 1 to 65,536. @default 256 */
  readonly atOnce?: number;
}

/** Defaults of gather and reduce. */
export const gatherDefaults: Readonly<Required<GatherOptions>> = Object.freeze({ atOnce: 256 });

/** A member that a broadcast did not reach. */
export interface BroadcastFailure {
  readonly rank: number;
  readonly error: ActorsError;
}

/** One edge of `treeReduce`. */
export type Merge<P> = (into: ActorRef<P>, from: ActorRef<P>) => Promise<unknown>;

/** Actors in an order; the place of a member is its rank. */
export interface ActorGroup<P> {
  readonly members: readonly ActorRef<P>[];
  /** The members of ranks from `start` to before `end`, as of an array. */
  slice(start: number, end?: number): ActorGroup<P>;
  /**
   * Sends to every member. Answers for those that refused, so that one keeps nobody from it.
   * @throws ActorsError ACTORS_OPTION_INVALID when `send` gives a promise
   */
  broadcast(send: (member: ActorRef<P>, rank: number) => void): readonly BroadcastFailure[];
  /**
   * Asks every member; results are by rank. Rejects with the failure of the lowest rank, when no
   * ask waits any more. @throws ActorsError ACTORS_OPTION_INVALID
   */
  gather<T>(
    ask: (member: ActorRef<P>, rank: number) => Promise<T>,
    options?: GatherOptions,
  ): Promise<readonly T[]>;
  /** Gathers, then combines by rank, from `initial`. */
  reduce<T, R>(
    ask: (member: ActorRef<P>, rank: number) => Promise<T>,
    combine: (sum: R, result: T, rank: number) => R,
    initial: R,
    options?: GatherOptions,
  ): Promise<R>;
  /**
   * Has the members reduce what they hold among themselves, in ⌈log₂ n⌉ rounds, and resolves with
   * the one of rank 0, who then has the result. `merge` asks `from` to pass its part to `into`, and
   * settles when that has it: no part comes to the caller. In round k, from 0, each multiple of
   * 2^(k+1) takes in the rank 2^k above it, so merging need be associative but not commutative.
   * Rejects as `gather` does, after the round of the first failure; what was merged stays so.
   * @throws ActorsError ACTORS_OPTION_INVALID, also without members or with one of them twice;
   *   of references whose actors were not found yet that is known only after the last round
   */
  treeReduce(merge: Merge<P>, options?: GatherOptions): Promise<ActorRef<P>>;
}

/** The members as one; a copy of the list is kept. @throws ActorsError ACTORS_OPTION_INVALID */
export function group<P>(refs: readonly ActorRef<P>[]): ActorGroup<P> {
  if (!areRefs(refs))
    throw new ActorsError('ACTORS_OPTION_INVALID', 'a group needs a list of references to actors');
  const members = Object.freeze([...refs]);
  const gathered: ActorGroup<P>['gather'] = (ask, options) => gather(members, ask, options);
  return Object.freeze({
    members,
    slice: (start: number, end?: number) => group(members.slice(start, end)),
    broadcast: (send: (member: ActorRef<P>, rank: number) => void) => broadcast(members, send),
    gather: gathered,
    reduce: async <T, R>(
      ask: (member: ActorRef<P>, rank: number) => Promise<T>,
      combine: (sum: R, result: T, rank: number) => R,
      initial: R,
      options?: GatherOptions,
    ): Promise<R> => {
      let sum = initial;
      for (const [rank, result] of (await gathered(ask, options)).entries())
        sum = combine(sum, result, rank);
      return sum;
    },
    treeReduce: (merge: Merge<P>, options?: GatherOptions) => treeReduce(members, merge, options),
  });
}

function broadcast<P>(
  members: readonly ActorRef<P>[],
  send: (member: ActorRef<P>, rank: number) => void,
): readonly BroadcastFailure[] {
  const failures: BroadcastFailure[] = [];
  for (const [rank, member] of members.entries()) {
    let result: unknown;
    try {
      result = send(member, rank);
    } catch (error) {
      if (!(error instanceof ActorsError)) throw error;
      failures.push({ rank, error });
    }
    if (!(result instanceof Promise)) continue;
    result.catch(() => undefined);
    const text = 'broadcast waits for nothing; what gives a promise goes with gather';
    throw new ActorsError('ACTORS_OPTION_INVALID', text);
  }
  return failures;
}

async function gather<P, T>(
  members: readonly ActorRef<P>[],
  ask: (member: ActorRef<P>, rank: number) => Promise<T>,
  options: GatherOptions = {},
): Promise<readonly T[]> {
  const { atOnce } = resolveGatherOptions(options);
  const results: PromiseSettledResult<T>[] = [];
  const waiting = members.entries();
  const lane = async (): Promise<void> => {
    for (const [rank, member] of waiting) {
      try {
        results[rank] = { status: 'fulfilled', value: await ask(member, rank) };
      } catch (reason) {
        results[rank] = { status: 'rejected', reason };
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(atOnce, members.length) }, lane));
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}

async function treeReduce<P>(
  members: readonly ActorRef<P>[],
  merge: Merge<P>,
  options: GatherOptions = {},
): Promise<ActorRef<P>> {
  const resolved = resolveGatherOptions(options);
  requireDistinct(members);
  let holders = members;
  while (holders.length > 1) {
    const [takers, givers] = [0, 1].map((parity) => holders.filter((_, n) => n % 2 === parity));
    await gather(givers, (giver, n) => merge(takers[n], giver), resolved);
    holders = takers;
  }
  // A reference to another node has its actor's id only since that was found.
  requireDistinct(members);
  return holders[0];
}

function requireDistinct(members: readonly ActorRef[]): void {
  // All that had ended when they came from another node have the index 0.
  const ids = members.map(({ id }) => id).filter(({ index }) => index !== 0);
  const distinct = new Set(ids.map((id) => `${id.node} ${id.index} ${id.generation}`));
  if (members.length > 0 && distinct.size === ids.length) return;
  const text = 'a reduction along a tree needs members, and each of them once';
  throw new ActorsError('ACTORS_OPTION_INVALID', text);
}

function resolveGatherOptions(options: GatherOptions): Required<GatherOptions> {
  requireOptions('a gather', options);
  const unknown = Object.keys(options).find((name) => !Object.hasOwn(gatherDefaults, name));
  if (unknown !== undefined)
    throw new ActorsError('ACTORS_OPTION_INVALID', `a gather has no option ${unknown}`);
  const { atOnce = gatherDefaults.atOnce } = options;
  if (Number.isInteger(atOnce) && atOnce >= 1 && atOnce <= MAX_PENDING_ASKS) return { atOnce };
  throw new ActorsError(
    'ACTORS_OPTION_INVALID',
    `atOnce is ${atOnce}; it must be an integer from 1 to ${MAX_PENDING_ASKS}`,
  );
}

function areRefs(given: unknown): boolean {
  return Array.isArray(given) && given.values().every((ref) => ref instanceof ActorRefObject);
}
