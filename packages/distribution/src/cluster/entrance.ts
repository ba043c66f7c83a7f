/**
 * How a node without a cluster comes to one: it asks every address that discovery gives to let it
 * join, and founds a cluster if that is its part (seekers.ts).
 *
 * ENTRANCE-1 (CLUSTER-C1): a node founds only after each address that it asked has said that it has
 *   no cluster, or cannot be reached; not while discovery or a resolver fails, an address is none,
 *   or who is there refuses the handshake or is silent; and not after any member has answered, be
 *   it one without a leader.
 */
import { isAbsence, textOf, withoutLogin } from '@ganglion/runtime';
import type { Clock, Random, Timers } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import type { ClusterMessage, RegistrySnapshot } from './messages.js';
import type { NodeDisk } from './node-disk.js';
import { drawToken } from './node-disk.js';
import type { SeedList } from './seed-list.js';
import type { Seeker } from './seekers.js';
import { Seekers } from './seekers.js';
import { Vacancies } from './vacancies.js';

export interface EntranceParts {
  readonly disk: NodeDisk;
  readonly address: string;
  readonly publicAddress?: string | undefined;
  readonly reuseId: boolean;
  readonly seedList: SeedList;
  /** Nodes that must have met to found a cluster. */
  readonly founders: number;
  /** Until when it may take, and how long that was, for messages to people. */
  readonly endMs: number;
  readonly joinMs: number;
  readonly onWaiting: (reason: string) => void;
  /** As in `ClusterNodeParts`. */
  readonly admitted: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly send: (address: string, message: ClusterMessage) => void;
  readonly hangUp: (address: string) => void;
}

/** From question to question. */
export const ASK_MS = 250;
/** Nodes that are started together have met by then. */
export const PATIENCE_MS = 3_000;
const MIRROR = 'leads to this node itself (if other nodes have that name too, use dns)';

/** The end of a sentence on a wait: questions arrive, whatever address they give for answers. */
export function publicHint(publicAddress: string | undefined): string {
  if (publicAddress === undefined) return '';
  return `; answers go to the public address ${withoutLogin(publicAddress)}: does it lead here?`;
}

/** See the file's header. */
export class Entrance {
  readonly #parts: EntranceParts;
  readonly #seekers: Seekers;
  readonly #vacancies: Vacancies;
  #joined: Extract<ClusterMessage, { readonly kind: 'joined' }> | undefined;
  #error: Error | undefined;
  /** Why the last connection could not be made, as the end of a sentence. */
  #failure = '';
  /** The same for an address at which this node has asked itself. */
  #mirror = '';
  /** Of earlier nodes with this id. */
  #earlierStarts = 0;
  /** There is a cluster that cannot decide. */
  #isWaiting = false;

  constructor(parts: EntranceParts) {
    const { id, disk, follows, followsDisk } = parts.disk.record;
    this.#parts = parts;
    this.#vacancies = new Vacancies(parts.clock);
    this.#seekers = new Seekers({ id, disk, address: parts.address, follows, followsDisk });
  }

