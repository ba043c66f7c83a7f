/**
 * Writes that the calling thread makes itself: to hand one to Node's pool and back takes longer
 * than a fast disk does (decision 0047).
 *
 * Invariants: (1) the thread waits for the disk only if the write before was quick; (2) it does so
 * at the end of a pass of the event loop, so what the pass sends has left, and a loop of writes
 * starves nobody.
 */
import type { Clock } from '../contract.js';
import type { OpenFile } from './open-file.js';

/** A larger write says nothing about small ones, and is never waited for. */
const QUICK_BYTES_MAX = 131_072;

/** Two ways to write to one file. */
export interface Writes {
  /** Returns the bytes that it has written. */
  readonly blocking: (bytes: Uint8Array, offset: number) => number;
  readonly pooled: OpenFile['write'];
}

/** See the file's header. One write at a time. @param quickMs a quick one takes less */
export function quickWrites(
  { blocking, pooled }: Writes,
  quickMs: number,
  clock: Pick<Clock, 'monotonicMs'>,
): OpenFile['write'] {
  let isQuick = false;
  return async (bytes, offset) => {
    if (bytes.length > QUICK_BYTES_MAX) return pooled(bytes, offset);
    if (isQuick) await new Promise(endOfPass);
    const sinceMs = clock.monotonicMs();
    const done = isQuick ? blocking(bytes, offset) : 0;
    if (done < bytes.length) await pooled(bytes.subarray(done), offset + done);
    isQuick = clock.monotonicMs() - sinceMs < quickMs;
  };
}

function endOfPass(resume: (value?: undefined) => void): void {
  setImmediate(resume);
}
