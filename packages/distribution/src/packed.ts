import { zeros } from './copy-of.js';
import { LENGTH_BYTES, lengthAt, setLength } from './little-endian.js';

/**
 * Commands one after the other, each after its length in 4 bytes, little-endian: one object, where
 * thousands of small ones would cost more to make and to collect than all that is done with them.
 */
export interface Packed {
  readonly count: number;
  readonly bytes: Uint8Array;
}

/** Packs a copy of one command. */
export function pack(command: Uint8Array): Packed {
  const bytes = zeros(LENGTH_BYTES + command.length);
  setLength(bytes, 0, command.length);
  bytes.set(command, LENGTH_BYTES);
  return { count: 1, bytes };
}

/** Where the command that begins at `at` ends, and the next one begins. */
export function endOf(bytes: Uint8Array, at: number): number {
  return at + LENGTH_BYTES + lengthAt(bytes, at);
}

/** A view of the command that begins at `at`. */
export function commandAt(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.subarray(at + LENGTH_BYTES, endOf(bytes, at));
}

/** Bytes of the commands without their lengths. */
export function sizeOf({ count, bytes }: Packed): number {
  return bytes.length - count * LENGTH_BYTES;
}
