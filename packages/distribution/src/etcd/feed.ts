/**
 * Keeps a view of the group up to date: all keys at first, then every change of them. A connection
 * that is lost goes on at the next change; where etcd has compacted that, or a change is missing,
 * all keys are read again.
 *
 * FEED-1: changes come whole. To cut them into fragments takes etcd the square of their number:
 *   minutes for the end of a session with 60,000 claims. Where they are too large for a message, or
 *   a new connection has not brought a command either, all keys are read again. A connection on
 *   which a message is coming is not silent.
 * FEED-2: a watch begins at a revision that is known, not at the next: were that the revision of a
 *   compaction, etcd 3.4.23 would leave out its deletions and not say so. Lest an idle node fetch
 *   the last transaction at each silence, it then asks for the next, and keeps that watch only if
 *   etcd has no such revision yet.
 */
import type { Clock } from '@ganglion/runtime/contract';
import { Census } from './census.js';
import { OUT_OF_RANGE, RESOURCE_EXHAUSTED } from './gateway.js';
import type { Answer, Gateway, Stream } from './gateway.js';
import { allBelow, changeOf } from './group-keys.js';
import type { Change, KeyValue } from './group-keys.js';
import { groupRevision } from './group-revision.js';
import type { GroupView } from './group-view.js';

/** Keys of one answer. */
const PAGE = 1_000;

interface Keys {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

/** A message of a watch; one that has failed has no `result`. */
interface Watched {
  /** Its code has either name, by the version of etcd. */
  readonly error?: { readonly code?: number; readonly grpc_code?: number };
  readonly result?: {
    readonly header?: { readonly revision: string };
    readonly canceled?: boolean;
    readonly compact_revision?: string;
    readonly events?: readonly { readonly type?: string; readonly kv: KeyValue }[];
  };
}

export interface FeedOptions {
  readonly prefix: string;
  readonly gateway: Pick<Gateway, 'call' | 'endpoint' | 'leave' | 'stream'>;
  readonly view: GroupView;
  readonly clock: Clock;
  /** A connection that was silent for so long is replaced: it may be dead. */
  readonly silenceMs: number;
  readonly changed: () => void;
  /** What is there is no group any more. */
  readonly failed: (cause: unknown) => void;
}

/** See the file's header. */
export class Feed {
  readonly #options: FeedOptions;
  readonly #census: Census;
  #stream: Stream | undefined;
  #isFollowing = false;
  /** Whether all keys must be read again. */
  #isBehind = false;
  /** Whether another connection follows at once. */
  #isReplaced = false;
  /** Whether the last message was a refusal. */
  #isRefused = false;
  #lastMs = 0;
  /** Of the group, as etcd has told it at the last silence. */
  #dueRevision = 0;
  /** A watch from it was too large. If it is still the last one, it is so itself. */
  #largeRevision = -1;
  /** Of etcd, which has other keys too, at the last message. */
  #etcdRevision = Infinity;
  /** Of etcd, up to which it has shown that nothing follows the view's. */
  #quietRevision = 0;
  /** Whether the next watch follows a silence in which etcd may have done nothing at all. */
  #isIdle = false;
  #isClosed = false;

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#census = new Census({ ...options, pauseMs: options.silenceMs });
  }

  /**
   * Reads all keys.
   * @throws DistributionError DISTRIBUTION_PREFIX_IN_USE
   */
  async load(): Promise<Answer<undefined>> {
    const { prefix, gateway, view } = this.#options;
    const changes: Change[] = [];
    let { key, range_end } = allBelow(prefix);
    let revision = '0';
    for (let isMore = true; isMore;) {
      const range = { key, range_end, revision, limit: String(PAGE) };
      const answer = await gateway.call<Keys>('/v3/kv/range', range);
      const isCompacted = answer.kind === 'refused' && answer.code === OUT_OF_RANGE;
      if (isCompacted) return this.load();
      if (answer.kind !== 'done') return answer;
      const { header, kvs = [], more = false } = answer.body;
      if (revision === '0') revision = header.revision;
      for (const entry of kvs) changes.push(changeOf(prefix, entry, false));
      const last = Buffer.from(kvs.at(-1)?.key ?? '', 'base64');
      key = Buffer.concat([last, Buffer.alloc(1)]).toString('base64'); // the first key after it
      isMore = more;
    }
    view.load(changes, Number(revision));
    return { kind: 'done', body: undefined };
  }

