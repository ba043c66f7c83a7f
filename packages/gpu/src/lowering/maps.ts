import type { Op, Shape } from '../contract.js';
import { GpuError } from '../errors.js';
import { expression, isOfRow, readsRows } from '../expression.js';
import { shapeOfMap } from '../map-shape.js';
import { elementCount } from '../shape.js';
import { valueStrides } from '../strided-value.js';
import type { Axes } from './axes.js';
import { axisUniforms, indicesAt, mergedAxes } from './axes.js';
import { runElementKernel } from './element-kernel.js';
import type { MapInput, MapStep } from './map-step.js';
import { bindMap, MapMemory } from './map-step.js';
import { Numbers } from './numbers.js';
import { ROW_WORTH } from './row-kernel.js';
import { runRowMap } from './row-maps.js';
import type { Sizes } from './sizes.js';
import { ofU32 } from './sizes.js';
import type { Lowering, StepValue } from './step.js';

/**
 * Expressions as kernels: a chain of any length costs one pass over memory, and one more for each
 * function of rows that needs another.
 */

export function lowerMap(to: Lowering, op: Op & { kind: 'map' }): void {
  const shape = shapeOfMap(to.program, op);
  const isByRow = readsRows(op.expression);
  const map: MapStep = {
    expression: op.expression,
    shape,
    inputs: op.inputs.map((value) =>
      ({ value, strides: valueStrides(to.program, value, shape.length) })),
    outs: op.outs.map((value) =>
      ({ value, isOfRow: isByRow && shape.at(-1) !== to.shapeOf(value).at(-1) })),
  };
  try {
    runMap(to, map);
  } catch (cause) {
    // Of the kernel of a valid map nothing can be wrong but its length.
    if (!(cause instanceof GpuError && cause.code === 'GPU_KERNEL_INVALID')) throw cause;
    const { steps } = op.expression;
    const message = `map: an expression of ${steps.length} steps with ` +
      `${steps.filter(isOfRow).length} functions of rows, each of which computes what it reads ` +
      'again, is too long for one kernel: divide it into several maps';
    throw new GpuError('GPU_NOT_SUPPORTED', message, { cause });
  }
}

export function runMap(to: Lowering, map: MapStep): void {
  if (readsRows(map.expression) || map.causal !== undefined) return runRowMap(to, map);
  const strides = map.inputs.map((input) => input.strides);
  const axes = mergedAxes({ sizes: map.shape, strides });
  const columns = axes.sizes.at(-1) ?? 0;
  const isByRow = to.schedule.vectorWidth > 1 && axes.sizes.length > 1 && columns >= ROW_WORTH;
  if (!isByRow) return runElements(to, map, axes);
  // Where an element lies is then computed once for a row.
  const inputs = map.inputs.map((input, index) =>
    ({ ...input, strides: axes.strides[index] ?? [] })); // as many
  runRowMap(to, { ...map, shape: axes.sizes, inputs });
}

/** out = the elements of an input in the order of its strides. */
export function runCopy(to: Lowering, input: MapInput, shape: Shape, out: StepValue): void {
  runMap(to, { expression: SAME, shape, inputs: [input], outs: [{ value: out, isOfRow: false }] });
}

const SAME = expression((x) => x);

function runElements(to: Lowering, map: MapStep, axes: Axes): void {
  const count = elementCount(map.shape);
  const { buffers, values, firsts } = bindMap(map);
  const numbers = { count, ...axisUniforms(axes), ...firsts };
  const uniforms = { ...ofU32(numbers), count: 'u32' } as const;
  const options = { name: 'map', buffers, uniforms, values, numbers } as const;
  runElementKernel(to, options, (k, parts, index) => {
    const sizes = parts.uniforms as unknown as Sizes; // of `ofU32`
    const memory = new MapMemory(k, parts.buffers, sizes);
    const places = indicesAt(k, axes, sizes, index);
    const found = new Numbers(k, map.expression, (input) =>
      memory.load(input, places[input] ?? index)); // as many
    map.expression.results.forEach((result, out) => memory.store(out, index, found.get(result)));
  });
}
