/** Programs with the same bits with the addon and without: their products, if any, are exact. */
import {
  averagePool2d, concat, createTape, element, expression, maxPool2d, pad, slice, sum, transpose,
} from '@ganglion/gpu';
import type { Tape, Tensor } from '@ganglion/gpu';
import type { Program, Shape } from '@ganglion/gpu/contract';

const APART = { size: [2, 2], stride: [2, 2] } as const;
const OVERLAPPING = { size: [3, 3], stride: [2, 2], padding: [1, 1] } as const;
const UNIT_LENGTH = expression((x) =>
  element.divide(x, element.squareRoot(element.add(element.rowSum(element.multiply(x, x)), 1))));

/** As a recurrent network takes a sequence (B,T,C) apart. */
function stepByStep(tape: Tape, x: Tensor): Tensor {
  const steps = Array.from({ length: x.shape[1] ?? 0 }, (_, from) =>
    tape.relu(slice(tape, x, { axis: 1, from, to: from + 1 })));
  return concat(tape, steps, 1);
}

function bf16Product(n: number): Program {
  const tape = createTape();
  const factor = (): Tensor => tape.cast(tape.input([n, n]), 'bf16');
  tape.output(tape.matmul(factor(), factor()));
  return tape.program();
}

function smallProducts(count: number): Program {
  const tape = createTape();
  const a = tape.cast(tape.cast(tape.input([count, 3, 3]), 'bf16'), 'f32');
  tape.output(tape.batchMatmul(a, a));
  return tape.program();
}

function withGradient(shape: Shape, layer: (tape: Tape, x: Tensor) => Tensor): Program {
  const tape = createTape();
  const x = tape.input(shape);
  const losses = tape.output(layer(tape, x));
  for (const gradient of tape.gradients({ losses, of: [x] })) tape.output(gradient);
  return tape.program();
}

/** Layers forward and backward. `n` is a multiple of 16. i32 inputs are to be below n ÷ 4. */
export function layersOf(n: number): Readonly<Record<string, Program>> {
  const [matrix, images] = [[4 * n, 2 * n], [4, n / 8, n / 8, 64]];
  const margins = [1, 2].map((axis) => ({ axis, before: 1, after: 1 }));
  return {
    sumOfColumns: withGradient(matrix, (tape, x) => sum(tape, x, [0])),
    sumOfPixels: withGradient(images, (tape, x) => sum(tape, x, [1, 2])),
    maxPool2: withGradient(images, (tape, x) => maxPool2d(tape, x, APART)),
    maxPool3: withGradient(images, (tape, x) => maxPool2d(tape, x, OVERLAPPING)),
    averagePool2: withGradient(images, (tape, x) => averagePool2d(tape, x, APART)),
    pad: withGradient(images, (tape, x) => pad(tape, x, margins)),
    transpose: withGradient(matrix, (tape, x) => transpose(tape, x, [1, 0])),
    softmax: withGradient(matrix, (tape, x) => tape.softmax(x)),
    normalize: withGradient(matrix, (tape, x) => tape.normalize(x).out),
    crossEntropy: withGradient(matrix, (tape, x) =>
      tape.softmaxCrossEntropy(x, tape.input([4 * n], 'i32'), { scale: 1 }).losses),
    slices: withGradient([16, n / 2, 128], stepByStep),
    shortRows: withGradient([n * n, 3], (tape, x) => tape.map(UNIT_LENGTH, [x])[0] ?? x),
    narrowConcat: withGradient([n * n, 2], (tape, x) => tape.concat(x, x, 1)),
    throughF16: withGradient(matrix, (tape, x) => tape.cast(tape.cast(x, 'f16'), 'f32')),
    throughBf16: withGradient(matrix, (tape, x) => tape.cast(tape.cast(x, 'bf16'), 'f32')),
    bf16Product: bf16Product(n),
    smallProducts: smallProducts(128 * n),
  };
}
