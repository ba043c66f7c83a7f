import type { Timers } from '@ganglion/runtime/contract';

/** Some milliseconds, if each is deleted from a large table. */
export const SWEPT_MAX = 4_096;

/** Visits the entries of a table, SWEPT_MAX now and in each later turn (ACTORS-T1). */
export function sweep<T>(
  timers: Pick<Timers, 'after'>,
  entries: Iterator<T>,
  visit: (entry: T) => void,
): void {
  for (let count = 0; count < SWEPT_MAX; count++) {
    const entry = entries.next();
    if (entry.done === true) return;
    visit(entry.value);
  }
  timers.after(0, () => sweep(timers, entries, visit));
}
