/** Small arrays of bytes, cut from slabs: an array with a buffer of its own costs a `malloc`. */
import { markAsUntransferable } from 'node:worker_threads';

/** Larger arrays than this part of a slab have a buffer of their own. */
const PARTS_MIN = 16;

/** Gives bytes that nobody else writes to. Their buffer may hold others: it is never moved. */
export interface BytePool {
  readonly zeros: (length: number) => Uint8Array;
  readonly copyOf: (source: Uint8Array) => Uint8Array;
}

/** One array that is kept keeps its slab, so a pool is for arrays that live about equally long. */
export function bytePool(slabBytes: number): BytePool {
  const pooledBytesMax = slabBytes / PARTS_MIN;
  let slab: ArrayBuffer | undefined;
  let used = 0;
  const zeros = (length: number): Uint8Array => {
    if (length > pooledBytesMax) return new Uint8Array(length);
    if (slab === undefined || used + length > slabBytes) {
      slab = new ArrayBuffer(slabBytes);
      markAsUntransferable(slab);
      used = 0;
    }
    used += length;
    return new Uint8Array(slab, used - length, length);
  };
  const copyOf = (source: Uint8Array): Uint8Array => {
    if (source.length > pooledBytesMax) return new Uint8Array(source);
    const copy = zeros(source.length);
    copy.set(source);
    return copy;
  };
  return { zeros, copyOf };
}
