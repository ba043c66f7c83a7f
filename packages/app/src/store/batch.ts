/** Fills batch buffers from the data in the store: a pure function of the step. */
import type { SampleOrder } from '../sample-order.js';
import { RandomStream } from '../sample-order.js';
import type { Store } from './store.js';

/**
 * Copies samples and labels of step `step`, counted from 0, into the buffer of that step, and what
 * tells the random numbers of each sample.
 */
export function fillBatch(store: Store, order: SampleOrder, step: number): void {
  const { data, batches } = store.blocks;
  const { samples, labels, draws } = batches[step % 2 === 0 ? 0 : 1];
  const chosen = order.samplesOf(step);
  // As words: samples may be f32 or i32.
  copyRows(store.i32(data.samples), store.i32(samples), chosen);
  copyRows(store.i32(data.labels), store.i32(labels), chosen);
  const drawn = store.i32(draws);
  for (let row = 0; row < chosen.length; row += 1) {
    drawn[2 * row] = RandomStream.steps + step;
    drawn[2 * row + 1] = chosen[row] ?? 0;
  }
}

/** By a Buffer's `fill`, which is a memcpy: typed arrays copy shared memory word by word. */
function copyRows(from: Int32Array, to: Int32Array, chosen: ArrayLike<number>): void {
  const source = new Uint8Array(from.buffer, from.byteOffset, from.byteLength);
  const target = Buffer.from(to.buffer, to.byteOffset, to.byteLength);
  const rowBytes = to.byteLength / chosen.length;
  for (let row = 0; row < chosen.length; row += 1) {
    const sample = chosen[row] ?? 0;
    if (to.length === chosen.length) to[row] = from[sample] ?? 0;
    else {
      const bytes = source.subarray(sample * rowBytes, (sample + 1) * rowBytes);
      target.fill(bytes, row * rowBytes, (row + 1) * rowBytes);
    }
  }
}
