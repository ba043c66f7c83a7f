import type { BufferPart, Device, Graph, KernelLaunch } from '../contract/device.js';

/**
 * Starts one list of launches again and again, as a graph where the device has them. A graph holds
 * addresses, so there is one for each binding: each way that the launches' values lie in memory.
 *
 * GRAPHS-1: a binding is captured when it comes for the second time. What runs once, or with more
 *   bindings in turn than are kept, pays for no capture.
 * GRAPHS-2: a graph is launched only while every value lies where it was captured, so it uses no
 *   memory that the pool has given to others since (KERNELS-M2). Capturing takes none from there.
 */

/** Training alternates between two generations of parameters, times its buffers for batches. */
export const BINDINGS_KEPT = 8;

interface Binding {
  /** Buffer and first element of each movable part. */
  readonly places: Float64Array;
  graph?: Graph | undefined;
}

export class GraphCache {
  readonly #device: Device;
  readonly #launches: readonly KernelLaunch[];
  readonly #movable: readonly BufferPart[];
  /** The one that was used last is the last. */
  readonly #bindings: Binding[] = [];

  /**
   * @param launches whose parts the caller changes in place; their kernels stay until `release`.
   * @param movable parts of which one changes whenever any part of the launches does.
   */
  constructor(device: Device, launches: readonly KernelLaunch[], movable: readonly BufferPart[]) {
    this.#device = device;
    this.#launches = launches;
    this.#movable = movable;
  }

  /** @throws GpuError as `Device.launch` and `Device.capture`; nothing ran if the capture fails. */
  launch(): void {
    const graph = this.#graph();
    if (graph !== undefined) graph.launch();
    else if (this.#launches.length > 0) this.#device.launch(this.#launches);
  }

  release(): void {
    for (const { graph } of this.#bindings.splice(0)) graph?.release();
  }

  #graph(): Graph | undefined {
    if (this.#device.capture === undefined || this.#launches.length < 2) return undefined;
    const bindings = this.#bindings;
    const known = bindings.findLast(({ places }) => this.#isAt(places));
    if (known === undefined) {
      if (bindings.length === BINDINGS_KEPT) bindings.shift()?.graph?.release();
      const places = this.#movable.flatMap(({ buffer, first }) => [buffer, first]);
      bindings.push({ places: Float64Array.from(places) });
      return undefined;
    }
    bindings.push(...bindings.splice(bindings.indexOf(known), 1));
    known.graph ??= this.#device.capture(this.#launches);
    return known.graph;
  }

  #isAt(places: Float64Array): boolean {
    return this.#movable.every(({ buffer, first }, index) =>
      buffer === places[2 * index] && first === places[2 * index + 1]);
  }
}
