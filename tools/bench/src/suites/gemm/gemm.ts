/**
 * Suite gemm: products of (m, n) and (n, n), square ones of f32 and bf16, the right factor packed
 * beforehand or not, on one and two threads, of f32 those of few rows or one column on one, and
 * square ones without native kernels. GFLOP/s count 2mn² operations a product.
 */
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Suite } from '../../harness/bench-case.js';
import { startLineChild } from '../../harness/line-child.js';
import { gemmArguments, gemmContestant } from './gemm-contestant.js';
import type { GemmWork } from './gemm-contestant.js';
import { gpuCases } from './gpu-cases.js';
import { onednn, openblas } from './peers.js';

const F32 = { form: 'f32', threads: 1, kernels: 'native' } as const;
const SQUARES: readonly GemmWork[] = [
  { m: 512, n: 512, products: 80, ...F32 },
  { m: 1_024, n: 1_024, products: 12, ...F32 },
  { m: 2_048, n: 2_048, products: 2, ...F32 },
];
const THIN: readonly GemmWork[] = [
  { m: 1, n: 1_024, products: 6_000, ...F32 },
  { m: 8, n: 1_024, products: 1_200, ...F32 },
  { m: 32, n: 1_024, products: 400, ...F32 },
  { m: 128, n: 1_024, products: 120, ...F32 },
];
const VECTOR = { m: 1, n: 1_024, products: 3_000, ...F32 } as const;
const TWO_THREADS = 2;
const SMALL_N = 96;
const SMALL_PRODUCTS = 2;
const CHILD = fileURLToPath(new URL('./ganglion-child.js', import.meta.url));
const LIMIT_MS = 300_000; // a machine without the addon and without SIMD needs most of it
const PEERS_BY_NAME = { onednn, openblas };

/** Debian's OpenBLAS exports no product of bf16. */
function peersOf({ kernels, form }: GemmWork): BenchCase['peers'] {
  if (kernels === 'wasm') return [];
  return form.startsWith('bf16') ? ['onednn'] : ['onednn', 'openblas'];
}

function gemmCase(name: string, full: GemmWork): BenchCase {
  const small = { ...full, m: Math.min(full.m, SMALL_N), n: SMALL_N, products: SMALL_PRODUCTS };
  return {
    suite: 'gemm',
    name,
    samples: 9,
    peers: peersOf(full),
    plan(size, peers) {
      const work = size === 'small' ? small : full;
      const asked = Object.entries(PEERS_BY_NAME).filter(([peer]) => peers.includes(peer));
      const contestants = [ganglion(work), ...asked.map(([, peer]) => peer(work))];
      return { intended: work.products, work: 'products', contestants };
    },
  };
}

function ganglion(work: GemmWork): Contestant {
  return gemmContestant('ganglion', work, () => startLineChild({
    name: 'ganglion',
    command: process.execPath,
    args: [CHILD, ...gemmArguments(work), String(work.threads), work.kernels],
    limitMs: LIMIT_MS,
  }));
}

function squares(form: GemmWork['form']): readonly BenchCase[] {
  return [1, TWO_THREADS].flatMap((threads) => SQUARES.map((work) => {
    const name = `${form}-${work.n}${threads === 1 ? '' : `-${threads}t`}`;
    return gemmCase(name, { ...work, form, threads, products: threads * work.products });
  }));
}

export const gemm: Suite = {
  name: 'gemm',
  cases: [
    ...squares('f32'),
    ...squares('bf16'),
    ...squares('bf16-packed'),
    ...THIN.map((work) => gemmCase(`f32-m${work.m}`, work)),
    gemmCase('f32-m1-transposed', { ...VECTOR, form: 'f32-transposed' }),
    gemmCase('f32-n1', { ...VECTOR, form: 'f32-column' }),
    ...SQUARES.map((work) => gemmCase(`wasm-${work.n}`, { ...work, kernels: 'wasm' })),
    ...gpuCases,
  ],
  notSupported: {},
};
