/**
 * Sends a node's calls to etcd, one transaction at a time. A transaction is decided when the
 * group's key has another revision than the one that it was made for; until then nothing can follow
 * but the same calls from the first on, more or fewer of them, with the same results.
 *
 * WRITER-1: what etcd finds too large is sent in halves, so that only a single call fails by that.
 *   Each transaction that it takes makes room for one call more.
 * WRITER-2: a refusal ends the commands of a lost attempt too, as unknown: it may never be decided,
 *   and all later calls would wait behind them.
 */
import type { Clock } from '@ganglion/runtime/contract';
import { inDoubt } from '../in-doubt.js';
import { BATCH_MAX, bytesOf } from './calls.js';
import type { Call, Calls } from './calls.js';
import { NOT_FOUND, RESOURCE_EXHAUSTED } from './gateway.js';
import type { Answer, Caller } from './gateway.js';
import { base64, keyOf, turnKey } from './group-keys.js';
import { groupRevision, refusal } from './group-revision.js';
import type { GroupView } from './group-view.js';
import type { Grant, Session } from './session.js';
import { transactionOf } from './transaction.js';
import type { Transaction } from './transaction.js';
import { Turns } from './turns.js';
import { Uploads } from './uploads.js';

/** In etcd's words or in gRPC's: the codes are those of other refusals too. */
const TOO_LARGE = /request is too large|too many operations|message larger than max/;

export interface GroupWriterOptions {
  readonly id: string;
  readonly prefix: string;
  readonly bytesMax: number;
  readonly requestMs: number;
  readonly turnMsMax: number;
  readonly gateway: Caller;
  readonly view: GroupView;
  readonly session: Pick<Session, 'boot' | 'grant' | 'lose'>;
  readonly calls: Calls;
  readonly clock: Clock;
}

/** See the file's header. */
export class GroupWriter {
  readonly #options: GroupWriterOptions;
  readonly #turns: Turns;
  readonly #uploads: Uploads;
  #isBusy = false;
  /** Whether the transaction under way has more time than `requestMs`. */
  #isPatient = false;
  #isProbing = false;
  #request: Promise<void> = Promise.resolve();
  /** Nothing is sent before the next tick. */
  #isResting = false;
  /** Revisions of the group for which a transaction was answered, and for which one was lost. */
  #answered = 0;
  #doubted = 0;
  /** No call after this ticket is in an attempt that may take effect. */
  #sent = 0;
  /** Of a transaction (WRITER-1). */
  #callsMax = BATCH_MAX;

  constructor(options: GroupWriterOptions) {
    this.#options = options;
    this.#turns = new Turns(options.id, options.view, options.clock, options.turnMsMax);
    this.#uploads = new Uploads(options);
  }

  /** Resolves when no request with claims is under way; a patient one is a single command. */
  get over(): Promise<void> {
    return this.#isPatient ? Promise.resolve() : this.#request;
  }

