/**
 * What a `RaftNode` must not forget, on the runtime's storage: one file with the latest snapshot,
 * which names the log that goes with it.
 *
 * RAFT-STORE-1: after a crash there is what a prefix of the saves left, with every save that had
 *   resolved; of the others a part from its beginning, as `Ready` allows.
 * RAFT-STORE-2: a snapshot and the log that follows it change together, by the replacement of one
 *   file. While that is written, saves go to the old log and to the new one.
 */
import assert from 'node:assert/strict';
import type { Log, Storage, Timers } from '@ganglion/runtime/contract';
import type { Form } from '../binary.js';
import { count, decode, encodeView, listOf, optional, record } from '../binary.js';
import { DistributionError } from '../errors.js';
import { sealInSlices, unseal } from '../sealed.js';
import type { Entry, HardState, Ready, Snapshot, StoredState } from './contract.js';
import { entryForm, hardStateForm, snapshotForm } from './forms.js';
import { inParts } from './in-parts.js';
import { LogFloor } from './log-floor.js';
import type { LogPlace } from './log-floor.js';
import { sizeOf } from './raft-log.js';

/**
 * One record of the log: what a save adds, or a part of it. An entry takes the place of that of its
 * index and of all after it.
 */
type StoredRecord = Pick<Ready, 'hardState' | 'entries'>;

const recordForm: Form<StoredRecord> = record({
  hardState: optional(hardStateForm), entries: listOf(entryForm),
});

/** What the snapshot's file has under its seal. */
interface SnapshotFile {
  readonly log: number;
  readonly snapshot: Snapshot;
}

const fileForm: Form<SnapshotFile> = record({ log: count, snapshot: snapshotForm });

export interface RaftStoreOptions {
  readonly storage: Storage;
  readonly timers: Timers;
  /** Begins the names of its files. */
  readonly name: string;
  /** Who founds the group; nobody where a node joins one. Again at each start. */
  readonly founders: readonly string[];
  /** As in `RaftOptions`. */
  readonly beforeSnapshot?: () => Promise<void>;
}

/** Of entries in one record. */
const RECORD_BYTES_MAX = 1_048_576;
/**
 * Of entries from sync to sync, since a log has room for only so many that wait. And of those that
 * a snapshot's log gets while it is written: later ones wait for it, and so come between no parts.
 */
const AHEAD_BYTES_MAX = 16 * 1_048_576;

/** See the file's header. One user at a time. */
export class RaftStore {
  readonly #storage: Storage;
  readonly #name: string;
  readonly #beforeSnapshot: RaftStoreOptions['beforeSnapshot'];
  readonly #timers: Timers;
  readonly #floor: LogFloor;
  #log: Log;
  /** The log of the snapshot that is being written. */
  #nextLog: Log | undefined;
  #compaction: Promise<void> | undefined;
  /** See `waitFor`. */
  #awaited: Promise<unknown> | undefined;
  /** Of the entries that follow the snapshot of the compaction. */
  #aheadBytes = 0;
  #generation: number;
  #hardState: HardState;
  #snapshot: Snapshot;
  readonly #entries: Entry[];

  private constructor(
    { storage, timers, name, beforeSnapshot }: RaftStoreOptions,
    log: Log,
    generation: number,
    { hardState, snapshot, entries }: StoredState,
  ) {
    this.#storage = storage;
    this.#name = name;
    this.#beforeSnapshot = beforeSnapshot;
    this.#timers = timers;
    this.#floor = new LogFloor({ storage, name, timers, sync: () => this.#sync() });
    this.#log = log;
    this.#generation = generation;
    this.#hardState = hardState;
    this.#snapshot = snapshot;
    this.#entries = [...entries];
  }

