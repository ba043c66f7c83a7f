import type { Program } from '@ganglion/gpu/contract';

import type { TrainingDefinition } from '../definition/definition.js';
import { planRun } from '../store/run-plan.js';

/**
 * What one worker compiles to train a definition on a GPU, without taking its memory.
 * @throws AppError as `train` does for the definition.
 */
export function trainingPrograms(definition: TrainingDefinition): readonly Program[] {
  return planRun(definition, 1, { hostMemory: false }).programs
    .flatMap(({ stage, update, chunks }) =>
      [stage, update, ...chunks.map(({ forward }) => forward)])
    .map(({ program }) => program);
}
