import type { Cache } from '@ganglion/runtime/contract';
import type {
  Device, DeviceBuffer, DeviceFactory, DeviceLimits, Graph, KernelLaunch, LoadedKernel,
  NativeDevice, NativeDeviceInfo, NativeDriver, PeerCopy,
} from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import type { Tuning } from '../contract/tuning.js';
import type { GpuErrorCode } from '../errors.js';
import { GpuError } from '../errors.js';
import { MAX_KERNEL_BUFFERS } from '../kernel/check.js';
import { functionName } from '../kernel/c-text.js';
import {
  checkBufferSize, checkedGraph, checkKernelLimits, checkLaunches, checkRange,
} from '../kernel/launch-check.js';
import { cachedBuild } from './cached-build.js';
import { LoopWatch } from './loop-watch.js';
import { buildCode } from './refused-code.js';

/** A device through a driver of the native addon: kernels become its language, launches words. */

/** Of the launches that the addon takes at once. */
const WORDS_MAX = 2 ** 20;

export interface NativeDeviceOptions {
  /** What errors and `info` call it. */
  readonly backend: string;
  readonly driver: NativeDriver;
  /** Which of `driver.devices()`. */
  readonly device: number;
  /** Makes the emitter for a device that was opened. */
  writerFor(native: NativeDevice): KernelWriter;
  /** Makes the `tuning` of a device that was opened, which has these features. */
  tuningFor?(device: Device, features: readonly string[]): Tuning | undefined;
  /** Those of the device for which `writerFor` has been called. */
  lacks?(): Device['lacks'];
  /** Whether a device needs a `LoopWatch`. */
  cutsLoops?(info: NativeDeviceInfo): boolean;
  readonly cache?: Cache | undefined;
  /** Whether the driver has graphs, and they are to be used. */
  readonly graphs?: boolean;
  /** Devices that it must have access to; left out where the driver has no peer access. */
  readonly peers?: readonly number[];
}

/** @throws GpuError GPU_KERNEL_INVALID, or GPU_KERNEL_REFUSED for what the device cannot do */
export type KernelWriter = (kernel: Kernel) => string | Uint32Array;

export function nativeDevice(options: NativeDeviceOptions): DeviceFactory {
  return () => {
    const { backend, driver, device, peers = [] } = options;
    const devices = driver.devices();
    const missing = [device, ...peers].find((index) => devices[index] === undefined);
    if (missing !== undefined) {
      const found = devices.map(({ name }) => name).join(', ');
      const message = devices.length === 0
        ? `this machine has no device for ${backend}, or no driver of it${failureOf(driver)}`
        : `no ${backend} device ${missing}, there are: ${found}`;
      throw new GpuError('GPU_NOT_SUPPORTED', message);
    }
    const native = translated(backend, () => openWithPeers(driver, device, peers));
    try {
      return new OpenDevice(options, native);
    } catch (error) {
      native.close();
      throw error;
    }
  };
}

/** Tries access to each peer, so that a machine which has none fails before any work is done. */
function openWithPeers(
  driver: NativeDriver,
  device: number,
  peers: readonly number[],
): NativeDevice {
  const native = driver.open(device);
  let peer: NativeDevice | undefined;
  try {
    for (const index of peers) {
      peer = driver.open(index);
      native.enablePeer(peer);
      peer.close();
    }
    return native;
  } catch (error) {
    peer?.close();
    native.close();
    throw error;
  }
}

/** What a driver that lists no device says of itself, where that is more than the same. */
function failureOf(driver: NativeDriver): string {
  try {
    driver.open(0);
    return '';
  } catch (error) {
    return error instanceof RangeError ? '' : `: ${(error as Error).message}`;
  }
}

interface Loaded {
  readonly kernel: Kernel;
  /** Where it was built with one. */
  readonly watch: LoopWatch | undefined;
}

export class OpenDevice implements Device {
  readonly info: Device['info'];
  readonly limits: DeviceLimits;
  readonly lacks: Device['lacks'];
  readonly tuning: Device['tuning'];
  readonly importMemory: Device['importMemory'];
  readonly capture: Device['capture'];
  readonly copyFromPeer: Device['copyFromPeer'];
  readonly #native: NativeDevice;
  readonly #write: KernelWriter;
  readonly #build: NativeDevice['build'];
  readonly #kernels = new Map<LoadedKernel, Loaded>();
  readonly #buffers = new Map<DeviceBuffer, { readonly sizeBytes: number }>();
  /** Those to which access is enabled. */
  readonly #peers = new WeakSet<Device>();
  readonly #watch: LoopWatch | undefined;
  /** The same, where it has launches that it has not found whole. */
  #unchecked: LoopWatch | undefined;
  #words = new Uint32Array(1_024);
  #reals = new Float32Array(this.#words.buffer);

