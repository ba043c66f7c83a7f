/**
 * Definitions: what a training script exports. A definition is the same on every thread and
 * machine that imports the script; its hash names it in manifests.
 */
import { MAX_SHARDS } from '@ganglion/gpu';
import type { Precision } from '@ganglion/gpu';

import type { Dataset } from '../contract.js';
import { AppError } from '../errors.js';
import { refuseUnknownKeys, requireInteger } from '../options.js';
import type { Model } from './layers.js';
import type { Loss, Optimizer } from './optimizers.js';

/** What a training script says. */
export interface TrainingOptions {
  /** Called wherever the model is needed, on any thread; gives the same one each time. */
  readonly model: () => Model;
  readonly loss: Loss;
  readonly optimizer: Optimizer;
  readonly data: Dataset;
  /** Samples of one step, 1 to 65,536; what is left of an epoch after whole batches is skipped. */
  readonly batch: number;
  /** Passes over the training samples, 1 to 1,000,000. */
  readonly epochs: number;
  /**
   * Parts of a batch whose gradients are summed by the fixed tree (NUMERICS-N3): a power of two up
   * to 1,024. Part of the hash: another number gives other bits.
   * @default 4
   */
  readonly shards?: number;
  /**
   * Of initial weights and the order of samples; an integer from 0 below 2^53.
   * @default 1
   */
  readonly seed?: number;
  /**
   * With 'bf16', matrix products and attention round their factors to it, forward and backward.
   * Sums, parameters, gradients and the optimiser's state stay f32. Part of the hash.
   * @default 'f32'
   */
  readonly precision?: Precision;
}

/** `TrainingOptions` with every default set. */
export type TrainingDefinition = Readonly<Required<TrainingOptions>> & {
  readonly kind: 'ganglion-training';
};

/** Defaults of `TrainingOptions`. */
export const trainingDefaults: Readonly<Pick<TrainingDefinition, 'shards' | 'seed' | 'precision'>> =
  Object.freeze({ shards: 4, seed: 1, precision: 'f32' });

/** Samples of one step at most. */
export const BATCH_MAX = 65_536;
export const EPOCHS_MAX = 1_000_000;

const KEYS: readonly string[] = Object.freeze([
  'model', 'loss', 'optimizer', 'data', 'batch', 'epochs', 'shards', 'seed', 'precision',
]);

/** @throws AppError APP_OPTION_INVALID naming the option, its value and the limit. */
export function defineTraining(options: TrainingOptions): TrainingDefinition {
  refuseUnknownKeys('defineTraining', options, KEYS);
  for (const key of ['model', 'loss', 'optimizer', 'data'] as const) {
    if (options[key] !== undefined) continue;
    throw new AppError('APP_OPTION_INVALID', `defineTraining needs the option ${key}`);
  }
  requireParts(options);
  const resolved = { ...trainingDefaults, ...options };
  const { batch, epochs, shards, seed, precision, data } = resolved;
  requireInteger('batch', batch, { min: 1, max: BATCH_MAX });
  requireInteger('epochs', epochs, { min: 1, max: EPOCHS_MAX });
  requireInteger('shards', shards, { min: 1, max: MAX_SHARDS });
  requireInteger('seed', seed, { min: 0, max: Number.MAX_SAFE_INTEGER });
  if (!Number.isInteger(Math.log2(shards))) {
    throw new AppError('APP_OPTION_INVALID', `shards is ${shards}, it must be a power of two`);
  }
  if (precision !== 'f32' && precision !== 'bf16') {
    const message = `precision is ${String(precision)}, it must be f32 or bf16`;
    throw new AppError('APP_OPTION_INVALID', message);
  }
  const training = data.count - data.heldOut;
  if (batch > training) {
    const message = `batch is ${batch}, the data hold ${training} training samples`;
    throw new AppError('APP_OPTION_INVALID', message);
  }
  return Object.freeze({ ...resolved, kind: 'ganglion-training' });
}

const SIZE = Object.freeze({ min: 1, max: Number.MAX_SAFE_INTEGER });

/** What types say, for scripts without them. */
function requireParts({ model, loss, optimizer, data }: TrainingOptions): void {
  const wrong = [
    typeof model !== 'function' && 'model is no function, such as () => sequential(…)',
    typeof loss?.kind !== 'string' && 'loss is none, such as crossEntropy() gives',
    typeof optimizer?.kind !== 'string' && 'optimizer is none, such as adamW(…) gives',
    typeof data?.load !== 'function' && 'data has no function load',
    !Array.isArray(data?.sampleShape) && 'data has no list sampleShape',
  ].find((text) => text !== false);
  if (wrong !== undefined) throw new AppError('APP_OPTION_INVALID', wrong);
  requireInteger('classes of data', data.classes, SIZE);
  requireInteger('count of data', data.count, SIZE);
  requireInteger('heldOut of data', data.heldOut, { min: 0, max: data.count });
}

/** Whole batches of one epoch. */
export function stepsPerEpoch({ data, batch }: TrainingDefinition): number {
  return Math.floor((data.count - data.heldOut) / batch);
}
