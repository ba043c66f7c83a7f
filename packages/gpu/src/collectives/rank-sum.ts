import type { Span } from '../contract/collectives.js';
import type { Device, LoadedKernel } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import type { Value } from '../kernel/builder.js';
import { defineKernel } from '../kernel/define.js';
import { ELEMENT_BYTES } from '../kernel/launch-check.js';
import { elementIndex, groupsFor, ITEMS } from '../lowering/step.js';

/** The additions of a group (COLLECTIVES-2): a row of memory for each rank, and their sum. */

/** sum(count) = the tree over rows(worldSize,count). */
export function rankSumKernel(worldSize: number): Kernel {
  return defineKernel({
    name: 'rankSum',
    workgroup: [ITEMS],
    buffers: { rows: { type: 'f32' }, sum: { type: 'f32', access: 'write' } },
    uniforms: { count: 'u32' },
  }, (k, { buffers: { rows, sum }, uniforms: { count } }) => {
    const index = elementIndex(k);
    const tree = (first: number, ranks: number): Value<'f32'> => {
      if (ranks === 1) return k.load(rows, k.add(k.multiply(count, first), index));
      const left = 2 ** Math.floor(Math.log2(ranks - 1));
      return k.add(tree(first, left), tree(first + left, ranks - left));
    };
    k.when(k.less(index, count), () => k.store(sum, index, tree(0, worldSize)));
  });
}

/** Keeps the memory of its longest sum until it is closed. */
export class RankSum {
  readonly #device: Device;
  readonly #worldSize: number;
  #kernel: LoadedKernel | undefined;
  #rows: Span = { buffer: 0, first: 0, length: 0 };

  constructor(device: Device, worldSize: number) {
    this.#device = device;
    this.#worldSize = worldSize;
  }

  /** Where a rank's terms of the next sum, of `length` elements, belong. */
  rowOf(rank: number, length: number): Span {
    const needed = length * this.#worldSize;
    if (needed > this.#rows.length) {
      const buffer = this.#device.allocate(needed * ELEMENT_BYTES);
      this.#freeRows();
      this.#rows = { buffer, first: 0, length: needed };
    }
    return { buffer: this.#rows.buffer, first: rank * length, length };
  }

  /** Launches the sum of the rows. */
  addInto(sum: Span): void {
    if (sum.length === 0) return;
    this.#kernel ??= this.#device.load(rankSumKernel(this.#worldSize));
    this.#device.launch([{
      kernel: this.#kernel,
      groups: groupsFor(sum.length, ITEMS),
      buffers: [this.#rows, sum],
      uniforms: [sum.length],
    }]);
  }

  close(): void {
    this.#freeRows();
    if (this.#kernel !== undefined) this.#device.unload(this.#kernel);
  }

  #freeRows(): void {
    if (this.#rows.length > 0) this.#device.free(this.#rows.buffer);
  }
}
