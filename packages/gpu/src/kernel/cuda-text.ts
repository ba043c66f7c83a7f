import type { ElementType, Kernel } from '../contract/kernel.js';
import type { CWords } from './c-text.js';
import { writeC } from './c-text.js';

/** A kernel in CUDA C++, which HIP compiles as it is. @throws GpuError GPU_KERNEL_INVALID */
export function writeCuda(kernel: Kernel): string {
  return kernel.source?.text ?? writeC(kernel, CUDA_WORDS);
}

const AXES = ['x', 'y', 'z'] as const;

const TYPES = Object.freeze({ f32: 'float', i32: 'int', u32: 'unsigned int' });
/** In the names of functions. */
const SHORT = Object.freeze({ f32: 'float', i32: 'int', u32: 'uint' });

const CUDA_WORDS: CWords = Object.freeze({
  prelude: '',
  // Without its size the compiler may use more registers than a workgroup can have.
  kernel: (items: number) => `extern "C" __global__ void __launch_bounds__(${items})`,
  device: '',
  unaliased: '__restrict__ ',
  workgroup: '__shared__',
  barrier: '__syncthreads()',
  types: TYPES,
  item: (axis: number) => `threadIdx.${AXES[axis]}`,
  group: (axis: number) => `blockIdx.${AXES[axis]}`,
  functions: Object.freeze({
    fma: 'fmaf', squareRoot: 'sqrtf', floor: 'floorf', absolute: 'fabsf', multiplyHigh: '__umulhi',
  }),
  atomics: Object.freeze({ add: 'atomicAdd', minimum: 'atomicMin', maximum: 'atomicMax' }),
  bits: sameBits,
});

function sameBits(type: ElementType, value: string, from: ElementType): string {
  if (type === from) return value;
  const isWhole = type !== 'f32' && from !== 'f32';
  return isWhole ? `(${TYPES[type]})${value}` : `__${SHORT[from]}_as_${SHORT[type]}(${value})`;
}
