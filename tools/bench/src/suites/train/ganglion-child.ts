/**
 * Ganglion's side of the train suite, through the app's trainer with default shards. Arguments:
 * name of the training script, workers, steps of a sample, size of the case, and `cuda` for a GPU.
 * A sample is a run of one pass over the data in a folder of its own, timed from the first progress
 * after WARMUP steps to the last step. All runs must end with the same weights.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AppError, train } from '@ganglion/app';
import type { RunEvent, TrainSummary } from '@ganglion/app/contract';
import { watchPeak } from '../../child/resident.js';
import { serveSamples } from '../../child/serve-samples.js';

const SCRIPTS: Readonly<Record<string, URL>> = {
  mlp: new URL('./mlp.js', import.meta.url),
  chargpt: new URL('./chargpt.js', import.meta.url),
  gpt2: new URL('./gpt2.js', import.meta.url),
};

const name = process.argv[2] ?? '';
const workers = Number(process.argv[3]);
const steps = Number(process.argv[4]);
const DEVICE = process.argv[6] === 'cuda' ? 'cuda' : 'cpu';
const SIZE = process.argv[5] ?? 'full';
/**
 * Steps before those of a sample: a peer stays warm from sample to sample, but every run has new
 * threads. On a GPU progress is seconds apart, and the first comes after all compiling.
 */
const WARMUP = DEVICE === 'cuda' || SIZE === 'small' ? 0 : steps;
/** Peers write no checkpoints; ours comes after the last step. */
const CHECKPOINT_EVERY_MS = 86_400_000;
const script = SCRIPTS[name];
if (script === undefined) throw new Error(`no training script ${name}`);
script.searchParams.set('steps', String(WARMUP + steps));
script.searchParams.set('size', SIZE);

/** What is seen of a run. */
interface Seen {
  /** Of the steps that are timed. */
  readonly start: Mark;
  readonly end: Mark;
  readonly losses: readonly number[];
  readonly peakMemoryMiB: number;
  readonly device: string;
  readonly weightsHash: string;
}

interface Mark {
  readonly ms: number;
  readonly cpuMs: number;
  readonly step: number;
}

function mark(step: number): Mark {
  const { user, system } = process.cpuUsage();
  return { ms: performance.now(), cpuMs: (user + system) / 1_000, step };
}

async function runOnce(): Promise<Seen> {
  const runs = await mkdtemp(join(tmpdir(), 'ganglion-bench-'));
  const losses: number[] = [];
  let peak: (() => number) | undefined;
  let peakMemoryMiB = 0;
  let device = '';
  let start: Mark | undefined;
  let end: Mark | undefined;
  const onEvent = (event: RunEvent): void => {
    if (event.kind === 'started') {
      device = event.device;
      peak = watchPeak();
    } else if (event.kind === 'progress' && peak !== undefined) {
      const { step, loss } = event.progress;
      losses.push(loss);
      if (step < WARMUP) return;
      if (start === undefined) start = mark(step);
      else end = mark(step);
      peakMemoryMiB = peak();
    }
  };
  let summary: TrainSummary | undefined;
  try {
    ({ summary } = await train(script.href, {
      workers, runs, name, device: DEVICE, checkpointEveryMs: CHECKPOINT_EVERY_MS,
      observer: { onEvent },
    }));
  } finally {
    await rm(runs, { recursive: true });
  }
  if (start === undefined || end === undefined || summary === undefined) {
    throw new Error('the run told of its steps less than twice');
  }
  return { start, end, losses, peakMemoryMiB, device, weightsHash: summary.weightsHash };
}

const warmup = await runOnce().catch((error: unknown) => {
  const isAbsent = error instanceof AppError && error.code === 'APP_DEVICE_UNAVAILABLE';
  if (!isAbsent || DEVICE === 'cpu') throw error;
  process.stdout.write(`${JSON.stringify({ skipped: error.message })}\n`);
  return process.exit(0);
});

await serveSamples({
  note: `${warmup.device}, ${workers} worker${workers === 1 ? '' : 's'}`,
  run: runOnce,
  judge: ({ start, end, losses, weightsHash }) => {
    const [first = Number.NaN] = losses;
    const last = losses.at(-1) ?? Number.NaN;
    if (!(last < first)) return { refused: `the loss did not fall: ${first} to ${last}` };
    if (weightsHash !== warmup.weightsHash) {
      return { refused: `two runs gave the weights ${warmup.weightsHash} and ${weightsHash}` };
    }
    const check = `weights ${weightsHash.slice(0, 16)}`;
    return {
      seconds: (end.ms - start.ms) / 1_000,
      cpuSeconds: (end.cpuMs - start.cpuMs) / 1_000,
      completed: end.step - WARMUP,
      check,
      figures: {
        timedSteps: end.step - start.step,
        // Later runs find memory that earlier ones gave back to the allocator, not to the system.
        peakMemoryMiB: warmup.peakMemoryMiB,
      },
    };
  },
  stop: () => Promise.resolve(),
});
