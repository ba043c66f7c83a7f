import type { ElementType } from '../contract/kernel.js';
import type { StepBuilder } from '../contract/tuning.js';
import type { KernelBuilder, Value } from '../kernel/builder.js';
import type { BufferOptions, KernelParts } from '../kernel/define.js';
import { defineKernel } from '../kernel/define.js';
import type { StepValue } from './step.js';
import { elementIndex, groupIndex, groupsFor, ITEMS } from './step.js';

/**
 * Kernels whose elements do not need each other: a work-item has one, or where a device computes
 * with vectors a block of them, whose loop compilers turn into vectors.
 */

const BLOCK = 1_024;

export interface ElementKernel<B, U> {
  readonly name: string;
  readonly buffers: B;
  /** `count` is that of the elements. */
  readonly uniforms: U & { readonly count: 'u32' };
  readonly values: Readonly<Record<keyof B & string, StepValue>>;
  readonly numbers: Readonly<Record<keyof U | 'count', number>>;
}

/** Runs `write` for each of `count` elements. */
export function runElementKernel<
  const B extends Readonly<Record<string, BufferOptions>>,
  const U extends Readonly<Record<string, ElementType>>,
>(
  to: StepBuilder,
  { name, buffers, uniforms, values, numbers }: ElementKernel<B, U>,
  write: (
    k: KernelBuilder,
    parts: KernelParts<B, U & { readonly count: 'u32' }, Record<never, never>>,
    index: Value<'u32'>,
  ) => void,
): void {
  const isBlock = to.schedule.vectorWidth > 1;
  const workgroup = [isBlock ? 1 : ITEMS] as const;
  const kernel = defineKernel({ name, workgroup, buffers, uniforms }, (k, parts) => {
    const { count } = parts.uniforms;
    if (!isBlock) {
      const index = elementIndex(k);
      return k.when(k.less(index, count), () => write(k, parts, index));
    }
    const from = k.multiply(groupIndex(k), BLOCK);
    const end = k.add(from, BLOCK);
    k.loop({ from, to: k.select(k.less(end, count), end, count) }, (index) =>
      write(k, parts, index));
  });
  to.run(kernel, groupsFor(numbers.count, isBlock ? BLOCK : ITEMS), values, numbers);
}
