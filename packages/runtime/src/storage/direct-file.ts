/**
 * The file of a log, written past the page cache: one call writes and syncs (decision 0019).
 *
 * Invariants: (1) what is written is whole blocks from memory that begins at a page; (2) a block
 * that is written again keeps its bytes before the new ones, so a crash that leaves each sector old
 * or new harms nothing that was synced; (3) `window` has the file's bytes from `start` to `end`.
 */
import { BLOCK_BYTES } from './open-file.js';
import type { OpenFile } from './open-file.js';

/** Of one call at most. */
const WINDOW_BYTES = 1_048_576;

/** Rounds up to whole blocks. */
function inBlocks(bytes: number): number {
  return Math.ceil(bytes / BLOCK_BYTES) * BLOCK_BYTES;
}

/** V8 maps pages for a buffer that can be resized; others come from malloc. */
export function pageAligned(bytes: number): Uint8Array {
  return new Uint8Array(new ArrayBuffer(bytes, { maxByteLength: bytes }), 0, bytes);
}

/**
 * See the file's header. A write leaves zeros in the rest of its last block. One write at a time.
 * @param direct the same file; what is written to it is on stable storage when that resolves
 */
export function directFile(file: OpenFile, direct: Pick<OpenFile, 'write' | 'close'>): OpenFile {
  const window = pageAligned(WINDOW_BYTES);
  let [start, end] = [0, 0];
  let isSynced = false;

  async function write(bytes: Uint8Array, offset: number): Promise<void> {
    const kept = offset % BLOCK_BYTES;
    const first = offset - kept;
    if (first < start || offset > end) await file.read(window.subarray(0, kept), first);
    else window.copyWithin(0, first - start, offset - start);
    const taken = Math.min(bytes.length, WINDOW_BYTES - kept);
    start = first;
    end = offset + taken;
    window.set(bytes.subarray(0, taken), kept);
    await direct.write(window.subarray(0, inBlocks(kept + taken)).fill(0, kept + taken), first);
    if (taken < bytes.length) await write(bytes.subarray(taken), end);
  }

  return {
    ...file,
    write,
    truncate: (size) => {
      isSynced = false;
      end = Math.min(end, size);
      return file.truncate(size);
    },
    sync: async () => {
      if (!isSynced) await file.sync();
      isSynced = true;
    },
    close: () => direct.close().finally(file.close),
  };
}
