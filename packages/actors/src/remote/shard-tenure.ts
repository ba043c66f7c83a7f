/**
 * One holding of one shard, from the wish for its lease to the end of its last actor.
 *
 * SHARD-3: a shard that belongs elsewhere is given up in order: every node says that it sends no
 *   more, each actor handles the mail that it has and is shut down, the lease is released. For
 *   each of that there is a limit, which for the mail is one of standing still; mail that comes
 *   later goes back to its senders.
 * SHARD-7: actors that take long for that or have a slow user, the stragglers, hold up no other
 *   key: they go on under a second lease, and the shard's is released (decision 0054).
 * SHARD-8 (CLUSTER-C6): a holder starts an actor only if, since it has had the shard's lease, it
 *   has had the second one too, or who has that has said that the key is no straggler's.
 * SHARD-10: a node leaves the line for a shard that belongs elsewhere. Else the lease would pass
 *   through it at the next move, and stay for its whole time if the node has died since.
 */
import type { Lease } from '@ganglion/distribution/contract';
import type { IdWords } from '../spawn.js';
import { encodeUtf8 } from '../utf8.js';
import { epochFields, epochIn, FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Leases } from './leases.js';
import type { Peer } from './peer.js';
import { ShardActors } from './shard-actors.js';
import type { ShardActorsParts, ShardedType } from './shard-actors.js';
import { digestOf, keysIn } from './shard-map.js';
import { until } from './until.js';

/** Until the other nodes have answered, of whom none runs a user's code for that. */
export const ANSWER_MS = 1_000;
/** The same for an actor's user that is alive: question and answer wait behind all their mail. */
const SLOW_ANSWER_MS = 10_000;
/** Until actors have less mail than before, and until they have shut down. */
export const REST_MS = 5_000;
/** Until an actor is a straggler, and from one word about the stragglers to the next. */
const STRAGGLE_MS = 100;
/** While there are more, the next holder is told of none, and waits. */
const STRAGGLERS_MAX = 8_192;

export interface ShardTenureParts extends ShardActorsParts {
  readonly leases: Leases;
  /** Every node that is known, this one included. */
  readonly peers: () => readonly Peer[];
  readonly self: Peer;
}

/** What a tenure knows of its shard. */
export interface TenuredShard {
  readonly type: ShardedType;
  readonly number: number;
  /** Where it belongs now. */
  readonly home: () => Peer | undefined;
  /** When its actors are shut down, whatever mail they have; never unless the node leaves. */
  readonly deadlineMs: () => number;
  /** A tenure has become `straggling` or `over`. */
  readonly changed: () => void;
}

/**
 * In their order; any may be left out. `waiting`: it has the lease, and may start nobody (SHARD-8).
 * `shared`: it may start all but the stragglers of a tenure before.
 */
type State = 'wanted' | 'waiting' | 'shared' | 'open' | 'closing' | 'straggling' | 'over';

/** See the file's header. */
export class ShardTenure {
  readonly #parts: ShardTenureParts;
  readonly #shard: TenuredShard;
  readonly #actors: ShardActors;
  /** Who may still send to its actors. */
  readonly #senders = new Set<Peer>();
  /** Who has asked for one of them: its mail, and exits for it, may be on their way. */
  readonly #users = new Set<Peer>();
  readonly #over = new AbortController();
  /** Ends the wait for the shard's lease. */
  readonly #wish = new AbortController();
  #state: State = 'wanted';
  /** What its actors run under. */
  #lease: Lease | undefined;
  /** Of the shard's lease. */
  #epoch = 0;
  #isStraggler: (key: string) => boolean = () => true;
  /** False once it has been `shared` for too long for a node that leaves. */
  #isPatient = true;
  /** Who has asked for its stragglers last. */
  #successor: Peer | undefined;

  constructor(parts: ShardTenureParts, shard: TenuredShard) {
    this.#parts = parts;
    this.#shard = shard;
    this.#actors = new ShardActors(parts, shard.type);
  }

  get state(): State {
    return this.#state;
  }

