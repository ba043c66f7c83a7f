/**
 * What one member has asked of its group and is not done yet. Each is passed to the leader until it
 * has taken effect, which it does once (GROUP-1).
 *
 * SUBMISSIONS-1: a large backlog goes to the same leader again only if some of it was lost, for the
 *   copies would make a slow group slower. It was, if a renewal sent after it is done first.
 * SUBMISSIONS-2: a claim whose message was lost is overtaken in the group's line. Its caller is not
 *   by those of this member: a lease goes to the one that has waited longest for the name.
 */
import type { Waiter } from '../abortable.js';
import { ByteWriter, decode, encode } from '../binary.js';
import { DistributionError } from '../errors.js';
import { requireCommand, requireLeaseName } from '../options.js';
import { commandForm } from './forms.js';
import type { GroupCommand, Session } from './group-state.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { SendWindow } from './send-window.js';

/** Omits the session's fields of each kind. */
type ContentOf<Command> = Command extends unknown ? Omit<Command, 'ticket' | keyof Session> : never;

export type Content = ContentOf<GroupCommand>;

/** Who waits for what it has asked for. */
type Caller = Waiter<number>;

interface Submission {
  readonly kind: GroupCommand['kind'];
  /** The lease that it claims. */
  readonly name: string | undefined;
  /** As it will be in the log. */
  readonly command: Uint8Array;
  /** When it was asked for. */
  readonly sinceMs: number;
  /** Of commands one for each, in their order. */
  callers: readonly Caller[];
  /** It has taken effect; who asks for a lease may still wait. */
  isDone: boolean;
}

/** Commands that will be submitted as one. */
interface Batch {
  readonly callers: Caller[];
  readonly sinceMs: number;
}

type Options = Pick<
  ResolvedRaftOptions,
  'clock' | 'tickMs' | 'leaseMs' | 'commandBytesMax' | 'pendingMax' | 'leaseWaitersMax'
>;

/** Signs what is asked for between two sessions, until the later has begun. */
const NOBODY: Session = { node: '', boot: 0 };

/** Until everything is passed to the same leader again: a connection may have broken. */
const PATIENCE_TICKS = 40;
/** It is shorter where a lease does not last that so many times: renewals may be lost too. */
const LEASE_PATIENCES = 5;
/** So much is passed again without asking whether it was lost: 2 kB/s, which any link bears. */
const BLIND_BYTES_MAX = 4 * 1_024;
const UNHEARD: Caller = { resolve: () => undefined, reject: () => undefined };
/** Of the renewal of SUBMISSIONS-1. */
const PROBER: Caller = { ...UNHEARD };

/** See the file's header. */
export class Submissions {
  readonly #options: Options;
  #session: Session | undefined;
  #lastTicket = 0;
  readonly #submissions = new Map<number, Submission>();
  /** Those that are claims, by the name of the lease and by ticket. */
  readonly #claims = new Map<string, Map<number, Submission>>();
  #calls = 0;
  /** To whom the window goes, and the ticks since. */
  #leader: string | undefined;
  #ticks = 0;
  #window = new SendWindow();
  #batch: Batch | undefined;
  /** Its commands, packed. */
  readonly #packer = new ByteWriter();
  /** Apart from messages, which are garbage long before the log lets go of an entry. */
  readonly #entries = new ByteWriter();

  /** A batch is no larger than one command may be. */
  constructor(options: Options) {
    this.#options = options;
  }

  /** Whether it has, or waits for, a lease. */
  get hasClaims(): boolean {
    return this.#claims.size > 0;
  }

