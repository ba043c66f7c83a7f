/**
 * What all members of a group compute from its log: who has issued what, the leases, and how many
 * commands there were. It knows no time and no chance.
 *
 * GROUP-1: a command of a session takes effect once, however often it is in the log. So whoever
 *   does not know whether one was committed sends it again.
 * GROUP-2: a node has one session at a time. Once that is over, by a later boot or because it was
 *   not renewed, nothing of it takes effect any more, and its leases pass on.
 * GROUP-3 (CLUSTER-C6): a lease has one holder, the first that waits; each holder has a higher
 *   epoch than any before it, of any name.
 * GROUP-4: it reads no option of a member, which might not be that of another: a claim brings those
 *   that it is made with.
 */
import type { Packed } from '../packed.js';

/** One start of a node. */
export interface Session {
  readonly node: string;
  readonly boot: number;
}

/** What a session asks of a lease. */
interface Terms {
  readonly name: string;
  /** For how long after each word the session will be certain of its leases. */
  readonly leaseMs: number;
  /** It is refused if so many wait already. */
  readonly waitersMax: number;
}

/** A session that has leases or waits for some. */
export interface Claimant extends Session {
  readonly renewals: number;
  readonly leaseMs: number;
}

/** What a session issues; its tickets count from 1. */
export type GroupCommand = Session & { readonly ticket: number } & (
  /** Commands of the group's users, which take effect together, in order. */
  | { readonly kind: 'commands'; readonly data: Packed }
  | ({ readonly kind: 'acquire' } & Terms)
  | { readonly kind: 'release'; readonly name: string; readonly epoch: number }
  | { readonly kind: 'renew' }
  /** It gives up all claims but the leases of these epochs: also one that it has yet to hear of. */
  | { readonly kind: 'withdraw'; readonly kept: readonly number[] }
  /** It gives up the claim of this ticket: also if that has got its lease, or is yet to come. */
  | { readonly kind: 'cancel'; readonly name: string; readonly claim: number }
);

/** The leader ends a session that was not renewed since it had been so often. */
export type Expiry = Session & { readonly kind: 'expire'; readonly renewals: number };

/** What an entry has brought about. */
export type Effect = Session & (
  | { readonly kind: 'done'; readonly ticket: number }
  /** A lease is held by whoever asked for it with this ticket. */
  | { readonly kind: 'held'; readonly ticket: number; readonly epoch: number }
  /** Too many wait for leases. */
  | { readonly kind: 'refused'; readonly ticket: number }
  /** It has taken effect, and a snapshot does not say at which index. */
  | { readonly kind: 'missed'; readonly ticket: number }
  | { readonly kind: 'over' }
);

interface SessionState<Tickets = Set<number>> {
  readonly boot: number;
  /** All tickets up to `floor`, and those of `beyond`, have taken effect. */
  floor: number;
  readonly beyond: Tickets;
  renewals: number;
  /** As its claims say; 0 before the first. */
  leaseMs: number;
  isOver: boolean;
}

interface Claim extends Session {
  readonly ticket: number;
}

/** The holder, with its epoch, and those who wait. */
interface LeaseState {
  readonly epoch: number;
  readonly claims: readonly Claim[];
}

/** What a snapshot keeps of the state: plain data. */
export interface SavedGroupState {
  readonly sessions: readonly (readonly [string, SessionState<readonly number[]>])[];
  readonly leases: readonly (readonly [string, LeaseState])[];
  readonly epoch: number;
}

/** See the file's header. */
export class GroupState {
  #sessions = new Map<string, SessionState>();
  #leases = new Map<string, LeaseState>();
  /** By node. A leader asks at every tick who has any, and leases may be many. */
  readonly #claimCounts = new Map<string, number>();
  #epoch = 0;

