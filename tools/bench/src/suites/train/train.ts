/**
 * Suite train: training steps per second, and the memory above the level before the first step.
 */
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Suite } from '../../harness/bench-case.js';
import { startLineChild } from '../../harness/line-child.js';
import { gpt2Case } from './gpt2-case.js';
import type { Training } from './peers.js';
import { PYTORCH_PEERS, pytorch } from './peers.js';
import { trainContestant } from './train-contestant.js';

const CHILD = fileURLToPath(new URL('./ganglion-child.js', import.meta.url));
const LIMIT_MS = 120_000;
/** The peer of a case with several workers: the same training on one. */
const ONE_WORKER = 'one-worker';

/** Steps of a sample, by size. A run tells of its first four and of the last, at the least. */
interface Steps {
  readonly small: number;
  readonly full: number;
}

function trainCase(
  name: string,
  training: Omit<Training, 'steps' | 'size'>,
  steps: Steps,
): BenchCase {
  return {
    suite: 'train',
    name,
    samples: 5,
    peers: training.threads > 1 ? [ONE_WORKER, ...PYTORCH_PEERS] : PYTORCH_PEERS,
    plan(size, peers) {
      const planned = { ...training, size, steps: steps[size] };
      const asked = PYTORCH_PEERS.filter((peer) => peers.includes(peer));
      return {
        intended: planned.steps,
        work: 'steps',
        contestants: [
          ganglion('ganglion', planned),
          ...(peers.includes(ONE_WORKER) ? [ganglion(ONE_WORKER, { ...planned, threads: 1 })] : []),
          ...asked.map((peer) => pytorch(peer, planned)),
        ],
      };
    },
  };
}

function ganglion(subject: string, { script, threads, steps, size }: Training): Contestant {
  return trainContestant(subject, threads, () => startLineChild({
    name: subject,
    command: process.execPath,
    args: [CHILD, script, String(threads), String(steps), size],
    limitMs: LIMIT_MS,
  }));
}

export const train: Suite = {
  name: 'train',
  cases: [
    trainCase('mlp', { script: 'mlp', threads: 1 }, { small: 12, full: 200 }),
    trainCase('chargpt', { script: 'chargpt', threads: 1 }, { small: 16, full: 24 }),
    trainCase('chargpt-2w', { script: 'chargpt', threads: 2 }, { small: 16, full: 24 }),
    gpt2Case,
  ],
  notSupported: {},
};
