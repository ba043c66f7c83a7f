/**
 * How many records a member's log has at least. A log that was cut, or whose last batch is damaged,
 * looks like one whose end a crash has torn; only another file can tell them apart.
 *
 * LOG-FLOOR-1: the floor is never above what is on stable storage. It is raised when the group's
 *   members change, before that is acknowledged, when a snapshot begins another log, and when the
 *   member stops. So a founder does not take itself for alone again.
 * LOG-FLOOR-2: it follows all other records after FLOOR_LAG_MS, and nothing waits for that. After a
 *   crash, only the loss of what came since is not seen (decision 0064).
 */
import type { Storage, Timer, Timers } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { sealCounts, unsealCounts } from '../sealed.js';

export const FLOOR_LAG_MS = 1_000;
/** What people are told to do about a log that has lost something. */
export const AFTER_LOSS = 'join with an empty storage and a new id; a backup has forgotten too';

/** A place in a member's logs, of which each snapshot begins another. */
export interface LogPlace {
  readonly generation: number;
  readonly records: number;
}

export interface LogFloorParts {
  readonly storage: Storage;
  /** Begins the names of the member's files. */
  readonly name: string;
  readonly timers: Timers;
  /** Resolves with where the log ends at the call, when that is on stable storage. */
  readonly sync: () => Promise<LogPlace>;
}

/** See the file's header. */
export class LogFloor {
  readonly #parts: LogFloorParts;
  #raised: Promise<void> = Promise.resolve();
  /** Until its raise begins: so no line of them forms before a slow disk. */
  #timer: Timer | undefined;

  constructor(parts: LogFloorParts) {
    this.#parts = parts;
  }

  /** @throws DistributionError DISTRIBUTION_LOG_CORRUPT if the log ends before its floor */
  async require(end: LogPlace): Promise<void> {
    const { storage, name } = this.#parts;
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
      `${name}/log-${generation} has ${found} of the ${records} records that were synced, so ` +
      `this member would forget what it promised: ${AFTER_LOSS}`);
  }

  /** To the end of the log, one raise after the other. @throws RuntimeError of the storage */
  raise(): Promise<void> {
    const { storage, name, sync } = this.#parts;
    const raised = this.#raised.then(async () => {
      this.#timer?.cancel();
      this.#timer = undefined;
      const { generation, records } = await sync();
      await storage.replace(`${name}/floor`, sealCounts(generation, records));
    });
    this.#raised = raised.catch(() => undefined);
    return raised;
  }

  /** See LOG-FLOOR-2. A disk that refuses keeps the floor that it has, until the next call. */
  raiseLater(): void {
    this.#timer ??= this.#parts.timers.after(FLOOR_LAG_MS, () => {
      void Promise.allSettled([this.raise()]);
    });
  }
}
