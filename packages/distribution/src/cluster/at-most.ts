import type { Timers } from '@ganglion/runtime/contract';

/** Resolves when `awaited` is settled, or after `ms`. Leaves no timer. */
export function atMost(timers: Timers, ms: number, awaited: Promise<unknown>): Promise<void> {
  return new Promise((resolve) => {
    const limit = timers.after(ms, resolve);
    const end = (): void => {
      limit.cancel();
      resolve();
    };
    awaited.then(end, end);
  });
}