  save(): SavedGroupState {
    const sessions = [...this.#sessions]
      .map(([node, state]) => [node, { ...state, beyond: [...state.beyond] }] as const);
    return { sessions, leases: [...this.#leases], epoch: this.#epoch };
  }

  restore({ sessions, leases, epoch }: SavedGroupState): void {
    this.#sessions = new Map(
      sessions.map(([node, state]) => [node, { ...state, beyond: new Set(state.beyond) }]));
    this.#leases = new Map(leases);
    this.#claimCounts.clear();
    for (const [, { claims }] of leases) this.#count(claims, 1);
    this.#epoch = epoch;
  }

  claimants(): readonly Claimant[] {
    const claimants = [];
    for (const [node, { boot, renewals, leaseMs }] of this.#sessions) {
      if (this.#claimCounts.has(node)) claimants.push({ node, boot, renewals, leaseMs });
    }
    return claimants;
  }

  /** Whether a node has leases, or waits for some, in a session that is no later than this. */
  hasClaims(node: string, bootMax: number): boolean {
    const boot = this.#sessions.get(node)?.boot ?? Infinity;
    return boot <= bootMax && this.#claimCounts.has(node);
  }

  /** Applies a command, or says that it has no effect. */
  apply(command: GroupCommand): readonly Effect[] {
    const { node, boot, ticket } = command;
    const ended = this.#enter(command);
    const session = this.#sessions.get(node);
    if (session?.boot !== boot || session.isOver || isDone(session, ticket)) return ended;
    take(session, ticket);
    session.renewals += 1;
    const done: Effect = { kind: 'done', node, boot, ticket };
    if (ended.length === 0 && command.kind === 'commands') return [done];
    if (command.kind === 'acquire') return [...ended, done, ...this.#acquire(command, session)];
    if (command.kind === 'cancel') return [...ended, done, ...this.#cancel(command, session)];
    if (command.kind === 'withdraw') return [...ended, done, ...this.#withdraw(command)];
    return [...ended, done, ...(command.kind === 'release' ? this.#release(command) : [])];
  }

  /** What has become of a session's commands, for a member that took this state over. */
  recall(
    { node, boot }: Session,
    issued: readonly Pick<GroupCommand, 'kind' | 'ticket'>[],
  ): readonly Effect[] {
    const session = this.#sessions.get(node);
    if (session?.boot !== boot) return [];
    const outcomes = this.#outcomesOf(node);
    const effects = issued.filter(({ ticket }) => isDone(session, ticket))
      .flatMap(({ kind, ticket }): readonly Effect[] => {
        const own = { node, boot, ticket };
        if (kind === 'commands') return [{ kind: 'missed', ...own }];
        const isClaimed = kind === 'acquire' && !session.isOver;
        const outcome = outcomes.get(ticket) ?? [{ kind: 'refused', ...own }];
        return [{ kind: 'done', ...own }, ...(isClaimed ? outcome : [])];
      });
    return session.isOver ? [...effects, { kind: 'over', node, boot }] : effects;
  }

  /** Of the claims that a node has, by ticket: nothing for one that waits. */
  #outcomesOf(node: string): ReadonlyMap<number, readonly Effect[]> {
    const outcomes = new Map<number, readonly Effect[]>();
    for (const { epoch, claims } of this.#leases.values()) for (const claim of claims) {
      if (claim.node !== node) continue;
      outcomes.set(claim.ticket, claim === claims[0] ? [{ kind: 'held', ...claim, epoch }] : []);
    }
    return outcomes;
  }

  expire({ node, boot, renewals }: Expiry): readonly Effect[] {
    const session = this.#sessions.get(node);
    if (session?.boot !== boot || session.renewals !== renewals || session.isOver) return [];
    return this.#end(node, session);
  }

  #enter({ node, boot }: Session): readonly Effect[] {
    const known = this.#sessions.get(node);
    if (known !== undefined && known.boot >= boot) return [];
    const ended = known === undefined ? [] : this.#end(node, known);
    this.#sessions.set(node,
      { boot, floor: 0, beyond: new Set(), renewals: 0, leaseMs: 0, isOver: false });
    return ended;
  }

  #end(node: string, session: SessionState): readonly Effect[] {
    if (session.isOver) return [];
    session.isOver = true;
    const passedOn = [...this.#leases.keys()].flatMap((name) =>
      this.#keep(name, (claim) => claim.node !== node));
    return [{ kind: 'over', node, boot: session.boot }, ...passedOn];
  }

  #acquire(claim: Claim & Terms, session: SessionState): readonly Effect[] {
    const { node, boot, ticket, name, leaseMs, waitersMax } = claim;
    session.leaseMs = leaseMs;
    const { epoch, claims } = this.#leases.get(name) ?? { epoch: 0, claims: [] };
    if (claims.length > waitersMax) return [{ kind: 'refused', node, boot, ticket }];
    return this.#claim(name, epoch, [...claims, { node, boot, ticket }], claims[0]);
  }

  #release({ node, name, epoch }: Session & { name: string; epoch: number }): readonly Effect[] {
    const lease = this.#leases.get(name);
    const [holder, ...waiting] = lease?.claims ?? [];
    if (lease?.epoch !== epoch || holder?.node !== node) return [];
    return this.#claim(name, epoch, waiting, holder);
  }

  #cancel(command: GroupCommand & { kind: 'cancel' }, session: SessionState): readonly Effect[] {
    const { node, name, claim } = command;
    if (!isDone(session, claim)) take(session, claim);
    return this.#keep(name, (other) => other.node !== node || other.ticket !== claim);
  }

  #withdraw({ node, kept }: Session & { readonly kept: readonly number[] }): readonly Effect[] {
    const epochs = new Set(kept);
    return [...this.#leases].flatMap(([name, { epoch, claims: [holder] }]) =>
      this.#keep(name, (claim) => claim.node !== node || (claim === holder && epochs.has(epoch))));
  }

  #keep(name: string, isKept: (claim: Claim) => boolean): readonly Effect[] {
    const { epoch, claims } = this.#leases.get(name) ?? { epoch: 0, claims: [] };
    return this.#claim(name, epoch, claims.filter(isKept), claims[0]);
  }

  /** The claims on a lease from now on. If the first is another than before, it holds it now. */
  #claim(
    name: string,
    epoch: number,
    claims: readonly Claim[],
    before: Claim | undefined,
  ): readonly Effect[] {
    const [holder] = claims;
    const isSame = holder === before;
    this.#count(claims, 1);
    this.#count(this.#leases.get(name)?.claims ?? [], -1);
    if (holder === undefined) this.#leases.delete(name);
    else this.#leases.set(name, { epoch: isSame ? epoch : (this.#epoch += 1), claims });
    if (holder === undefined || isSame) return [];
    return [{ kind: 'held', ...holder, epoch: this.#epoch }];
  }

  #count(claims: readonly Claim[], step: 1 | -1): void {
    for (const { node } of claims) {
      const count = (this.#claimCounts.get(node) ?? 0) + step;
      if (count === 0) this.#claimCounts.delete(node);
      else this.#claimCounts.set(node, count);
    }
  }
}

function isDone({ floor, beyond }: SessionState, ticket: number): boolean {
  return ticket <= floor || beyond.has(ticket);
}

function take(session: SessionState, ticket: number): void {
  if (ticket === session.floor + 1) session.floor = ticket;
  else session.beyond.add(ticket);
  while (session.beyond.delete(session.floor + 1)) session.floor += 1;
}
