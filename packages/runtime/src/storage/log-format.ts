/**
 * The bytes of a log: a header, then records of a record header and a payload. All numbers are
 * little-endian.
 *
 *     log header     'GLOG0003', u32 salt, u32 CRC-32C of these
 *     record header  u32 payload length, u32 index, u32 index of the first record of its batch,
 *                    u32 CRC-32C of these and the payload, going on from the salt
 *
 * A batch is what one sync wrote; the next is written only after that sync has finished. So when a
 * record fails its check and a later one is intact: if the batch of the later one begins after the
 * failed record, that had been synced, and the log is corrupt; otherwise a crash tore the batch,
 * and its beginning is what is left of it. The log header cannot be torn: a new log is a file that
 * is replaced whole. The salt is random, so that no bytes within a torn payload, whoever chose
 * them, pass for a later record. Both indices are stored XOR the salt, or a payload of small
 * integers would look like a header at every word, and each would cost a checksum.
 *
 * A disk loses whole blocks, and the last one may hold many batches. So the block after it begins
 * with a witness: an empty record whose two indices say how many records had been synced when it
 * was written. It counts as a later batch, and zeros part it from the records (decision 0053).
 */
import { RuntimeError } from '../errors.js';
import { crc32c } from './crc32c.js';
import { BLOCK_BYTES } from './open-file.js';

const LOG_MAGIC = new TextEncoder().encode('GLOG0003');
export const LOG_HEADER_BYTES = 16;
export const RECORD_HEADER_BYTES = 16;
/** Payloads above this are never written, so a length above it is no length. */
export const RECORD_BYTES_CEILING: number = 2 ** 30;

const CHECKED_HEADER_BYTES = 12;
const SEARCH_BYTES = 65_536;
const NO_PAYLOAD = new Uint8Array();

/** Random access to bytes that do not change. */
export interface ByteSource {
  readonly size: number;
  /** A view that is good until the next call. The range lies within `size`. */
  read(offset: number, length: number): Promise<Uint8Array>;
}

/** Where a record stands. */
export interface RecordPlace {
  /** Of its log. */
  readonly salt: number;
  readonly index: number;
  /** Index of the first record of its batch. */
  readonly batchStart: number;
}

/** An intact record; `payload` is good until the source's next call. */
export interface IntactRecord {
  readonly payload: Uint8Array;
  readonly batchStart: number;
}

/** What a log's bytes hold. */
export interface LogContents {
  readonly salt: number;
  /** Where each intact record begins. */
  readonly offsets: number[];
  /** Where the last of them ends; what follows is torn. */
  readonly endOffset: number;
}

/** What a log without records is. @param salt 32 bits */
export function logHeader(salt: number): Uint8Array {
  const header = new Uint8Array(LOG_HEADER_BYTES);
  const view = new DataView(header.buffer);
  header.set(LOG_MAGIC);
  view.setUint32(LOG_MAGIC.length, salt, true);
  view.setUint32(CHECKED_HEADER_BYTES, crc32c(header.subarray(0, CHECKED_HEADER_BYTES)), true);
  return header;
}

/** @throws RuntimeError RUNTIME_LOG_CORRUPT */
async function readSalt(name: string, source: ByteSource): Promise<number> {
  if (source.size >= LOG_HEADER_BYTES) {
    const header = await source.read(0, LOG_HEADER_BYTES);
    const salt = new DataView(header.buffer, header.byteOffset).getUint32(LOG_MAGIC.length, true);
    if (logHeader(salt).every((byte, at) => header[at] === byte)) return salt;
  }
  const message = `${name} does not begin as a log of this version does`;
  throw new RuntimeError('RUNTIME_LOG_CORRUPT', message);
}

function indexAt(view: DataView, offset: number, salt: number): number {
  return (view.getUint32(offset, true) ^ salt) >>> 0;
}

