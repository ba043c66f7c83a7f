/**
 * Takes the steps of a run: asks for batches, gradients and updates, and commits. Holds nothing
 * that another incarnation could not make again.
 *
 * COORDINATOR-1: a step that lost an actor is done again from the committed generation; every
 *   message of the lost attempt has been answered before, so nothing of it is still being written.
 *   A resident run commits the steps of one `advance` together, and half as many after each loss.
 * COORDINATOR-2: an incarnation that has ended sends nothing after its successor has started.
 * COORDINATOR-3: a step is run only with the segments of the layer actors' incarnations of now
 *   (NUMERICS-N8).
 */
import { ActorsError } from '@ganglion/actors';
import { openBarrier, resultOf } from '@ganglion/actors/devices';
import type { Answer, LoadRequest } from '@ganglion/actors/devices';
import { shardEdges } from '@ganglion/gpu';
import type { Segment } from '@ganglion/gpu';
import { endsContext } from '@ganglion/gpu/contract';

import { meanLoss } from '../batch-loss.js';
import { AppError } from '../errors.js';
import { scoreOf } from '../labels.js';
import type { Score } from '../labels.js';
import { bindKernel } from '../store/bindings.js';
import type { BindingSizes, BoundKernel, BoundProgram } from '../store/bindings.js';
import { hyperOf } from '../store/hyper.js';
import { linkRun } from '../store/run-programs.js';
import type { RunShape } from '../store/run-programs.js';
import type { Store } from '../store/store.js';
import { wholeStep } from '../store/whole-step.js';
import { ContextLost, placeOf, ResidentState } from './resident-state.js';
import type { CopyPeer } from './resident-state.js';

type BothRequest =
  Readonly<Record<'first' | 'second' | 'bindings' | 'arena' | 'offset' | 'round', number>>;

/** What a step needs of a ref to a kernel actor. */
export interface KernelPeer extends CopyPeer {
  readonly ask: CopyPeer['ask'] & {
    load(request: LoadRequest): Promise<Answer<unknown>>;
    run(request: { readonly program: number; readonly bindings: number }): Promise<number>;
    runBoth(request: BothRequest): Promise<number>;
  };
}

/** What a step needs of a ref to a layer actor. */
export interface LayerPeer {
  readonly incarnation: number;
  readonly running: boolean;
  readonly ask: { segment(): Promise<Segment> };
}

/** What a step needs of a ref to the loader actor. */
export interface LoaderPeer {
  readonly ask: { batch(request: { readonly step: number }): Promise<number> };
}

/** The actors that take part in a step. */
export interface Peers {
  /** Those that compute, in order of their shards. */
  readonly kernels: readonly KernelPeer[];
  /** In order of the model. */
  readonly layers: readonly LayerPeer[];
  readonly loader: LoaderPeer;
}

/** What does not change in a run. */
export interface CoordinatorOptions {
  readonly shape: RunShape;
  readonly sizes: BindingSizes;
}

/** What happened in a number of steps. */
export interface Advance {
  /** Steps taken since the beginning of the run. */
  readonly step: number;
  /** Times that layer actors' segments were linked. */
  readonly linked: number;
  /** Times that steps were done again after an actor was lost. */
  readonly redone: number;
}

/** What `run` and `runBoth` of a kernel actor answer. */
const NOT_LOADED = 1;
const FIRST_ONLY = 2;

/** Program numbers of a kernel actor. */
const STAGE = 0;
const UPDATE = 1;
const FORWARDS = 2;

/** Attempts at one step: more than a supervisor allows restarts. */
const ATTEMPTS_MAX = 32;

interface Loaded {
  /** Incarnations of the layer actors whose segments are linked. */
  readonly layers: readonly number[];
  readonly kernels: readonly BoundKernel[];
  /** Incarnation of each kernel actor that holds the programs; 0 for none. */
  readonly incarnations: number[];
}

interface Prefetch {
  readonly step: number;
  readonly outcome: Promise<PromiseSettledResult<number>>;
}

/** See the file's header. */
export class Coordinator {
  readonly #store: Store;
  readonly #options: CoordinatorOptions;
  readonly #edges: readonly number[];
  readonly #barrier: Int32Array;
  readonly #resident: ResidentState | undefined;
  /** Whether program STAGE has the update in it. Between two calls, actors run on cold caches. */
  readonly #isOneCall: boolean;
  #loaded: Loaded | undefined;
  #prefetch: Prefetch | undefined;
  #linked = 0;
  #redone = 0;

  constructor(store: Store, options: CoordinatorOptions) {
    this.#store = store;
    this.#options = options;
    const { batch, shards, labelsPerSample } = options.shape;
    this.#edges = shardEdges(batch, shards).map((edge) => edge * labelsPerSample);
    const { resident, barrier } = store.blocks;
    this.#barrier = store.i32(barrier);
    this.#resident = resident && new ResidentState(store, resident);
    this.#isOneCall = options.shape.kernels === 1 && resident === undefined;
  }