  tick(): void {
    this.#isResting = false;
    this.write();
    if (this.#isPatient && !this.#isProbing) void this.#probe();
  }

  /** Sends what there is to send. To be called whenever that may have changed. */
  write(): void {
    const { id, view, session, calls } = this.#options;
    const { revision } = view.group;
    const { grant, boot } = session;
    if (this.#isBusy || this.#isResting || revision === this.#answered) return;
    if (grant === undefined || boot === undefined || !view.member(id).isMember) return;
    const batch = calls.next(this.#uploads.bytesMax, this.#callsMax);
    if (batch.length === 0) return;
    const step = this.#turns.next();
    if (step === 'queue') this.#request = this.#queue(grant);
    if (step === 'write') this.#request = this.#send(batch, grant, boot);
  }

  /** etcd gives no session, in these words. */
  refuse(reason: string): void {
    const { calls, bytesMax } = this.#options;
    this.#refuse(calls.next(bytesMax), this.#sent, reason);
  }

  /** @param doubted the last ticket that may still take effect, which only a release is meant to */
  #refuse(batch: readonly Call[], doubted: number, reason: string): void {
    const { prefix, calls } = this.#options;
    const told = batch.filter((call) => call.ticket > doubted || call.request.kind === 'release');
    const error = refusal(prefix, reason);
    calls.refuse(told, error);
    calls.abandon(doubted, inDoubt(error));
  }

  async #queue(grant: Grant): Promise<void> {
    type Put = { readonly header: { readonly revision: string } };
    const { id, prefix, gateway } = this.#options;
    const value = base64(String(this.#turns.wantedMs));
    const put = { key: keyOf(prefix, turnKey(id)), value, lease: grant.id };
    this.#isBusy = true;
    const answer = await gateway.call<Put>('/v3/kv/put', put);
    this.#isBusy = false;
    // What is wrong, the transaction finds too.
    this.#turns.queued(answer.kind === 'done' ? Number(answer.body.header.revision) : 0);
    this.write();
  }

  async #send(batch: readonly Call[], grant: Grant, boot: string): Promise<void> {
    const { id, prefix, view, session } = this.#options;
    const { revision } = view.group;
    const transaction = transactionOf(prefix, view, { id, boot, session: grant.id }, batch);
    const sentBefore = this.#sent;
    this.#sent = Math.max(sentBefore, batch.at(-1)?.ticket ?? 0);
    this.#isBusy = true;
    const answer = await this.#attempt(transaction, bytesOf(batch));
    const isTooLarge = answer.kind === 'refused' && TOO_LARGE.test(answer.reason);
    const isRefused = answer.kind === 'refused'
      && (answer.code !== RESOURCE_EXHAUSTED || isTooLarge || await this.#isAt(revision));
    this.#isBusy = false;
    if (isRefused) this.#sent = sentBefore;
    if (answer.kind === 'done') {
      this.#answered = revision;
      this.#callsMax = Math.min(this.#callsMax + 1, BATCH_MAX);
    } else if (!isRefused) {
      this.#doubted = revision;
      this.#isResting = true;
    } else if (answer.code === NOT_FOUND) {
      session.lose(grant);
    } else if (isTooLarge && batch.length > 1) {
      this.#callsMax = Math.ceil(batch.length / 2);
    } else {
      this.#isResting = true;
      this.#refuse(batch, this.#doubted === revision ? sentBefore : 0, answer.reason);
    }
    this.write();
  }

  async #attempt(transaction: Transaction, bytes: number): Promise<Answer<unknown>> {
    type Outcome = { readonly succeeded?: true };
    const { gateway, clock, requestMs } = this.#options;
    const limitMs = this.#uploads.limitMs(bytes);
    const sinceMs = clock.monotonicMs();
    this.#isPatient = limitMs > requestMs;
    const answer = await gateway.call<Outcome>('/v3/kv/txn', transaction, limitMs);
    this.#isPatient = false;
    const tookMs = clock.monotonicMs() - sinceMs;
    const isBeaten = answer.kind === 'done' && answer.body.succeeded !== true;
    const answered = isBeaten ? 'beaten' : 'answered';
    this.#uploads.attempted({ bytes, tookMs, end: answer.kind === 'lost' ? 'lost' : answered });
    this.#turns.written(isBeaten, answer.kind === 'done' ? tookMs : undefined);
    return answer;
  }

  /** If this is lost, so is the transaction (GATEWAY-2). */
  async #probe(): Promise<void> {
    const { prefix, gateway } = this.#options;
    this.#isProbing = true;
    await groupRevision(gateway, prefix);
    this.#isProbing = false;
  }

  /** Whether the group is known to be as it was. */
  async #isAt(revision: number): Promise<boolean> {
    const { prefix, gateway } = this.#options;
    const answer = await groupRevision(gateway, prefix);
    return answer.kind === 'done' && answer.body === revision;
  }
}
