/**
 * Suite attention: causal self-attention of bf16 operands at GPT-2's shape, forward and backward,
 * on an NVIDIA GPU. Operations are counted as in FlashAttention-2 (Dao 2023, section 4.1).
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Metric, Suite } from '../../harness/bench-case.js';
import { throughput } from '../../harness/bench-case.js';
import { PEERS } from '../../harness/compiled.js';
import { startLineChild } from '../../harness/line-child.js';
import { pythonWith } from '../../harness/machine.js';
import type { AttentionWork } from './work.js';
import { programsOf } from './work.js';

const CHILD = fileURLToPath(new URL('./ganglion-child.js', import.meta.url));
const PEER = join(PEERS, 'pytorch', 'attention.py');
const LIMIT_MS = 300_000;
const WORK = {
  small: { batch: 2, tokens: 128, heads: 2, depth: 64, passes: 1 },
  full: { batch: 16, tokens: 1_024, heads: 12, depth: 64, passes: 200 },
} as const;
/** Five products against the two of the forward pass. */
const BACKWARD = 2.5;

function metricsOf({ batch, tokens, heads, depth }: AttentionWork): readonly Metric[] {
  const gigaflop = (2 * batch * heads * tokens ** 2 * depth) / 1e9;
  const part = (name: string, share: number): Metric => ({
    name,
    unit: 'GFLOP/s',
    better: 'higher',
    value: ({ completed, figures }) => (completed * share * gigaflop) / Number(figures[name]),
  });
  const both = throughput('GFLOP/s', (1 + BACKWARD) * gigaflop);
  return [both, part('forward', 1), part('backward', BACKWARD)];
}

const bf16: BenchCase = {
  suite: 'attention',
  name: 'bf16',
  samples: 9,
  peers: ['pytorch'],
  gpuPrograms: () => Object.values(WORK).flatMap(programsOf),
  plan(size, peers) {
    const work = WORK[size];
    const contestant = (name: string, command: string | undefined, file: string): Contestant => ({
      subject: name,
      metrics: metricsOf(work),
      start: () => command === undefined
        ? Promise.resolve({ skipped: 'pip install torch numpy' })
        : startLineChild({ name, command, args: [file, JSON.stringify(work)], limitMs: LIMIT_MS }),
    });
    const contestants = [
      contestant('ganglion', process.execPath, CHILD),
      ...peers.map((peer) => contestant(peer, pythonWith('torch'), PEER)),
    ];
    return { intended: work.passes, work: 'passes', contestants };
  },
};

export const attention: Suite = { name: 'attention', cases: [bf16], notSupported: {} };
