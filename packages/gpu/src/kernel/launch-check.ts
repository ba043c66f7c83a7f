import type {
  DeviceBuffer, DeviceLimits, Graph, KernelLaunch, LoadedKernel,
} from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { GpuError } from '../errors.js';
import { hasNumber, itemsOf } from './check.js';
import { exchangeOf } from './portable.js';

/** What every device refuses before it does anything (KERNELS-K5), whatever runs its kernels. */

/** Of an element of any memory. */
export const ELEMENT_BYTES = 4;

/** What a device has, as far as launches name it. */
export interface DeviceTables {
  readonly limits: DeviceLimits;
  readonly kernels: ReadonlyMap<LoadedKernel, { readonly kernel: Kernel }>;
  readonly buffers: ReadonlyMap<DeviceBuffer, { readonly sizeBytes: number }>;
}

/** @throws GpuError GPU_KERNEL_INVALID for a kernel over the limits that `checkKernel` passed */
export function checkKernelLimits(kernel: Kernel, limits: DeviceLimits): void {
  // Of every device, so that a kernel that runs on one fits on others with as much memory.
  const exchange = exchangeOf(kernel, 1);
  const memories = exchange === undefined ? kernel.memories : [...kernel.memories, exchange];
  const shared = memories.reduce(
    (bytes, memory) => bytes + (memory.space === 'device' ? 0 : memory.length * ELEMENT_BYTES), 0);
  const used = [
    ['device memories', kernel.memories.filter(({ space }) => space === 'device').length,
      limits.buffers],
    ['work-items in a workgroup', itemsOf(kernel), limits.workgroupSize],
    ['bytes of workgroup memory', shared, limits.workgroupBytes],
  ] as const;
  for (const [of, count, limit] of used) {
    if (count <= limit) continue;
    const message = `kernel ${kernel.name}: ${count} ${of}, the device has ${limit}`;
    throw new GpuError('GPU_KERNEL_INVALID', message);
  }
}

/** @throws GpuError GPU_SHAPE_MISMATCH for no size of a buffer, GPU_OUT_OF_MEMORY over the limit */
export function checkBufferSize(sizeBytes: number, { bufferBytes }: DeviceLimits): void {
  if (!Number.isSafeInteger(sizeBytes) || sizeBytes <= 0 || sizeBytes % ELEMENT_BYTES !== 0) {
    const message = `a buffer of ${sizeBytes} bytes, it has a multiple of ${ELEMENT_BYTES} above 0`;
    throw new GpuError('GPU_SHAPE_MISMATCH', message);
  }
  if (sizeBytes <= bufferBytes) return;
  const message = `a buffer of ${sizeBytes} bytes, the device's largest has ${bufferBytes}`;
  throw new GpuError('GPU_OUT_OF_MEMORY', message);
}

/** @throws GpuError GPU_SHAPE_MISMATCH for bytes that a buffer does not have */
export function checkRange(sizeBytes: number, offsetBytes: number, length: number): void {
  const isOffset = Number.isSafeInteger(offsetBytes) && offsetBytes >= 0;
  const isLength = Number.isSafeInteger(length) && length >= 0;
  if (isOffset && isLength && offsetBytes + length <= sizeBytes) return;
  const message = `${length} bytes from ${offsetBytes} on, of a buffer of ${sizeBytes}`;
  throw new GpuError('GPU_SHAPE_MISMATCH', message);
}

/** @throws GpuError GPU_LAUNCH_INVALID for the first launch that its device cannot run as it is */
export function checkLaunches(launches: readonly KernelLaunch[], device: DeviceTables): void {
  launches.forEach((launch, at) => {
    const loaded = device.kernels.get(launch.kernel);
    const fault = loaded === undefined
      ? `kernel ${launch.kernel} was unloaded, or is another device's`
      : faultOf(launch, loaded.kernel, device);
    if (fault === undefined) return;
    const name = loaded === undefined ? '' : ` of kernel ${loaded.kernel.name}`;
    throw new GpuError('GPU_LAUNCH_INVALID', `launch ${at}${name}: ${fault}`);
  });
}

/** The same graph, which refuses all use after its release. */
export function checkedGraph(graph: Graph): Graph {
  let isReleased = false;
  const check = (): void => {
    if (isReleased) throw new GpuError('GPU_STALE_SLOT', 'the graph was released');
  };
  return {
    launch: () => {
      check();
      graph.launch();
    },
    release: () => {
      check();
      isReleased = true;
      graph.release();
    },
  };
}

function faultOf(
  { groups, buffers, uniforms }: KernelLaunch,
  kernel: Kernel,
  device: DeviceTables,
): string | undefined {
  if (groups.length !== 3) {
    return `${groups.length} counts of workgroups, there is one for each of x, y and z`;
  }
  const most = device.limits.groups;
  const areGroups = groups.every((count) =>
    Number.isSafeInteger(count) && count >= 0 && count <= most);
  if (!areGroups) {
    return `(${groups.join(', ')}) workgroups, there are 0 to ${most} along each axis`;
  }
  const memories = kernel.memories.filter(({ space }) => space === 'device');
  if (buffers.length !== memories.length) {
    return `${buffers.length} buffers, it takes ${memories.length}`;
  }
  for (const [index, { buffer, first, length = 0 }] of buffers.entries()) {
    const name = memories[index]?.name;
    const found = device.buffers.get(buffer);
    if (found === undefined) {
      return `buffer ${buffer} of ${name} was freed, or is another device's`;
    }
    const count = found.sizeBytes / ELEMENT_BYTES;
    if (!Number.isSafeInteger(first) || first < 0 || first >= count) {
      return `${name} begins at element ${first} of a buffer of ${count}`;
    }
    if (!Number.isSafeInteger(length) || length < 0 || first + length > count) {
      return `${name} has ${length} elements from ${first} on, of a buffer of ${count}`;
    }
  }
  if (uniforms.length !== kernel.uniforms.length) {
    return `${uniforms.length} uniforms, it takes ${kernel.uniforms.length}`;
  }
  for (const [index, number] of uniforms.entries()) {
    const uniform = kernel.uniforms[index];
    if (uniform === undefined || uniform.type === 'f32') continue;
    if (!hasNumber(uniform.type, number)) return `${uniform.name} is ${number}, no ${uniform.type}`;
  }
  return undefined;
}
