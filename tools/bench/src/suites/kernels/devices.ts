/** The backends that the kernels suite compares. */
import { cpu, cuda, opencl, rocm, vulkan } from '@ganglion/gpu';
import type { BackendFactory } from '@ganglion/gpu/contract';
import { NativeError, tryNative } from '@ganglion/native';

/** Those that run kernels on a device, each with what installs its driver. */
export const DRIVERS = Object.freeze({
  opencl: 'apt-get install ocl-icd-libopencl1 pocl-opencl-icd',
  vulkan: 'apt-get install libvulkan1 mesa-vulkan-drivers',
  cuda: 'an NVIDIA GPU with its driver, and NVRTC or the bundle',
  rocm: 'an AMD GPU with ROCm',
});

export type BackendName = keyof typeof DRIVERS | 'cpu' | 'wasm';

const FACTORIES = Object.freeze({ opencl, vulkan, cuda, rocm });

/** The first device of a backend, or how to get one; `threads` are those of cpu. */
export function factoryOf(name: BackendName, threads: number): BackendFactory | string {
  const addon = tryNative();
  if (addon instanceof NativeError) return `the native addon: ${addon.message}`;
  if (name === 'cpu') return cpu({ kernels: addon.kernels, threads });
  if (name === 'wasm') return cpu();
  const driver = addon[name];
  return driver.devices().length === 0 ? DRIVERS[name] : FACTORIES[name]({ driver });
}
