/**
 * The members as this node sees them: who is one and under which number says the log, whether it
 * answers and where says the membership's gossip (CLUSTER-C3, C5).
 *
 * ROLL-1: hearsay (SWIM-6) makes no member suspect that was alive. A node that does not hear
 *   accuses healthy ones, and each time all others would fail the asks that they have out to them.
 */
import type { ClusterNode, NodeLoad } from '../contract.js';
import { INCARNATIONS_PER_START } from '../membership/messages.js';
import type { MemberFact } from '../membership/messages.js';
import type { SwimNode } from '../membership/swim-node.js';
import type { NodeStart, RegisteredNode } from './registry.js';

/** A member of a cluster. */
export interface ClusterMember extends Omit<ClusterNode, 'load'> {
  /** 1 to 65,535, agreed on by all; another one in each start of the node (REGISTRY-1). */
  readonly number: number;
  /** Rises with each start of the node, from 1 on. */
  readonly start: number;
  /** `suspect` fails asks and gets no new work; it may come back. */
  readonly state: 'alive' | 'suspect';
  /** As the node measured it; undefined until its first report is here. */
  readonly load: NodeLoad | undefined;
  /** Since `load` was measured. */
  readonly loadAgeMs: number | undefined;
}

/**
 * What has happened to a member, this node included. `left` and `removed` are decisions of the
 * cluster and final for that number; a restarted node is removed and then alive under another.
 * `suspect` comes by gossip, so a node may hear of a removal without it.
 */
export interface ClusterEvent {
  readonly kind: 'alive' | 'suspect' | 'left' | 'removed';
  readonly id: string;
  readonly number: number;
  /** Where it was reached last; empty if this node has never met it. */
  readonly address: string;
}

/** A member that this node has met. */
interface Met {
  readonly node: RegisteredNode;
  readonly state: ClusterMember['state'];
  readonly address: string;
}

type Gossip = Pick<SwimNode, 'member' | 'isHearsay'>;

function byId(a: Met, b: Met): number {
  return a.node.id < b.node.id ? -1 : 1;
}

/** The start of a node that an incarnation belongs to. */
export function startOf(incarnation: number): number {
  return Math.floor(incarnation / INCARNATIONS_PER_START);
}

/** The start that a fact holds for removed; 0 if none. */
export function removedStart(fact: MemberFact | undefined): number {
  return fact?.state === 'removed' ? startOf(fact.incarnation) : 0;
}

/** Whether gossip knows this very start of a node as a member, silent or not. */
export function isMet(node: NodeStart, fact: MemberFact | undefined): boolean {
  const isActive = fact?.state === 'alive' || fact?.state === 'suspect';
  return isActive && startOf(fact.incarnation) === node.start;
}

/** Undefined if neither this start of the node nor a later one is known. */
function stateOf(
  node: RegisteredNode,
  fact: MemberFact | undefined,
): ClusterMember['state'] | undefined {
  if (fact === undefined || startOf(fact.incarnation) < node.start) return undefined;
  return isMet(node, fact) && fact.state === 'alive' ? 'alive' : 'suspect';
}

/** See the file's header. */
export class Roll {
  readonly #met = new Map<string, Met>();
  #list: readonly Met[] | undefined;
  /** Ids of those that are alive against hearsay. */
  readonly #accused = new Set<string>();
  readonly #gossip: Gossip;
  readonly #tell: (event: ClusterEvent) => void;

  constructor(gossip: Gossip, tell: (event: ClusterEvent) => void) {
    this.#gossip = gossip;
    this.#tell = tell;
  }

  /** The members that were met, by their id. */
  get list(): readonly Met[] {
    this.#list ??= [...this.#met.values()].toSorted(byId);
    return this.#list;
  }

  /** The first so many that were met, by their id. Unlike `list`, it is cheap after each change. */
  first(count: number): readonly Met[] {
    const first: Met[] = [];
    for (const met of this.#met.values()) {
      if (first.length === count) break;
      first.push(met);
    }
    return first.toSorted(byId);
  }

  isAlive(id: string): boolean {
    return this.#met.get(id)?.state === 'alive';
  }

  /** Alive, and no hearsay says otherwise. */
  isUndisputed(id: string): boolean {
    return this.isAlive(id) && !this.#accused.has(id);
  }

  /** Something was heard of a member, or it has become one. */
  refresh(node: RegisteredNode): void {
    this.#accused.delete(node.id);
    const fact = this.#gossip.member(node.id);
    const state = stateOf(node, fact);
    if (state === undefined || fact === undefined) return;
    const before = this.#met.get(node.id);
    const wasAlive = before?.state === 'alive' && before.node.boot === node.boot;
    if (wasAlive && isMet(node, fact) && this.#gossip.isHearsay(node.id)) {
      this.#accused.add(node.id);
      return;
    }
    const { address } = fact;
    this.#met.set(node.id, { node, state, address });
    this.#list = undefined;
    if (before?.state === state && before.node.boot === node.boot) return;
    this.#tell({ kind: state, id: node.id, number: node.number, address });
  }

  /** Gossip has had its tick. */
  tick(): void {
    for (const id of this.#accused) {
      const met = this.#met.get(id);
      if (met !== undefined && !this.#gossip.isHearsay(id)) this.refresh(met.node);
    }
  }

  /** It is no member any more. */
  end(kind: 'left' | 'removed', { id, number }: RegisteredNode): void {
    const address = this.#met.get(id)?.address ?? '';
    this.#met.delete(id);
    this.#accused.delete(id);
    this.#list = undefined;
    this.#tell({ kind, id, number, address });
  }
}
