/** The drivers whose devices a run can compute on, by the names that `--device` has. */
import { cuda, metal, opencl, rocm, vulkan } from '@ganglion/gpu';
import type { BackendFactory } from '@ganglion/gpu/contract';
import { nodeThreads } from '@ganglion/runtime';

import { loadDriver } from './native-module.js';

/** Where the native addon is looked for unless something else is said. */
export const DEFAULT_NATIVE = '@ganglion/native';

interface Driver {
  /** What it is reached through. */
  readonly package: string;
  /**
   * The backend of its first device.
   * @param module URL of the package
   * @param hasBf16 without, it keeps the numeric profile that it shares with other devices
   */
  load(module: string, hasBf16: boolean): Promise<BackendFactory>;
}

export type DriverName = 'opencl' | 'vulkan' | 'cuda' | 'rocm' | 'metal';

export const DRIVERS: Readonly<Record<DriverName, Driver>> = Object.freeze({
  opencl: {
    package: DEFAULT_NATIVE,
    load: async (module: string) => opencl({ driver: await loadDriver(module, 'opencl') }),
  },
  vulkan: {
    package: DEFAULT_NATIVE,
    load: async (module: string) => vulkan({ driver: await loadDriver(module, 'vulkan') }),
  },
  cuda: {
    package: DEFAULT_NATIVE,
    load: async (module: string, tensorCores: boolean) =>
      cuda({ driver: await loadDriver(module, 'cuda'), tensorCores }),
  },
  rocm: {
    package: DEFAULT_NATIVE,
    load: async (module: string) => rocm({ driver: await loadDriver(module, 'rocm') }),
  },
  metal: {
    package: 'webgpu',
    load: async (module: string) => metal({ webgpu: module, threads: nodeThreads() }),
  },
});

export function isDriver(name: string): name is DriverName {
  return Object.hasOwn(DRIVERS, name);
}
