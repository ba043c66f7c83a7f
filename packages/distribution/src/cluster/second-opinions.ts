/**
 * Whether another member has given a silent one up too. A node with bad links may never hear the
 * refutation that all others have (decision 0082).
 *
 * SECOND-OPINION-1: a suspicion that has run out leads to a removal only if it has run out on
 *   another member too, if that has not met the node, or if all other members are silent.
 */
import type { Random } from '@ganglion/runtime/contract';
import { OPINIONS_MAX } from './messages.js';
import type { ClusterMessage } from './messages.js';
import type { NodeStart } from './registry.js';

export type OpinionMessage = Extract<ClusterMessage, { readonly kind: 'dueCheck' | 'dueToo' }>;

export interface SecondOpinionsParts {
  /** Id of the cluster. */
  readonly cluster: string;
  /** Where this node is reached. */
  readonly address: string;
  readonly random: Random;
  /** The other members that answer. */
  readonly others: () => readonly { readonly address: string }[];
  /** Whether this node would agree to its removal. */
  readonly isGivenUp: (node: NodeStart) => boolean;
  readonly send: (address: string, message: ClusterMessage) => void;
}

/** Members that are asked at a time. */
const ASKED = 3;

/** See the file's header. */
export class SecondOpinions {
  readonly #parts: SecondOpinionsParts;
  /** By the boots that were asked about. */
  #isSeconded = new Map<string, boolean>();

  constructor(parts: SecondOpinionsParts) {
    this.#parts = parts;
  }

  /** Those that may be removed. Asks about the others, and forgets all that are not named. */
  seconded<Node extends NodeStart>(due: readonly Node[]): readonly Node[] {
    const { cluster, address, others, send } = this.#parts;
    this.#isSeconded = new Map(due.map(({ boot }) => [boot, this.#isSeconded.get(boot) ?? false]));
    const nodes = due.filter(({ boot }) => this.#isSeconded.get(boot) === false);
    if (nodes.length === 0) return due;
    const asked = this.#some(others(), ASKED);
    if (asked.length === 0) return due;
    for (const other of asked)
      send(other.address, { kind: 'dueCheck', cluster, address, nodes: this.#some(nodes) });
    return due.filter(({ boot }) => this.#isSeconded.get(boot));
  }

  receive(message: OpinionMessage): void {
    const { cluster, isGivenUp, send } = this.#parts;
    if (message.kind === 'dueToo') {
      for (const boot of message.boots)
        if (this.#isSeconded.has(boot)) this.#isSeconded.set(boot, true);
      return;
    }
    const boots = message.nodes.filter(isGivenUp).map(({ boot }) => boot);
    if (boots.length > 0) send(message.address, { kind: 'dueToo', cluster, boots });
  }

  /** At most so many in a row, from any place on. */
  #some<T>(all: readonly T[], count = OPINIONS_MAX): readonly T[] {
    if (all.length <= count) return all;
    const first = this.#parts.random.below(all.length);
    return [...all.slice(first), ...all.slice(0, first)].slice(0, count);
  }
}
