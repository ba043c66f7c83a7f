/** Trains a definition: memory, threads, supervision tree, loop, summary. */
import { createActorSystem } from '@ganglion/actors';
import type { ActorInfo, ActorSystem, SystemEvent } from '@ganglion/actors';
import { localNode, nodeLoadProbe, single } from '@ganglion/distribution';
import type { LocalNode } from '@ganglion/distribution';
import type { HostArena } from '@ganglion/memory';
import { nodeRuntime } from '@ganglion/runtime';
import type { Runtime } from '@ganglion/runtime/contract';

import { orThrow } from '../actors/failure.js';
import { Checkpoints } from '../checkpoint/checkpoints.js';
import type { TrainSummary } from '../contract.js';
import { AppError } from '../errors.js';
import type { Store } from '../store/store.js';
import type { ChosenDevice } from './choose-device.js';
import type { ResolvedTrainOptions } from './options.js';
import { createStore, prepare } from './prepare.js';
import type { Begun, Setup } from './prepare.js';
import { Returns } from './returns.js';
import { createRunArena } from './run-arena.js';
import { startRunTree } from './run-tree.js';
import type { RunTree } from './run-tree.js';
import type { TrainResult } from './train.js';
import { TrainingRun } from './training-run.js';

/** The work of `train`. */
export async function runTraining(
  script: string | URL,
  options: ResolvedTrainOptions,
): Promise<TrainResult> {
  const runtime = nodeRuntime();
  const startedMs = runtime.clock.monotonicMs();
  const setup = await prepare(script, options, runtime.threads);
  const { folder } = setup;
  const release = options.resume ? await folder.lock() : undefined;
  try {
    const arena = createRunArena(setup.plan.sizeBytes);
    const begun = await createStore(setup, arena);
    const { clock, timers } = runtime;
    const returns = new Returns({ clock, timers, observer: options.observer });
    const system = await startSystem(setup, arena, runtime, returns);
    try {
      return await runOn(system, { setup, begun, runtime, returns, startedMs });
    } finally {
      returns.end();
      await system.stop();
    }
  } finally {
    await release?.();
  }
}

/** An actor's turn may load a large dataset; what programs take counts for no limit. */
const TURN_REPORT_MS = 60_000;
const TURN_LIMIT_MS = 600_000;
const ASK_TIMEOUT_MS = 600_000;
const ACTORS_MAX = 8_192;
const SLOTS_MIN = 16_384;
const SLOTS_PER_THREAD = 512;
const HEAP_MIB_MIN = 64;
/** A step makes little garbage, which would come to fill all that a worker has for it. */
const YOUNG_HEAP_MIB = 8;

function startSystem(
  { workers, options }: Setup,
  arena: HostArena,
  runtime: Runtime,
  returns: Returns,
): Promise<ActorSystem> {
  const { observer } = options;
  return createActorSystem({
    workers,
    arenas: [arena],
    maxActors: ACTORS_MAX,
    slots: Math.max(SLOTS_MIN, SLOTS_PER_THREAD * (workers + 2)),
    heapMiB: Math.max(HEAP_MIB_MIN, 2 * workers + 2),
    workerYoungHeapMiB: YOUNG_HEAP_MIB,
    askTimeoutMs: ASK_TIMEOUT_MS,
    turnReportMs: TURN_REPORT_MS,
    turnLimitMs: TURN_LIMIT_MS,
    onEvent: (event: SystemEvent) => {
      if (event.kind === 'restart') {
        const { child, reason, text, restarts, delayMs } = event;
        returns.restarted({ child, reason, text, restarts, delayMs });
      }
      if (event.kind === 'escalation') {
        observer.onEvent({ kind: 'gaveUp', supervisor: event.supervisor, text: event.text });
      }
    },
  }, { runtime });
}

interface RunParts {
  readonly setup: Setup;
  readonly begun: Begun;
  readonly runtime: Runtime;
  readonly returns: Returns;
  readonly startedMs: number;
}