/** Writes a record at the start of `target`; returns the bytes that it takes. */
export function writeRecord(target: Uint8Array, payload: Uint8Array, place: RecordPlace): number {
  const view = new DataView(target.buffer, target.byteOffset, RECORD_HEADER_BYTES);
  view.setUint32(0, payload.length, true);
  view.setUint32(4, place.index ^ place.salt, true);
  view.setUint32(8, place.batchStart ^ place.salt, true);
  const checked = crc32c(target.subarray(0, CHECKED_HEADER_BYTES), place.salt);
  view.setUint32(CHECKED_HEADER_BYTES, crc32c(payload, checked), true);
  target.set(payload, RECORD_HEADER_BYTES);
  return RECORD_HEADER_BYTES + payload.length;
}

/** Where the witness begins, of a log whose records end at `endOffset`. */
export function witnessOffset(endOffset: number): number {
  return endOffset - endOffset % BLOCK_BYTES + BLOCK_BYTES;
}

/** Writes one at the start of `target`. @param synced records that are on stable storage */
export function writeWitness(target: Uint8Array, salt: number, synced: number): void {
  writeRecord(target, NO_PAYLOAD, { salt, index: synced, batchStart: synced });
}

/** The record with `index` at `offset`, if it is whole and passes its check. */
export async function readRecord(
  source: ByteSource,
  offset: number,
  { salt, index }: Omit<RecordPlace, 'batchStart'>,
): Promise<IntactRecord | undefined> {
  const start = offset + RECORD_HEADER_BYTES;
  if (start > source.size) return undefined;
  const header = await source.read(offset, RECORD_HEADER_BYTES);
  const view = new DataView(header.buffer, header.byteOffset, RECORD_HEADER_BYTES);
  const length = view.getUint32(0, true);
  const batchStart = indexAt(view, 8, salt);
  const stored = view.getUint32(CHECKED_HEADER_BYTES, true);
  if (indexAt(view, 4, salt) !== index || batchStart > index) return undefined;
  if (length > RECORD_BYTES_CEILING || length > source.size - start) return undefined;
  const checked = crc32c(header.subarray(0, CHECKED_HEADER_BYTES), salt);
  const payload = await source.read(start, length);
  return crc32c(payload, checked) === stored ? { payload, batchStart } : undefined;
}

/** Whether a batch that begins after record `failed` has an intact record from `from` on. */
async function hasLaterBatch(
  source: ByteSource,
  from: number,
  { salt, index: failed }: Omit<RecordPlace, 'batchStart'>,
): Promise<boolean> {
  for (let at = from; at + RECORD_HEADER_BYTES <= source.size; at += SEARCH_BYTES) {
    const length = Math.min(SEARCH_BYTES + RECORD_HEADER_BYTES, source.size - at);
    // A copy: checking a candidate reads from the source again.
    const bytes = Uint8Array.from(await source.read(at, length));
    const view = new DataView(bytes.buffer);
    const candidates = Math.min(SEARCH_BYTES, length - RECORD_HEADER_BYTES + 1);
    for (let offset = 0; offset < candidates; offset += 1) {
      const index = indexAt(view, offset + 4, salt);
      const batchStart = indexAt(view, offset + 8, salt);
      // Most bytes are told from a header by these two comparisons.
      const indexMax = failed + 1 + (at + offset - from) / RECORD_HEADER_BYTES;
      if (batchStart <= failed || batchStart > index || index > indexMax) continue;
      if (await readRecord(source, at + offset, { salt, index }) !== undefined) return true;
    }
  }
  return false;
}

/**
 * Finds the intact records of a log's bytes.
 * @throws RuntimeError RUNTIME_LOG_CORRUPT if a record that had been synced fails its check.
 */
export async function scanLog(name: string, source: ByteSource): Promise<LogContents> {
  const salt = await readSalt(name, source);
  const offsets: number[] = [];
  let endOffset = LOG_HEADER_BYTES;
  while (endOffset < source.size) {
    const place = { salt, index: offsets.length };
    const record = await readRecord(source, endOffset, place);
    if (record === undefined) {
      if (!await hasLaterBatch(source, endOffset, place)) break;
      const message = `${name}: record ${offsets.length} at byte ${endOffset} fails its check, and `
        + 'what follows shows that it had been synced';
      throw new RuntimeError('RUNTIME_LOG_CORRUPT', message);
    }
    offsets.push(endOffset);
    endOffset += RECORD_HEADER_BYTES + record.payload.length;
  }
  return { salt, offsets, endOffset };
}
