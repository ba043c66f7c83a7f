/**
 * libuv reads a busy socket up to 32 times before it looks at timers and other sockets. Where the
 * handler of each read is slow, that would keep heartbeats waiting for seconds.
 */
import { performance } from 'node:perf_hooks';

/** A read that takes longer is the last of its socket in a pass of the event loop. */
const READ_MS_MAX = 4;

/** A socket, or what reads one. */
export interface Source {
  pause(): void;
  resume(): void;
}

/** After a read that began at `sinceMs`, by `performance.now()`. */
export function endTurnIfLong(source: Source, sinceMs: number): void {
  if (performance.now() - sinceMs <= READ_MS_MAX) return;
  source.pause();
  setImmediate(() => source.resume());
}
