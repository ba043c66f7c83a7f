/**
 * A log in one file. What is appended stays in memory until a sync writes it, in one batch.
 *
 * Invariants: (1) record i is at `offsets[i]` of the file, or in `writing`, or in `pending`, in
 * this order; (2) a batch is written only when the one before it is on stable storage; (3) after a
 * write or sync has failed nothing more is written, since nobody knows what is on the disk; (4)
 * after the last record there are zeros and one witness (log-format.ts), or what was found there.
 * That goes before the first write and no earlier: who refuses the log leaves it whole.
 */
import assert from 'node:assert/strict';

import { requireBytes } from '../bytes.js';
import type { Log, LogRecord } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { LogBatch } from './log-batch.js';
import {
  readRecord, RECORD_HEADER_BYTES, scanLog, witnessOffset, writeWitness,
} from './log-format.js';
import type { ByteSource, LogContents } from './log-format.js';
import type { OpenFile } from './open-file.js';
import type { StorageLimits } from './options.js';
import { Serial } from './serial.js';

const WINDOW_BYTES = 1_024 * 1_024;
/** A file doubles its size, within these bounds: a sync that leaves it takes half as long. */
const GROWTH_BYTES = { min: 4 * 1_024, max: 256 * 1_024 } as const;
/** Zeros for a larger batch take longer than they save. */
const PADDED_BYTES_MAX = 32 * 1_024;

/** Reads a file through a window, so that small records do not each cost a read. */
class WindowSource implements ByteSource {
  readonly size: number;
  readonly #file: OpenFile;
  #window: Uint8Array = new Uint8Array();
  #start = 0;

  constructor(file: OpenFile, size: number) {
    this.#file = file;
    this.size = size;
  }

  async read(offset: number, length: number): Promise<Uint8Array> {
    if (offset < this.#start || offset + length > this.#start + this.#window.length) {
      const wanted = Math.min(Math.max(length, WINDOW_BYTES), this.size - offset);
      const window = new Uint8Array(wanted);
      const done = await this.#file.read(window, offset);
      this.#window = window.subarray(0, done);
      this.#start = offset;
    }
    return this.#window.subarray(offset - this.#start, offset - this.#start + length);
  }
}

/** What a log is made of. */
export interface NodeLogParts {
  /** For messages to people. */
  readonly name: string;
  readonly file: OpenFile;
  readonly limits: Required<StorageLimits>;
  /** Aborted when the file is known to be gone: the log fails from then on. */
  readonly lost: AbortSignal;
  /** Called once, when the log has closed its file. */
  readonly onClose: () => void;
}

function failed(name: string, cause: unknown): RuntimeError {
  const message = `${name}: ${cause instanceof Error ? cause.message : String(cause)}`;
  return new RuntimeError('RUNTIME_STORAGE_FAILED', message, { cause });
}

class NodeLog implements Log {
  readonly #parts: NodeLogParts;
  readonly #salt: number;
  readonly #offsets: number[];
  readonly #serial = new Serial();
  #endOffset: number;
  /** Up to where the file was written. */
  #size: number;
  #isAsFound = true;
  #writing = new LogBatch();
  #pending = new LogBatch();
  #queuedSync: Promise<void> | undefined;
  #truncations = 0;
  #truncating = false;
  #failure: RuntimeError | undefined;
  #closing: Promise<void> | undefined;

  constructor(parts: NodeLogParts, contents: LogContents, size: number) {
    this.#parts = parts;
    this.#salt = contents.salt;
    this.#offsets = contents.offsets;
    this.#endOffset = contents.endOffset;
    this.#size = size;
  }

  get length(): number {
    return this.#offsets.length + this.#writing.offsets.length + this.#pending.offsets.length;
  }

  append(bytes: Uint8Array): number {
    this.#requireOpen();
    requireBytes('record', bytes);
    assert(!this.#truncating, 'no append while a truncate is running');
    const { recordBytesMax, logBufferBytesMax } = this.#parts.limits;
    if (bytes.length > recordBytesMax) {
      const message = `the record has ${bytes.length} bytes, the limit is ${recordBytesMax}`;
      throw new RuntimeError('RUNTIME_STORAGE_LIMIT', message);
    }
    const wanted = this.#pending.sizeBytes + bytes.length + RECORD_HEADER_BYTES;
    if (wanted > logBufferBytesMax) {
      const message = `${wanted} bytes wait for a sync, the limit is ${logBufferBytesMax}`;
      throw new RuntimeError('RUNTIME_LOG_BUFFER_FULL', message);
    }
    const index = this.length;
    this.#pending.add(bytes, index, this.#salt);
    return index;
  }

  async sync(): Promise<void> {
    this.#requireOpen();
    await this.#sync();
  }

  async* read(from = 0): AsyncGenerator<LogRecord, void> {
    assert(Number.isInteger(from) && from >= 0, `from is ${from}, must be an index`);
    this.#requireOpen();
    let source: WindowSource | undefined;
    let truncations = this.#truncations;
    for (let index = from; index < this.length; index += 1) {
      this.#requireOpen();
      const offset = this.#offsets[index];
      if (offset === undefined) {
        const at = index - this.#offsets.length;
        const kept =
          this.#writing.payloadAt(at) ?? this.#pending.payloadAt(at - this.#writing.offsets.length);
        yield { index, bytes: kept as Uint8Array }; // by invariant 1
        continue;
      }
      const end = this.#offsets[index + 1] ?? this.#endOffset;
      if (source === undefined || source.size < end || truncations !== this.#truncations) {
        source = new WindowSource(this.#parts.file, this.#endOffset);
        truncations = this.#truncations;
      }
      const bytes = await this.#readStored(source, offset, index);
      // What a truncate has overtaken is looked for again.
      if (bytes === undefined) index -= 1;
      else yield { index, bytes };
    }
  }

  async truncate(length: number): Promise<void> {
    this.#requireOpen();
    assert(Number.isInteger(length) && length >= 0, `length is ${length}, must be 0 or more`);
    assert(!this.#truncating, 'one truncate at a time');
    if (length >= this.length) return;
    this.#truncating = true;
    try {
      await this.#serial.run(() => this.#guard(() => this.#truncateNow(length)));
    } finally {
      this.#truncating = false;
    }
  }

  close(): Promise<void> {
    this.#closing ??= this.#closeNow();
    return this.#closing;
  }

  /** Callers between the start of one sync and the start of the next share the next. */
  #sync(): Promise<void> {
    this.#queuedSync ??= this.#serial.run(() => {
      this.#queuedSync = undefined;
      return this.#guard(() => this.#writeBatch());
    });
    return this.#queuedSync;
  }