  /** Once. */
  async contend(): Promise<void> {
    const lease = await this.#parts.leases.take(this.#name, () => this.#lose(), this.#wish.signal);
    // Unless the wish has ended, the system stops.
    if (lease === undefined) return this.#wish.signal.aborted ? this.#end() : undefined;
    this.#lease = lease;
    this.#epoch = lease.epoch;
    if (!lease.isHeld() || !this.#isHome) return this.#end();
    this.#state = 'waiting';
    const second = await this.#takeSecond(() => undefined);
    if (second === undefined) return;
    this.#parts.leases.release(second);
    if (!this.#followsStragglers) return;
    this.#isStraggler = () => false;
    this.#state = 'open';
    this.announce(this.#parts.peers());
    this.review();
  }

  /** As `ShardActors.open`; undefined too if it may not. */
  open(asker: Peer, key: string): IdWords | undefined {
    const mayStart = this.#isServing && this.#lease?.isHeld() === true && !this.#isStraggler(key);
    if (!mayStart) return undefined;
    this.#users.add(asker);
    return this.#actors.open(asker, key, this.#epoch);
  }

  /** Says that it starts actors, if it does. */
  announce(peers: readonly Peer[]): void {
    const fromLow = this.#state === 'shared' ? 1 : 0;
    if (this.#isServing) this.#tell(FrameKind.shard, peers, { fromLow });
  }

  /** Gives the shard up if it belongs elsewhere. */
  review(): void {
    if (this.#state === 'wanted' && !this.#isHome) this.#wish.abort();
    else if (this.#state === 'waiting' && !this.#isHome) void this.#end();
    else if (this.#isServing && !this.#isHome && !this.#mustStay) void this.#giveUp();
  }

  /** A frame about its shard: `closed`, `stragglers` or `successor`. */
  receive(peer: Peer, frame: Frame): void {
    const epoch = epochIn(frame);
    if (frame.kind === FrameKind.successor) this.#nameStragglers(peer, epoch);
    else if (frame.kind === FrameKind.stragglers && this.#followsStragglers) {
      // Only an answer names this epoch, and so was given after this tenure began.
      if (epoch === this.#epoch) this.#share(frame.rest);
      else this.#tell(FrameKind.successor, [peer]);
    } else if (frame.kind === FrameKind.closed && epoch === this.#epoch) this.forget(peer);
  }

  /** A node sends no more. */
  forget(peer: Peer): void {
    this.#senders.delete(peer);
    if (this.#users.delete(peer)) this.#actors.forget(peer);
  }

  get #name(): string {
    return `shards/${this.#shard.type.name}/${this.#shard.number}`;
  }

  get #isHome(): boolean {
    return this.#shard.home() === this.#parts.self;
  }

  get #isServing(): boolean {
    return this.#state === 'shared' || this.#state === 'open';
  }

  get #followsStragglers(): boolean {
    return this.#state === 'waiting' || this.#state === 'shared';
  }

  /**
   * While the second lease is another's, one busy actor would keep the whole shard closed. So would
   * a slow user, also of actors that have ended; a node that leaves risks that.
   */
  get #mustStay(): boolean {
    if (this.#state !== 'shared') return false;
    const isLeaving = this.#shard.deadlineMs() !== Infinity;
    if (isLeaving) return this.#isPatient && this.#actors.sweep() > 0;
    return this.#users.size > 0 || this.#actors.sweep() > 0;
  }

  /** The stragglers' lease, held; undefined if the tenure or the system ends before. */
  async #takeSecond(lost: () => void): Promise<Lease | undefined> {
    const { leases } = this.#parts;
    for (;;) {
      const lease = await leases.take(`${this.#name}/stragglers`, lost, this.#over.signal);
      if (lease === undefined || lease.isHeld()) return lease;
      leases.release(lease);
    }
  }

  #share(stragglers: Uint8Array): void {
    this.#isStraggler = keysIn(stragglers);
    if (this.#state === 'shared') return this.review(); // its last actor may have ended
    this.#state = 'shared';
    this.announce(this.#parts.peers());
    this.#parts.thread.timers.after(REST_MS, () => {
      this.#isPatient = false;
      this.review();
    });
  }

  /** See SHARD-3. */
  async #giveUp(): Promise<void> {
    const { peers, thread } = this.#parts;
    this.#state = 'closing';
    for (const peer of peers()) this.#senders.add(peer);
    this.#tell(FrameKind.close, peers());
    await until(thread, ANSWER_MS, () => this.#senders.size === 0);
    const slow = thread.timers.after(STRAGGLE_MS, () => void this.#straggle());
    await this.#drain();
    this.#actors.dismissAll();
    await until(thread, REST_MS, () => this.#actors.sweep() === 0);
    slow.cancel();
    await this.#end();
  }

  /**
   * Waits for slow users, also if their actors have ended: they are to hear of that from here. Then
   * while the backlog falls below its least so far, which it can only so often.
   */
  #drain(): Promise<void> {
    const { thread } = this.#parts;
    let [least, endMs] = [Infinity, 0];
    const answeredMs = thread.clock.monotonicMs() + SLOW_ANSWER_MS - ANSWER_MS;
    return until(thread, Infinity, () => {
      const nowMs = thread.clock.monotonicMs();
      const maySend = (user: Peer): boolean =>
        nowMs < answeredMs && user.state === 'alive' && this.#senders.has(user);
      const work = this.#actors.dismissIdle(maySend);
      const backlog = [...this.#users].some(maySend) ? Infinity : work;
      if (backlog < least || backlog === Infinity) [least, endMs] = [backlog, nowMs + REST_MS];
      return backlog === 0 || nowMs >= Math.min(endMs, this.#shard.deadlineMs());
    });
  }

  /** See SHARD-7. */
  async #straggle(): Promise<void> {
    const { leases } = this.#parts;
    const second = await this.#takeSecond(() => {
      if (this.#state === 'straggling') this.#lose();
    });
    if (second === undefined) return;
    if (this.#lease?.isHeld() !== true || !second.isHeld()) return leases.release(second);
    leases.release(this.#lease);
    this.#lease = second;
    this.#state = 'straggling';
    this.#shard.changed();
    this.#callSuccessor();
  }

  /** Again and again: the stragglers become fewer, and the shard may move on. */
  #callSuccessor(): void {
    if (this.#state !== 'straggling') return;
    for (const peer of new Set([this.#shard.home(), this.#successor]))
      if (peer?.state === 'alive') this.#tell(FrameKind.stragglers, [peer]);
    this.#parts.thread.timers.after(STRAGGLE_MS, () => this.#callSuccessor());
  }

  #nameStragglers(successor: Peer, epoch: number): void {
    if (this.#state !== 'straggling' || this.#lease?.isHeld() !== true) return;
    if (epoch < this.#epoch || this.#actors.sweep() > STRAGGLERS_MAX) return;
    this.#successor = successor;
    const rest = digestOf([...this.#actors.keys()]);
    this.#tell(FrameKind.stragglers, [successor], { ...epochFields(epoch), rest });
  }

  #lose(): void {
    this.#lease = undefined;
    this.#senders.clear();
    if (this.#state === 'waiting' || this.#isServing) void this.#end();
    else this.#actors.kill();
  }

  /** Kills what runs, and lets another node have the lease when nothing does. */
  async #end(): Promise<void> {
    if (this.#state !== 'straggling') this.#state = 'closing';
    this.#actors.kill();
    await until(this.#parts.thread, Infinity, () => this.#actors.sweep() === 0);
    if (this.#lease !== undefined) this.#parts.leases.release(this.#lease);
    this.#lease = undefined;
    this.#state = 'over';
    this.#over.abort();
    this.#shard.changed();
  }

  #tell(kind: number, peers: readonly Peer[], more: Partial<Frame> = {}): void {
    const { type, number } = this.#shard;
    const payload = encodeUtf8(type.name);
    const fields = { ...epochFields(this.#epoch), detail: number, payload, ...more };
    for (const peer of peers) peer.send(kind, fields);
  }
}