  /**
   * Takes steps until `to` of them are taken, the store is halted, or `isCurrent` says that this
   * incarnation has ended.
   * @throws AppError APP_STEP_FAILED with its cause, if a step cannot be done.
   */
  async advance(peers: Peers, to: number, isCurrent: () => boolean): Promise<Advance> {
    this.#linked = 0;
    this.#redone = 0;
    while (this.#store.committed < to && !this.#store.isHalted && isCurrent()) {
      const step = this.#store.committed;
      await this.#retry(step, isCurrent, () => this.#resident === undefined
        ? this.#step(peers, step, to, isCurrent)
        : this.#residentSteps(this.#resident, peers, to, isCurrent));
    }
    const { committed } = this.#store;
    return { step: committed, linked: this.#linked, redone: this.#redone };
  }

  /** Predicts the held-out labels with the committed parameters. */
  async evaluate(peers: Peers, isCurrent: () => boolean): Promise<Score> {
    const step = this.#store.committed;
    await this.#retry(step, isCurrent, () => this.#predict(peers, step, isCurrent));
    const { data, predictions } = this.#store.blocks;
    const { training, labelsPerSample } = this.#options.sizes;
    const labels = this.#store.i32(data.labels).subarray(training * labelsPerSample);
    return scoreOf(this.#store.i32(predictions), labels, this.#options.shape.loss);
  }

  /** COORDINATOR-1. `undefined` if this incarnation has ended. */
  async #retry<T>(
    step: number,
    isCurrent: () => boolean,
    act: () => Promise<T>,
  ): Promise<T | undefined> {
    let cause: unknown;
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await act();
      } catch (error) {
        if (!isCurrent()) return undefined;
        // That a context was lost follows from what ended its actor.
        if (cause === undefined || !(error instanceof ContextLost)) cause = error;
        if (!isLoss(error) || attempt === ATTEMPTS_MAX) {
          const reason = cause instanceof Error ? cause.message : String(cause);
          throw new AppError('APP_STEP_FAILED', `step ${step + 1} failed: ${reason}`, { cause });
        }
        this.#redone += 1;
      }
    }
  }

  async #residentSteps(
    resident: ResidentState,
    peers: Peers,
    goal: number,
    isCurrent: () => boolean,
  ): Promise<void> {
    const kernel = kernelOf(peers, 0);
    const from = this.#store.committed;
    // Or losses that come more often than commits would stop the run.
    const to = from + Math.max(1, Math.floor((goal - from) / 2 ** this.#redone));
    await this.#load(peers);
    await resident.restore(kernel, isCurrent);
    for (let step = from; step < to && isCurrent(); step += 1) {
      resident.beginStep(kernel);
      await this.#step(peers, step, to, isCurrent);
    }
    await resident.commit(kernel, from, to, isCurrent);
  }

  /** Commits the step where its update writes the store. */
  async #step(
    peers: Peers,
    step: number,
    to: number,
    isCurrent: () => boolean,
  ): Promise<void> {
    const store = this.#store;
    const { optimizer } = this.#options.shape;
    const parity = step % 2;
    const loaded = this.#unchanged(peers) ?? await this.#load(peers);
    if (!isCurrent()) return;
    await this.#fill(peers, step);
    if (!isCurrent()) return;
    if (step + 1 < to) this.#prefetch = prefetch(peers, step + 1);
    store.f32(store.blocks.hyper).set(hyperOf(optimizer, step + 1));
    let isUpdated = this.#isOneCall;
    if (loaded.kernels.length === 1) await run(peers, loaded, 0, STAGE, parity);
    else isUpdated = await this.#runBoth(peers, loaded, parity);
    if (!isUpdated && isCurrent())
      await settleAll(loaded.kernels.map((_, at) => run(peers, loaded, at, UPDATE, parity)));
    if (!isCurrent()) return;
    store.keepLoss(step + 1, meanLoss(store.f32(store.blocks.losses), this.#edges));
    if (this.#resident !== undefined) return;
    for (let kernel = 0; kernel < loaded.kernels.length; kernel += 1) store.stamp(kernel, step + 1);
    store.commit(step + 1);
  }

  /** Stage and update by one message to each. False if the update is still to be asked for. */
  async #runBoth(peers: Peers, loaded: Loaded, bindings: number): Promise<boolean> {
    const { arena, offset } = this.#store.blocks.barrier;
    const round = openBarrier(this.#barrier, loaded.kernels.length);
    const request = { first: STAGE, second: UPDATE, bindings, arena, offset, round };
    const answers =
      await settleAll(loaded.kernels.map((_, at) => kernelOf(peers, at).ask.runBoth(request)));
    if (answers.includes(NOT_LOADED)) throw unloaded(loaded, answers.indexOf(NOT_LOADED));
    return !answers.includes(FIRST_ONLY);
  }

  async #predict(peers: Peers, step: number, isCurrent: () => boolean): Promise<void> {
    const loaded = await this.#load(peers);
    await this.#resident?.restore(kernelOf(peers, 0), isCurrent);
    await settleAll(loaded.kernels.map(async ({ forwards }, kernel) => {
      for (const [at, { bindings }] of forwards.entries()) {
        for (let set = step % 2; set < bindings.length && isCurrent(); set += 2)
          await run(peers, loaded, kernel, FORWARDS + at, set);
      }
    }));
  }

  async #fill(peers: Peers, step: number): Promise<void> {
    const ready = this.#prefetch?.step === step ? this.#prefetch : prefetch(peers, step);
    this.#prefetch = undefined;
    const outcome = await ready.outcome;
    if (outcome.status === 'rejected') throw outcome.reason;
  }

  /** What is loaded, if it is of the incarnations of now. */
  #unchanged({ layers, kernels }: Peers): Loaded | undefined {
    const loaded = this.#loaded;
    const isSame = loaded !== undefined &&
      layers.every((layer, at) => layer.running && layer.incarnation === loaded.layers[at]) &&
      loaded.incarnations.every((number, at) => number === kernels[at]?.incarnation);
    return isSame ? loaded : undefined;
  }

  /** COORDINATOR-3: links and loads what has changed since the last step. */
  async #load(peers: Peers): Promise<Loaded> {
    // A layer that is down has no incarnation of now: its segment is asked for, and its mail waits.
    const layers = peers.layers.map((layer) => (layer.running ? layer.incarnation : 0));
    let loaded = this.#loaded;
    if (loaded === undefined || loaded.layers.some((number, at) => number !== layers[at])) {
      const kernels = await this.#link(peers);
      const linked = layers.map((before, at) => before || (peers.layers[at]?.incarnation ?? 0));
      loaded = { layers: linked, kernels, incarnations: kernels.map(() => 0) };
      this.#loaded = loaded;
    }
    const { kernels, incarnations } = loaded;
    await settleAll(kernels.map(async (bound, kernel) => {
      const actor = kernelOf(peers, kernel);
      const { incarnation } = actor;
      if (incarnations[kernel] === incarnation) return;
      const programs: readonly BoundProgram[] = [bound.stage, bound.update, ...bound.forwards];
      for (const [id, { program, bindings }] of programs.entries()) {
        if (id === UPDATE && this.#isOneCall) continue;
        const places = bindings.map((set) => set.map(placeOf));
        resultOf(await actor.ask.load({ id, program, bindings: places }));
      }
      incarnations[kernel] = incarnation;
    }));
    return loaded;
  }

  async #link(peers: Peers): Promise<readonly BoundKernel[]> {
    const segments = await settleAll(peers.layers.map((layer) => layer.ask.segment()));
    const { shape, sizes } = this.#options;
    const programs = linkRun(segments, shape);
    this.#linked += 1;
    return programs.map((own, kernel) => {
      const bound = bindKernel(programs, kernel, this.#store.blocks, sizes);
      return this.#isOneCall ? { ...bound, stage: wholeStep(own, bound) } : bound;
    });
  }
}

