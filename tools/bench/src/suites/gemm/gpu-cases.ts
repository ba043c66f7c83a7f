/** Products of square bf16 matrices with f32 results on an NVIDIA GPU, against cuBLASLt. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Program } from '@ganglion/gpu/contract';
import type { BenchCase, Contestant } from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';
import { PEERS } from '../../harness/compiled.js';
import { startLineChild } from '../../harness/line-child.js';
import { pythonWith } from '../../harness/machine.js';
import { productOf } from '../kernels/programs.js';

const CHILD = fileURLToPath(new URL('./gpu-child.js', import.meta.url));
const LIMIT_MS = 300_000;
const SMALL = { n: 128, products: 2 } as const;
/** 110 TFLOP a sample. */
const FULL = [{ n: 4_096, products: 800 }, { n: 8_192, products: 100 }] as const;

export function bf16Product(n: number): Program {
  const { values, ops } = productOf(n);
  return {
    values: values.map((value) => (value.role === 'input' ? { ...value, dtype: 'bf16' } : value)),
    ops,
  };
}

export const gpuCases: readonly BenchCase[] = FULL.map((full) => ({
  suite: 'gemm',
  name: `bf16-${full.n}`,
  samples: 9,
  peers: ['cublaslt'],
  gpuPrograms: () => [bf16Product(SMALL.n), bf16Product(full.n)],
  plan(size, peers) {
    const { n, products } = size === 'small' ? SMALL : full;
    const contestant = (name: string, command: string | undefined, file: string): Contestant => ({
      subject: name,
      metrics: [throughput('GFLOP/s', (2 * n ** 3) / 1e9)],
      start: () => command === undefined
        ? Promise.resolve({ skipped: 'apt-get install python3' })
        : startLineChild({ name, command, args: [file, `${n}`, `${products}`], limitMs: LIMIT_MS }),
    });
    const contestants = [
      contestant('ganglion', process.execPath, CHILD),
      ...peers.map((peer) => contestant(peer, pythonWith('ctypes'), join(PEERS, peer, 'gemm.py'))),
    ];
    return { intended: products, work: 'products', contestants };
  },
}));