  /** Follows the changes, if it does not, and leaves a connection that may be dead. */
  tick(): void {
    const { gateway, clock, silenceMs, failed } = this.#options;
    const isSilent = clock.monotonicMs() >= this.#lastMs + silenceMs;
    if (this.#census.hasMissed(isSilent)) {
      this.#isBehind = true;
      this.#stream?.close();
    }
    if (this.#stream !== undefined && (isSilent || this.#stream.endpoint !== gateway.endpoint)) {
      if (isSilent) this.#doubt().catch(failed);
      this.#isIdle = isSilent && this.#etcdRevision <= this.#knownRevision;
      this.#isReplaced = true;
      this.#stream.close();
    }
    if (!this.#isFollowing) this.#follow().catch(failed);
  }

  close(): void {
    this.#isClosed = true;
    this.#stream?.close();
  }

  get #knownRevision(): number {
    return Math.max(this.#options.view.revision, this.#quietRevision);
  }

  /** A member of etcd that is frozen or cut off is left only when a call is lost there. */
  async #doubt(): Promise<void> {
    const { prefix, gateway, view } = this.#options;
    this.#isBehind ||= view.revision < this.#dueRevision;
    const answer = await groupRevision(gateway, prefix, view.group);
    if (answer.kind === 'done') this.#dueRevision = answer.body;
  }

  async #follow(): Promise<void> {
    this.#isFollowing = true;
    do {
      this.#isReplaced = false;
      if (this.#isBehind) {
        const { kind } = await this.load();
        if (kind !== 'done') break;
        this.#isBehind = false;
        this.#options.changed();
      }
      await this.#watch();
    } while ((this.#isBehind || this.#isReplaced) && !this.#isClosed);
    this.#isFollowing = false;
  }

  /** Resolves when the connection has ended. */
  async #watch(): Promise<void> {
    const { prefix, gateway, view, clock } = this.#options;
    const known = this.#knownRevision;
    let isOnTrial = this.#isIdle;
    this.#isIdle = false;
    // The loss of deletions is risked only where the known revision cannot be had.
    const from = known + (isOnTrial || known === this.#largeRevision ? 1 : 0);
    const range = { ...allBelow(prefix), start_revision: String(from) };
    const heard = (): void => void (this.#lastMs = clock.monotonicMs());
    heard();
    const stream = await gateway.stream('/v3/watch', { create_request: range }, heard);
    this.#stream = stream;
    if (this.#isClosed) stream?.close();
    for await (const message of stream?.messages ?? []) {
      if (this.#isClosed) break;
      const wasRefused = this.#isRefused;
      const hasMore = this.#take(message as Watched);
      this.#isRefused = !hasMore && !this.#isBehind;
      const isOvertaken = hasMore && isOnTrial && this.#etcdRevision > known;
      isOnTrial = false;
      if (isOvertaken) this.#isReplaced = true;
      else if (hasMore) continue;
      if (this.#isRefused && wasRefused) gateway.leave(gateway.endpoint);
      // The token may have expired, which is no fault of this endpoint: a call gets another.
      else if (this.#isRefused) await groupRevision(gateway, prefix, view.group);
      break;
    }
    stream?.close();
    this.#stream = undefined;
  }

  /** Whether more can follow. */
  #take({ result, error }: Watched): boolean {
    const { prefix, view, clock, changed } = this.#options;
    this.#lastMs = clock.monotonicMs();
    if (result === undefined || result.canceled === true) {
      const isTooLarge = (error?.code ?? error?.grpc_code) === RESOURCE_EXHAUSTED;
      if (isTooLarge) this.#largeRevision = view.revision;
      this.#isBehind = isTooLarge || result?.compact_revision !== undefined;
      return false;
    }
    const { header, events = [] } = result;
    this.#etcdRevision = Number(header?.revision ?? Infinity);
    const changes = events.map(({ type, kv }) => changeOf(prefix, kv, type === 'DELETE'))
      .filter(({ revision }) => revision > view.revision);
    // With the known revision etcd sends those that follow, up to 1,000: so there are none.
    const isRepetition = events.length > 0 && changes.length === 0;
    if (isRepetition && header !== undefined) this.#quietRevision = this.#etcdRevision;
    view.apply(changes);
    if (changes.length > 0) changed();
    this.#isBehind = view.hasGap;
    return !view.hasGap;
  }
}
