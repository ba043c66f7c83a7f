/** train/gpt2-124m: tokens per second on an NVIDIA GPU; its small size runs on the processor. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { trainingPrograms } from '@ganglion/app/testing';
import type { BenchCase, Metric, Running, Size, Skipped } from '../../harness/bench-case.js';
import { PEERS } from '../../harness/compiled.js';
import { startLineChild } from '../../harness/line-child.js';
import { pythonWith } from '../../harness/machine.js';
import { gpt2Definition, tokensPerStep } from './gpt2-definition.js';

const CHILD = fileURLToPath(new URL('./ganglion-child.js', import.meta.url));
const STEPS = { small: 12, full: 100 } as const;
const DEVICES = { small: 'cpu', full: 'cuda' } as const;
/** Both sides compile for minutes before their first step. */
const LIMIT_MS = 1_800_000;

export const gpt2Case: BenchCase = {
  suite: 'train',
  name: 'gpt2-124m',
  samples: 3,
  peers: ['pytorch'],
  gpuPrograms: () => trainingPrograms(gpt2Definition('full', STEPS.full)),
  plan(size, peers) {
    const metrics: readonly Metric[] = [{
      name: 'throughput',
      unit: 'tokens/s',
      better: 'higher',
      value: ({ figures, seconds }) =>
        ((figures['timedSteps'] ?? Number.NaN) * tokensPerStep(size)) / seconds,
    }];
    return {
      intended: STEPS[size],
      work: 'steps',
      contestants: [
        { subject: 'ganglion', metrics, start: () => startGanglion(size) },
        ...peers.map((subject) => ({ subject, metrics, start: () => startPytorch(size) })),
      ],
    };
  },
};

function startGanglion(size: Size): Promise<Running | Skipped> {
  const args = [CHILD, 'gpt2', '1', String(STEPS[size]), size, DEVICES[size]];
  return startLineChild({ name: 'ganglion', command: process.execPath, args, limitMs: LIMIT_MS });
}

async function startPytorch(size: Size): Promise<Running | Skipped> {
  const command = pythonWith('torch');
  if (command === undefined) return { skipped: 'pip install torch numpy' };
  const args = [join(PEERS, 'pytorch', 'gpt2.py'), String(STEPS[size]), size, DEVICES[size]];
  return startLineChild({ name: 'pytorch', command, args, limitMs: LIMIT_MS });
}
