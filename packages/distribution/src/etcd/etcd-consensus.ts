/**
 * `Consensus` on an etcd cluster that its users operate. etcd agrees; what a group is lies in keys
 * below a prefix (group-keys.ts), of which every node has a view.
 */
import assert from 'node:assert/strict';
import type { Timer } from '@ganglion/runtime/contract';
import type {
  Committed, Consensus, ConsensusStatus, Lease, MemberChange,
} from '../contract.js';
import { DistributionError } from '../errors.js';
import { inDoubt } from '../in-doubt.js';
import { requireChange, requireCommand, requireLeaseName } from '../options.js';
import { Calls, NOT_MADE } from './calls.js';
import type { Request } from './calls.js';
import { Feed } from './feed.js';
import { Gateway } from './gateway.js';
import type { Answer } from './gateway.js';
import { refusal } from './group-revision.js';
import { GroupView } from './group-view.js';
import { nodeHttp } from './http.js';
import type { Http } from './http.js';
import { Leases } from './leases.js';
import { resolveEtcdOptions } from './options.js';
import type { EtcdOptions, ResolvedEtcdOptions } from './options.js';
import { Reads } from './reads.js';
import { requireEtcd } from './server.js';
import { Session } from './session.js';
import { founding } from './transaction.js';
import { TURN_MS } from './turns.js';
import { withdraw, withdrawBut } from './withdrawal.js';
import { GroupWriter } from './writer.js';

/** Bytes of the commands of one transaction, of which etcd takes 1.5 MiB by default. */
const TRANSACTION_BYTES_MAX = 1_024 * 1_024;

class EtcdConsensus implements Consensus {
  readonly name = 'etcd';
  readonly #options: ResolvedEtcdOptions;
  readonly #gateway: Gateway;
  readonly #view: GroupView;
  readonly #feed: Feed;
  readonly #session: Session;
  readonly #calls: Calls;
  readonly #writer: GroupWriter;
  readonly #leases: Leases;
  readonly #reads: Reads;
  /** Resumes each removal of the last member. */
  readonly #removals: (() => void)[] = [];
  /** Ends the wait of a start for a claim that only a member can make. */
  #onRemoved: () => void = () => undefined;
  #timer: Timer | undefined;
  /** Whether the group has seen this process. */
  #hasBegun = false;
  #stopped: DistributionError | undefined;
  #ending: Promise<void> = Promise.resolve();

