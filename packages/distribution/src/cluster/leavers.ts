/**
 * Nodes that have left, and that the log's group still has.
 *
 * LEAVERS-1: gossip keeps such a node until the group has let go of it. It may have to hand the
 *   group over, and once gossip has removed it, it meets no heir and none learns its address.
 */
import type { Consensus } from '../contract.js';
import type { RegisteredNode } from './registry.js';

/** See the file's header. */
export class Leavers {
  readonly #consensus: Consensus;
  #nodes: readonly RegisteredNode[] = [];

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  add(node: RegisteredNode): void {
    this.#nodes = [...this.#nodes, node];
  }

  /** Takes those that the group does not have any more. */
  takeGone(): readonly RegisteredNode[] {
    const nodes = this.#nodes;
    this.#nodes = nodes.filter(({ id }) => this.#consensus.members().includes(id));
    return nodes.filter((node) => !this.#nodes.includes(node));
  }
}
