import type { GpuInfo } from '@ganglion/distribution/contract';
import type { Kernel } from './kernel.js';
import type { Tuning } from './tuning.js';

/** The seam below a backend: what runs kernels. All calls come from the thread that opened it. */

/** Memory of one device: opaque, never 0. */
export type DeviceBuffer = number;

/** A kernel that is ready on one device: opaque, never 0. */
export type LoadedKernel = number;

/** One run of a kernel. */
export interface KernelLaunch {
  readonly kernel: LoadedKernel;
  /** Workgroups along each axis; where one is 0, nothing runs. */
  readonly groups: readonly [number, number, number];
  /** One for each of the kernel's device memories, in order. */
  readonly buffers: readonly BufferPart[];
  /** One for each of the kernel's uniforms: a number of its type, or one that rounds to an f32. */
  readonly uniforms: readonly number[];
}

/** A buffer from one of its elements of 4 bytes on. */
export interface BufferPart {
  readonly buffer: DeviceBuffer;
  readonly first: number;
  /**
   * Elements that the kernel may use; a device that finds it using others refuses that.
   * @default all from `first` on
   */
  readonly length?: number | undefined;
}

/** Launches that were checked and handed to the driver once, and start by one call. */
export interface Graph {
  /**
   * @throws GpuError GPU_LAUNCH_INVALID once one of its buffers or kernels has ended; nothing ran
   *   then. GPU_STALE_SLOT after `release`.
   */
  launch(): void;
  /** What was launched before goes on. @throws GpuError GPU_STALE_SLOT the second time */
  release(): void;
}

/** From a buffer of a peer to one of the device. */
export interface PeerCopy {
  readonly source: DeviceBuffer;
  readonly sourceOffsetBytes: number;
  readonly target: DeviceBuffer;
  readonly targetOffsetBytes: number;
  readonly sizeBytes: number;
}

export interface DeviceLimits {
  /** Of one buffer. */
  readonly bufferBytes: number;
  /** Device memories of one kernel. */
  readonly buffers: number;
  /** Work-items of one workgroup. */
  readonly workgroupSize: number;
  /** Workgroup memory of one kernel. */
  readonly workgroupBytes: number;
  /** Workgroups along one axis. */
  readonly groups: number;
  /** Numbers of the f32 vectors that one work-item computes with best; 1 where it has none. */
  readonly vectorWidth: number;
  /**
   * Work-items that exchange numbers without workgroup memory. Kernels need not know: shuffles of
   * larger clusters go through that.
   * @default 1, none do
   */
  readonly subgroupSize?: number | undefined;
}

/**
 * What contract/kernel.ts says of f32 and a device's language may not: each instruction rounds once
 * to the nearest and is joined with no other, −0 is not 0; subnormal numbers; infinities and NaN.
 */
export type NumberPromise = 'rounding' | 'subnormal' | 'nonFinite';

/**
 * Runs kernels. Whatever it loses or refuses is a GpuError that names it.
 *
 * DEVICE-1: launches, writes and reads happen in the order of their calls, and each sees what those
 *   before it have written.
 * DEVICE-2: launches of which one cannot run as it is are refused with GPU_LAUNCH_INVALID, and none
 *   of them runs.
 * DEVICE-3: a buffer or kernel that has ended throws GPU_STALE_SLOT, but in a launch, where it is
 *   DEVICE-2.
 * DEVICE-4: sizes and byte ranges that a buffer cannot have throw GPU_SHAPE_MISMATCH.
 * DEVICE-5: the host may use imported memory from `importMemory` to the first launch, write or read
 *   that names its buffer, and again from each `synchronize` to the next; it sees what was written.
 * DEVICE-6: launching a graph is `launch` of its launches as they were when it was captured, on
 *   what their buffers hold now. A graph keeps neither buffers nor kernels alive.
 */
export interface Device {
  readonly info: GpuInfo;
  readonly limits: DeviceLimits;
  /** What its kernels may break; left out, nothing. */
  readonly lacks?: readonly NumberPromise[] | undefined;
  /** Its own kernels for operations of programs; left out, none. */
  readonly tuning?: Tuning | undefined;
  /** Undefined bytes, a multiple of 4 and above 0. @throws GpuError GPU_OUT_OF_MEMORY */
  allocate(sizeBytes: number): DeviceBuffer;
  /**
   * A buffer that is these bytes, whole pages of an arena (DEVICE-5). Devices that do not share
   * memory with the host have no such method. @throws GpuError GPU_OUT_OF_MEMORY
   */
  readonly importMemory?: ((bytes: Uint8Array) => DeviceBuffer) | undefined;
  /** What was launched before may go on using it; for imported memory it waits. */
  free(buffer: DeviceBuffer): void;
  /** `bytes` may be changed as soon as it returns. */
  write(buffer: DeviceBuffer, offsetBytes: number, bytes: Uint8Array): void;
  /** Waits for what was launched before. */
  read(buffer: DeviceBuffer, offsetBytes: number, into: Uint8Array): void;
  /**
   * @throws GpuError GPU_KERNEL_INVALID for a malformed kernel or one over the limits,
   *   GPU_KERNEL_REFUSED with the driver's words.
   */
  load(kernel: Kernel): LoadedKernel;
  unload(kernel: LoadedKernel): void;
  /**
   * Starts all, in order. Every device takes 4,096 at once.
   * @throws GpuError GPU_LAUNCH_INVALID; nothing ran then.
   */
  launch(launches: readonly KernelLaunch[]): void;
  /**
   * A graph of these launches (DEVICE-6); nothing runs. Devices without graphs have no such method.
   * @throws GpuError GPU_LAUNCH_INVALID, GPU_OUT_OF_MEMORY
   */
  readonly capture?: ((launches: readonly KernelLaunch[]) => Graph) | undefined;
  /**
   * Copies from another device of this thread, not through the host, in the order of both devices
   * (DEVICE-1). Devices without peer access have no such method.
   * @throws GpuError GPU_NOT_SUPPORTED for a peer of another driver or kind, or one without a link
   */
  readonly copyFromPeer?: ((peer: Device, copy: PeerCopy) => void) | undefined;
  synchronize(): void;
  /** Frees everything. */
  close(): void;
}

