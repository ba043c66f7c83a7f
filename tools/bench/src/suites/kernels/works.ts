/** What the cases of the kernels suite run: programs by name, over matrices of about n columns. */
import type { Program } from '@ganglion/gpu/contract';
import { layersOf } from './layers.js';
import { productOf, programsOf } from './programs.js';

export type Work = 'gemm' | 'operations' | 'layers';

export const WORKS: Readonly<Record<Work, (n: number) => Readonly<Record<string, Program>>>> = {
  gemm: (n) => ({ matmul: productOf(n) }),
  operations: programsOf,
  layers: layersOf,
};
