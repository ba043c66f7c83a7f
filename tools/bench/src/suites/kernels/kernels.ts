/**
 * Suite kernels: the kernels of this machine's devices against the cpu backend on all processors,
 * to the same bits: a product of square f32 matrices, and one operation of every kind.
 * `layers-wasm` has the cpu backend without the addon in the place of a device, both on one thread.
 */
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Metric, Size, Suite } from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';
import { startLineChild } from '../../harness/line-child.js';
import { DRIVERS } from './devices.js';
import { programsOf } from './programs.js';
import { WORKS } from './works.js';
import type { Work } from './works.js';

const CHILD = fileURLToPath(new URL('./device-child.js', import.meta.url));
const LIMIT_MS = 120_000; // drivers compile some fifty kernels
const SMALL = { n: 32, runs: 2 } as const;
const PRODUCT = { n: 512, runs: 10 } as const;
const OPERATIONS = { n: 512, runs: 3 } as const;

function metricsOf(work: Work, n: number): readonly Metric[] {
  if (work === 'gemm') return [throughput('GFLOP/s', (2 * n ** 3) / 1e9)];
  return Object.keys(WORKS[work](n)).map((kind) => ({
    name: kind, unit: 'µs', better: 'lower', value: ({ figures }) => figures[kind] ?? Number.NaN,
  }));
}

function kernelsCase(work: Work, device: string): BenchCase {
  const full = work === 'gemm' ? PRODUCT : OPERATIONS;
  return {
    suite: 'kernels',
    name: `${work}-${device}`,
    samples: 5,
    peers: ['cpu'],
    gpuPrograms: () => [SMALL, full].flatMap(({ n }) => Object.values(programsOf(n))),
    plan(size: Size, peers) {
      const { n, runs } = size === 'small' ? SMALL : full;
      const threads = device === 'wasm' ? 1 : availableParallelism();
      const contestant = (subject: string, backend: string): Contestant => ({
        subject,
        metrics: metricsOf(work, n),
        start: () => startLineChild({
          name: subject,
          command: process.execPath,
          args: [CHILD, backend, work, ...[n, runs, threads].map(String)],
          limitMs: LIMIT_MS,
        }),
      });
      const contestants = [
        contestant('ganglion', device), ...peers.map((peer) => contestant(peer, peer)),
      ];
      const programs = Object.keys(WORKS[work](n)).length;
      return { intended: runs * programs, work: 'operations', contestants };
    },
  };
}

const DEVICES = Object.keys(DRIVERS);

export const kernels: Suite = {
  name: 'kernels',
  cases: [
    ...DEVICES.map((device) => kernelsCase('gemm', device)),
    ...DEVICES.map((device) => kernelsCase('operations', device)),
    kernelsCase('layers', 'wasm'),
  ],
  notSupported: Object.freeze({ 'gemm-metal': 'no Mac has run it' }),
};
