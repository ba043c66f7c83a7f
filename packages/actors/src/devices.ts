// Kernel actors
export { KernelActor } from './devices/kernel-actor.js';
export type { KernelArguments } from './devices/kernel-actor.js';
export { openBarrier } from './devices/barrier.js';
export type { BackendName } from './devices/open-backend.js';
export type {
  Bindings, CopyRequest, KernelInfo, LaunchRequest, LoadedProgram, LoadRequest, ResidentBuffer,
} from './devices/device-context.js';
export type { GpuRef } from './contract/gpu-ref.js';

// Their answers
export { resultOf } from './devices/answer.js';
export type { Answer, Refusal } from './devices/answer.js';

// Their supervisor
export { deviceSupervisor } from './devices/device-supervisor.js';
export type { DeviceSupervisorOptions } from './devices/device-supervisor.js';
