/**
 * A node's session: an etcd lease under which its claims are kept, renewed while it is a member.
 *
 * CLUSTER-C6: a grant is valid for `leaseMs` from the moment at which it was last asked for; etcd
 * keeps it one and a half times as long from the moment at which it answered.
 * SESSION-1: a renewal that is late goes to the next endpoint as well, so that a lease outlasts the
 *   silence of etcd's leader and of a member that waits for it. The first to answer is kept.
 * SESSION-2: people are told once when a request fails and no grant is valid, and once when one is
 *   valid again. Before the first grant the start fails instead.
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { Answer, Gateway } from './gateway.js';

/** Renewals in the length of a lease, and what etcd adds to that length. */
const RENEWALS = 3;
const EXPIRY = 1.5;
/** A renewal is late after this share of a lease: four fit into what is left of it. */
const LATE = 1 / 6;

/** One etcd lease. Once it is over it is never valid again; another takes its place. */
export class Grant {
  readonly id: string;
  readonly #clock: Clock;
  #validUntilMs = 0;

  constructor(id: string, clock: Clock) {
    this.id = id;
    this.#clock = clock;
  }

  get isValid(): boolean {
    return this.validForMs > 0;
  }

  get validForMs(): number {
    return Math.max(0, this.#validUntilMs - this.#clock.monotonicMs());
  }

  extend(untilMs: number): void {
    this.#validUntilMs = Math.max(this.#validUntilMs, untilMs);
  }

  end(): void {
    this.#validUntilMs = 0;
  }
}

export interface SessionOptions {
  readonly gateway: Pick<Gateway, 'call' | 'endpoint' | 'pass' | 'prefer'>;
  readonly clock: Clock;
  readonly leaseMs: number;
  /** A grant is new, or renewed. */
  readonly granted: () => void;
  /** etcd refuses a grant, in these words; it is asked for again. */
  readonly refused: (reason: string) => void;
  readonly warn: (text: string) => void;
}

/** See the file's header. */
export class Session {
  readonly #options: SessionOptions;
  #grant: Grant | undefined;
  #boot: string | undefined;
  #renewedMs = 0;
  #hasWarned = false;
  /** The latest request, until it has ended. */
  #request: { readonly endpoint: string; readonly sinceMs: number } | undefined;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  get grant(): Grant | undefined {
    return this.#grant;
  }

  /** Names this process among all that there were: the id of its first grant. */
  get boot(): string | undefined {
    return this.#boot;
  }

  /** Renews the grant, or asks for one, if it is time. */
  tick(): void {
    const { gateway, clock, leaseMs } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#grant !== undefined && nowMs < this.#renewedMs + leaseMs / RENEWALS) return;
    if (this.#request !== undefined) {
      if (this.#grant === undefined || nowMs < this.#request.sinceMs + leaseMs * LATE) return;
      gateway.pass(this.#request.endpoint);
    }
    void this.#renew(nowMs);
  }

  /** The grant is over, as etcd said, or is left to expire. */
  lose(grant: Grant): void {
    grant.end();
    if (this.#grant === grant) this.#grant = undefined;
  }

  /** Ends the session, at once where etcd can be reached. */
  async end(): Promise<void> {
    const grant = this.#grant;
    if (grant === undefined) return;
    this.lose(grant);
    await this.#options.gateway.call('/v3/lease/revoke', { ID: grant.id });
  }

  async #renew(nowMs: number): Promise<void> {
    const { gateway, leaseMs } = this.#options;
    const request = this.#request = { endpoint: gateway.endpoint, sinceMs: nowMs };
    const isRenewed = await (this.#grant === undefined
      ? this.#ask(nowMs + leaseMs)
      : this.#keep(this.#grant, nowMs + leaseMs));
    const isFirst = isRenewed && nowMs > this.#renewedMs;
    if (isFirst && this.#request !== request) gateway.prefer(request.endpoint);
    if (isFirst || this.#request === request) this.#request = undefined;
    if (isFirst) this.#renewedMs = nowMs;
    if (!this.#hasWarned || this.#grant?.isValid !== true) return;
    this.#hasWarned = false;
    this.#options.warn('this node has a session in etcd again');
  }

  /** See SESSION-2. */
  async #call<Body>(path: string, body: object): Promise<Answer<Body>> {
    const { gateway, warn } = this.#options;
    const { endpoint } = gateway;
    const answer = await gateway.call<Body>(path, body);
    const isLapsed = this.#boot !== undefined && this.#grant?.isValid !== true;
    if (answer.kind === 'done' || !isLapsed || this.#hasWarned) return answer;
    this.#hasWarned = true;
    warn('this node has no session in etcd, so it holds no lease and its calls wait; ' +
      `${endpoint}: ${answer.reason}`);
    return answer;
  }

  async #ask(untilMs: number): Promise<boolean> {
    const { clock, leaseMs, granted, refused } = this.#options;
    const seconds = Math.ceil(leaseMs * EXPIRY / 1_000);
    const answer = await this.#call<{ ID: string }>('/v3/lease/grant', { TTL: String(seconds) });
    if (answer.kind === 'refused') refused(answer.reason);
    if (answer.kind !== 'done') return false;
    const grant = new Grant(answer.body.ID, clock);
    grant.extend(untilMs);
    this.#grant = grant;
    this.#boot ??= grant.id;
    granted();
    return true;
  }

  async #keep(grant: Grant, untilMs: number): Promise<boolean> {
    type Kept = { readonly result: { readonly TTL?: string } };
    const answer = await this.#call<Kept>('/v3/lease/keepalive', { ID: grant.id });
    if (answer.kind !== 'done') return false;
    // Without a time to live it is gone.
    if (answer.body.result.TTL === undefined || this.#grant !== grant) {
      this.lose(grant);
      return false;
    }
    grant.extend(untilMs);
    this.#options.granted();
    return true;
  }
}
