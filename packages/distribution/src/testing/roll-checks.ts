/**
 * What the nodes of a simulation say of their cluster's members.
 *
 * Checked all the time: there is one cluster and one registry for each index of its log, each
 * number names one start of one node, and nothing happens to a number after its end.
 */
import type { Cluster } from '../cluster/cluster.js';
import type { ClusterEvent } from '../cluster/roll.js';
import type { SimulationScene } from './cluster-program.js';

type Watcher = Pick<SimulationScene, 'note' | 'violate'>;

/** See the file's header. */
export class RollChecks {
  readonly #watcher: Watcher;
  readonly #clusters = new Set<string>();
  /** The latest start of each node. */
  readonly #nodes = new Map<string, Cluster>();
  /** Who has, or had, a number. */
  readonly #numbers = new Map<number, string>();
  readonly #removed = new Set<number>();
  /** Hashes, by index. */
  readonly #registries = new Map<number, string>();

  constructor(watcher: Watcher) {
    this.#watcher = watcher;
  }

  /** Numbers that were given, and those that have ended. */
  get counts(): { readonly starts: number; readonly removals: number } {
    return { starts: this.#numbers.size, removals: this.#removed.size };
  }

  /** @param start counts the processes of its machine */
  follow(cluster: Cluster, start: number): void {
    const { violate } = this.#watcher;
    const { id, node, number } = cluster;
    this.#nodes.set(node, cluster);
    if (this.#clusters.add(id).size > 1) violate('one cluster: a second one was founded');
    const own = `${node} start ${start}`;
    const known = this.#numbers.get(number) ?? own;
    this.#numbers.set(number, known);
    if (known !== own) violate(`one number a start: ${number} is ${known} and ${own}`);
    const ended = new Set<number>();
    cluster.onChange((event) => this.#hear(node, ended, event));
  }

  /** @param ended numbers whose end this start of the node has seen */
  #hear(node: string, ended: Set<number>, { kind, id, number }: ClusterEvent): void {
    const { note, violate } = this.#watcher;
    this.#checkRegistries();
    note(`${node} hears ${id} ${number} ${kind}`);
    if (ended.has(number)) violate(`final ends: ${node} hears of ${number} after its end: ${kind}`);
    const known = this.#numbers.get(number);
    if (known !== undefined && !known.startsWith(`${id} `))
      violate(`one number a start: ${number} is ${known}, and ${id} for ${node}`);
    if (kind === 'alive' || kind === 'suspect') return;
    ended.add(number);
    this.#removed.add(number);
  }

  #checkRegistries(): void {
    for (const [node, { registry: { index, hash } }] of this.#nodes) {
      const known = this.#registries.get(index) ?? hash;
      this.#registries.set(index, known);
      if (known === hash) continue;
      this.#watcher.violate(`one registry an index: ${node} has another at ${index}`);
    }
  }
}