  constructor(options: NativeDeviceOptions, native: NativeDevice) {
    const { name, driver, memoryBytes } = native.info;
    this.info = Object.freeze({ backend: options.backend, name, driver, memoryBytes });
    const buffers = Math.min(native.info.buffers, MAX_KERNEL_BUFFERS);
    this.limits = Object.freeze({ ...native.info, buffers });
    this.#native = native;
    if (native.info.sharesMemory) this.importMemory = (bytes) => this.#import(bytes);
    if (options.graphs === true) this.capture = (launches) => this.#capture(launches);
    if (options.peers !== undefined) this.copyFromPeer = (...given) => this.#copyFromPeer(...given);
    this.#build = options.cache === undefined
      ? (...code) => native.build(...code)
      : cachedBuild(native, options.cache);
    this.#write = this.#call(() => options.writerFor(native));
    this.lacks = options.lacks?.();
    if (options.cutsLoops?.(native.info)) this.#watch = this.#call(() => new LoopWatch(native));
    this.tuning = options.tuningFor?.(this, native.info.features);
  }

  /** What is below a device that `nativeDevice` has opened. */
  static nativeOf(device: Device): NativeDevice | undefined {
    return #native in device ? device.#native : undefined;
  }

  allocate(sizeBytes: number): DeviceBuffer {
    checkBufferSize(sizeBytes, this.limits);
    const buffer = this.#call(() => this.#native.allocate(sizeBytes));
    this.#buffers.set(buffer, { sizeBytes });
    return buffer;
  }

  free(buffer: DeviceBuffer): void {
    this.#sizeOf(buffer);
    this.#buffers.delete(buffer);
    this.#call(() => this.#native.free(buffer));
  }

