import type {
  BufferPart, Device, DeviceBuffer, DeviceLimits, Graph, KernelLaunch, LoadedKernel,
} from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import { MAX_KERNEL_BUFFERS } from './check.js';
import { checkBufferSize, checkedGraph, checkLaunches, checkRange } from './launch-check.js';

/**
 * A device that is this process: buffers are its memory, and launches have run when they return.
 * How kernels run is for whoever makes it. Bytes that were never written are 255.
 */

/** A kernel that is ready to run. */
export interface HostKernel {
  readonly kernel: Kernel;
  run(launch: HostLaunch): void;
}

export interface HostLaunch extends Pick<KernelLaunch, 'groups' | 'uniforms'> {
  /** Of the kernel's device memories, in order. */
  readonly buffers: readonly HostBuffer[];
}

export interface HostBuffer extends Pick<BufferPart, 'first' | 'length'> {
  /** Of the whole buffer, the same object at each launch. */
  readonly bytes: Uint8Array;
}

export interface HostDeviceParts {
  readonly backend: string;
  readonly driver: string;
  /** Of all buffers together. */
  readonly memoryBytes: number;
  /** @throws GpuError GPU_KERNEL_INVALID */
  load(kernel: Kernel, limits: DeviceLimits): HostKernel;
}

/** Those that every WebGPU device has. */
const LIMITS: DeviceLimits = Object.freeze({
  bufferBytes: 2 ** 27,
  buffers: MAX_KERNEL_BUFFERS,
  workgroupSize: 256,
  workgroupBytes: 2 ** 14,
  groups: 65_535,
  vectorWidth: 1,
});

interface Buffer {
  readonly bytes: Uint8Array;
  readonly sizeBytes: number;
  /** Whether it is taken of the device's memory. */
  readonly isOwn: boolean;
}

export class HostDevice implements Device {
  readonly info: Device['info'];
  readonly limits: DeviceLimits = LIMITS;
  readonly #parts: HostDeviceParts;
  readonly #buffers = new Map<DeviceBuffer, Buffer>();
  readonly #kernels = new Map<LoadedKernel, HostKernel>();
  #handles = 0;
  #freeBytes: number;
  #isOpen = true;

  constructor(parts: HostDeviceParts) {
    const { backend, driver, memoryBytes } = parts;
    this.info = { backend, name: backend, driver, memoryBytes };
    this.#parts = parts;
    this.#freeBytes = memoryBytes;
  }

  allocate(sizeBytes: number): DeviceBuffer {
    this.#assertOpen();
    checkBufferSize(sizeBytes, this.limits);
    if (sizeBytes > this.#freeBytes) {
      const message = `a buffer of ${sizeBytes} bytes, ${this.#freeBytes} of the device's ` +
        `${this.info.memoryBytes} are free`;
      throw new GpuError('GPU_OUT_OF_MEMORY', message);
    }
    this.#freeBytes -= sizeBytes;
    return this.#add(new Uint8Array(sizeBytes).fill(255), true);
  }

  importMemory(bytes: Uint8Array): DeviceBuffer {
    this.#assertOpen();
    checkBufferSize(bytes.length, this.limits);
    return this.#add(bytes, false);
  }

  free(buffer: DeviceBuffer): void {
    const { isOwn, sizeBytes } = this.#buffer(buffer);
    if (isOwn) this.#freeBytes += sizeBytes;
    this.#buffers.delete(buffer);
  }

  write(buffer: DeviceBuffer, offsetBytes: number, bytes: Uint8Array): void {
    const target = this.#buffer(buffer);
    checkRange(target.sizeBytes, offsetBytes, bytes.length);
    target.bytes.set(bytes, offsetBytes);
  }

  read(buffer: DeviceBuffer, offsetBytes: number, into: Uint8Array): void {
    const source = this.#buffer(buffer);
    checkRange(source.sizeBytes, offsetBytes, into.length);
    into.set(source.bytes.subarray(offsetBytes, offsetBytes + into.length));
  }

  load(kernel: Kernel): LoadedKernel {
    this.#assertOpen();
    const loaded = this.#parts.load(kernel, this.limits);
    this.#handles += 1;
    this.#kernels.set(this.#handles, loaded);
    return this.#handles;
  }

  unload(kernel: LoadedKernel): void {
    if (!this.#kernels.delete(kernel)) throw this.#stale('kernel', kernel);
  }

  launch(launches: readonly KernelLaunch[]): void {
    const tables = { limits: this.limits, kernels: this.#kernels, buffers: this.#buffers };
    checkLaunches(launches, tables);
    for (const { kernel, groups, buffers, uniforms } of launches) {
      const bound = buffers.map(({ buffer, first, length }) =>
        ({ bytes: this.#buffer(buffer).bytes, first, length }));
      this.#kernels.get(kernel)?.run({ groups, uniforms, buffers: bound }); // checked
    }
  }

  /** It saves nothing here, and says what a graph is. */
  capture(launches: readonly KernelLaunch[]): Graph {
    const tables = { limits: this.limits, kernels: this.#kernels, buffers: this.#buffers };
    checkLaunches(launches, tables);
    const captured = structuredClone(launches);
    return checkedGraph({ launch: () => this.launch(captured), release: () => {} });
  }

  synchronize(): void {
    this.#assertOpen();
  }

  close(): void {
    this.#buffers.clear();
    this.#kernels.clear();
    this.#isOpen = false;
  }

  #add(bytes: Uint8Array, isOwn: boolean): DeviceBuffer {
    this.#handles += 1;
    this.#buffers.set(this.#handles, { bytes, sizeBytes: bytes.length, isOwn });
    return this.#handles;
  }

  #buffer(buffer: DeviceBuffer): Buffer {
    const found = this.#buffers.get(buffer);
    if (found === undefined) throw this.#stale('buffer', buffer);
    return found;
  }

  #assertOpen(): void {
    if (this.#isOpen) return;
    throw new GpuError('GPU_STALE_SLOT', `the ${this.info.name} device is closed`);
  }

  #stale(what: 'buffer' | 'kernel', handle: number): GpuError {
    const message = `${what} ${handle} was freed, or is another device's`;
    return new GpuError('GPU_STALE_SLOT', message);
  }
}

/** Options of such devices. */
export interface HostDeviceOptions {
  /**
   * Of all buffers together.
   * @default 1 GiB
   */
  readonly memoryBytes?: number | undefined;
}

const hostDeviceDefaults = Object.freeze({ memoryBytes: 2 ** 30 });

/** @throws GpuError GPU_OPTION_INVALID */
export function resolveHostOptions(
  device: string,
  options: HostDeviceOptions,
): { readonly memoryBytes: number } {
  const unknown = Object.keys(options).find((key) => !(key in hostDeviceDefaults));
  if (unknown !== undefined) {
    const message = `the ${device} device has no option ${unknown}; its option is memoryBytes`;
    throw new GpuError('GPU_OPTION_INVALID', message);
  }
  const memoryBytes = options.memoryBytes ?? hostDeviceDefaults.memoryBytes;
  if (!Number.isSafeInteger(memoryBytes) || memoryBytes < 0) {
    const message = `memoryBytes is ${memoryBytes}, it is an integer from 0`;
    throw new GpuError('GPU_OPTION_INVALID', message);
  }
  return { memoryBytes };
}
