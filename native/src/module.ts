import { availableParallelism } from 'node:os';
import { isMainThread } from 'node:worker_threads';

import type { DeviceDriver, DeviceInfo } from './device.js';
import { NativeError } from './errors.js';
import type { Addon } from './load.js';
import { loadAddon } from './load.js';
import { precompiledBuild, precompiledFolder } from './precompiled.js';

/**
 * The native addon as a value for the layers, none of which imports this package: `kernels` goes to
 * `cpu({ kernels })` of @ganglion/gpu, `pinning` binds the calling thread to a CPU, and the drivers
 * run kernels on devices.
 */

/** Kernels of the calling thread's environment; the shape of `NativeKernels` of @ganglion/gpu. */
export interface CpuKernels {
  /** The instruction set in use. */
  readonly level: string;
  /** Instruction sets that this machine runs, best first; the last is 'scalar'. */
  readonly levels: readonly string[];
  /**
   * Whether programs may ask for products of bf16 on AMX: the machine has it, and no lower level is
   * forced. Asks the system for its registers, for the whole process.
   */
  runsAmx(): boolean;
  /** Uses another instruction set from now on. @throws RangeError NATIVE_LEVEL_UNKNOWN */
  forceLevel(level: string): void;
  /**
   * From now on programs of this thread run on so many threads, from 1 to 256: this one and helpers
   * of its own, which end with it. They spin for a moment inside a call, except with
   * `oversubscribe`, where they may be more than the CPUs. With `lends`, the CPUs of a thread that
   * is in no call help those that are, of the threads of this process that lend.
   * @throws RangeError NATIVE_THREADS_INVALID
   * @throws Error NATIVE_THREADS_INVALID if the system starts no more threads; there is one then.
   */
  setThreads(threads: number, oversubscribe: boolean, lends?: boolean): void;
  /**
   * Makes shared memory known under a number from 0 to 63, and keeps it alive until the thread
   * ends. The same memory may be registered again.
   * @throws RangeError NATIVE_ARENA_INVALID if the number has other memory or is out of range.
   * @throws TypeError NATIVE_ARENA_INVALID for memory that is not shared.
   */
  registerArena(id: number, bytes: Uint8Array): void;
  /**
   * Runs the program in the first `length` words (core/cpu/program.h).
   * @throws RangeError NATIVE_PROGRAM_MALFORMED or NATIVE_LABEL_OUT_OF_RANGE, before anything ran;
   *   for a label that the program computes, before the operation that reads it.
   * @throws Error NATIVE_OUT_OF_MEMORY where scratch is over its limit or the system refuses it,
   *   before anything ran.
   * @throws Error NATIVE_INTERRUPTED when the thread is being terminated; what was to be written is
   *   anything then.
   */
  run(words: Int32Array, length: number): void;
}

/** Pins the calling thread. */
export interface Pinning {
  /** @throws Error NATIVE_PIN_FAILED if the system refuses, and on systems other than Linux. */
  pinThread(cpu: number): void;
}

/** What the addon holds now, in all threads of the process. */
export interface NativeUsage {
  /** Threads that have loaded the addon and not ended. */
  readonly environments: number;
  /** Devices that are open. */
  readonly devices: number;
  readonly workspaceBytes: number;
}

export interface NativeModule {
  readonly kernels: CpuKernels;
  readonly pinning: Pinning;
  readonly opencl: DeviceDriver;
  /** Takes kernels in SPIR-V. */
  readonly vulkan: DeviceDriver;
  /** Takes kernels in CUDA C++. */
  readonly cuda: DeviceDriver;
  /** Takes kernels in HIP's C++. */
  readonly rocm: DeviceDriver;
  usage(): NativeUsage;
}

/** Names the instruction set to use, in place of the best that the machine runs. */
export const LEVEL_VARIABLE = 'GANGLION_CPU_LEVEL';

/** Names the library to find OpenCL's devices with, in place of the system's. */
const OPENCL_VARIABLE = 'GANGLION_OPENCL_LIBRARY';
const OPENCL_LIBRARY = 'libOpenCL.so.1';

/** As OPENCL_VARIABLE, for Vulkan. */
const VULKAN_VARIABLE = 'GANGLION_VULKAN_LIBRARY';
const VULKAN_LIBRARY = 'libvulkan.so.1';
/** Is 1 where the validation layer is to check what is done with Vulkan. */
const VALIDATION_VARIABLE = 'GANGLION_VULKAN_VALIDATION';

/** Name folders where the libraries of CUDA and ROCm are looked for before the system's. */
const CUDA_VARIABLE = 'GANGLION_CUDA_LIBRARIES';
const ROCM_VARIABLE = 'GANGLION_ROCM_LIBRARIES';

/** Where Linux has a folder for each card. */
const PCI_DEVICES = '/sys/bus/pci/devices';

/** Names the folder that `npm run kernels` wrote. */
const KERNELS_VARIABLE = 'GANGLION_KERNELS';

