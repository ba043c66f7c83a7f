/** What the cases of the storage's conformance kit play in. */
import type { Log, Storage } from '../contract.js';
import type { ConformanceCase } from './conformance.js';

/** An implementation under test. */
export interface StorageSubject {
  /** An empty storage with these limits, in bytes. */
  create(limits: StorageSubjectLimits): Promise<Storage>;
  /**
   * The same contents as a later process sees them; all logs of `storage` are closed. The kit runs
   * in one process: here the holders of the locks that are still taken must come to count as ended.
   */
  reopen(storage: Storage): Promise<Storage>;
  /**
   * The contents after a failure of the power, as the next process sees them; nothing of `storage`
   * was closed, and none of its calls is under way. Without it nothing shows that a sync syncs.
   */
  crash?(storage: Storage): Promise<Storage>;
  /** The same contents as another process sees them that runs at the same time. */
  beside(storage: Storage): Promise<Storage>;
  /** False for what lasts no longer than its process: then there is no later one. */
  readonly outlivesProcess: boolean;
}

/** Limits that the kit asks for. */
export interface StorageSubjectLimits {
  readonly fileBytesMax: number;
  readonly recordBytesMax: number;
  readonly logBufferBytesMax: number;
}

export const LIMITS: StorageSubjectLimits = {
  fileBytesMax: 64, recordBytesMax: 32, logBufferBytesMax: 128,
};

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
export const text = (content: Uint8Array | undefined): string | undefined => (
  content === undefined ? undefined : new TextDecoder().decode(content)
);

type Run = (storage: Storage, subject: StorageSubject) => Promise<void>;

export function withStorage(name: string, run: Run): ConformanceCase<StorageSubject> {
  return { name, run: async (subject) => run(await subject.create(LIMITS), subject) };
}

/** No text, with line ends and a zero; a part of a `Buffer`, whose `slice` makes no copy. */
export const binary = (): Uint8Array => Buffer.from([1, 255, 10, 0, 13, 128, 2]).subarray(1, 6);

export async function contents(log: Log, from?: number): Promise<string[]> {
  const records: string[] = [];
  for await (const record of log.read(from)) {
    records.push(`${record.index}:${text(record.bytes)}`);
  }
  return records;
}

export function appendAll(log: Log, records: readonly string[]): number[] {
  return records.map((record) => log.append(bytes(record)));
}