  /** Resolves when the disk has the cluster's id, with its registry if another node gave it. */
  async pass(): Promise<RegistrySnapshot | undefined> {
    const { disk, clock, timers, endMs, joinMs, random, onWaiting } = this.#parts;
    const startMs = clock.monotonicMs();
    let patienceMs = PATIENCE_MS;
    while (clock.monotonicMs() < endMs) {
      if (clock.monotonicMs() - startMs >= patienceMs) {
        onWaiting(this.#unreachable(patienceMs).message);
        patienceMs *= 2;
      }
      await this.#refresh();
      this.#ask();
      if (await this.#mayFound()) {
        await disk.write({ clusterId: drawToken(random), isFounder: true });
        return undefined;
      }
      await timers.sleep(ASK_MS);
      if (this.#error !== undefined) throw this.#error;
      if (this.#earlierStarts >= disk.record.start) {
        // Under another name: a member that knows of fewer may have let the lower start in.
        await disk.write({ start: this.#earlierStarts + 1, boot: drawToken(random) });
        this.#joined = undefined;
      }
      if (this.#joined === undefined) continue;
      const { cluster, snapshot, entry } = this.#joined;
      await disk.write({ clusterId: cluster, joinedIndex: snapshot.index, joinedEntry: entry });
      return snapshot;
    }
    throw this.#unreachable(joinMs);
  }

  receive(message: ClusterMessage): void {
    const { disk, send } = this.#parts;
    const { boot } = disk.record;
    if (message.kind === 'join' && disk.record.clusterId !== '') {
      // This node has a cluster, and has yet to open its log (ENTRANCE-1).
      send(message.address, { kind: 'waiting', asked: message.asked });
    } else if (message.kind === 'join') {
      const { seekers, address, asked, node } = message;
      if (node.boot === boot) this.#mirror = `; ${withoutLogin(asked)} ${MIRROR}`;
      this.#seekers.merge(seekers, node.id);
      send(address, { kind: 'seekers', asked, seekers: this.#founders });
    } else if (message.kind === 'waiting') {
      this.#isWaiting = true;
    } else if (message.kind === 'seekers') {
      this.#vacancies.found(message.asked, true);
      this.#seekers.merge(message.seekers);
    } else if (message.kind === 'earlierStarts' && message.boot === boot) {
      this.#earlierStarts = Math.max(this.#earlierStarts, message.starts);
    } else if (message.kind === 'joined' && message.boot === boot) {
      this.#joined = message;
      this.#parts.admitted();
    } else if (message.kind === 'refused' && message.boot === boot) {
      this.#error = new DistributionError('DISTRIBUTION_JOIN_REFUSED', message.reason);
    }
  }

  /** No connection could be made. */
  failed(address: string, error: unknown): void {
    this.#vacancies.found(address, isAbsence(error));
    this.#failure = `; last: ${textOf(error)}`;
    const cause = error instanceof Error ? error.cause : undefined;
    // A port that refuses this node says what an operator must correct.
    if (cause instanceof DistributionError)
      this.#error = new DistributionError(cause.code, textOf(error));
  }

  /** A discovery that takes its time goes on beside the questions. */
  async #refresh(): Promise<void> {
    const { seedList, timers } = this.#parts;
    await new Promise<void>((resolve) => {
      const timer = timers.after(ASK_MS, resolve);
      void seedList.refresh().then(() => timer.cancel()).then(resolve);
    });
  }

  #ask(): void {
    const { disk, address, reuseId, send, hangUp } = this.#parts;
    const own = { node: disk.start, address, hasRaft: disk.record.hasRaft, reuseId };
    this.#vacancies.ask(this.#addresses);
    // Only a new connection tells a process that is stopped from a machine that is off.
    for (const overdue of this.#vacancies.takeOverdue()) hangUp(overdue);
    for (const asked of this.#addresses)
      send(asked, { kind: 'join', ...own, asked, seekers: this.#founders });
  }

  /** The known nodes that may found a cluster. */
  get #founders(): readonly Seeker[] {
    const { founders, disk } = this.#parts;
    const { list } = this.#seekers;
    return founders === Infinity ? list.filter(({ id }) => id !== disk.record.id) : list;
  }

  get #addresses(): readonly string[] {
    const { seedList, address } = this.#parts;
    const known = this.#seekers.list.map((seeker) => seeker.address);
    return [...new Set([...seedList.addresses, ...known])].filter((each) => each !== address);
  }

  /** Addresses that may have a cluster. */
  get #awaited(): readonly string[] {
    return this.#addresses.filter((address) => !this.#vacancies.has(address));
  }

  /** Whether this node founds the cluster now; if it is to follow another, it does from now on. */
  async #mayFound(): Promise<boolean> {
    const { disk, founders, seedList } = this.#parts;
    if (founders === Infinity || disk.record.follows !== '') return false;
    const { better } = this.#seekers;
    if (better !== undefined) {
      await disk.write({ follows: better.id, followsDisk: better.disk });
      this.#seekers.follow(better);
      return false;
    }
    const isAnswered = !seedList.hasFailed && this.#awaited.length === 0;
    const hasMetMember = this.#joined !== undefined || this.#earlierStarts > 0 || this.#isWaiting;
    return isAnswered && !hasMetMember && this.#seekers.followers >= founders;
  }

  #unreachable(waitedMs: number): DistributionError {
    const { disk, founders, seedList } = this.#parts;
    const { cluster, follows } = disk.record;
    if (this.#isWaiting) {
      return new DistributionError('DISTRIBUTION_NO_QUORUM',
        `the cluster ${cluster} had no leader for ${waitedMs} ms who could let this node join` +
          this.#failure);
    }
    // Who follows a node that is gone is of no use to this one.
    const met = this.#seekers.followers;
    const isExpecting = founders !== Infinity && met < founders && follows === '';
    const what = isExpecting
      ? `${met} of the ${founders} nodes that are to found the cluster ${cluster} have met`
      : `no member of the cluster ${cluster} has answered`;
    const [awaited] = follows === '' && met >= founders ? this.#awaited : [];
    const doubt = awaited === undefined ? '' : `; one may be at ${withoutLogin(awaited)}`;
    const bond = follows === ''
      ? ''
      : `; this node leaves the founding to ${follows}, for as long as it has its storage`;
    return new DistributionError('DISTRIBUTION_CLUSTER_UNREACHABLE',
      `${what} within ${waitedMs} ms${doubt}${bond}; asked: ${seedList.account}` +
        this.#failure + this.#mirror + publicHint(this.#parts.publicAddress));
  }
}
