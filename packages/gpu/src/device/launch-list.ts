import type { Device, Graph, KernelLaunch } from '../contract/device.js';

/**
 * Launches that are started again and again, as a graph where the device has them.
 *
 * GRAPHS-1: they are captured when they run for the second time on the same memory. What runs once,
 *   or keeps moving, pays for no capture.
 * GRAPHS-2: a graph holds addresses, and ends when a value moves: it uses no memory that the pool
 *   has given to others since (KERNELS-M2). Capturing takes none from there.
 */
export class LaunchList {
  readonly #device: Device;
  readonly #launches: readonly KernelLaunch[];
  #graph: Graph | undefined;
  #hasRun = false;

  /** @param launches whose parts the caller may change, if it calls `reset`. */
  constructor(device: Device, launches: readonly KernelLaunch[]) {
    this.#device = device;
    this.#launches = launches;
  }

  /** @throws GpuError as `Device.launch` and `Device.capture`; nothing ran if the capture fails. */
  launch(): void {
    const launches = this.#launches;
    if (this.#hasRun && launches.length > 1) this.#graph ??= this.#device.capture?.(launches);
    this.#hasRun = true;
    if (this.#graph !== undefined) this.#graph.launch();
    else if (launches.length > 0) this.#device.launch(launches);
  }

  /** Releases the graph, if there is one. */
  reset(): void {
    const graph = this.#graph;
    this.#graph = undefined;
    this.#hasRun = false;
    graph?.release();
  }
}
