/**
 * The arena of a run. V8 does not count shared memory when it decides to collect, and a run makes
 * little garbage on the main thread: the arenas of runs that have ended would pile up. So each has
 * an ordinary buffer beside it, which counts, and whose pages are never touched.
 */
import { createHostArena } from '@ganglion/memory';
import type { HostArena } from '@ganglion/memory';

/** Twice what makes V8 begin a collection. */
const BALLAST_BYTES_MAX = 2 ** 27;

const ballasts = new WeakMap<object, Uint8Array>();

/** @throws MemoryError as `createHostArena` */
export function createRunArena(sizeBytes: number): HostArena {
  const arena = createHostArena({ id: 0, sizeBytes });
  ballasts.set(arena.memory, Buffer.allocUnsafeSlow(Math.min(sizeBytes, BALLAST_BYTES_MAX)));
  return arena;
}
