import type { ElementType, Kernel } from '../contract/kernel.js';
import { functionName } from '../kernel/c-text.js';
import { PTX } from './ptx.js';

/** A kernel that is written in CUDA C++, but for its parameters. */
export interface SourceKernel {
  readonly name: string;
  readonly threads: number;
  readonly sharedBytes: number;
  /** What each points to. The body finds a pointer of that name to the first element. */
  readonly buffers: Readonly<Record<string, 'const bf16' | 'const float' | 'float'>>;
  readonly uniforms: Readonly<Record<string, Exclude<ElementType, 'i32'>>>;
  /** As `KernelSource.tensorMaps`; that of buffer `a` is `aMap`. */
  readonly tensorMaps: number;
  readonly declarations: string;
  readonly body: string;
}

/** Writes the parameters, so that the text and the launches cannot disagree on them. */
export function sourceKernel(kernel: SourceKernel): Kernel {
  const { threads, sharedBytes, tensorMaps } = kernel;
  const [buffers, uniforms] = [Object.entries(kernel.buffers), Object.entries(kernel.uniforms)];
  const parameters = [
    ...buffers.map(([name, type]) => `${type}* __restrict__ ${name}, u32 ${name}Word`),
    ...uniforms.map(([name, type]) => `${type === 'f32' ? 'float' : type} ${name}`),
    ...buffers.slice(0, tensorMaps).map(([name]) => `const __grid_constant__ TensorMap ${name}Map`),
  ];
  const text = `${PTX}${kernel.declarations}
extern "C" __global__ void __launch_bounds__(${threads}) ${functionName(kernel.name)}(
    ${parameters.join(',\n    ')}) {
${buffers.map(([name]) => `  ${name} += 4 / sizeof *${name} * ${name}Word;`).join('\n')}
${kernel.body}}
`;
  return {
    name: kernel.name,
    workgroup: [threads, 1, 1],
    memories: buffers.map(([name, type]) => ({
      space: 'device',
      name,
      type: type === 'const bf16' ? 'u32' : 'f32',
      access: type === 'float' ? 'write' : 'read',
    })),
    uniforms: uniforms.map(([name, type]) => ({ name, type })),
    body: [],
    source: { text, sharedBytes, tensorMaps },
  };
}