  write(buffer: DeviceBuffer, offsetBytes: number, bytes: Uint8Array): void {
    checkRange(this.#sizeOf(buffer), offsetBytes, bytes.length);
    this.#call(() => this.#native.write(buffer, offsetBytes, bytes));
  }

  read(buffer: DeviceBuffer, offsetBytes: number, into: Uint8Array): void {
    checkRange(this.#sizeOf(buffer), offsetBytes, into.length);
    this.#checkLoops();
    this.#call(() => this.#native.read(buffer, offsetBytes, into));
  }

  load(kernel: Kernel): LoadedKernel {
    const watched = this.#watch?.watched(kernel);
    const built = watched ?? kernel;
    const code = this.#write(built);
    checkKernelLimits(kernel, this.limits);
    const shape = {
      workgroup: kernel.workgroup,
      buffers: built.memories.filter(({ space }) => space === 'device').length,
      uniforms: kernel.uniforms.length,
      sharedBytes: kernel.source?.sharedBytes,
      tensorMaps: kernel.source?.tensorMaps,
    };
    const loaded = buildCode(kernel.name, code, () =>
      this.#call(() => this.#build(code, functionName(kernel.name), shape)));
    this.#kernels.set(loaded, { kernel, watch: watched && this.#watch });
    return loaded;
  }

  unload(kernel: LoadedKernel): void {
    if (!this.#kernels.delete(kernel)) throw this.#stale('kernel', kernel);
    this.#call(() => this.#native.release(kernel));
  }

  launch(launches: readonly KernelLaunch[]): void {
    const length = this.#encodeAll(launches);
    this.#call(() => this.#native.run(this.#words, length));
  }

  synchronize(): void {
    this.#checkLoops();
    this.#call(() => this.#native.synchronize());
  }

  close(): void {
    this.#kernels.clear();
    this.#buffers.clear();
    this.#native.close();
  }

  #checkLoops(): void {
    if (this.#unchecked === undefined) return;
    this.#call(() => this.#unchecked?.check());
    this.#unchecked = undefined;
  }

  #import(bytes: Uint8Array): DeviceBuffer {
    const buffer = this.#call(() => this.#native.importMemory(bytes));
    this.#buffers.set(buffer, { sizeBytes: bytes.length });
    return buffer;
  }

  #capture(launches: readonly KernelLaunch[]): Graph {
    const length = this.#encodeAll(launches);
    const graph = this.#call(() => this.#native.capture(this.#words, length));
    return checkedGraph({
      launch: () => this.#replay(graph),
      release: () => this.#call(() => this.#native.releaseGraph(graph)),
    });
  }

  #replay(graph: number): void {
    try {
      this.#call(() => this.#native.replay(graph));
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      const message = `a graph uses what has ended: ${error.message}`;
      throw new GpuError('GPU_LAUNCH_INVALID', message, { cause: error });
    }
  }

  #copyFromPeer(peer: Device, copy: PeerCopy): void {
    if (!(peer instanceof OpenDevice)) {
      const { name, driver } = this.info;
      const message = `${name}, ${driver}: ${peer.info.name} is no peer: copy through the host`;
      throw new GpuError('GPU_NOT_SUPPORTED', message);
    }
    checkRange(peer.#sizeOf(copy.source), copy.sourceOffsetBytes, copy.sizeBytes);
    checkRange(this.#sizeOf(copy.target), copy.targetOffsetBytes, copy.sizeBytes);
    if (!this.#peers.has(peer)) this.#call(() => this.#native.enablePeer(peer.#native));
    this.#peers.add(peer);
    this.#call(() => this.#native.copyFromPeer(peer.#native, copy));
  }

  /** Checks launches and writes their words; returns how many those are. */
  #encodeAll(launches: readonly KernelLaunch[]): number {
    const tables = { limits: this.limits, kernels: this.#kernels, buffers: this.#buffers };
    checkLaunches(launches, tables);
    let length = 0;
    for (const [at, launch] of launches.entries()) {
      length = this.#encode(launch, length);
      if (length <= WORDS_MAX) continue;
      const message = `${launches.length} launches at once, of which this device takes ${at}`;
      throw new GpuError('GPU_LAUNCH_INVALID', message);
    }
    return length;
  }

  /** Writes a launch from word `at` on, and returns where the next begins. */
  #encode({ kernel, groups, buffers, uniforms }: KernelLaunch, at: number): number {
    const loaded = this.#kernels.get(kernel);
    const watch = loaded?.watch;
    const parts = watch === undefined ? buffers : [...buffers, { buffer: watch.buffer, first: 0 }];
    this.#unchecked ??= watch;
    const length = at + 4 + 2 * parts.length + uniforms.length;
    if (length > this.#words.length) {
      const larger = new Uint32Array(2 * length);
      larger.set(this.#words);
      this.#words = larger;
      this.#reals = new Float32Array(larger.buffer);
    }
    const words = this.#words;
    let next = at;
    for (const word of [kernel, ...groups]) words[next++] = word;
    for (const { buffer, first } of parts) {
      words[next++] = buffer;
      words[next++] = first;
    }
    const types = loaded?.kernel.uniforms ?? [];
    uniforms.forEach((uniform, index) => {
      if (types[index]?.type === 'f32') this.#reals[next++] = uniform;
      else words[next++] = uniform;
    });
    return next;
  }

  #sizeOf(buffer: DeviceBuffer): number {
    const found = this.#buffers.get(buffer);
    if (found === undefined) throw this.#stale('buffer', buffer);
    return found.sizeBytes;
  }

  #stale(what: 'buffer' | 'kernel', handle: number): GpuError {
    const message = `${what} ${handle} was freed, or is another device's`;
    return new GpuError('GPU_STALE_SLOT', message);
  }

  #call<Result>(run: () => Result): Result {
    return translated(this.info.backend, run);
  }
}

const CODES: Readonly<Record<string, GpuErrorCode>> = Object.freeze({
  DEVICE_OUT_OF_MEMORY: 'GPU_OUT_OF_MEMORY',
  DEVICE_CODE_REFUSED: 'GPU_KERNEL_REFUSED',
  DEVICE_NOT_SUPPORTED: 'GPU_NOT_SUPPORTED',
  DEVICE_LOST: 'GPU_DEVICE_LOST',
  DEVICE_FAILED: 'GPU_DEVICE_FAILED',
  DEVICE_GROUP_FAILED: 'GPU_GROUP_FAILED',
  NATIVE_DEVICE_CLOSED: 'GPU_STALE_SLOT',
});

/** What a driver throws, as errors of this layer. */
export function translated<Result>(backend: string, run: () => Result): Result {
  try {
    return run();
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? CODES[String(error.code)] : undefined;
    if (code === undefined) throw error;
    throw new GpuError(code, `${backend}: ${(error as Error).message}`, { cause: error });
  }
}
