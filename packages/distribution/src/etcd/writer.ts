/**
 * Sends a node's calls to etcd, one transaction at a time. A transaction is decided when the
 * group's key has another revision than the one that it was made for; until then nothing but the
 * same can follow.
 */
import type { Calls } from './calls.js';
import { NOT_FOUND, RESOURCE_EXHAUSTED } from './gateway.js';
import type { Caller } from './gateway.js';
import { groupRevision, refusal } from './group-revision.js';
import type { GroupView } from './group-view.js';
import type { Session } from './session.js';
import { transactionOf } from './transaction.js';

export interface GroupWriterOptions {
  readonly id: string;
  readonly prefix: string;
  readonly bytesMax: number;
  readonly gateway: Caller;
  readonly view: GroupView;
  readonly session: Pick<Session, 'boot' | 'grant' | 'lose'>;
  readonly calls: Calls;
}

/** See the file's header. */
export class GroupWriter {
  readonly #options: GroupWriterOptions;
  #isBusy = false;
  /** Nothing is sent before the next tick. */
  #isResting = false;
  /** Revisions of the group for which a transaction was answered, and for which one was lost. */
  #answered = 0;
  #doubted = 0;

  constructor(options: GroupWriterOptions) {
    this.#options = options;
  }

  tick(): void {
    this.#isResting = false;
    this.write();
  }

  /** Sends what there is to send. To be called whenever that may have changed. */
  write(): void {
    const { id, view, session, calls, bytesMax } = this.#options;
    const { revision } = view.group;
    const { grant, boot } = session;
    if (this.#isBusy || this.#isResting || revision === this.#answered) return;
    if (grant === undefined || boot === undefined || !view.member(id).isMember) return;
    const batch = calls.next(bytesMax);
    if (batch.length > 0) void this.#send(batch, revision, boot);
  }

  async #send(batch: ReturnType<Calls['next']>, revision: number, boot: string): Promise<void> {
    const { id, prefix, gateway, view, session, calls } = this.#options;
    const { grant } = session;
    if (grant === undefined) return;
    const transaction = transactionOf(prefix, view, { id, boot, session: grant.id }, batch);
    this.#isBusy = true;
    const answer = await gateway.call('/v3/kv/txn', transaction);
    const isRefused = answer.kind === 'refused'
      && (answer.code !== RESOURCE_EXHAUSTED || await this.#isAt(revision));
    this.#isBusy = false;
    if (answer.kind === 'done') {
      this.#answered = revision;
    } else if (answer.kind === 'lost') {
      this.#doubted = revision;
      this.#isResting = true;
    } else if (answer.code === NOT_FOUND) {
      session.lose(grant);
    } else {
      this.#isResting = true;
      // An earlier attempt at the same may still take effect, which only a release is meant to.
      const told = batch.filter(({ request }) =>
        this.#doubted !== revision || request.kind === 'release');
      if (isRefused) calls.refuse(told, refusal(prefix, answer.reason));
    }
    this.write();
  }

  /** Whether the group is known to be as it was. */
  async #isAt(revision: number): Promise<boolean> {
    const { prefix, gateway } = this.#options;
    const answer = await groupRevision(gateway, prefix);
    return answer.kind === 'done' && answer.body === revision;
  }
}
