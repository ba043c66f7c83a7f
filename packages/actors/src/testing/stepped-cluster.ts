/**
 * Several stepped systems as the nodes of one cluster, in one virtual time. Frames arrive in order
 * when the nodes are stepped. A node may fall silent, come back, or be gone.
 */
import { virtualTime } from '@ganglion/runtime/testing';
import type { Neighbour } from '../contract/cluster.js';
import type { SteppedEnd } from './end.js';
import { stallingTime } from './stalling-time.js';
import type { StallingTime } from './stalling-time.js';
import { SteppedSeats } from './stepped-seats.js';
import type { Figures, SteppedSeat } from './stepped-seats.js';
import { steppedSystem } from './stepped.js';
import type { SteppedOptions, SteppedSystem } from './stepped.js';

const ROUNDS_MAX = 10_000;
const STALL_STEP_MS = 100;

/** See the file's header. */
export interface SteppedCluster {
  system(node: string): SteppedSystem;
  /** All that can be stepped: the ends of the nodes, and each link, frame by frame. */
  readonly ends: readonly SteppedEnd[];
  /** One node more, which the others learn of. */
  join(node: string): SteppedSystem;
  /** Steps all nodes in turn until nothing moves. What is for a silent node waits. */
  settle(): Promise<void>;
  /**
   * Lets a node's process stand still for a while, in which the others go on. Then its workers are
   * the first to wake.
   */
  stall(node: string, ms: number): Promise<void>;
  /** What all know of a node's devices and load from now on. */
  report(node: string, figures: Figures): void;
  /** Tells all others that a node's state has changed. */
  change(node: string, state: Neighbour['state']): void;
  /**
   * The node that holds a lease loses it, which nobody tells it. Leases are called
   * `singleton/NAME`, `tree/NAME`, `name/NAME`, `shards/TYPE/NUMBER` and that with `/stragglers`.
   */
  expire(lease: string): void;
}

/** @param nodes their ids */
export function steppedCluster(nodes: readonly string[], options: SteppedOptions): SteppedCluster {
  return new SteppedNodes(nodes, options);
}

interface Node {
  readonly seat: SteppedSeat;
  readonly time: StallingTime;
  readonly system: SteppedSystem;
}

class SteppedNodes implements SteppedCluster {
  readonly #options: SteppedOptions;
  readonly #root: string;
  readonly #time = virtualTime();
  readonly #seats = new SteppedSeats(this.#time);
  readonly #nodes: Node[] = [];
  readonly #stalled = new Set<Node>();

  constructor(nodes: readonly string[], options: SteppedOptions) {
    this.#options = options;
    this.#root = new URL('.', options.behaviours[0]?.module).href;
    for (const seat of nodes.map((id) => this.#seats.sit(id))) this.#start(seat);
  }

  get ends(): readonly SteppedEnd[] {
    return [...this.#nodes.flatMap(({ system }) => system.ends), ...this.#seats.links];
  }

  system(node: string): SteppedSystem {
    return this.#nodeOf(node).system;
  }

  async settle(): Promise<void> {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      for (const node of this.#nodes) if (!this.#stalled.has(node)) await node.system.settle();
      if (!this.#seats.deliver()) return;
    }
    throw new RangeError(`the nodes have not come to rest in ${ROUNDS_MAX} rounds`);
  }

  async stall(id: string, ms: number): Promise<void> {
    const node = this.#nodeOf(id);
    const { system, time } = node;
    this.change(id, 'suspect');
    this.#stalled.add(node);
    time.stall();
    for (let passedMs = 0; passedMs < ms; passedMs += STALL_STEP_MS) {
      await this.settle();
      await this.#time.run(Math.min(STALL_STEP_MS, ms - passedMs));
    }
    this.#stalled.delete(node);
    for (const worker of system.workers.keys()) system.step(worker);
    time.resume();
    this.change(id, 'alive');
  }

  report(id: string, figures: Figures): void {
    this.#nodeOf(id).seat.figures = figures;
  }

  expire(lease: string): void {
    this.#seats.leases.expire(lease);
  }

  join(id: string): SteppedSystem {
    const { system } = this.#start(this.#seats.sit(id));
    this.change(id, 'alive');
    return system;
  }

  change(id: string, state: Neighbour['state']): void {
    this.#seats.change(id, state);
  }

  #nodeOf(id: string): Node {
    const node = this.#nodes.find(({ seat }) => seat.id === id);
    if (node === undefined) throw new RangeError(`a stepped cluster has no node ${id}`);
    return node;
  }

  #start(seat: SteppedSeat): Node {
    const time = stallingTime(this.#time);
    const place = { seat, root: this.#root };
    const node = { seat, time, system: steppedSystem({ ...this.#options, time, place }) };
    this.#nodes.push(node);
    return node;
  }
}
