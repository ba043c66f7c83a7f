/** A line of limited bandwidth, in virtual time. Its connections take turns, a packet each. */
import type { Timers } from '../contract.js';

/** What a segment of TCP carries on Ethernet. */
const PACKET_BYTES = 1_460;

/** A frame that waits for a line. */
export interface Unsent {
  leftBytes: number;
  /** A packet of it has left; the last one, if no bytes are left. */
  onPacket(): void;
}

/** See the file's header. */
export class SimulatedLine {
  /** A change counts from the next packet on. */
  bytesPerMs: number = Infinity;
  readonly #timers: Timers;
  /** The frames of each connection that has some, in the order of their turns. */
  readonly #turns: Unsent[][] = [];

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** @param unsent of one connection; who empties it takes them back */
  begin(unsent: Unsent[]): void {
    if (this.#turns.push(unsent) === 1) this.#sendPacket(unsent);
  }

  #sendPacket(unsent: Unsent[]): void {
    const bytes = Math.min(PACKET_BYTES, unsent[0]?.leftBytes ?? 0);
    this.#timers.after(bytes / this.bytesPerMs, () => {
      const [frame] = unsent;
      if (frame !== undefined) frame.leftBytes -= bytes;
      if (frame?.leftBytes === 0) unsent.shift();
      frame?.onPacket();
      this.#turns.shift();
      if (unsent.length > 0) this.#turns.push(unsent);
      if (this.#turns[0] !== undefined) this.#sendPacket(this.#turns[0]);
    });
  }
}
