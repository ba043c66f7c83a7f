/**
 * What an etcd cluster without logins answers to the calls that `etcd()` makes, as one machine that
 * never fails. `tools/e2e/etcd-model.e2e.test.mjs` compares it with a real one.
 */
import assert from 'node:assert/strict';
import type { Clock } from '@ganglion/runtime/contract';
import { KeySpace } from './key-space.js';
import type { KeyEvent, Operation, Put, Range } from './key-space.js';

/** A message of etcd's, with the status of its response. */
export interface Reply {
  readonly status: number;
  readonly body: object;
}

/** Equal, by the field that `target` names. A key that is not there has no value. */
interface Comparison {
  readonly key: string;
  readonly target: 'MOD' | 'LEASE' | 'VALUE';
  readonly mod_revision?: string;
  readonly lease?: string;
  readonly value?: string;
}

interface Transaction {
  readonly compare?: readonly Comparison[];
  readonly success: readonly Operation[];
}

interface Read extends Range {
  readonly revision?: string;
  readonly limit?: string;
  readonly count_only?: true;
}

export interface Watch extends Range {
  readonly start_revision: string;
}

interface Watched {
  readonly result: {
    readonly header: object;
    readonly events?: readonly KeyEvent[];
    readonly canceled?: true;
    readonly compact_revision?: string;
  };
}

/** Of a transaction, by etcd's default. */
const OPERATIONS_MAX = 128;

const failure = (status: number, code: number, text: string): Reply =>
  ({ status, body: { code, message: `etcdserver: ${text}` } });

const NO_LOGINS = failure(400, 9, 'authentication is not enabled');
const NO_LEASE = failure(404, 5, 'requested lease not found');
const COMPACTED = failure(400, 11, 'mvcc: required revision has been compacted');
/** Whether it takes effect is unknown. */
export const TIMED_OUT: Reply = failure(503, 14, 'request timed out');

/** See the file's header. */
export class EtcdModel {
  readonly #clock: Clock;
  readonly #keys = new KeySpace();
  readonly #leases = new Map<string, { readonly seconds: number; sinceMs: number }>();
  #granted = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get revision(): number {
    return this.#keys.revision;
  }

  /** Any call but a watch. @param body as `etcd()` makes it: nothing is checked */
  call(path: string, body: unknown): Reply {
    const { ID = '', TTL } = (body ?? {}) as { readonly ID?: string; readonly TTL?: string };
    switch (path) {
      case '/version': return { status: 200, body: { etcdserver: '3.4.23' } };
      case '/v3/auth/authenticate': return NO_LOGINS;
      case '/v3/kv/range': return this.#read(body as Read);
      case '/v3/kv/put': return this.#write([{ request_put: body as Put }], {});
      case '/v3/kv/txn': return this.#transact(body as Transaction);
      case '/v3/lease/grant': return this.#grant(Number(TTL));
      case '/v3/lease/keepalive': return this.#keepAlive(ID);
      case '/v3/lease/revoke': return this.#revoke(ID);
      case '/v3/lease/timetolive': return this.#keysOf(ID);
      default: return assert.fail(`the model of etcd has no ${path}`);
    }
  }

  /** The first message of a watch. */
  created(): object {
    return { result: { header: this.#header, created: true } };
  }

  /** The next one, if there is any. One that is `canceled` is the last. */
  watch(watch: Watch): Watched | undefined {
    const { compactedRevision } = this.#keys;
    const revision = Number(watch.start_revision);
    if (revision < compactedRevision) {
      const compact_revision = String(compactedRevision);
      return { result: { header: {}, canceled: true, compact_revision } };
    }
    const events = this.#keys.events(watch, revision);
    return events.length === 0 ? undefined : { result: { header: this.#header, events } };
  }

  /** Forgets the revisions before the present one. */
  compact(): void {
    this.#keys.compactedRevision = this.revision;
  }

  /** Revokes the leases whose time is over. */
  expire(): void {
    for (const [id, { seconds, sinceMs }] of this.#leases)
      if (this.#clock.monotonicMs() >= sinceMs + seconds * 1_000) this.#revoke(id);
  }

  /** A new leader gives each lease its whole time again. */
  elect(): void {
    for (const lease of this.#leases.values()) lease.sinceMs = this.#clock.monotonicMs();
  }

  get #header(): object {
    return { revision: String(this.revision) };
  }

  #done(fields: object): Reply {
    return { status: 200, body: { header: this.#header, ...fields } };
  }

  #read(read: Read): Reply {
    const revision = Number(read.revision ?? 0) || this.revision;
    if (revision < this.#keys.compactedRevision) return COMPACTED;
    const all = this.#keys.range(read, revision);
    if (read.count_only) return this.#done(all.length > 0 ? { count: String(all.length) } : {});
    const kvs = all.slice(0, Number(read.limit ?? Infinity));
    const more = kvs.length < all.length;
    return this.#done({ ...(kvs.length > 0 && { kvs }), ...(more && { more }) });
  }

  #transact({ compare = [], success }: Transaction): Reply {
    const holds = ({ key, target, mod_revision, lease, value }: Comparison): boolean => {
      const entry = this.#keys.entry(key);
      if (target === 'VALUE') return entry !== undefined && (entry.value ?? '') === value;
      return target === 'MOD'
        ? (entry?.mod_revision ?? '0') === mod_revision
        : (entry?.lease ?? '0') === lease;
    };
    return compare.every(holds) ? this.#write(success, { succeeded: true }) : this.#done({});
  }

  #write(operations: readonly Operation[], fields: object): Reply {
    assert(operations.length <= OPERATIONS_MAX, `etcd refuses ${operations.length} operations`);
    const puts = operations.flatMap((each) => ('request_put' in each ? each.request_put : []));
    if (puts.some(({ lease }) => lease !== undefined && !this.#leases.has(lease))) return NO_LEASE;
    this.#keys.apply(operations);
    return this.#done(fields);
  }

  #grant(seconds: number): Reply {
    const ID = String(this.#granted += 1);
    this.#leases.set(ID, { seconds, sinceMs: this.#clock.monotonicMs() });
    return this.#done({ ID, TTL: String(seconds) });
  }

  #keepAlive(ID: string): Reply {
    const lease = this.#leases.get(ID);
    if (lease !== undefined) lease.sinceMs = this.#clock.monotonicMs();
    const { status, body } = this.#done({ ID, ...(lease && { TTL: String(lease.seconds) }) });
    return { status, body: { result: body } };
  }

  #revoke(id: string): Reply {
    if (!this.#leases.delete(id)) return NO_LEASE;
    this.#keys.apply(this.#keys.keysOf(id).map((key) => ({ request_delete_range: { key } })));
    return this.#done({});
  }

  #keysOf(ID: string): Reply {
    const keys = this.#keys.keysOf(ID);
    return this.#done({ ID, ...(keys.length > 0 && { keys }) });
  }
}