/** Opens a device. @throws GpuError GPU_NOT_SUPPORTED where there is none. */
export type DeviceFactory = () => Device;

/** What a driver of the native addon says of one device. */
export interface NativeDeviceInfo extends DeviceLimits {
  readonly name: string;
  readonly driver: string;
  readonly memoryBytes: number;
  /** What kernels may ask of it, in the words of the driver: capabilities of SPIR-V for Vulkan. */
  readonly features: readonly string[];
  /** Whether kernels use memory of the host in place. */
  readonly sharesMemory: boolean;
}

/**
 * One device through a driver of the native addon, which knows memory, texts and launches, and
 * nothing of kernels as data. What it throws is an Error with a `code`: 'DEVICE_OUT_OF_MEMORY',
 * 'DEVICE_CODE_REFUSED' (the message is the compiler's log), 'DEVICE_NOT_SUPPORTED', 'DEVICE_LOST'
 * or 'DEVICE_FAILED'; a TypeError or RangeError for arguments.
 */
export interface NativeDevice extends NativeChannels {
  readonly info: NativeDeviceInfo;
  allocate(sizeBytes: number): number;
  /** As `Device.importMemory`, where `info.sharesMemory`. */
  importMemory(bytes: Uint8Array): number;
  free(buffer: number): void;
  write(buffer: number, offsetBytes: number, bytes: Uint8Array): void;
  read(buffer: number, offsetBytes: number, into: Uint8Array): void;
  /**
   * Compiles `code`, text or SPIR-V, and takes its function `name`. What it is given are, in order,
   * a pointer and a u32 for each buffer, and a word for each uniform. Bytes are what `binaryOf`
   * gave; others, and those of another device or driver, are refused.
   */
  build(code: string | Uint32Array | Uint8Array, name: string, shape: NativeKernelShape): number;
  /** The compiled kernel, for `build`; empty where the driver gives none. */
  binaryOf(kernel: number): Uint8Array;
  release(kernel: number): void;
  /**
   * Runs the launches in the first `length` words, in order: each is a kernel, its groups along x,
   * y and z, a buffer and its first element for each buffer, and a word for each uniform.
   */
  run(words: Uint32Array, length: number): void;
  /** A graph of what `run` would start. CUDA and ROCm alone have graphs and peers. */
  capture(words: Uint32Array, length: number): number;
  /** @throws RangeError once a buffer or kernel of the graph has ended */
  replay(graph: number): void;
  releaseGraph(graph: number): void;
  /** Before the first copy from this peer. */
  enablePeer(peer: NativeDevice): void;
  copyFromPeer(peer: NativeDevice, copy: PeerCopy): void;
  synchronize(): void;
  close(): void;
}

/** NCCL, as `Channel` says. Throws 'DEVICE_NOT_SUPPORTED' and 'DEVICE_GROUP_FAILED' too. */
export interface NativeChannels {
  createGroup(): Uint8Array;
  /** Starts to join; returns a channel. */
  connect(group: Uint8Array, rank: number, worldSize: number): number;
  /** Starts transfers of four words each: a buffer, its first element, a length, a peer. */
  exchange(channel: number, sends: Uint32Array, receives: Uint32Array): void;
  /** Starts an all-reduce of f32 in place. */
  sum(channel: number, buffer: number, first: number, length: number): void;
  /** Whether what was started is done; only then may the next be. */
  poll(channel: number): boolean;
  disconnect(channel: number): void;
}

/** What `run` must know of a kernel. */
export interface NativeKernelShape {
  readonly workgroup: readonly [number, number, number];
  readonly buffers: number;
  readonly uniforms: number;
  /** Those of a `KernelSource`; left out, 0. */
  readonly sharedBytes?: number | undefined;
  readonly tensorMaps?: number | undefined;
}

/** A driver that the native addon has opened at run time. */
export interface NativeDriver {
  /** The devices of this machine; none where the driver is not there. */
  devices(): readonly NativeDeviceInfo[];
  /** @throws RangeError for an index without a device. */
  open(index: number): NativeDevice;
  /** How busy each of `devices()` was lately, as `gpuUsage` of a node's load. Does not wait. */
  readonly readUsage?: () => readonly (number | undefined)[];
}
