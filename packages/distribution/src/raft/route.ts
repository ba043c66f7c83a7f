/**
 * The way of a node's calls to the leader, and of the log to a node that no leader sends it.
 *
 * ROUTE-1: a node that is cut off from the leader alone stays in its cluster, since others vouch
 *   for it. So it takes a detour: the member that gives it the log passes its calls on.
 * ROUTE-2: a message is passed on once. Who is cut off itself therefore names no leader to others.
 * ROUTE-3: a detour counts for nothing in an election (RAFT-4), and the leader confirms each read
 *   itself. So a wrong one delays calls and does no other harm.
 * ROUTE-4: questions for the log wait behind large calls. So the guide passes the notices between
 *   those back (NOTICE-1), and is neither given up nor asked again while bytes reach it.
 */
import type { MessageLinks } from '../message-links.js';
import { attempt } from './attempt.js';
import type { RaftMessage } from './contract.js';
import type { Call, GroupMessage, Relay } from './group-message.js';
import { isNotice, noticeOf } from './group-message.js';
import type { RaftNode } from './raft-node.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { Source } from './source.js';

/** Without a way to the leader, until a detour is taken: an election is over sooner. */
const CUT_TICKS = 20;
/** A guide that has sent nothing for so long is none. It is asked four times as often. */
const GUIDE_TICKS = 20;
/** Nodes for which a leader keeps the way back. Beyond it all are forgotten, and ask again. */
const WAYS_BACK_MAX = 4_096;

/** A member that hears a leader. */
interface Guide {
  readonly via: string;
  readonly leader: string;
  /** Since it was heard. */
  ticks: number;
}

type Options = Pick<ResolvedRaftOptions, 'id' | 'random' | 'contacts'>;
type Node = Pick<RaftNode, 'status' | 'fetch' | 'read'>;
type Links = Pick<MessageLinks<GroupMessage>, 'send' | 'isConnected'>;

/** See the file's header. */
export class Route {
  readonly #id: string;
  readonly #node: Node;
  readonly #links: Links;
  readonly #source: Source;
  /** Who has answered the last question for the log. */
  #guide: Guide | undefined;
  #cutTicks = 0;
  /** Of the latest detour, until the leader is reached again. */
  #via: string | undefined;
  /** By whom the last read of each node came, if it was passed on. */
  readonly #waysBack = new Map<string, string>();

  constructor({ id, random, contacts }: Options, node: Node, links: Links) {
    this.#id = id;
    this.#node = node;
    this.#links = links;
    this.#source = new Source({ id, random: random.fork('source'), contacts });
  }

  /** To whom calls go, directly or not. */
  get leader(): string | undefined {
    return this.#detour?.leader ?? this.#node.status.leader;
  }

  /** Whether the log has to be fetched. */
  get isUnfed(): boolean {
    const { role, leader } = this.#node.status;
    return leader === undefined || role === 'observer' || this.#isCut;
  }

  /**
   * @param isWaiting there are calls that wait; an observer connects to the leader only for those
   * @returns whether a detour has begun, or goes by another member: what went before may be lost
   */
  tick(isWaiting: boolean): boolean {
    this.#source.tick();
    if (this.#guide !== undefined && ++this.#guide.ticks > GUIDE_TICKS) this.#guide = undefined;
    const { role, leader } = this.#node.status;
    if (this.#isDirect) {
      this.#cutTicks = 0;
      this.#via = undefined;
    } else if (isWaiting || role !== 'observer') this.#cutTicks += 1;
    const via = this.#detour?.via;
    if (via === undefined) return false;
    // Nothing else of an observer's would find out that the way is open again.
    if (isWaiting && leader !== undefined) this.#links.send(leader, this.noticeTo(leader));
    const isNew = via !== this.#via;
    this.#via = via;
    return isNew;
  }

  /** Asks for the log, if it is time. @see Source.next */
  fetch(members: readonly string[], isWaiting: boolean): void {
    const source = this.#source.next(members, isWaiting);
    if (source !== undefined) this.#node.fetch(source, isWaiting);
  }

  /**
   * Asks the leader for a read.
   * @param isOverdue this time it goes by a guide: the leader may have no way back to an observer
   */
  read(read: number, isOverdue: boolean): void {
    const guide = this.#detour ?? (isOverdue ? this.#guide : undefined);
    const { term, leader } = this.#node.status;
    if (guide !== undefined) {
      this.#sendBy(guide.via, { kind: 'read', from: this.#id, to: guide.leader, term, read });
    } else if (leader !== undefined) attempt(() => this.#node.read(read));
  }

  /** Sends a call to the leader. */
  call(message: Call): void {
    this.#sendBy(this.#detour?.via, message);
  }

  /** Sends a message of the node's. */
  send(message: RaftMessage): void {
    const { kind, to } = message;
    if (kind === 'readReply') this.#sendBy(this.#waysBack.get(to), message);
    else if (kind !== 'fetched' || !this.#isCut) this.#links.send(to, message);
    else this.#links.send(to, { ...message, leader: undefined });
  }

  /** NOTICE-1, ROUTE-4. */
  noticeTo(peer: string): GroupMessage {
    const { status } = this.#node;
    if (peer !== this.#detour?.via) return noticeOf(this.#id, peer, status);
    const { term } = status;
    const message = { kind: 'heartbeatReply', from: peer, to: this.#id, term, round: 0 } as const;
    return { kind: 'relay', to: peer, via: peer, message };
  }

  /** Takes a message that is for another node. */
  passOn(relay: Relay): void {
    const { via, message: { to } } = relay;
    if (via === this.#id) this.#links.send(to, { ...relay, to });
  }

  /** The node has taken a message. @param via who has passed it on */
  hear(message: RaftMessage, via: string | undefined): void {
    const { from } = message;
    if (from === this.#guide?.via) this.#guide.ticks = 0;
    if (message.kind === 'read') this.#keepWayBack(from, via);
    if (isNotice(message)) this.#source.coming(from, message.kind === 'heartbeat');
    if (message.kind !== 'fetched') return;
    const { leader, committed } = message;
    this.#source.answered(from, leader !== undefined, committed > this.#node.status.committed);
    const isGuide = leader !== undefined && leader !== this.#id;
    this.#guide = isGuide ? { via: from, leader, ticks: 0 } : undefined;
  }

  get #isDirect(): boolean {
    const { leader } = this.#node.status;
    return leader !== undefined && (leader === this.#id || this.#links.isConnected(leader));
  }

  get #isCut(): boolean {
    return this.#cutTicks >= CUT_TICKS && !this.#isDirect;
  }

  get #detour(): Guide | undefined {
    return this.#isCut ? this.#guide : undefined;
  }

  #keepWayBack(to: string, via: string | undefined): void {
    if (this.#waysBack.size === WAYS_BACK_MAX) this.#waysBack.clear();
    if (via === undefined) this.#waysBack.delete(to);
    else this.#waysBack.set(to, via);
  }

  #sendBy(via: string | undefined, message: Relay['message']): void {
    if (via === undefined || via === message.to) this.#links.send(message.to, message);
    else this.#links.send(via, { kind: 'relay', to: via, via, message });
  }
}