  /** @throws DistributionError DISTRIBUTION_LOG_CORRUPT, RuntimeError of the storage */
  static async open(options: RaftStoreOptions): Promise<RaftStore> {
    const { storage, name, founders } = options;
    const file = await storage.read(`${name}/snapshot`);
    const configuration = { voters: [...new Set(founders)], outgoing: [], learners: [] };
    const founding = { index: 0, term: 0, configuration, data: new Uint8Array() };
    const { log: generation, snapshot } = file === undefined
      ? { log: 0, snapshot: founding }
      : readFile(name, file);
    const own = logName(name, generation);
    const logs = await logsIn(storage, name);
    if (!logs.includes(own) && (file !== undefined || logs.length > 0)) {
      const lost = file === undefined ? `${name}/snapshot` : own;
      const message = `${lost} is missing: without it this member would forget what it promised`;
      throw new DistributionError('DISTRIBUTION_LOG_CORRUPT', message);
    }
    const log = await storage.openLog(own);
    const state: StoredState = { hardState: { term: 0, vote: undefined }, snapshot, entries: [] };
    const store = new RaftStore(options, log, generation, state);
    try {
      await store.#floor.require(store.#end);
      let records = 0;
      for await (const { bytes } of log.read()) {
        store.#note(decode(recordForm, bytes));
        records += 1;
      }
      if (records !== log.length) {
        throw new DistributionError('DISTRIBUTION_LOG_CORRUPT',
          `${own} has ${log.length} records, and the storage has read ${records}`);
      }
      await store.#removeOthers();
      if (log.length > 0) store.#floor.raiseLater();
    } catch (error) {
      await Promise.allSettled([log.close()]);
      throw error;
    }
    return store;
  }

  /** What a `RaftNode` begins with. */
  get stored(): StoredState {
    return {
      hardState: this.#hardState, snapshot: this.#snapshot, entries: [...this.#entries],
    };
  }

  /** The next save begins after this write, and fails if it does. */
  waitFor(write: Promise<void>): void {
    this.#awaited = Promise.all([this.#awaited, write]);
    this.#awaited.catch(() => undefined);
  }