function kernelOf({ kernels }: Peers, kernel: number): KernelPeer {
  const actor = kernels[kernel];
  if (actor === undefined) throw new RangeError(`the run has no kernel actor ${kernel}`);
  return actor;
}

/** An actor was lost and comes back, or came back. */
function isLoss(error: unknown): boolean {
  if (error instanceof ContextLost || endsContext(error)) return true;
  return error instanceof ActorsError && error.code === 'ACTORS_RESTARTED';
}

function prefetch({ loader }: Peers, step: number): Prefetch {
  const outcome = loader.ask.batch({ step }).then(
    (value): PromiseSettledResult<number> => ({ status: 'fulfilled', value }),
    (reason: unknown): PromiseSettledResult<number> => ({ status: 'rejected', reason }),
  );
  return { step, outcome };
}

async function run(
  peers: Peers,
  loaded: Loaded,
  kernel: number,
  program: number,
  bindings: number,
): Promise<void> {
  const answer = await kernelOf(peers, kernel).ask.run({ program, bindings });
  if (answer === NOT_LOADED) throw unloaded(loaded, kernel);
}

/** A kernel actor that was restarted in between does not know its programs. */
function unloaded(loaded: Loaded, kernel: number): ContextLost {
  loaded.incarnations[kernel] = 0;
  return new ContextLost();
}

/** Waits for all of them, then throws the first failure (COORDINATOR-1). */
async function settleAll<T>(promises: readonly Promise<T>[]): Promise<T[]> {
  const outcomes = await Promise.allSettled(promises);
  return outcomes.map((outcome) => {
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  });
}
