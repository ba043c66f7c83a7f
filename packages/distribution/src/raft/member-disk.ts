import type { Storage } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { sealCounts, unsealCounts } from '../sealed.js';
import { claim, RECORD_FILE, writeRecord } from './member-record.js';
import type { ResolvedRaftOptions } from './raft-options.js';
import { RaftStore } from './raft-store.js';

const NAME = 'raft';
const BOOT_FILE = `${NAME}/boot`;

/** What a member of a group has on its disk, which is its own until `close`. */
export interface MemberDisk {
  readonly store: RaftStore;
  /** Higher than that of any start before. */
  readonly boot: number;
  /** The last that was kept before this start. */
  readonly origin: number;
  /** It is on disk before the store's next save. */
  readonly keepOrigin: (origin: number) => void;
  readonly close: () => Promise<void>;
}

/** @throws DistributionError DISTRIBUTION_STORAGE_IN_USE, DISTRIBUTION_LOG_CORRUPT */
export async function openDisk(options: ResolvedRaftOptions): Promise<MemberDisk> {
  const { id, group, storage, founders, earlierBoots, beforeSnapshot, timers } = options;
  const lock = await storage.lock(`${NAME}/lock`);
  if (lock.kind === 'held') {
    throw new DistributionError('DISTRIBUTION_STORAGE_IN_USE',
      `another member of a group has the storage ${storage.place}: ${lock.holder}`);
  }
  let opened: RaftStore | undefined;
  try {
    // Record, log, boot, what the log holds: they come in this order, so each proves those before.
    const hasBoot = await storage.read(BOOT_FILE) !== undefined;
    if (hasBoot && await storage.read(RECORD_FILE) === undefined)
      throw missing(RECORD_FILE, "this log could be taken for another member's or group's");
    const { origin } = await claim(storage, id, group);
    if (hasBoot && (await storage.list(`${NAME}/log-`)).length === 0)
      throw missing(`${NAME}/log-*`, 'this member would forget what it promised');
    const store = (opened =
      await RaftStore.open({ storage, timers, name: NAME, founders, beforeSnapshot }));
    if (!hasBoot && store.stored.hardState.term > 0)
      throw missing(BOOT_FILE, 'the group would take this start for an earlier one');
    const boot = await nextBoot(storage, earlierBoots);
    let kept = origin;
    const keepOrigin = (next: number): void => {
      if (next !== kept) store.waitFor(writeRecord(storage, { id, group, origin: next }));
      kept = next;
    };
    const close = (): Promise<void> => store.close().finally(() => lock.release());
    return { store, boot, origin, keepOrigin, close };
  } catch (error) {
    await Promise.allSettled([opened?.close()]);
    await lock.release();
    const isCorrupt =
      error instanceof DistributionError && error.code === 'DISTRIBUTION_LOG_CORRUPT';
    if (!isCorrupt) throw error;
    const message = `in the storage ${storage.place}, ${error.message}`;
    throw new DistributionError(error.code, message, { cause: error });
  }
}

function missing(file: string, without: string): DistributionError {
  const message = `${file} is missing: without it ${without}`;
  return new DistributionError('DISTRIBUTION_LOG_CORRUPT', message);
}

/**
 * A later boot than any before, on disk before it is used (CLUSTER-C3).
 * @param earlier boots on other disks
 */
export async function nextBoot(storage: Storage, earlier: number): Promise<number> {
  const bytes = await storage.read(BOOT_FILE);
  const [last] = bytes === undefined ? [earlier] : unsealCounts(bytes);
  if (last === undefined) {
    throw new DistributionError('DISTRIBUTION_LOG_CORRUPT', `${BOOT_FILE} holds no number`);
  }
  const boot = last + 1;
  await storage.replace(BOOT_FILE, sealCounts(boot));
  return boot;
}
