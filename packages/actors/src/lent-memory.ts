/**
 * Private memory in which handlers read large values, one message after the other (`lentValue`).
 *
 * LENT-1: memory is used again only after a transfer, which leaves every view of it without bytes.
 *   So a handler that keeps one sees nothing in it, and never the bytes of another message.
 * LENT-2: while memory is lent, this thread's actors send no value by reference: what is passed on
 *   is a copy, which lasts. So too while a function has the bytes of a buffer, or scratch.
 */
import { BLOCK_BYTES_MAX } from '@ganglion/memory';

/** Free pieces that are kept; more are only needed while handlers wait. */
const FREE_MAX = 4;

/** See the file's header. */
export class LentMemory {
  readonly #free: ArrayBuffer[] = [];
  /** By the slot of the message that is read there. */
  readonly #lent = new Map<number, ArrayBuffer>();
  #loans = 0;

  /** True while a handler has some. */
  get isLending(): boolean {
    return this.#loans > 0;
  }

  /** Runs code of a user that has bytes which will be another's (LENT-2). */
  during<T>(run: () => T): T {
    this.#loans += 1;
    try {
      return run();
    } finally {
      this.#loans -= 1;
    }
  }

  /** A copy of a slot's payload that lasts until `end`. */
  copy(slot: number, payload: Uint8Array): Uint8Array {
    this.end(slot);
    const memory = this.#free.pop() ?? new ArrayBuffer(BLOCK_BYTES_MAX);
    this.#lent.set(slot, memory);
    this.#loans += 1;
    Buffer.from(memory).fill(payload, 0, payload.length);
    return new Uint8Array(memory, 0, payload.length);
  }

  /** The message of the slot is given back. */
  end(slot: number): void {
    const memory = this.#lent.get(slot);
    if (memory === undefined) return;
    this.#lent.delete(slot);
    this.#loans -= 1;
    const free = structuredClone(memory, { transfer: [memory] });
    if (this.#free.length < FREE_MAX) this.#free.push(free);
  }
}