  async #writeBatch(): Promise<void> {
    const batch = this.#pending;
    if (batch.sizeBytes === 0) return;
    if (this.#isAsFound) await this.#cutEnd();
    const end = this.#endOffset + batch.sizeBytes;
    const growth = Math.min(Math.max(end, GROWTH_BYTES.min), GROWTH_BYTES.max);
    const isPadded = witnessOffset(end) >= this.#size && batch.sizeBytes <= PADDED_BYTES_MAX;
    this.#pending = this.#writing;
    this.#writing = batch;
    await this.#parts.file.write(this.#witnessed(batch, isPadded ? growth : 0), this.#endOffset);
    await this.#parts.file.sync();
    for (const offset of batch.offsets) this.#offsets.push(this.#endOffset + offset);
    this.#endOffset = end;
    batch.truncate(0);
  }

  /** What is to follow the stored records: a batch, their witness, and so many zeros. */
  #witnessed(batch: LogBatch, zeros: number): Uint8Array {
    const at = witnessOffset(this.#endOffset + batch.sizeBytes) - this.#endOffset;
    const bytes = batch.padded(at - batch.sizeBytes + RECORD_HEADER_BYTES + zeros);
    writeWitness(bytes.subarray(at), this.#salt, this.#offsets.length);
    this.#size = Math.max(this.#size, this.#endOffset + bytes.length);
    return bytes;
  }

  async #writeWitness(): Promise<void> {
    await this.#parts.file.write(this.#witnessed(new LogBatch(), 0), this.#endOffset);
    await this.#parts.file.sync();
  }

  async #truncateNow(length: number): Promise<void> {
    this.#pending.truncate(Math.max(length - this.#offsets.length, 0));
    const endOffset = this.#offsets[length];
    if (endOffset === undefined) return;
    this.#truncations += 1;
    this.#offsets.length = length;
    this.#endOffset = endOffset;
    await this.#cutEnd();
  }

  async #cutEnd(): Promise<void> {
    this.#isAsFound = false;
    if (this.#size === this.#endOffset) return;
    this.#size = this.#endOffset;
    await this.#parts.file.truncate(this.#endOffset);
    await this.#parts.file.sync();
    await this.#writeWitness();
  }

  /** Undefined if the log was truncated meanwhile. */
  async #readStored(
    source: ByteSource,
    offset: number,
    index: number,
  ): Promise<Uint8Array | undefined> {
    const truncations = this.#truncations;
    const record = await readRecord(source, offset, { salt: this.#salt, index }).catch((cause) => {
      this.#requireOpen();
      throw failed(this.#parts.name, cause);
    });
    if (truncations !== this.#truncations) return undefined;
    if (record !== undefined) return new Uint8Array(record.payload);
    const message = `${this.#parts.name}: record ${index} at byte ${offset} fails its check`;
    throw new RuntimeError('RUNTIME_LOG_CORRUPT', message);
  }

  /** Ends a log that was written with a witness of all records. The zeros' cut needs no sync. */
  async #finish(): Promise<void> {
    if (this.#isAsFound) return;
    await this.#writeWitness();
    await this.#parts.file.truncate(witnessOffset(this.#endOffset) + RECORD_HEADER_BYTES);
  }

  async #closeNow(): Promise<void> {
    try {
      if (this.#failure === undefined) {
        await this.#sync();
        await this.#serial.run(() => this.#guard(() => this.#finish()));
      }
    } finally {
      const { name, file, onClose } = this.#parts;
      await file.close().catch((cause) => Promise.reject(failed(name, cause))).finally(onClose);
    }
  }

  async #guard<T>(step: () => Promise<T>): Promise<T> {
    if (this.#failure !== undefined) throw this.#failure;
    try {
      this.#parts.lost.throwIfAborted();
      return await step();
    } catch (cause) {
      this.#failure = failed(this.#parts.name, cause);
      throw this.#failure;
    }
  }

  #requireOpen(): void {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closing === undefined) return;
    throw new RuntimeError('RUNTIME_LOG_CLOSED', `the log ${this.#parts.name} was closed`);
  }
}

/** Reads the file's records, up to a torn end. */
export async function openNodeLog(parts: NodeLogParts): Promise<Log> {
  const { name, file } = parts;
  const size = await file.size();
  const contents = await scanLog(name, new WindowSource(file, size));
  // A process that was killed may have left records, or a cut, that were never synced.
  await file.sync();
  return new NodeLog(parts, contents, size);
}