/**
 * The addon, loaded for the calling thread. The environment may name the level that it starts with
 * in GANGLION_CPU_LEVEL, the libraries of OpenCL and Vulkan in GANGLION_OPENCL_LIBRARY and
 * GANGLION_VULKAN_LIBRARY, and folders with those of CUDA and ROCm in GANGLION_CUDA_LIBRARIES and
 * GANGLION_ROCM_LIBRARIES, and their ahead-of-time code in GANGLION_KERNELS; worker threads
 * inherit them.
 * @throws NativeError NATIVE_NOT_BUILT with what was tried and how to build it,
 *   NATIVE_LEVEL_UNKNOWN for a level that this machine cannot run.
 */
export function native(environment: Environment = process.env): NativeModule {
  const found = moduleOf(loadAddon(), environment);
  const level = environment[LEVEL_VARIABLE];
  if (level === undefined || level === '') return found;
  const { levels } = found.kernels;
  if (!levels.includes(level)) {
    const message = `${LEVEL_VARIABLE} is '${level}', this machine runs ${levels.join(', ')}`;
    throw new NativeError('NATIVE_LEVEL_UNKNOWN', message);
  }
  found.kernels.forceLevel(level);
  return found;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** As `native`, with NATIVE_NOT_BUILT returned: for programs that go on without the addon. */
export function tryNative(): NativeModule | NativeError {
  try {
    return native();
  } catch (error) {
    if (error instanceof NativeError && error.code === 'NATIVE_NOT_BUILT') return error;
    throw error;
  }
}

/** A thread that is bound counts one. */
const CPUS_BEFORE_PINNING = availableParallelism();

function checkThreads(threads: number, oversubscribe: boolean): void {
  // Helpers run on the CPUs of the main thread, wherever their caller is bound (core/thread/pin.h).
  const cpus = isMainThread ? availableParallelism() : CPUS_BEFORE_PINNING;
  if (oversubscribe || !(threads > cpus)) return;
  const message = `${threads} threads are more than the ${cpus} CPUs of this machine: ` +
    'oversubscribe allows it';
  throw Object.assign(new RangeError(message), { code: 'NATIVE_THREADS_INVALID' });
}

function openclOf(addon: Addon, environment: Environment): DeviceDriver {
  const library = environment[OPENCL_VARIABLE] || OPENCL_LIBRARY;
  return Object.freeze({
    devices: () => addon.openclDevices(library),
    open: (index: number) => addon.openclOpen(library, index),
  });
}

function vulkanOf(addon: Addon, environment: Environment): DeviceDriver {
  const library = environment[VULKAN_VARIABLE] || VULKAN_LIBRARY;
  const validates = Number(environment[VALIDATION_VARIABLE] === '1');
  return Object.freeze({
    devices: () => addon.vulkanDevices(library, validates),
    open: (index: number) => addon.vulkanOpen(library, validates, index),
  });
}

function gpuOf(platform: 'cuda' | 'rocm', addon: Addon, environment: Environment): DeviceDriver {
  const folder = environment[platform === 'cuda' ? CUDA_VARIABLE : ROCM_VARIABLE] ?? '';
  const code = precompiledFolder(environment[KERNELS_VARIABLE] ?? '', platform);
  const hasCode = Number(code !== undefined);
  const devices: DeviceDriver['devices'] = () => addon[`${platform}Devices`](folder, hasCode);
  const sensors = platform === 'cuda' ? folder : PCI_DEVICES;
  let listed: readonly DeviceInfo[] | undefined;
  return Object.freeze({
    devices,
    readUsage: () =>
      (listed ??= devices()).map(({ busId }) => addon[`${platform}Usage`](sensors, busId)),
    open: (index: number) => {
      const device = addon[`${platform}Open`](folder, index, hasCode);
      // The addon knows its devices by their identity, so this one is not wrapped.
      if (code !== undefined) device.build = precompiledBuild(device, code);
      return device;
    },
  });
}

function moduleOf(addon: Addon, environment: Environment): NativeModule {
  const kernels: CpuKernels = {
    get level(): string {
      return addon.level();
    },
    levels: Object.freeze(addon.levels()),
    runsAmx: addon.runsAmx,
    forceLevel: addon.forceLevel,
    setThreads(threads, oversubscribe, lends = false): void {
      checkThreads(threads, oversubscribe);
      addon.setThreads(threads, !oversubscribe, lends);
    },
    registerArena: addon.registerArena,
    run: addon.run,
  };
  return Object.freeze({
    kernels: Object.freeze(kernels),
    pinning: Object.freeze({ pinThread: addon.pinThread }),
    opencl: openclOf(addon, environment),
    vulkan: vulkanOf(addon, environment),
    cuda: gpuOf('cuda', addon, environment),
    rocm: gpuOf('rocm', addon, environment),
    usage: addon.usage,
  });
}
