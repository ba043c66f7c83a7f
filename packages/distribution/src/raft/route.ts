/**
 * The way of a node's calls to the leader, and of the log to a node that no leader sends it.
 *
 * ROUTE-1: a node that is cut off from the leader alone stays in its cluster, since others vouch
 *   for it. So it takes a detour: the member that gives it the log passes its calls on.
 * ROUTE-2: a message is passed on once. Who is cut off itself therefore names no leader to others.
 * ROUTE-3: a detour counts for nothing in an election (RAFT-4), and the leader confirms each read
 *   itself. So a wrong one delays calls and does no other harm.
 * ROUTE-4: questions for the log wait behind large calls. So the guide passes the notices between
 *   those back (NOTICE-1), and is not given up while bytes reach it. Nor is it asked again, until
 *   a notice is back that followed the question: then that, or its answer, may have been lost.
 * ROUTE-5: an observer may reach a leader that does not reach it. Once a read has come by a guide,
 *   answers go back that way too, until one comes directly while the leader has a connection.
 * ROUTE-6: a connection is no way once its beats are missed. It may be kept through a pause of the
 *   network that is as long as a lease, so a detour does not wait until it is given up.
 * ROUTE-7: entries that answer an earlier question bring no new one. Else each answer that came
 *   late or twice would begin a chain of its own, for as long as the log grows (RFC 1123, section
 *   4.2.3.1). An empty one names no index and may begin one, which the next entries end.
 */
import type { MessageLinks } from '../message-links.js';
import { attempt } from './attempt.js';
import type { RaftMessage } from './contract.js';
import type { Call, Echo, GroupMessage, Relay } from './group-message.js';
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
  /** Those for the log that have left; one may first wait for the disk. */
  #questions = 0;
  /** What was committed here at the last of them. */
  #askedIndex = 0;
  #cutTicks = 0;
  /** Of the latest detour, until the leader is reached again. */
  #via: string | undefined;
  /** ROUTE-5: the guides, by whose reads they have passed on. */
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
    const { role } = this.#node.status;
    if (role === 'leader') this.#guide = undefined;
    if (this.#isDirect) {
      this.#cutTicks = 0;
      this.#via = undefined;
    } else if (isWaiting || role !== 'observer') this.#cutTicks += 1;
    const via = this.#detour?.via;
    if (via === undefined) return false;
    const isNew = via !== this.#via;
    this.#via = via;
    return isNew;
  }

  /** Asks for the log, if it is time. @see Source.next */
  fetch(members: readonly string[], isWaiting: boolean, awaitedTicks = 0): void {
    // On a detour the calls go by the source, and would be lost with it.
    const source = this.#source.next(members, isWaiting, this.#isDirect ? awaitedTicks : 0);
    if (source === undefined) return;
    this.#askedIndex = this.#node.status.committed;
    this.#node.fetch(source, isWaiting);
  }

  /**
   * Asks the leader for a read.
   * @param isOverdue this time it goes by a guide: the leader may have no way back to an observer
   */
  read(read: number, isOverdue: boolean): void {
    const guide = this.#detour ?? (isOverdue ? this.#guide : undefined);
    const { term, leader } = this.#node.status;
    if (guide !== undefined) {
      this.#callBy(guide, { kind: 'read', from: this.#id, to: guide.leader, term, read });
    } else if (leader !== undefined) attempt(() => this.#node.read(read));
  }

  /** Sends a call to the leader. */
  call(message: Call): void {
    const guide = this.#detour;
    if (guide === undefined) this.#links.send(message.to, message);
    else this.#callBy(guide, message);
  }

  /** Sends a message of the node's. */
  send(message: RaftMessage): void {
    const { kind, to } = message;
    const isUnled = kind === 'fetched' && this.#isCut;
    this.#links.send(to, isUnled ? { ...message, leader: undefined } : message);
    if (kind === 'fetch') this.#questions += 1;
    if (kind !== 'readReply') return;
    const via = this.#waysBack.get(to);
    if (via !== undefined) this.#links.send(via, relayOf(via, message));
  }

  /** NOTICE-1, ROUTE-4. */
  noticeTo(peer: string): GroupMessage {
    if (peer !== this.#detour?.via) return noticeOf(this.#id, peer, this.#node.status);
    return relayOf(peer, { kind: 'echo', to: this.#id, questions: this.#questions });
  }

  /** ROUTE-4. @param via who has passed it back */
  hearEcho({ questions }: Echo, via: string | undefined): void {
    if (via === undefined) return;
    if (via === this.#guide?.via) this.#guide.ticks = 0;
    if (questions < this.#questions) this.#source.delayed(via);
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
    const leads = message.kind === 'heartbeat';
    if (!isNotice(message)) this.#source.came(via ?? from);
    // A leader that does not hear this node sends it entries, but not that they are committed.
    else if (!leads || !this.#isCut) this.#source.coming(from, leads);
    if (message.kind !== 'fetched') return;
    const { leader, committed, snapshot, entries } = message;
    const first = snapshot ?? entries.at(0);
    const hasMore = committed > this.#node.status.committed;
    if (first !== undefined && first.index <= this.#askedIndex) this.#source.delayed(from);
    else this.#source.answered(from, leader !== undefined, hasMore);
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
    if (via !== undefined) this.#waysBack.set(to, via);
    else if (this.#links.isConnected(to)) this.#waysBack.delete(to);
  }

  #callBy({ via }: Guide, message: Relay['message']): void {
    const { status } = this.#node;
    const { leader } = status;
    // Nothing else of an observer's would find out that the way is open again.
    if (leader !== undefined) this.#links.send(leader, noticeOf(this.#id, leader, status));
    this.#links.send(via, via === message.to ? message : relayOf(via, message));
  }
}

function relayOf(via: string, message: Relay['message']): Relay {
  return { kind: 'relay', to: via, via, message };
}
