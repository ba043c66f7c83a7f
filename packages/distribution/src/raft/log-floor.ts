/**
 * How many records a member's log has at least. A log that was cut looks like one whose end a crash
 * has torn; only another file can tell the two apart.
 *
 * LOG-FLOOR-1: the floor is never above what is on stable storage. It is raised when the group's
 *   members change, before that is acknowledged, when a snapshot begins another log, and when the
 *   member stops. So a founder does not take itself for alone again. After a crash, a cut of what
 *   came since is not seen.
 */
import type { Storage } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { sealCounts, unsealCounts } from '../sealed.js';

/** A place in a member's logs, of which each snapshot begins another. */
export interface LogPlace {
  readonly generation: number;
  readonly records: number;
}

/** @param name begins the names of the member's files */
export function raiseFloor(storage: Storage, name: string, to: LogPlace): Promise<void> {
  return storage.replace(`${name}/floor`, sealCounts(to.generation, to.records));
}

/** @throws DistributionError DISTRIBUTION_LOG_CORRUPT if the log ends before its floor */
export async function requireFloor(storage: Storage, name: string, end: LogPlace): Promise<void> {
  const file = await storage.read(`${name}/floor`);
  if (file === undefined) return;
  const [generation, records] = unsealCounts(file);
  if (generation === undefined || records === undefined) {
    throw new DistributionError('DISTRIBUTION_LOG_CORRUPT',
      `${name}/floor is not what a Raft node writes`);
  }
  const found = end.generation === generation ? end.records : 0;
  if (end.generation > generation || found >= records) return;
  throw new DistributionError('DISTRIBUTION_LOG_CORRUPT',
    `${name}/log-${generation} has ${found} of the ${records} records that were synced, so this ` +
    'member would forget what it promised: restore it, or join with an empty storage');
}
