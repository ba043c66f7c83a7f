/**
 * Suite dispatch: what calls cost. `matmul` selects a device by name for every product; `direct`
 * calls the function of a backend that no set holds. `step` is a small network's step in one call,
 * and `time_apart` the same with a call for each operation. `launch-cuda` and `launch-rocm` are
 * what it costs the host to start a training step on a GPU, with graphs and without.
 * `first-map` is the first launch of a large map without the addon.
 */
import { fileURLToPath } from 'node:url';
import type { BenchCase, Contestant, Metric, Suite } from '../../harness/bench-case.js';
import { startLineChild } from '../../harness/line-child.js';
import { trainingStep } from './launch-step.js';

const PRODUCTS = 5_000;
const SMALL_PRODUCTS = 2_000;
const LIMIT_MS = 60_000;
const NS_PER_SECOND = 1e9;
const STEPS = 20_000;
const SMALL_STEPS = 200;
const LAUNCHES = 200;
const SMALL_LAUNCHES = 4;
const ELEMENTS = 2 ** 22;
const SMALL_ELEMENTS = 2 ** 17;

const time: Metric = {
  name: 'time',
  unit: 'ns',
  better: 'lower',
  value: ({ seconds, completed }) => (seconds * NS_PER_SECOND) / completed,
};

/** @param args of the child: its file, and how it works. */
function contestant(
  subject: string,
  metric: string,
  [file, ...way]: readonly [file: string, ...way: string[]],
  amount: number,
): Contestant {
  const start: Contestant['start'] = () => startLineChild({
    name: subject,
    command: process.execPath,
    args: [fileURLToPath(new URL(file, import.meta.url)), ...way, String(amount)],
    limitMs: LIMIT_MS,
  });
  return { subject, metrics: [{ ...time, name: metric }], start };
}

/**
 * Both sides are one process, and their samples are short: two processes lie on two cores, whose
 * speeds on a shared host differ by more than the 3 % that are asked about.
 */
const matmul: BenchCase = {
  suite: 'dispatch',
  name: 'matmul',
  samples: 999,
  peers: ['direct'],
  plan(size, peers) {
    const intended = size === 'small' ? SMALL_PRODUCTS : PRODUCTS;
    const others = peers.filter((peer) => peer === 'direct');
    const args = ['./dispatch-child.js', 'selected', ...others] as const;
    const ours = contestant('ganglion', 'time', args, intended);
    let running: ReturnType<Contestant['start']> | undefined;
    const start: Contestant['start'] = () => (running ??= ours.start());
    const contestants = ['ganglion', ...others].map((subject) => ({ ...ours, subject, start }));
    return { intended, work: 'products', contestants };
  },
};

const step: BenchCase = {
  suite: 'dispatch',
  name: 'step',
  samples: 9,
  peers: [],
  plan(size) {
    const intended = size === 'small' ? SMALL_STEPS : STEPS;
    const child = './step-child.js';
    const contestants = [
      contestant('ganglion', 'time', [child, 'whole'], intended),
      contestant('ganglion', 'time_apart', [child, 'apart'], intended),
    ];
    return { intended, work: 'steps', contestants };
  },
};

const firstMap: BenchCase = {
  suite: 'dispatch',
  name: 'first-map',
  samples: 5,
  peers: [],
  plan(size) {
    const intended = size === 'small' ? SMALL_ELEMENTS : ELEMENTS;
    const contestants = [contestant('ganglion', 'time', ['./first-map-child.js'], intended)];
    return { intended, work: 'elements', contestants };
  },
};

/** `fake` is the fake of CUDA that tests use: it shows our side of the cost, and no driver's. */
const launches = ['cuda', 'rocm', 'fake'].map((device): BenchCase => ({
  suite: 'dispatch',
  name: `launch-${device}`,
  samples: 9,
  peers: [],
  gpuPrograms: () => [trainingStep().program],
  plan(size) {
    const intended = size === 'small' ? SMALL_LAUNCHES : LAUNCHES;
    const child = './launch-child.js';
    const contestants = [
      contestant('ganglion', 'time', [child, device, 'graphs'], intended),
      contestant('ganglion', 'time_no_graphs', [child, device, 'kernels'], intended),
    ];
    return { intended, work: 'steps', contestants };
  },
}));

export const dispatch: Suite = {
  name: 'dispatch', cases: [matmul, step, firstMap, ...launches], notSupported: {},
};
