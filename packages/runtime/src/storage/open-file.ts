/** A multiple of the sectors of disks. */
export const BLOCK_BYTES = 4_096;

/** An open file. */
export interface OpenFile {
  readonly size: () => Promise<number>;
  /** Fills `target` from `offset`; resolves with the bytes that there were. */
  readonly read: (target: Uint8Array, offset: number) => Promise<number>;
  /** Writes all bytes at `offset`. */
  readonly write: (bytes: Uint8Array, offset: number) => Promise<void>;
  readonly truncate: (size: number) => Promise<void>;
  /** Resolves when content and size are on stable storage. */
  readonly sync: () => Promise<void>;
  readonly close: () => Promise<void>;
}
