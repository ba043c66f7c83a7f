import type { PoolOp, Program, ValueId } from '../../contract.js';
import { eachMet } from './convolution.js';
import type { Read } from './values.js';
import { at, countOf, shapeOf } from './values.js';

/** Pooling in f64. */

/** For each window and channel, the indices of its elements in the images. */
function elementsOf(program: Program, op: PoolOp, images: ValueId, pooled: ValueId): number[][] {
  const channels = shapeOf(program, images).at(-1) ?? 0;
  const lists = Array.from({ length: countOf(program, pooled) }, (): number[] => []);
  eachMet(program, op, [images, pooled], ({ element, window, number }) => {
    if (element !== undefined) lists[window * channels + (number % channels)]?.push(element);
  });
  return lists;
}

function largest(image: Float64Array, elements: readonly number[]): number {
  return elements.reduce((most, element) => Math.max(most, at(image, element)), -Infinity) + 0;
}

export function pool2d(
  program: Program,
  op: PoolOp & { kind: 'pool2d' },
  read: Read,
): Float64Array {
  const image = read(op.image);
  return Float64Array.from(elementsOf(program, op, op.image, op.out), (elements) => {
    if (op.how === 'max') return largest(image, elements);
    return elements.reduce((sum, element) => sum + at(image, element), 0) / op.size[0] / op.size[1];
  });
}

export function pool2dGradient(
  program: Program,
  op: PoolOp & { kind: 'pool2dGradient' },
  read: Read,
): Float64Array {
  const [gradient, image] = [read(op.gradient), op.image === undefined ? null : read(op.image)];
  const weightsOf = (elements: readonly number[]): readonly number[] => {
    if (image === null) return elements.map(() => 1 / op.size[0] / op.size[1]);
    const most = largest(image, elements);
    const equals = elements.filter((element) => at(image, element) === most).length;
    return elements.map((element) => Number(at(image, element) === most) / equals);
  };
  const out = new Float64Array(countOf(program, op.out));
  elementsOf(program, op, op.out, op.gradient).forEach((elements, window) => {
    const weights = weightsOf(elements);
    elements.forEach((element, index) => {
      out[element] = at(out, element) + (weights[index] ?? NaN) * at(gradient, window);
    });
  });
  return out;
}
