import { constants } from 'node:os';

import type { Clock } from '@ganglion/runtime/contract';

import { ExitStatus } from './status.js';

/** A terminal signals all its processes, and npm passes on what it gets: one key, two signals. */
const ECHO_MS = 100;

const first = Promise.withResolvers<void>();
/** Resolves when a listener of this process has heard its first signal. */
export const signalled: Promise<void> = first.promise;

/**
 * `exit` waits for threads that are in a blocking call, so the signal follows its listeners; a
 * shell shows the same status for both. The first process of a container is deaf to it, and exits.
 */
function endAtOnce(): void {
  process.once('exit', () => process.removeAllListeners('SIGINT').kill(process.pid, 'SIGINT'));
  process.exit(ExitStatus.interrupted);
}

/**
 * A listener for Ctrl-C and `kill`: the first calls `windUp`, the second ends the process. A
 * hang-up calls it too, but is not counted: a terminal and its shell may both tell of it.
 */
export function interruptListener(clock: Clock, windUp: () => void): (signal?: string) => void {
  let firstMs: number | undefined;
  return (signal) => {
    first.resolve();
    if (firstMs === undefined) windUp();
    if (signal === 'SIGHUP') return;
    if (firstMs === undefined) firstMs = clock.monotonicMs();
    else if (clock.monotonicMs() - firstMs >= ECHO_MS) endAtOnce();
  };
}

/**
 * The system drops the signals that the first process of a container does not listen to. This has
 * them end it, with the status that a shell shows for any other process.
 */
export function heedSignalsAsFirstProcess(): void {
  if (process.pid !== 1) return;
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(name, () => {
      if (process.listenerCount(name) === 1) process.exit(128 + constants.signals[name]);
    });
  }
}
