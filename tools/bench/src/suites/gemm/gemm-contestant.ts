/** What all contestants of the gemm suite share. */
import type { Contestant } from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';

/** Products of (m, n) and (n, n), how many of them are a sample, of what, on how many threads. */
export interface GemmWork {
  readonly m: number;
  readonly n: number;
  readonly products: number;
  /**
   * The dtype of both factors; results are f32. The right one is packed beforehand, or transposed.
   * f32-column has the numbers of one row of f32-transposed, which ganglion makes as b · aᵀ.
   */
  readonly form: 'f32' | 'f32-transposed' | 'f32-column' | 'bf16' | 'bf16-packed';
  /** Of ganglion; peers have their own. */
  readonly kernels: 'native' | 'wasm';
  readonly threads: number;
}

/** As every contestant's program takes them; a peer's threads are set in its environment. */
export function gemmArguments({ m, n, products, form }: GemmWork): readonly string[] {
  return [...[m, n, products].map(String), form];
}

/** A contestant that reports completed products. */
export function gemmContestant(
  subject: string,
  work: GemmWork,
  start: Contestant['start'],
): Contestant {
  const gigaflop = (2 * work.m * work.n ** 2) / 1e9;
  return { subject, metrics: [throughput('GFLOP/s', gigaflop)], threads: work.threads, start };
}
