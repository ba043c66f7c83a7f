/**
 * What train/gpt2-124m trains, as peers/pytorch/gpt2.py does: GPT-2's smallest shape (Radford et
 * al. 2019) without biases, its vocabulary of 50,257 padded to a multiple of 128, in bf16.
 */
import { open } from 'node:fs/promises';
import { adamW, AppError, crossEntropy, defineTraining, gpt } from '@ganglion/app';
import type { TrainingDefinition } from '@ganglion/app';
import { mix } from '../../child/elements.js';
import type { Size } from '../../harness/bench-case.js';

const BATCH = 8;
const SHAPES = {
  small: { vocabulary: 128, context: 16, layers: 1, heads: 2, size: 16 },
  full: { vocabulary: 50_304, context: 1_024, layers: 12, heads: 12, size: 768 },
} as const;
/** Of synthetic tokens: short enough to be learnt in the steps of a sample. */
const CYCLE = 89;

export function tokensPerStep(size: Size): number {
  return BATCH * SHAPES[size].context;
}

/** @param file of tokens, u16 in little-endian order; without it they are synthetic. */
export function gpt2Definition(size: Size, steps: number, file?: string): TrainingDefinition {
  const { vocabulary, context } = SHAPES[size];
  return defineTraining({
    model: () => gpt(SHAPES[size]),
    loss: crossEntropy(),
    optimizer: adamW({ learningRate: 6e-4, weightDecay: 0.01 }),
    data: {
      description: { kind: 'bench-gpt2', steps, file: file ?? null },
      sampleShape: [context],
      elements: 'i32',
      labelShape: [context],
      classes: vocabulary,
      count: BATCH * steps,
      heldOut: 0,
      async load({ indices, labels }) {
        const count = labels.length + 1;
        const tokens = file === undefined ? synthetic(count, vocabulary) : await read(file, count);
        indices.set(tokens.subarray(0, -1));
        labels.set(tokens.subarray(1));
      },
    },
    batch: BATCH,
    epochs: 1,
    precision: 'bf16',
  });
}

/** A cycle, in which one token in ten is drawn from the whole vocabulary. */
function synthetic(length: number, vocabulary: number): Uint16Array {
  return Uint16Array.from({ length }, (_, at) =>
    (mix(5, at) % 10 === 0 ? mix(6, at) % vocabulary : at % CYCLE));
}

async function read(file: string, count: number): Promise<Uint16Array> {
  const tokens = new Uint16Array(count);
  const handle = await open(file);
  const { bytesRead } = await handle.read(tokens, 0, 2 * count, 0).finally(() => handle.close());
  if (bytesRead === 2 * count) return tokens;
  const message = `${file} has ${Math.floor(bytesRead / 2)} tokens, a sample takes ${count}`;
  throw new AppError('APP_DATA_INVALID', message);
}
