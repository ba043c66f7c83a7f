/**
 * What the leader does for the cluster: it proposes the removal of members that stay silent
 * (CLUSTER-C5), and has a few of them be the log's group, in which others take the places of those
 * that went (CLUSTER-C2). What it does not finish, the next leader sees and does.
 *
 * CARETAKER-1: a new leader removes nobody for as long as a suspicion lasts at least. After a time
 *   without a majority, those who meet first would else remove whom they had yet to hear again.
 * CARETAKER-2: a silent start that has not become a member is forgotten without a decision, and by
 *   the leader alone: another node may have yet to read of its join.
 * CARETAKER-3: a full group takes the new one in before it lets the old one go, or three voters
 *   would be one in between.
 * CARETAKER-4: a leader that has left goes on with all this while it waits for an heir. It does not
 *   remove the last member, who would come back to a cluster that has ended.
 * CARETAKER-5: a consensus from outside keeps a leader that is cut off from most members. One that
 *   hears fewer than half waits before it removes them, and the first of those who hear more than
 *   half remove a silent leader meanwhile. Who hears a majority again waits as a new leader does.
 */
import type { Consensus, MemberChange } from '../contract.js';
import type { SwimTimings } from '../membership/options.js';
import { suspicionTimeoutMs } from '../membership/scales.js';
import type { NodeStart, RegisteredNode, Registry, RegistryCommand } from './registry.js';
import { SecondOpinions } from './second-opinions.js';
import type { SecondOpinionsParts } from './second-opinions.js';

/** Members of a majority that propose the removal of a leader; not all have met it. */
const CHALLENGERS = 3;
/** Suspicions' times for which an outnumbered leader waits, from its first removal that is due. */
const OUTNUMBERED_SUSPICIONS = 2;

export interface CaretakerParts extends Omit<SecondOpinionsParts, 'isGivenUp'> {
  readonly id: string;
  readonly consensus: Consensus;
  readonly registry: Registry;
  /** Whether the registry has all that this node knows to be committed. */
  readonly isCurrent: () => boolean;
  readonly propose: (command: RegistryCommand) => Promise<unknown>;
  /** Whether the node answers, also by hearsay, and its address is known. */
  readonly isAlive: (id: string) => boolean;
  /** By id, the start whose silence has lasted long enough for its removal. */
  readonly due: ReadonlyMap<string, number>;
  /** Removes a start from gossip, and so from `due`. */
  readonly forget: (id: string) => void;
  /** Whether gossip knows this very start of the node. */
  readonly isMet: (node: NodeStart) => boolean;
  readonly unmetMs: number;
  readonly timings: Pick<SwimTimings, 'suspicionFactor' | 'probeIntervalMs'>;
  /** Of the group; the other nodes are observers. Infinity with a consensus from outside. */
  readonly votersMax: number;
}

type Work = 'duty' | 'handOver';

/** See the file's header. One thing at a time, but for CARETAKER-4. */
export class Caretaker {
  readonly opinions: SecondOpinions;
  readonly #parts: CaretakerParts;
  /** Since when this node waits for members that it has not met, by their boot. */
  #unmet = new Map<string, number>();
  /** From when on this leader removes members. */
  #removesMs: number | undefined;
  /** Since when this leader is outnumbered, and from when on another member removes a leader. */
  #outnumberedMs: number | undefined;
  #challengesMs = 0;
  readonly #underWay = new Set<Work>();

  constructor(parts: CaretakerParts) {
    this.#parts = parts;
    const isGivenUp = (node: NodeStart): boolean => this.#isDue(node) || !parts.isMet(node);
    this.opinions = new SecondOpinions({ ...parts, isGivenUp });
  }

  /** Begins what there is to do. */
  tick(nowMs: number): void {
    const { consensus, registry, timings, votersMax, isAlive } = this.#parts;
    const { role, leader } = consensus.status();
    const [leads, isOutside] = [role === 'leader', votersMax === Infinity];
    if (!leads) {
      this.#removesMs = undefined;
      this.#outnumberedMs = undefined;
    }
    if (!leads && !isOutside) {
      this.#unmet.clear();
      this.opinions.seconded([]);
      return;
    }
    const suspicionMs =
      suspicionTimeoutMs(timings.suspicionFactor, registry.size, timings.probeIntervalMs);
    const silent = this.#silent(nowMs);
    const lost = this.#firstLost(leads ? silent : silent.filter(({ id }) => id === leader));
    const isSplit = isOutside && silent.length > 0;
    const side = isSplit ? registry.nodes().filter(({ id }) => isAlive(id)) : undefined;
    const isOutnumbered = side !== undefined && 2 * side.length < registry.size;
    if (leads) this.#lead(lost, nowMs, this.#removalsBeginMs(isOutnumbered, nowMs, suspicionMs));
    else if (side !== undefined) this.#challenge(lost, side, nowMs, suspicionMs);
  }

