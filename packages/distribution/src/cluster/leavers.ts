/**
 * Nodes that have left, and that the log's group still has.
 *
 * LEAVERS-1: gossip keeps such a node until the group has let go of it. It may have to hand the
 *   group over, and once gossip has removed it, it meets no heir and none learns its address.
 * LEAVERS-2: so it is with any node that a registry taken over from another has no more, for that
 *   does not say who has left. The group is judged only once the log here has come as far.
 */
import type { Consensus } from '../contract.js';
import type { RegisteredNode } from './registry.js';

/** See the file's header. */
export class Leavers {
  readonly #consensus: Consensus;
  #leavers: readonly { readonly node: RegisteredNode; readonly index: number }[] = [];

  constructor(consensus: Consensus) {
    this.#consensus = consensus;
  }

  /** @param index of the log, at which it is no member */
  add(node: RegisteredNode, index: number): void {
    this.#leavers = [...this.#leavers, { node, index }];
  }

  /** Takes those that the group does not have any more. */
  takeGone(): readonly RegisteredNode[] {
    const [before, consensus] = [this.#leavers, this.#consensus];
    this.#leavers = before.filter(({ node, index }) =>
      consensus.status().committedIndex < index || consensus.members().includes(node.id));
    return before.filter((each) => !this.#leavers.includes(each)).map(({ node }) => node);
  }
}
