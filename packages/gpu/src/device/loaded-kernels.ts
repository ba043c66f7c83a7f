import type { Device, LoadedKernel } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';

/** Kernels that stay loaded on a device, so that equal ones are compiled once. */

/** Unused ones beyond this number are unloaded, the longest unused first. */
const KEPT_MAX = 1_024;

interface Entry {
  readonly loaded: LoadedKernel;
  users: number;
}

export class LoadedKernels {
  readonly #device: Device;
  readonly #byText = new Map<string, Entry>();
  /** Those without users, in the order in which they lost the last. */
  readonly #unused = new Map<string, Entry>();
  /** Launches of one operation share their kernel, whose text takes longer to make than to find. */
  readonly #texts = new WeakMap<Kernel, string>();

  constructor(device: Device) {
    this.#device = device;
  }

  /** To be followed by `release`. @throws GpuError as `Device.load` */
  use(kernel: Kernel): LoadedKernel {
    const text = this.#textOf(kernel);
    const entry = this.#byText.get(text) ?? { loaded: this.#device.load(kernel), users: 0 };
    entry.users += 1;
    this.#unused.delete(text);
    this.#byText.set(text, entry);
    return entry.loaded;
  }

  release(kernel: Kernel): void {
    const own = this.#textOf(kernel);
    const entry = this.#byText.get(own);
    if (entry === undefined) return;
    entry.users -= 1;
    if (entry.users === 0) this.#unused.set(own, entry);
    for (const [text, { loaded }] of this.#unused) {
      if (this.#byText.size <= KEPT_MAX) break;
      this.#unused.delete(text);
      this.#byText.delete(text);
      this.#device.unload(loaded);
    }
  }

  #textOf(kernel: Kernel): string {
    const text = this.#texts.get(kernel) ?? JSON.stringify(kernel);
    this.#texts.set(kernel, text);
    return text;
  }
}
