/**
 * Which node is the least loaded. Figures are seconds old, so the node with the most room does not
 * get all: the next actor goes where there is most room for each that was sent there lately, itself
 * included. That shares a burst in proportion to room (D'Hondt's method).
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { NodeReport } from '../contract/cluster.js';

/** After so long, what was placed shows in the figures: twice the default time between two. */
const PERIOD_MS = 4_000;
/** Of a full node, so that full nodes take turns. */
const ROOM_MIN = 0.01;
/** Taken for a node that has no figures yet. */
const UNKNOWN = Object.freeze({ cpuUsage: 0.5, memoryUsage: 0.5 });

/**
 * The free share of CPUs or memory, whichever is less. With a backend, the sum over its devices,
 * none of which has more room than its host.
 */
function roomOf({ load, gpus }: NodeReport, device: string | undefined): number {
  const { cpuUsage, memoryUsage } = load ?? UNKNOWN;
  const free = (gpuUsage = 0): number =>
    Math.max(ROOM_MIN, 1 - Math.max(cpuUsage, memoryUsage, gpuUsage));
  if (device === undefined) return free();
  return gpus.reduce((sum, { backend }, at) =>
    sum + (backend === device ? free(load?.gpuUsage[at]) : 0), 0);
}

/** See the file's header. */
export class Balancer {
  readonly #clock: Clock;
  /** Actors of this period, by the id of their node. */
  readonly #placed = new Map<string, number>();
  #periodEndMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The id of the next actor's node; undefined if none has the device. */
  choose(nodes: readonly NodeReport[], device: string | undefined): string | undefined {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + PERIOD_MS;
      this.#placed.clear();
    }
    let best = { id: '', placed: 0, room: 0 };
    for (const node of nodes) {
      const placed = (this.#placed.get(node.id) ?? 0) + 1;
      const room = roomOf(node, device) / placed;
      if (room > best.room) best = { id: node.id, placed, room };
    }
    if (best.room === 0) return undefined;
    this.#placed.set(best.id, best.placed);
    return best.id;
  }
}
