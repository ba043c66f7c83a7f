/**
 * An answer that goes back over the connection on which its question came. Two nodes that take
 * turns then use one connection, and TCP sends no bare acknowledgements (decision 0073).
 *
 * RIDER-1: only a small batch rides, and only if all before it have arrived: it overtakes nothing.
 * RIDER-2: nothing depends on a rider. Unless it is known to have arrived, its batch is sent over
 *   the link's own connection too: before the next, at the next tick, and before the link ends.
 */
import type { Connection } from '@ganglion/runtime/contract';
import { encodeRider } from './link-frames.js';
import type { Outbox } from './outbox.js';
import { sendOrClose } from './send-or-close.js';

/** So much at most is sent twice in a round trip. */
export const RIDER_BYTES_MAX = 1_024;

/** The rider of one link. */
export class Rider {
  readonly #outbox: Outbox;
  readonly #wayBack: () => Connection | undefined;
  /** The last that was handed out, if it has left in no other way. */
  #batch: Uint8Array | undefined;

  /** @param wayBack as in `Arrivals` */
  constructor(outbox: Outbox, wayBack: () => Connection | undefined) {
    this.#outbox = outbox;
    this.#wayBack = wayBack;
  }

  /**
   * Takes the frames of the batch that was just handed out. A new connection begins with what has
   * not arrived, so nothing is in doubt before its first batch, and an old rider is dropped here.
   * @returns the frames for the link's own connection
   */
  offer(frames: readonly Uint8Array[]): readonly Uint8Array[] {
    const [head] = frames as [Uint8Array];
    const earlier = this.#batch;
    this.#batch = undefined;
    const { batchesInDoubt, session } = this.#outbox;
    if (batchesInDoubt > 1) return earlier === undefined ? frames : [earlier, ...frames];
    const way = frames.length === 1 && head.length <= RIDER_BYTES_MAX ? this.#wayBack() : undefined;
    if (way === undefined || session === undefined) return frames;
    if (!sendOrClose(way, encodeRider(session, head))) return frames;
    this.#batch = head;
    return [];
  }

  /** Gives the rider up. @returns its batch, unless that is known to have arrived */
  recall(): readonly Uint8Array[] {
    const batch = this.#batch;
    this.#batch = undefined;
    return batch === undefined || this.#outbox.batchesInDoubt === 0 ? [] : [batch];
  }
}