  /** One that was never met needs no second opinion: no refutation can have been missed. */
  #firstLost(silent: readonly RegisteredNode[]): RegisteredNode | undefined {
    const [seconded] = this.opinions.seconded(silent.filter((node) => this.#isDue(node)));
    return silent.find((node) => !this.#isDue(node)) ?? seconded;
  }

  /** See CARETAKER-1 and -5. */
  #removalsBeginMs(isOutnumbered: boolean, nowMs: number, suspicionMs: number): number {
    this.#removesMs ??= nowMs + suspicionMs;
    this.#outnumberedMs = isOutnumbered ? this.#outnumberedMs ?? nowMs : undefined;
    if (this.#outnumberedMs === undefined) return this.#removesMs;
    const endMs = this.#outnumberedMs + OUTNUMBERED_SUSPICIONS * suspicionMs;
    return this.#removesMs = Math.max(this.#removesMs, Math.min(nowMs + suspicionMs, endMs));
  }

  /** See CARETAKER-5. @param side the members that this one hears, itself included */
  #challenge(
    leader: RegisteredNode | undefined,
    side: readonly RegisteredNode[],
    nowMs: number,
    suspicionMs: number,
  ): void {
    const { id, registry, isCurrent } = this.#parts;
    if (2 * side.length <= registry.size) this.#challengesMs = nowMs + suspicionMs;
    if (leader === undefined || nowMs < this.#challengesMs || this.#underWay.has('duty')) return;
    const isChallenger = side.slice(0, CHALLENGERS).some((node) => node.id === id);
    if (isChallenger && isCurrent()) this.#remove(leader, nowMs);
  }

  #remove(silent: RegisteredNode, nowMs: number): void {
    const { consensus, propose } = this.#parts;
    const { id, boot } = silent;
    this.#do(consensus.read().then(async () => {
      // Who was frozen itself has led until now, and may have found a message meanwhile.
      if (this.#isSilent(silent, nowMs)) await propose({ kind: 'remove', id, boot });
    }));
  }

  #lead(silent: RegisteredNode | undefined, nowMs: number, removesMs: number): void {
    const { consensus, forget, isCurrent } = this.#parts;
    if (this.#underWay.has('duty') || !isCurrent()) return;
    const change = this.#change();
    if (silent !== undefined && nowMs >= removesMs) {
      this.#remove(silent, nowMs);
    } else if (this.#strangers().length > 0 && nowMs >= removesMs) {
      this.#do(consensus.read().then(() => {
        if (isCurrent()) for (const id of this.#strangers()) forget(id);
      }));
    } else if (change !== undefined) this.#ask(change);
  }

  #ask(change: MemberChange): void {
    const { consensus } = this.#parts;
    const isOwn = 'remove' in change && change.remove === consensus.status().leader;
    const work = isOwn ? 'handOver' : 'duty';
    if (this.#underWay.has(work)) return;
    const takesAll = 'add' in change && this.#parts.votersMax === Infinity;
    this.#do(takesAll ? this.#addAll() : consensus.changeMembers(change), work);
  }

  /** They are not ready before: with one a tick, the last of a hundred would wait too long. */
  async #addAll(): Promise<void> {
    const { consensus } = this.#parts;
    for (const add of this.#missing(consensus.members())) await consensus.changeMembers({ add });
  }

  /** A failure is no news: the next tick finds what is still to be done. */
  #do(done: Promise<unknown>, work: Work = 'duty'): void {
    this.#underWay.add(work);
    const end = (): void => void this.#underWay.delete(work);
    done.then(end, end);
  }

  /** The members that this node would remove. */
  #silent(nowMs: number): readonly RegisteredNode[] {
    const { registry, isMet } = this.#parts;
    const nodes = registry.nodes();
    const unmet = nodes.filter((node) => !isMet(node));
    this.#unmet = new Map(unmet.map(({ boot }) => [boot, this.#unmet.get(boot) ?? nowMs]));
    return nodes.length > 1 ? nodes.filter((node) => this.#isSilent(node, nowMs)) : [];
  }

  #isSilent(node: RegisteredNode, nowMs: number): boolean {
    const unmetSinceMs = this.#unmet.get(node.boot) ?? nowMs;
    return this.#isDue(node) || nowMs - unmetSinceMs >= this.#parts.unmetMs;
  }

  #isDue({ id, start }: NodeStart): boolean {
    return this.#parts.due.get(id) === start;
  }

  /** See CARETAKER-2. */
  #strangers(): readonly string[] {
    const { due, registry } = this.#parts;
    return [...due].filter(([id, start]) => registry.node(id)?.start !== start).map(([id]) => id);
  }

  /** Of the group: who went goes before it grows, so that nobody waits for the dead. */
  #change(): MemberChange | undefined {
    const { consensus, registry, isAlive, votersMax } = this.#parts;
    const members = consensus.members();
    const { leader } = consensus.status();
    const allGone = members.filter((id) => registry.node(id) === undefined);
    // The leader last: it would hand the group to another that went.
    const gone = allGone.find((id) => id !== leader) ?? allGone.at(0);
    if (gone !== undefined) {
      const hasHeir = members.some((id) => !allGone.includes(id) && isAlive(id));
      const first = members.length === votersMax || !hasHeir ? this.#addition(members) : undefined;
      return first ?? (registry.size > 0 && members.length > 1 ? { remove: gone } : undefined);
    }
    if (members.length > votersMax) {
      const excess = members.find((id) => !isAlive(id)) ?? members.findLast((id) => id !== leader);
      return excess === undefined ? undefined : { remove: excess };
    }
    return members.length < votersMax ? this.#addition(members) : undefined;
  }

  #addition(members: readonly string[]): MemberChange | undefined {
    const [add] = this.#missing(members);
    return add === undefined ? undefined : { add };
  }

  #missing(members: readonly string[]): readonly string[] {
    const { registry, isAlive } = this.#parts;
    return registry.nodes().map(({ id }) => id)
      .filter((id) => !members.includes(id) && isAlive(id));
  }
}