  constructor(options: ResolvedEtcdOptions, http: Http) {
    const { id, prefix, clock, leaseMs, requestMs, pendingMax } = options;
    this.#options = options;
    const gateway = this.#gateway = new Gateway({ ...options, http });
    const view = this.#view = new GroupView(prefix, options);
    const calls = this.#calls = new Calls();
    const bytesMax = Math.min(options.commandBytesMax, TRANSACTION_BYTES_MAX);
    const session = this.#session = new Session({
      gateway, clock, leaseMs,
      granted: () => this.#changed(),
      refused: (reason) => this.#writer.refuse(reason),
      // A stop ends the requests that are under way.
      warn: (text) => this.#stopped ?? options.warn?.(text),
    });
    // No longer, since the time for a start must outlast the turns of other nodes.
    const turnMsMax = Math.max(TURN_MS, Math.min(requestMs, leaseMs));
    this.#writer = new GroupWriter({
      id, prefix, bytesMax, requestMs, turnMsMax, gateway, view, session, calls, clock,
    });
    this.#leases = new Leases({
      waitersMax: options.leaseWaitersMax,
      view,
      session,
      submit: (request, settle) => this.#submit(request, settle),
      withdraw: (grant, epoch) =>
        this.#finish(withdraw({ gateway, prefix, session: grant.id }, epoch)),
    });
    const failed = (cause: unknown): void => this.#end(new DistributionError(
      'DISTRIBUTION_STOPPED', `the group below ${prefix} is gone`, { cause }));
    this.#reads = new Reads({ prefix, max: pendingMax, gateway, view, failed });
    this.#feed = new Feed({
      prefix, gateway, view, clock, silenceMs: leaseMs,
      changed: () => this.#changed(),
      failed,
    });
  }

  async start(): Promise<void> {
    const { id, prefix, founders, endpoints, requestMs, leaseMs, clock, timers } = this.#options;
    await requireEtcd(this.#gateway, this.#options);
    await this.#atAnyEndpoint(() => this.#feed.load());
    if (this.#view.group.revision === 0 && founders.length > 0) {
      const transaction = founding(prefix, founders, clock.wallMs());
      await this.#atAnyEndpoint(() => this.#gateway.call('/v3/kv/txn', transaction));
      await this.#atAnyEndpoint(() => this.#feed.load());
    }
    const standing = this.#leases.stand();
    standing.catch(() => undefined); // it ends with the consensus
    this.#tick();
    if (!this.#view.member(id).isMember) return;
    // Each endpoint may be silent once, and so may the watch.
    const limitMs = endpoints.length * requestMs + leaseMs;
    let limit: Timer | undefined;
    await Promise.race([standing, new Promise<void>((resolve, reject) => {
      this.#onRemoved = resolve;
      const reason = `${id} has no session after ${limitMs} ms`;
      limit = timers.after(limitMs, () => reject(unreachable(reason)));
    })]).finally(() => limit?.cancel());
  }

  async propose(command: Uint8Array): Promise<number> {
    requireCommand(command, this.#options.commandBytesMax);
    return this.#do({ kind: 'command', data: Uint8Array.from(command) });
  }

  async read(): Promise<void> {
    this.#requireRunning();
    return this.#reads.read();
  }

  committed(from: number): AsyncIterable<Committed> {
    assert(Number.isInteger(from) && from >= 1, `from is ${from}, indices count from 1`);
    return this.#view.history.readFrom(from);
  }

  async lease(name: string, signal?: AbortSignal): Promise<Lease> {
    requireLeaseName(name);
    this.#requireRoom();
    return this.#leases.acquire(name, signal);
  }

  members(): readonly string[] {
    return this.#view.members();
  }

  async changeMembers(given: MemberChange): Promise<void> {
    const change = requireChange(given);
    while (await this.#do({ kind: 'change', change }) === NOT_MADE) {
      this.#requireRunning();
      if (this.members().length > 1) continue;
      await new Promise<void>((resume) => this.#removals.push(resume));
    }
  }

  status(): ConsensusStatus {
    const { id } = this.#options;
    const committedIndex = this.#view.history.length;
    // The calls of who is no member wait: nobody decides for it.
    if (!this.#view.member(id).isMember) {
      return { role: 'observer', leader: undefined, committedIndex };
    }
    const { leader } = this.#leases;
    const other = leader === undefined ? 'candidate' : 'follower';
    return { role: leader === id ? 'leader' : other, leader, committedIndex };
  }

  async stop(): Promise<void> {
    this.#end(new DistributionError('DISTRIBUTION_STOPPED', 'the consensus was stopped'));
    await this.#ending;
  }

  /** For calls that may be repeated: after a loss the gateway is at its next endpoint. */
  async #atAnyEndpoint(call: () => Promise<Answer<unknown>>): Promise<void> {
    const { prefix, endpoints } = this.#options;
    for (let tries = 1; ; tries += 1) {
      const answer = await call();
      if (answer.kind === 'done') return;
      if (answer.kind === 'refused') throw refusal(prefix, answer.reason);
      if (tries === endpoints.length) throw unreachable(answer.reason);
    }
  }

  #tick(): void {
    const { retryMs, timers, id } = this.#options;
    this.#timer = timers.after(retryMs, () => this.#tick());
    this.#feed.tick();
    if (this.#view.member(id).isMember) this.#session.tick();
    this.#leases.tick();
    this.#writer.tick();
    this.#reads.tick();
  }

  async #do(request: Request): Promise<number> {
    this.#requireRoom();
    return new Promise((resolve, reject) => {
      this.#submit(request, (result) => {
        if (typeof result === 'number') resolve(result);
        else reject(result);
      });
    });
  }

  #submit(request: Request, settle: (result: number | DistributionError) => void): void {
    if (this.#stopped !== undefined) {
      settle(this.#stopped);
      return;
    }
    this.#calls.add(request, settle);
    this.#writer.write();
  }

  /** The view, or the session, has changed. */
  #changed(): void {
    const { id } = this.#options;
    const { isMember, boot, done } = this.#view.member(id);
    if (boot === this.#session.boot) {
      this.#hasBegun = true;
      this.#calls.done(done);
    } else if (this.#hasBegun) {
      this.#end(new DistributionError('DISTRIBUTION_STOPPED',
        `another process has started as ${id}`));
      return;
    }
    if (!isMember) {
      this.#finish(this.#retire());
      this.#onRemoved();
    }
    if (this.#removals.length > 0 && this.members().length > 1) this.#resumeRemovals();
    this.#leases.check();
    this.#reads.check();
    this.#writer.write();
  }

  #end(error: DistributionError): void {
    if (this.#stopped !== undefined) return;
    this.#stopped = error;
    this.#timer?.cancel();
    this.#feed.close();
    this.#finish(this.#retire());
    this.#ending = this.#ending.then(() => this.#gateway.close());
    this.#calls.end(inDoubt(error));
    this.#leases.end(error);
    this.#reads.end(error);
    this.#resumeRemovals();
    this.#view.history.end();
  }

  /**
   * Gives the session up. With leases that are held it is left to expire (CLUSTER-C6): their
   * holders were told for how long they are certain.
   */
  async #retire(): Promise<void> {
    const { grant } = this.#session;
    const { held } = this.#leases;
    if (grant === undefined || held.length === 0) return this.#session.end();
    this.#session.lose(grant);
    await this.#writer.over;
    const { prefix } = this.#options;
    await withdrawBut({ gateway: this.#gateway, prefix, session: grant.id }, held);
  }

  /** The gateway stays open for it. */
  #finish(work: Promise<void>): void {
    this.#ending = this.#ending.then(() => work);
  }

  #resumeRemovals(): void {
    for (const resume of this.#removals.splice(0)) resume();
  }

  #requireRoom(): void {
    this.#requireRunning();
    const { pendingMax } = this.#options;
    // One is the node's own, with which it stands for leader.
    if (this.#calls.size + this.#leases.size + this.#removals.length <= pendingMax) return;
    throw new DistributionError('DISTRIBUTION_PENDING_FULL',
      `${pendingMax} calls and leases of this node wait for etcd`);
  }

  #requireRunning(): void {
    if (this.#stopped !== undefined) throw this.#stopped;
  }
}

function unreachable(reason: string): DistributionError {
  return new DistributionError('DISTRIBUTION_ETCD_UNREACHABLE', `etcd does not answer: ${reason}`);
}

/**
 * Consensus on an existing etcd cluster, 3.4 or later, through the JSON API that it serves.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_ETCD_UNREACHABLE,
 *   DISTRIBUTION_ETCD_REFUSED, DISTRIBUTION_ETCD_UNSUPPORTED, DISTRIBUTION_PREFIX_IN_USE
 */
export async function etcd(options: EtcdOptions): Promise<Consensus> {
  const resolved = resolveEtcdOptions(options);
  return etcdOver(resolved, nodeHttp(resolved.tls));
}

/** The same by another way to etcd, as a simulated one. */
export async function etcdOver(options: ResolvedEtcdOptions, http: Http): Promise<Consensus> {
  const consensus = new EtcdConsensus(options, http);
  try {
    await consensus.start();
  } catch (error) {
    await consensus.stop();
    throw error;
  }
  return consensus;
}