async function runOn(system: ActorSystem, parts: RunParts): Promise<TrainResult> {
  const { setup, begun, runtime, returns, startedMs } = parts;
  const { store, openLine } = begun;
  const { definition, plan, device, folder, options } = setup;
  const tree = await startRunTree(system, setup);
  for (const { child } of options.kills) tree.actorAt(child);
  // One that has taken its last step still evaluates.
  await untilAborted(loadData(tree), store.committed < plan.steps ? options.signal : undefined);
  const release = options.resume ? undefined : await folder.lockNew();
  const consensus = single({ id: 'local', storage: folder.storage });
  try {
    const node = await thisMachine(runtime, device);
    const run = new TrainingRun({
      definition, plan, profile: device.profile, options, store, system, tree, folder, node,
      runtime, returns, openLine, checkpoints: new Checkpoints(folder.storage, consensus),
    });
    const before = store.committed >= plan.steps ? await folder.readSummary() : undefined;
    announce(setup, store.committed);
    if (before !== undefined) {
      await run.predict();
      return resultOf(setup, store, system.inspect(), before);
    }
    await folder.beginMetrics(store.committed);
    await folder.removeSummary();
    const finished = await run.run();
    const info = system.inspect();
    if (!finished) return resultOf(setup, store, info, undefined);
    const seconds = (runtime.clock.monotonicMs() - startedMs) / 1_000;
    const { accuracy } = run;
    const measured = { accuracy, seconds, restarts: restartsIn(info), node: await node.snapshot() };
    const summary = summaryOf(setup, store, measured);
    await folder.writeSummary(summary);
    return resultOf(setup, store, info, summary);
  } finally {
    await consensus.stop();
    await release?.();
  }
}

/** A run that is aborted takes no step, so it need not wait for its data. */
function untilAborted(loaded: Promise<void>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => resolve();
    if (signal?.aborted) resolve();
    signal?.addEventListener('abort', onAbort);
    void loaded.then(resolve, reject).then(() => signal?.removeEventListener('abort', onAbort));
  });
}

/** Asks again while the actor is being restarted. */
const LOADS_MAX = 12;

async function loadData({ dataset }: RunTree): Promise<void> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      orThrow(await dataset.ask.load());
      return;
    } catch (error) {
      const isRestart = error instanceof Error && 'code' in error &&
        error.code === 'ACTORS_RESTARTED';
      if (!isRestart || attempt === LOADS_MAX) {
        if (error instanceof AppError) throw error;
        const reason = error instanceof Error ? error.message : String(error);
        const message = `the data cannot be loaded: ${reason}`;
        throw new AppError('APP_DATA_INVALID', message, { cause: error });
      }
    }
  }
}

async function thisMachine({ clock }: Runtime, { gpus }: ChosenDevice): Promise<LocalNode> {
  // A driver says how busy its device is just now, which at the end of a run tells nothing.
  const readGpuUsage = async (): Promise<undefined[]> => gpus.map(() => undefined);
  const probe = await nodeLoadProbe({ clock, readGpuUsage });
  return localNode({ id: 'local', address: 'local', gpus, clock, probe });
}

function announce({ options, plan, device, workers, folder }: Setup, step: number): void {
  const { observer } = options;
  if (device.note !== undefined) observer.onEvent({ kind: 'note', text: device.note });
  observer.onEvent({
    kind: 'started', step, steps: plan.steps, device: device.title, profile: device.profile,
    workers, folder: folder.shown,
  });
}

type Measured = Pick<TrainSummary, 'accuracy' | 'seconds' | 'restarts' | 'node'>;

function summaryOf(
  { plan, device, workers }: Setup,
  store: Store,
  measured: Measured,
): TrainSummary {
  return {
    accuracy: measured.accuracy,
    steps: store.committed,
    restarts: measured.restarts,
    seconds: measured.seconds,
    weightsHash: store.weightsHash(),
    profile: device.profile,
    device: device.title,
    workers,
    definitionHash: plan.definitionHash,
    node: measured.node,
  };
}

function restartsIn({ kind, restarts, children }: ActorInfo): number {
  const own = kind === 'actor' ? restarts : 0;
  return children.reduce((sum, inner) => sum + restartsIn(inner), own);
}

function resultOf(
  { folder, plan, definition }: Setup,
  store: Store,
  tree: ActorInfo,
  summary: TrainSummary | undefined,
): TrainResult {
  const { data, predictions } = store.blocks;
  const { training, sampleSize, labelsPerSample } = plan.sizes;
  const samples = store[definition.data.elements ?? 'f32'](data.samples);
  return {
    summary,
    step: store.committed,
    folder: folder.shown,
    tree,
    // Copies: a view would keep the whole arena.
    heldOut: {
      count: plan.shape.heldOut,
      samples: samples.slice(training * sampleSize),
      labels: store.i32(data.labels).slice(training * labelsPerSample),
      predictions: store.i32(predictions).slice(),
    },
  };
}
