/**
 * Devices of a driver, in the shape of `NativeDriver` of @ganglion/gpu. What a device refuses is an
 * Error with a code: DEVICE_OUT_OF_MEMORY, DEVICE_CODE_REFUSED, DEVICE_NOT_SUPPORTED, DEVICE_LOST
 * or DEVICE_FAILED. Wrong arguments are a TypeError NATIVE_ARGUMENT_INVALID or a RangeError
 * NATIVE_OUT_OF_RANGE and have no effect; after `close`, all but `close` throws
 * NATIVE_DEVICE_CLOSED.
 */

export interface DeviceInfo {
  readonly name: string;
  readonly driver: string;
  /** PCI address of a GPU of CUDA or ROCm, such as 0000:3b:00.0; else empty. */
  readonly busId: string;
  readonly memoryBytes: number;
  /** Of one buffer. */
  readonly bufferBytes: number;
  /** Of one kernel. */
  readonly buffers: number;
  /** Work-items of one workgroup. */
  readonly workgroupSize: number;
  /** Workgroup memory of one kernel. */
  readonly workgroupBytes: number;
  /** Workgroups along one axis. */
  readonly groups: number;
  /** What kernels may ask of it, in the words of the driver. */
  readonly features: readonly string[];
  /** Numbers of the f32 vectors that one work-item computes with best. */
  readonly vectorWidth: number;
  /** Work-items that exchange numbers without memory; 1 where none do. */
  readonly subgroupSize: number;
  /** Kernels use memory of the host in place: the device takes `importMemory`. */
  readonly sharesMemory: boolean;
}

export interface KernelShape {
  readonly workgroup: readonly [number, number, number];
  readonly buffers: number;
  readonly uniforms: number;
  /** For CUDA alone, as `KernelSource` of @ganglion/gpu has them; left out, 0. */
  readonly sharedBytes?: number | undefined;
  readonly tensorMaps?: number | undefined;
}

/** From a buffer of a peer to one of the device. */
interface PeerCopy {
  readonly source: number;
  readonly sourceOffsetBytes: number;
  readonly target: number;
  readonly targetOffsetBytes: number;
  readonly sizeBytes: number;
}

/**
 * A CUDA device as a rank of groups, through NCCL. Other devices, and one without NCCL, throw
 * DEVICE_NOT_SUPPORTED; a group that has failed DEVICE_GROUP_FAILED.
 */
export interface DeviceChannels {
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

/** Belongs to the thread that opened it, and ends with it at the latest. */
export interface OpenDevice extends DeviceChannels {
  readonly info: DeviceInfo;
  /** A multiple of 4 bytes, whose content is undefined. */
  allocate(sizeBytes: number): number;
  /**
   * A buffer that is these bytes: whole pages of 4,096 in a SharedArrayBuffer, which lives until
   * the buffer is freed or the device closed; both wait for what uses it. From a `run` that uses
   * any of them until `synchronize`, the bytes belong to the device.
   */
  importMemory(bytes: Uint8Array): number;
  /** What was launched before goes on using it. */
  free(buffer: number): void;
  /** Waits for what was launched before, as `read` does. */
  write(buffer: number, offsetBytes: number, bytes: Uint8Array): void;
  read(buffer: number, offsetBytes: number, into: Uint8Array): void;
  /**
   * Compiles `code`, text or SPIR-V, and takes its function `name`. Its parameters are a pointer
   * and a u32 for each buffer, then a word for each uniform; core/vulkan/kernel.h says where
   * SPIR-V finds them. Bytes are what `binaryOf` gave, which is not compiled again.
   */
  build(code: string | Uint32Array | Uint8Array, name: string, shape: KernelShape): number;
  /**
   * The compiled kernel, for `build` on the same device and version of its driver; empty where the
   * driver gives none. PoCL compiles once more for it.
   */
  binaryOf(kernel: number): Uint8Array;
  release(kernel: number): void;
  /**
   * Starts the launches in the first `length` words, in order: each is a kernel, its groups along
   * x, y and z, a buffer and its first element for each buffer, and a word for each uniform. All
   * words are checked before the first starts.
   */
  run(words: Uint32Array, length: number): void;
  /** A graph of what `run` would start; nothing runs. CUDA and ROCm alone have graphs and peers. */
  capture(words: Uint32Array, length: number): number;
  /** Starts a graph. It is a wrong argument once one of its buffers or kernels has ended. */
  replay(graph: number): void;
  /** Waits for what was launched before. */
  releaseGraph(graph: number): void;
  /**
   * From now on copies from `peer` do not pass through the host.
   * @throws DEVICE_NOT_SUPPORTED for a device of another driver or kind, or one without a link
   */
  enablePeer(peer: OpenDevice): void;
  /** After what both devices were given before, and before what they are given later. */
  copyFromPeer(peer: OpenDevice, copy: PeerCopy): void;
  synchronize(): void;
  /** Waits for what is running and frees everything. */
  close(): void;
}

export interface DeviceDriver {
  /** None where the driver's library is not installed. */
  devices(): readonly DeviceInfo[];
  /** @throws RangeError NATIVE_OUT_OF_RANGE for an index without a device. */
  open(index: number): OpenDevice;
  /**
   * Of CUDA and ROCm: for each of `devices()`, which the first call lists, the share of time from 0
   * to 1 in which any process kept it busy. No call waits for a reading: each begins one, and gives
   * what that of the call before has found. Until then, and where the system does not say, a
   * device has `undefined`.
   */
  readonly readUsage?: () => readonly (number | undefined)[];
}