  /** Resolves when everything of a `Ready` that is to be stored is on stable storage. */
  async save({ hardState, snapshot, entries }: Ready): Promise<void> {
    const awaited = this.#awaited;
    if (awaited !== undefined) await awaited;
    if (this.#awaited === awaited) this.#awaited = undefined;
    if (snapshot !== undefined) {
      await this.#compaction;
      this.#hardState = hardState ?? this.#hardState;
      this.#entries.length = 0;
      this.#snapshot = snapshot;
      this.#note({ hardState: undefined, entries });
      await this.#beginLog();
      return;
    }
    if (hardState === undefined && entries.length === 0) return;
    if (this.#compaction !== undefined) {
      for (const entry of entries) this.#aheadBytes += sizeOf(entry);
      if (this.#aheadBytes > AHEAD_BYTES_MAX) await this.#compaction;
    }
    this.#note({ hardState, entries });
    const write = (log: Log): Promise<void> => this.#write(log, { hardState, entries });
    if (this.#nextLog === undefined) await write(this.#log);
    // Were the second to throw, nobody would hear the first reject.
    else await Promise.all([write(this.#log), Promise.try(write, this.#nextLog)]);
    if (entries.some(({ kind }) => kind === 'configuration')) await this.#floor.raise();
    else this.#floor.raiseLater();
  }

  /**
   * Takes the place of everything that the snapshot, made by `RaftNode.compact`, stands for. It
   * begins between two saves and after the compaction before; later saves need not wait for it.
   */
  async compact(snapshot: Snapshot): Promise<void> {
    assert(snapshot.index > this.#snapshot.index, 'a later snapshot than the stored one');
    this.#snapshot = snapshot;
    const kept = this.#entries.findIndex(({ index }) => index > snapshot.index);
    this.#entries.splice(0, kept < 0 ? this.#entries.length : kept);
    this.#aheadBytes = this.#entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
    this.#compaction = this.#beginLog();
    await this.#compaction;
    this.#compaction = undefined;
  }

  async close(): Promise<void> {
    // A disk that has failed or is full keeps the floor that it has.
    await Promise.allSettled([this.#floor.raise(), this.#awaited]);
    await Promise.all([this.#log.close(), this.#nextLog?.close()]);
  }

  get #end(): LogPlace {
    return { generation: this.#generation, records: this.#log.length };
  }

  async #sync(): Promise<LogPlace> {
    const end = this.#end;
    await this.#log.sync();
    return end;
  }

  #note({ hardState, entries }: StoredRecord): void {
    this.#hardState = hardState ?? this.#hardState;
    for (const entry of entries) {
      const at = entry.index - this.#snapshot.index - 1;
      if (at < 0 || at > this.#entries.length) assert.fail(`entry ${entry.index} leaves a gap`);
      if (at < this.#entries.length) this.#entries.length = at;
      this.#entries.push(entry);
    }
  }

  /** Not `async`: V8 takes 90 ms to compile this with an `await` in its loop. */
  #write(log: Log, { hardState, entries }: StoredRecord): Promise<void> {
    if (hardState !== undefined) log.append(encodeView(recordForm, { hardState, entries: [] }));
    const now = inParts(entries, sizeOf, AHEAD_BYTES_MAX)[0] ?? entries;
    for (const part of inParts(now, sizeOf, RECORD_BYTES_MAX)) {
      log.append(encodeView(recordForm, { hardState: undefined, entries: part }));
    }
    if (now.length === entries.length) return log.sync();
    const rest = { hardState: undefined, entries: entries.slice(now.length) };
    return log.sync().then(() => this.#write(log, rest));
  }

  /** RAFT-STORE-2: until the snapshot's file is replaced, the old log counts. */
  async #beginLog(): Promise<void> {
    const generation = this.#generation + 1;
    const log = await this.#storage.openLog(logName(this.#name, generation));
    this.#nextLog = log;
    await this.#write(log, { hardState: this.#hardState, entries: this.#entries });
    await this.#beforeSnapshot?.();
    const head = headOf({ log: generation, snapshot: this.#snapshot });
    const file = await sealInSlices(head, this.#snapshot.data, () => this.#timers.sleep(0));
    await this.#storage.replace(`${this.#name}/snapshot`, file);
    const old = this.#log;
    this.#log = log;
    this.#nextLog = undefined;
    this.#generation = generation;
    await old.close();
    await this.#floor.raise();
    await this.#removeOthers();
  }

  async #removeOthers(): Promise<void> {
    const own = logName(this.#name, this.#generation);
    const logs = await logsIn(this.#storage, this.#name);
    for (const log of logs) if (log !== own) await this.#storage.remove(log);
  }
}

function logName(name: string, generation: number): string {
  return `${name}/log-${generation}`;
}

/** Not a copy that somebody has put beside them. */
async function logsIn(storage: Storage, name: string): Promise<readonly string[]> {
  return (await storage.list(`${name}/log-`)).filter((log) => /\/log-\d+$/.test(log));
}

/** All of `fileForm` but the snapshot's data, which come last, after their length. */
function headOf({ log, snapshot }: SnapshotFile): Uint8Array {
  const empty = { ...snapshot, data: new Uint8Array() };
  const head = Buffer.from(encodeView(fileForm, { log, snapshot: empty }));
  head.writeUInt32LE(snapshot.data.length, head.length - Uint32Array.BYTES_PER_ELEMENT);
  return head;
}

function readFile(name: string, file: Uint8Array): SnapshotFile {
  try {
    const contents = unseal(file);
    assert(contents !== undefined, 'its hash is another');
    return decode(fileForm, contents);
  } catch (cause) {
    const message = `${name}/snapshot is not what a Raft node writes`;
    throw new DistributionError('DISTRIBUTION_LOG_CORRUPT', message, { cause });
  }
}
