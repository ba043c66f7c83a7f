import { GpuError } from './errors.js';
import { formatShape } from './shape.js';
import type { Tape, Tensor } from './tensor.js';

/** A check sees one operand. Who reads its refusal needs the shapes of all. */

const OPERATIONS = [
  'add', 'argmax', 'attention', 'attentionGradient', 'batchMatmul', 'concat', 'conv2d',
  'conv2dGradient', 'gather', 'map', 'matmul', 'normalize', 'normalizeGradient', 'pack', 'pool2d',
  'pool2dGradient', 'reduce', 'shardConv2d', 'shardMatmul', 'shardScatter', 'softmax',
  'softmaxCrossEntropy', 'softmaxGradient', 'uniform', 'viewGradient',
] as const satisfies readonly (keyof Tape)[];

/** Makes every mismatch of shapes or dtypes in an operation of the tape name all its operands. */
export function nameOperands(tape: Tape): Tape {
  const operations = tape as Record<(typeof OPERATIONS)[number], (...of: never[]) => unknown>;
  for (const name of OPERATIONS) {
    const record = operations[name];
    operations[name] = (...of) => {
      try {
        return record.apply(tape, of);
      } catch (error) {
        throw isMismatch(error) ? withShapes(error, of) : error;
      }
    };
  }
  return tape;
}

function isMismatch(error: unknown): error is GpuError {
  return error instanceof GpuError &&
    (error.code === 'GPU_SHAPE_MISMATCH' || error.code === 'GPU_DTYPE_MISMATCH');
}

function withShapes(error: GpuError, given: readonly unknown[]): GpuError {
  const shapes = given.flat().filter(isTensor).map(({ shape }) => formatShape(shape));
  if (shapes.every((shape) => error.message.includes(shape))) return error;
  return new GpuError(error.code, `${error.message}; it was given ${shapes.join(' and ')}`);
}

function isTensor(given: unknown): given is Tensor {
  return Array.isArray((given as Partial<Tensor> | undefined)?.shape);
}
