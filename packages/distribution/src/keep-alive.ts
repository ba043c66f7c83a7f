/**
 * Finds a connection that carries nothing any more and does not end, as behind a firewall that has
 * forgotten it, or a proxy that is stuck. TCP takes a quarter of an hour for the first, and never
 * finds the second (decision 0069).
 *
 * KEEP-ALIVE-1: a ping goes ahead of a message, one at a time, and the peer sends it back. What is
 *   not in use is not pinged.
 * KEEP-ALIVE-2: slow is not silent. An answer also has the time that the connection took to make,
 *   and that of the bytes before its ping on the slowest way.
 */

/** No message is empty. */
export const PING: Uint8Array = new Uint8Array();

/** From ping to ping, whichever comes first. With the patience, less than a removal takes. */
const INTERVAL = Object.freeze({ ms: 2_000, bytes: 262_144 });
const PATIENCE_MS = 1_000;
/** A megabit a second. */
const BYTES_PER_MS_MIN = 125;

/** See the file's header. One for each connection; times are monotonic. */
export class KeepAlive {
  readonly #patienceMs: number;
  #pingMs: number;
  /** Since the last ping. */
  #bytes = 0;
  /** Until when that may be answered; Infinity if it is. */
  #limitMs = Infinity;

  /** @param connectMs how long it took to make the connection */
  constructor(nowMs: number, connectMs: number) {
    this.#patienceMs = PATIENCE_MS + connectMs;
    this.#pingMs = nowMs;
  }

  isSilent(nowMs: number): boolean {
    return nowMs >= this.#limitMs;
  }

  /** Counts a message that is about to be sent. True if a ping is to go before it. */
  pingsBefore(bytes: number, nowMs: number): boolean {
    const isDue = nowMs - this.#pingMs >= INTERVAL.ms || this.#bytes >= INTERVAL.bytes;
    const pings = isDue && this.#limitMs === Infinity;
    if (pings) {
      this.#limitMs = nowMs + this.#patienceMs + this.#bytes / BYTES_PER_MS_MIN;
      this.#pingMs = nowMs;
      this.#bytes = 0;
    }
    this.#bytes += bytes;
    return pings;
  }

  answered(): void {
    this.#limitMs = Infinity;
  }
}
