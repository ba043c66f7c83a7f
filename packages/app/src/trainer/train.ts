/** The entry to a run. Workers import it with every script, and not the trainer (decision 0046). */
import type { ActorInfo } from '@ganglion/actors';

import type { TrainSummary } from '../contract.js';
import { resolveTrainOptions } from './options.js';
import type { TrainOptions } from './options.js';

/** What a call of `train` leaves. */
export interface TrainResult {
  /** `undefined` if the signal ended the run before its last step. */
  readonly summary: TrainSummary | undefined;
  /** Steps taken. */
  readonly step: number;
  /** The run's folder, as messages show it. */
  readonly folder: string;
  /** The tree as it stood after the last step. */
  readonly tree: ActorInfo;
  readonly heldOut: HeldOut;
}

/**
 * Held-out samples, row-major, with what they are and what was predicted last. They mean nothing if
 * the signal came while the data were loaded.
 */
export interface HeldOut {
  /** As the dataset's `elements` are. */
  readonly samples: Float32Array | Int32Array;
  readonly labels: Int32Array;
  /** Samples. */
  readonly count: number;
  readonly predictions: Int32Array;
}

/**
 * Trains the definition that the module exports. The result does not depend on the number of
 * workers, nor on which actors are lost on the way (NUMERICS).
 *
 * @param script URL or path of the training script.
 * @throws AppError: APP_OPTION_INVALID, APP_DEFINITION_INVALID, APP_SHAPE_MISMATCH,
 *   APP_RUN_TOO_LARGE, APP_DEVICE_UNAVAILABLE, APP_RUN_EXISTS, APP_RUN_MISSING, APP_RUN_BUSY,
 *   APP_CHECKPOINT_CORRUPT, APP_CHECKPOINT_MISMATCH, APP_DATA_MISSING and APP_DATA_INVALID before
 *   anything is written; APP_STEP_FAILED later. RuntimeError RUNTIME_STORAGE_FAILED if the disk
 *   refuses; the run can be resumed.
 */
export async function train(script: string | URL, given: TrainOptions = {}): Promise<TrainResult> {
  const options = resolveTrainOptions(given);
  const { runTraining } = await import('./trainer.js');
  return runTraining(script, options);
}
