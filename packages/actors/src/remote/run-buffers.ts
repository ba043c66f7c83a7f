/**
 * Memory for messages that wait for room. That of long runs is used again: V8 collects the whole
 * heap after about 10 MB of new buffers (decision 0022).
 */
import { PACK_BYTES } from './pack.js';

/** A shorter run would keep too much that it does not use. */
const LONG_BYTES_MIN = PACK_BYTES / 4;
/** 1 MiB. */
const SPARE_MAX = 32;

/** See the file's header. */
export class RunBuffers {
  readonly #spare: ArrayBufferLike[] = [];

  /** Bytes of any contents, the caller's until `give`. */
  take(length: number): Uint8Array {
    if (length < LONG_BYTES_MIN || length > PACK_BYTES) return new Uint8Array(length);
    return new Uint8Array(this.#spare.pop() ?? new ArrayBuffer(PACK_BYTES), 0, length);
  }

  /** Nobody reads them any more. */
  give({ buffer }: Uint8Array): void {
    if (buffer.byteLength === PACK_BYTES && this.#spare.length < SPARE_MAX)
      this.#spare.push(buffer);
  }
}
