/**
 * A disk in virtual time. Writes take a while; in a crash a log keeps what was synced and some of
 * the records after it from their beginning, and a file the old bytes or the new. A log whose sync
 * has failed keeps as much, and refuses all further calls, as one of `nodeStorage` does.
 */
import assert from 'node:assert/strict';
import type { LockAttempt, Log, Random, Storage, Timers } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { memoryStorage } from '../storage/memory-storage.js';
import type { StorageLimits } from '../storage/options.js';

export interface SimulatedDiskOptions extends StorageLimits {
  readonly timers: Timers;
  readonly random: Random;
  /**
   * The longest write.
   * @default 5
   */
  readonly writeMsMax?: number;
}

/** What a process that has ended waits for. */
const never = <T>(): Promise<T> => new Promise<T>(() => undefined);

/** See the file's header. */
export class SimulatedDisk {
  readonly #options: Required<Pick<SimulatedDiskOptions, 'timers' | 'random' | 'writeMsMax'>>;
  readonly #inner: Storage;
  /** Rises with each crash: what belongs to an earlier process does nothing more. */
  #process = 0;
  #extraMsMax = 0;
  #failingShare = 0;
  /** Open logs, and how many of their records are synced. */
  readonly #logs = new Map<Log, number>();
  /** By name: whose process has taken it; that of one that has ended is free. */
  readonly #locks = new Map<string, { process: number; readonly release: () => Promise<void> }>();

  constructor({ timers, random, writeMsMax = 5, ...limits }: SimulatedDiskOptions) {
    this.#options = { timers, random, writeMsMax };
    this.#inner = memoryStorage(limits);
  }

  /**
   * What the present process has of the disk.
   * @param timers of that process
   */
  storage(timers: Timers = this.#options.timers): Storage {
    const inner = this.#inner;
    const write = this.#writer(timers);
    const grow = <T>(name: string, change: () => Promise<T>): Promise<T> => write(async () => {
      this.#requireSpace(name);
      return change();
    });
    return {
      place: 'a simulated disk',
      read: (name) => write(() => inner.read(name)),
      list: (prefix) => write(() => inner.list(prefix)),
      lock: (name) => grow(name, () => this.#lock(name)),
      replace: (name, bytes) => grow(name, () => inner.replace(name, bytes)),
      append: (name, bytes) => grow(name, () => inner.append(name, bytes)),
      remove: (name) => write(() => inner.remove(name)),
      openLog: async (name) => this.#log(name, await grow(name, () => inner.openLog(name)), write),
    };
  }

  /** From now on each call takes up to so much longer; 0 ends that. */
  slow(extraMsMax: number): void {
    this.#extraMsMax = extraMsMax;
  }

  /** From now on this share of the calls that take space is RUNTIME_STORAGE_FAILED; 0 ends that. */
  fill(share: number): void {
    this.#failingShare = share;
  }

  /** The process ends here; the next one finds what has lasted. */
  async crash(): Promise<void> {
    this.#process += 1;
    await Promise.all([...this.#logs].map(([log, synced]) => this.#tear(log, synced)));
  }

  async #tear(log: Log, synced: number): Promise<void> {
    this.#logs.delete(log);
    const length = synced + this.#options.random.below(log.length - synced + 1);
    await Promise.all([log.truncate(length), log.close()]);
  }

  #requireSpace(name: string): void {
    if (this.#failingShare === 0 || this.#options.random.float() >= this.#failingShare) return;
    throw new RuntimeError('RUNTIME_STORAGE_FAILED', `${name}: no space is left`);
  }

  /** Changes of one process, one after the other. */
  #writer(timers: Timers): <T>(change: () => Promise<T>) => Promise<T> {
    const { random, writeMsMax } = this.#options;
    const process = this.#process;
    const isOver = (): boolean => process !== this.#process;
    let last: Promise<unknown> = Promise.resolve();
    return (change) => {
      const own = last.then(async () => {
        if (isOver()) return never<Awaited<ReturnType<typeof change>>>();
        await timers.sleep(random.below(writeMsMax + this.#extraMsMax + 1));
        return isOver() ? never<Awaited<ReturnType<typeof change>>>() : change();
      });
      last = own.catch(() => undefined);
      return own;
    };
  }

  async #lock(name: string): Promise<LockAttempt> {
    const process = this.#process;
    const attempt = await this.#inner.lock(name);
    const known = this.#locks.get(name);
    if (attempt.kind === 'held' && known?.process === process) return attempt;
    const taken = attempt.kind === 'taken' ? attempt : known;
    assert(taken !== undefined, 'every lock was taken here');
    const own = { process, release: () => taken.release() };
    this.#locks.set(name, own);
    return {
      kind: 'taken',
      release: async () => {
        if (this.#locks.get(name) !== own) return;
        this.#locks.delete(name);
        await own.release();
      },
    };
  }

  #log(name: string, log: Log, write: <T>(change: () => Promise<T>) => Promise<T>): Log {
    this.#logs.set(log, log.length);
    const isOpen = (): boolean => this.#logs.has(log);
    let failure: unknown;
    const sound = (): Log => {
      if (failure !== undefined) throw failure;
      return log;
    };
    const sync = async (): Promise<void> => {
      const { length } = log;
      await write(async () => {
        try {
          if (length > (this.#logs.get(log) ?? length)) this.#requireSpace(name);
        } catch (error) {
          failure = error;
        }
        await sound().sync();
      });
      if (isOpen()) this.#logs.set(log, Math.max(length, this.#logs.get(log) ?? 0));
    };
    return {
      get length() {
        return log.length;
      },
      append: (bytes) => sound().append(bytes),
      sync,
      read: (from) => sound().read(from),
      truncate: (length) => write(async () => {
        await sound().truncate(length);
        this.#logs.set(log, Math.min(length, this.#logs.get(log) ?? 0));
      }),
      close: async () => {
        try {
          if (isOpen() && failure === undefined) await sync();
        } finally {
          const synced = this.#logs.get(log);
          if (synced !== undefined) await this.#tear(log, synced);
        }
      },
    };
  }
}
