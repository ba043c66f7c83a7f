/** CRC-32C (Castagnoli; RFC 3720 appendix B.4), eight bytes at a time. */

const POLYNOMIAL = 0x82f63b78;

/** What a byte leaves of itself, if `zeros` more bytes follow it. */
function tableOf(zeros: number): Int32Array {
  return Int32Array.from({ length: 256 }, (_, byte) => {
    let remainder = byte;
    for (let bit = 0; bit < 8 * (zeros + 1); bit += 1) {
      remainder = (remainder & 1) === 0 ? remainder >>> 1 : (remainder >>> 1) ^ POLYNOMIAL;
    }
    return remainder;
  });
}

const TABLES = Int32Array.from([0, 1, 2, 3, 4, 5, 6, 7].flatMap((zeros) => [...tableOf(zeros)]));

/** What the four bytes of a word leave, if `zeros` more bytes follow it. */
function remainderOf(word: number, zeros: number): number {
  // All indices are in range, by the masks.
  return (TABLES[256 * (zeros + 3) + (word & 0xff)] as number)
    ^ (TABLES[256 * (zeros + 2) + ((word >>> 8) & 0xff)] as number)
    ^ (TABLES[256 * (zeros + 1) + ((word >>> 16) & 0xff)] as number)
    ^ (TABLES[256 * zeros + (word >>> 24)] as number);
}

/** The checksum of `bytes`, or of what `previous` is the checksum of followed by `bytes`. */
export function crc32c(bytes: Uint8Array, previous = 0): number {
  const { length } = bytes;
  const view = new DataView(bytes.buffer, bytes.byteOffset, length);
  let crc = ~previous;
  let at = 0;
  for (; at + 8 <= length; at += 8) {
    crc = remainderOf(crc ^ view.getInt32(at, true), 4)
      ^ remainderOf(view.getInt32(at + 4, true), 0);
  }
  for (; at < length; at += 1) {
    crc = (TABLES[(crc ^ view.getUint8(at)) & 0xff] as number) ^ (crc >>> 8);
  }
  return ~crc >>> 0;
}
