/** Kernels of one's own, and the devices that run them. */

// Writing kernels
export { defineKernel } from './kernel/define.js';
export type {
  BufferOptions, KernelOptions, KernelParts, SharedOptions,
} from './kernel/define.js';
export type {
  KernelBuilder, LoopBounds, MemoryOf, Operand, Value, Variable,
} from './kernel/builder.js';
export { checkKernel, MAX_KERNEL_BUFFERS } from './kernel/check.js';
export type {
  AtomicOperator, BinaryOperator, ClusterSize, Comparison, ElementType, Instruction, Kernel,
  KernelMemory, KernelSource, NumberType, ScalarType, UnaryOperator, ValueType, VectorType,
  VectorWidth,
} from './contract/kernel.js';
export { cos, erf, exp, log, sin, tanh } from './lowering/elementary.js';

// What they are for each kind of device
export { writeCuda } from './kernel/cuda-text.js';
export { writeOpencl } from './kernel/opencl-text.js';
export type { SpirvDevice } from './kernel/spirv-writer.js';
export { writeSpirv } from './kernel/spirv-writer.js';
export { writeWgsl } from './kernel/wgsl-text.js';

// Devices
export { dawnDevice } from './dawn/dawn.js';
export type { DawnOptions } from './dawn/options.js';
export { cpuDevice } from './kernel/cpu-device.js';
export type { HostDeviceOptions } from './kernel/host-device.js';
export { referenceDevice } from './kernel/reference.js';
export { deviceBackend } from './device/device-backend.js';
export { cudaDevice, rocmDevice } from './device/cuda.js';
export type { CudaOptions } from './device/cuda.js';
export { openclDevice } from './device/opencl.js';
export type { DriverOptions } from './device/driver-options.js';
export { vulkanDevice } from './device/vulkan.js';
export type {
  BufferPart, Device, DeviceBuffer, DeviceFactory, DeviceLimits, Graph, KernelLaunch, LoadedKernel,
  NativeDevice, NativeDeviceInfo, NativeDriver, NativeKernelShape, PeerCopy,
} from './contract/device.js';
export type { StepBuilder, Tuning } from './contract/tuning.js';
