/** The blocks of remote/bulk, and how one is checked. The programs of the peers have the same. */

/** Just below 1 MiB, so that it could travel in an encoded value as well. */
export const BLOCK_BYTES: number = 2 ** 20 - 64;

const PERIOD = 251;
const STRIDE = 4_099;

export function blockOf(): Uint8Array {
  return Uint8Array.from({ length: BLOCK_BYTES }, (_, at) => at % PERIOD);
}

/** One byte of a block; which one depends on its number. */
export function sampleOf(block: Uint8Array, number: number): number {
  return block[(number * STRIDE) % BLOCK_BYTES] ?? Number.NaN;
}

/** The sum of the samples of so many blocks. */
export function sumOfSamples(blocks: number): number {
  let sum = 0;
  for (let number = 0; number < blocks; number++) sum += ((number * STRIDE) % BLOCK_BYTES) % PERIOD;
  return sum;
}
