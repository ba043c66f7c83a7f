import type { BackendFactory } from '../contract.js';
import type { DeviceFactory } from '../contract/device.js';
import { writeCuda } from '../kernel/cuda-text.js';
import { withTrials } from '../tensor-cores/trial.js';
import { tensorCoreTuning } from '../tensor-cores/tuning.js';
import { deviceBackend } from './device-backend.js';
import type { DriverOptions } from './driver-options.js';
import { resolveDriverOptions } from './driver-options.js';
import { nativeDevice } from './native-device.js';

/** CUDA, and HIP, which is the same under other names. */

/** Options of `cuda` and `rocm`. */
export interface CudaOptions extends DriverOptions {
  /**
   * Whether a program that runs again on the same memory is replayed as a graph.
   * @default true
   */
  readonly graphs?: boolean | undefined;
  /**
   * Others of `driver.devices()` that this one is to work with. Unless they are of its kind and it
   * has access to their memory, opening it throws GPU_NOT_SUPPORTED.
   * @default none
   */
  readonly peers?: readonly number[] | undefined;
  /**
   * Whether products and attention of bf16 use tensor cores, where the device is NVIDIA's sm_80 or
   * later. Their bits are a numeric profile of that architecture alone.
   * @default true
   */
  readonly tensorCores?: boolean | undefined;
}

/** Programs on an NVIDIA GPU of this machine. @throws GpuError GPU_OPTION_INVALID */
export function cuda(options: CudaOptions): BackendFactory<'cuda'> {
  return deviceBackend('cuda', cudaDevice(options));
}

/** Programs on an AMD GPU of this machine. @throws GpuError GPU_OPTION_INVALID */
export function rocm(options: CudaOptions): BackendFactory<'rocm'> {
  return deviceBackend('rocm', rocmDevice(options));
}

/** The device itself, for kernels of one's own. @throws GpuError GPU_OPTION_INVALID */
export function cudaDevice(options: CudaOptions): DeviceFactory {
  return open('cuda', options);
}

/** As `cudaDevice`. */
export function rocmDevice(options: CudaOptions): DeviceFactory {
  return open('rocm', options);
}

function open(backend: string, options: CudaOptions): DeviceFactory {
  const resolved = resolveDriverOptions(backend, options, ['graphs', 'peers', 'tensorCores']);
  const { graphs = true, peers = [], tensorCores = true } = options;
  return nativeDevice({
    backend, ...resolved, graphs, peers,
    writerFor: () => writeCuda,
    tuningFor: (device, [architecture = '']) => {
      const tuning = tensorCores ? tensorCoreTuning(architecture) : undefined;
      return tuning && withTrials(tuning, device);
    },
  });
}
