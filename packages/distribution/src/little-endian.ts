/**
 * Numbers at places in bytes that the caller has checked. A DataView for each small frame would
 * cost more than all else that is done with it: its constructor is a call into V8's runtime.
 */
export const FLOAT_BYTES = 8;
export const LENGTH_BYTES = 4;

const SCRATCH = new Uint8Array(FLOAT_BYTES);
const SCRATCH_VIEW = new DataView(SCRATCH.buffer);

/** An unsigned number of 32 bits. */
export function lengthAt(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return (low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24)) >>> 0;
}

export function setLength(bytes: Uint8Array, at: number, length: number): void {
  for (let each = 0; each < LENGTH_BYTES; each += 1) bytes[at + each] = length >>> (8 * each);
}

export function floatAt(bytes: Uint8Array, at: number): number {
  for (let each = 0; each < FLOAT_BYTES; each += 1) SCRATCH[each] = bytes[at + each] as number;
  return SCRATCH_VIEW.getFloat64(0, true);
}

export function setFloat(bytes: Uint8Array, at: number, value: number): void {
  SCRATCH_VIEW.setFloat64(0, value, true);
  for (let each = 0; each < FLOAT_BYTES; each += 1) bytes[at + each] = SCRATCH[each] as number;
}
