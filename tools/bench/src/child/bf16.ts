/** Inputs of the cases for GPUs, as peers/cublaslt and peers/pytorch/attention.py make them. */
import { mix } from './elements.js';

/** A prime, so that no two rows are equal. Python alone would take minutes over 2^26 numbers. */
const PERIOD = 65_521;

/** Multiples of 2^-7 in [-1, 1), which bf16 holds. */
export function periodic(seed: number, count: number): Float32Array {
  const values = new Float32Array(count);
  for (let i = 0; i < count; i++) values[i] = (mix(seed, i % PERIOD) >>> 24) / 128 - 1;
  return values;
}

/** The upper halves of `values`. */
export function bf16Bytes(values: Float32Array): Uint8Array {
  const halves = new Uint16Array(values.length);
  new Uint32Array(values.buffer).forEach((word, i) => {
    halves[i] = word >>> 16;
  });
  return new Uint8Array(halves.buffer);
}