  /** Whether it asks for a lease, renews one or gives one up. */
  get concernsLeases(): boolean {
    return [...this.#submissions.values()]
      .some(({ kind, callers }) => kind !== 'commands' && callers[0] !== PROBER);
  }

  /** Whether anything has not taken effect, as far as this member has read the log. */
  get isWaiting(): boolean {
    if (this.#batch !== undefined) return true;
    for (const { isDone } of this.#submissions.values()) if (!isDone) return true;
    return false;
  }

  /** The age of the oldest of those; 0 without one. */
  get awaitedTicks(): number {
    const { clock, tickMs } = this.#options;
    const oldest = this.#submissions.values().find(({ isDone }) => !isDone);
    return oldest === undefined ? 0 : (clock.monotonicMs() - oldest.sinceMs) / tickMs;
  }

  /** What was issued in this session and is not settled. */
  get issued(): readonly Pick<GroupCommand, 'kind' | 'ticket'>[] {
    return [...this.#submissions].map(([ticket, { kind }]) => ({ kind, ticket }));
  }

  /**
   * Begins a session; what is not done goes over to it, with new tickets. Without one everything
   * waits.
   */
  begin(session: Session | undefined): void {
    this.#session = session;
    this.#leader = undefined;
    if (session === undefined) return;
    // Their claims have ended with the session, and the tickets that they name will be others'.
    for (const [ticket, { kind }] of this.#submissions) {
      if (kind === 'cancel') this.settle(ticket, 0);
    }
    const waiting = [...this.#submissions.values()];
    this.#submissions.clear();
    this.#claims.clear();
    waiting.forEach((each, at) => {
      const before = decode(commandForm, each.command) as GroupCommand; // never an expiry
      const command = encode(commandForm, { ...before, ...session, ticket: at + 1 });
      this.#enter(at + 1, { ...each, command, isDone: false });
    });
    this.#lastTicket = waiting.length;
  }

  /**
   * Gives the caller the index of a command of the group's users, whose bytes are copied. What is
   * proposed until the next `due` or `add` is one entry of the log.
   * @throws DistributionError DISTRIBUTION_COMMAND_TOO_LARGE, DISTRIBUTION_PENDING_FULL
   */
  propose(data: Uint8Array, caller: Caller): void {
    const { commandBytesMax } = this.#options;
    requireCommand(data, commandBytesMax);
    this.#requireRoom();
    if (this.#packer.length + data.length > commandBytesMax) this.#closeBatch();
    // First, for it may throw: no member could read an entry that has more callers than commands.
    this.#packer.bytes(data);
    this.#batch ??= { callers: [], sinceMs: this.#options.clock.monotonicMs() };
    this.#batch.callers.push(caller);
    this.#calls += 1;
  }

  /**
   * Gives the caller the epoch of a lease, or a number without meaning. There is always room for a
   * renewal, and for giving a lease up: the session would else keep it for nobody.
   * @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_PENDING_FULL
   */
  add(content: Content, caller: Caller): void {
    if (content.kind === 'acquire') {
      requireLeaseName(content.name);
      this.#requireRoom();
    }
    this.#closeBatch();
    this.#calls += 1;
    this.#issue(content, this.#options.clock.monotonicMs(), [caller]);
  }

  /** Takes back the claim for which a caller waits, and tells it nothing. False without one. */
  cancel(name: string, caller: Caller): boolean {
    for (const [claim, submission] of this.#claims.get(name) ?? []) {
      if (submission.callers[0] !== caller) continue;
      this.#remove(claim, submission);
      this.add({ kind: 'cancel', name, claim }, UNHEARD);
      return true;
    }
    return false;
  }

  /** What is to be passed to this leader now, in order. */
  due(leader: string): readonly Uint8Array[] {
    if (this.#session === undefined) return [];
    this.#closeBatch();
    if (this.#leader !== leader) {
      this.#leader = leader;
      this.#ticks = 0;
      this.#window = new SendWindow(this.#undone());
    }
    return this.#window.take();
  }

  /** Whether what is done has made room for more. */
  get isDue(): boolean {
    return this.#window.isDue;
  }

  /** @param isInDoubt what is on its way may be lost, so there is no patience with it */
  tick(isInDoubt = false): void {
    const { tickMs, leaseMs } = this.#options;
    const patience = Math.min(PATIENCE_TICKS, leaseMs / LEASE_PATIENCES / tickMs);
    this.#ticks += 1;
    if ((this.#ticks < patience && !isInDoubt) || this.#leader === undefined) return;
    this.#ticks = 0;
    const undone = this.#undone();
    const bytes = undone.reduce((sum, { command }) => sum + command.length, 0);
    const probe = undone.find(({ callers }) => callers[0] === PROBER);
    if (bytes <= BLIND_BYTES_MAX) this.#leader = undefined;
    else if (probe === undefined) this.add({ kind: 'renew' }, PROBER);
    else this.#window.add(probe);
  }

  /**
   * Rejects a call whose ticket an earlier disk of this id has used: it would be answered with what
   * became of the other's command, or never.
   * @param bytes of a command of the log
   * @param isNew whether that has taken effect just now
   */
  compare({ node, boot, ticket }: GroupCommand, bytes: Uint8Array, isNew: boolean): void {
    if (node !== this.#session?.node || boot !== this.#session.boot) return;
    const submission = this.#submissions.get(ticket);
    if (submission === undefined || submission.isDone) return;
    if (isNew && Buffer.compare(submission.command, bytes) === 0) return;
    this.settle(ticket, new DistributionError('DISTRIBUTION_OPTION_INVALID',
      `the group takes this start of ${node} for one that had another disk: earlierBoots must ` +
      'count the starts and sessions of that one'));
  }

  /** It has taken effect. Returns when it was asked for, if it is one of these. */
  done(ticket: number): number | undefined {
    const submission = this.#submissions.get(ticket);
    if (submission === undefined) return undefined;
    const isProbe = submission.callers[0] === PROBER;
    if (isProbe && !this.#window.isFirst(submission)) this.#leader = undefined;
    submission.isDone = true;
    this.#window.delete(submission);
    return submission.sinceMs;
  }

  /**
   * Settles what waits for nothing more than to take effect.
   * @param last index of its last command
   */
  settleDone(ticket: number, last: number): void {
    if (this.#submissions.get(ticket)?.kind !== 'acquire') this.settle(ticket, last);
  }

  /** The claim with this ticket has got its lease (SUBMISSIONS-2). False if it was given up. */
  grant(ticket: number, epoch: number): boolean {
    const granted = this.#submissions.get(ticket);
    if (granted?.name === undefined) return false;
    const line = [...this.#claims.get(granted.name)?.values() ?? []];
    for (const each of line.slice(0, line.indexOf(granted)).toReversed()) {
      [each.callers, granted.callers] = [granted.callers, each.callers];
    }
    this.settle(ticket, epoch);
    return true;
  }

  /** @param result of the last caller; those before it have lower ones */
  settle(ticket: number, result: number | DistributionError): void {
    const submission = this.#submissions.get(ticket);
    if (submission === undefined) return;
    const { callers } = submission;
    this.#remove(ticket, submission);
    if (typeof result !== 'number') for (const { reject } of callers) reject(result);
    else callers.forEach(({ resolve }, at) => resolve(result - callers.length + 1 + at));
  }

  /** It has taken effect, and its caller gets nothing of it. */
  fail(ticket: number, cause: 'refused' | 'missed'): void {
    this.settle(ticket, cause === 'refused'
      ? new DistributionError('DISTRIBUTION_LEASE_QUEUE_FULL',
        `${this.#options.leaseWaitersMax} wait for the lease, the limit is reached`)
      : new DistributionError('DISTRIBUTION_OUTCOME_UNKNOWN',
        'the command was committed while this member was cut off: its index is unknown'));
  }

  /** Ends those that wait for leases. */
  endClaims(error: DistributionError): void {
    for (const [ticket, { kind }] of this.#submissions) {
      if (kind === 'acquire') this.settle(ticket, error);
    }
  }

  /** Ends all that wait. */
  end(error: DistributionError): void {
    this.#closeBatch();
    for (const ticket of this.#submissions.keys()) this.settle(ticket, error);
  }

  #undone(): readonly Submission[] {
    return [...this.#submissions.values()].filter(({ isDone }) => !isDone);
  }

  #closeBatch(): void {
    if (this.#batch === undefined) return;
    const { sinceMs, callers } = this.#batch;
    const data = { count: callers.length, bytes: this.#packer.view() };
    this.#batch = undefined;
    this.#issue({ kind: 'commands', data }, sinceMs, callers);
    this.#packer.clear();
  }

  #issue(content: Content, sinceMs: number, callers: readonly Caller[]): void {
    this.#lastTicket += 1;
    const ticket = this.#lastTicket;
    const { node, boot } = this.#session ?? NOBODY;
    const command = encode(commandForm, { node, boot, ticket, ...content }, this.#entries);
    const { kind } = content;
    const name = kind === 'acquire' ? content.name : undefined;
    this.#enter(ticket, { kind, name, command, sinceMs, callers, isDone: false });
  }

  #enter(ticket: number, submission: Submission): void {
    const { name } = submission;
    this.#submissions.set(ticket, submission);
    this.#window.add(submission);
    if (name === undefined) return;
    this.#claims.getOrInsertComputed(name, () => new Map()).set(ticket, submission);
  }

  #remove(ticket: number, submission: Submission): void {
    const { name, callers } = submission;
    this.#window.delete(submission);
    this.#submissions.delete(ticket);
    this.#calls -= callers.length;
    if (name === undefined) return;
    const line = this.#claims.get(name);
    line?.delete(ticket);
    if (line?.size === 0) this.#claims.delete(name);
  }

  #requireRoom(): void {
    const { pendingMax } = this.#options;
    if (this.#calls < pendingMax) return;
    throw new DistributionError('DISTRIBUTION_PENDING_FULL',
      `${pendingMax} calls of this member wait for the group`);
  }
}
