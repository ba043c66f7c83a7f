import type { NativeKernels } from '../contract.js';
import { GpuError } from '../errors.js';
import { checkOptions } from '../operand-check.js';

export interface CpuOptions {
  /**
   * Kernels of the native addon. Without them what computes most runs in WebAssembly and the
   * rest in plain TypeScript, in the numeric profile 'plain-f32'.
   * @default undefined
   */
  readonly kernels?: NativeKernels | undefined;
  /**
   * Where there are no native kernels: false for plain TypeScript alone, 'always' for WebAssembly
   * also where the work is too little to pay for it, as in tests. Does not change any result.
   * @default true
   */
  readonly wasm?: boolean | 'always' | undefined;
  /**
   * Threads that native kernels compute on, the calling one among them. Of all backends of a thread
   * the one that was made last decides. Does not change any result.
   * @default 1
   */
  readonly threads?: number | undefined;
  /**
   * Allows more threads than there are CPUs.
   * @default false
   */
  readonly oversubscribe?: boolean | undefined;
  /**
   * For workers of one process that wait for each other: while one runs no program, native kernels
   * of the others that lend compute on its CPUs too. Does not change any result.
   * @default false
   */
  readonly lends?: boolean | undefined;
  /**
   * A `matmul` of bf16 runs on Intel's AMX where the native kernels have that. It sums in an order
   * of its own, so the numeric profile is then 'fma-f32+amx-bf16'.
   * @default false
   */
  readonly amx?: boolean | undefined;
}

/** Every option, set. */
export interface ResolvedCpuOptions {
  readonly kernels: NativeKernels | undefined;
  readonly wasm: boolean | 'always';
  readonly threads: number;
  readonly oversubscribe: boolean;
  readonly lends: boolean;
  readonly amx: boolean;
}

export const cpuDefaults: ResolvedCpuOptions = Object.freeze({
  kernels: undefined, wasm: true, threads: 1, oversubscribe: false, lends: false, amx: false,
});

/** @throws GpuError GPU_OPTION_INVALID */
export function resolveCpuOptions(options: CpuOptions = {}): ResolvedCpuOptions {
  checkOptions('cpu', options, Object.keys(cpuDefaults));
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const resolved: ResolvedCpuOptions = { ...cpuDefaults, ...Object.fromEntries(given) };
  const { kernels, threads, wasm } = resolved;
  if (typeof wasm !== 'boolean' && wasm !== 'always') {
    throw new GpuError('GPU_OPTION_INVALID', `wasm is ${wasm}, it is true, false or 'always'`);
  }
  if (!Number.isSafeInteger(threads) || threads < 1) {
    throw new GpuError('GPU_OPTION_INVALID', `threads is ${threads}, it is an integer from 1`);
  }
  if (threads > 1 && kernels === undefined) {
    const message = `threads is ${threads}: without native kernels cpu computes on one thread`;
    throw new GpuError('GPU_OPTION_INVALID', message);
  }
  return resolved;
}
