/**
 * Ends connections that carry nothing any more and do not end, as behind a firewall that has
 * forgotten them, or a proxy that is stuck (decision 0069).
 *
 * KEEP-ALIVE-1: who has accepted a connection sends a beat on it every second. Messages go the
 *   other way, so no beat waits behind one, and a slow connection is not taken for a silent one.
 * KEEP-ALIVE-2: who has made it sends one now and then. A connection that was replaced would else
 *   keep its place at the listener, and those of a large cluster would fill that.
 *
 * Silence is counted in ticks and not by the clock, or a pause of this end would look like it.
 */
import type { Connection, Timer, Timers } from '@ganglion/runtime/contract';
import { sendOrClose } from './links/send-or-close.js';

export const BEAT_MS = 1_000;
/** From one beat of the end that has made a connection to the next. */
const MAKER_TICKS = 10;
/** A connection that was accepted is closed when it has brought only beats for so long. */
const UNUSED_MS = 900_000;
const BEAT = new Uint8Array();

/** Ticks since a connection was heard last; its owner sets them to 0. */
export interface Silence {
  ticks: number;
}

/** Of a connection that was accepted. */
export interface Disuse extends Silence {
  /** Since it has brought more than beats. */
  unusedTicks: number;
}

export function isBeat(frame: Uint8Array): boolean {
  return frame.length === 0;
}

/** See the file's header. Its timer runs only while it has connections. */
export class KeepAlive {
  readonly #timers: Timers;
  readonly #silenceMs: number;
  readonly #accepted = new Map<Connection, Disuse>();
  readonly #made = new Map<Connection, Silence & { readonly onSilent: () => void }>();
  #timer: Timer | undefined;
  #ticks = 0;

  /** @param silenceMs without a beat, after which a connection is given up; up to a second more */
  constructor(timers: Timers, silenceMs: number) {
    this.#timers = timers;
    this.#silenceMs = silenceMs;
  }

  /** Beats on a connection that was accepted. */
  answer(connection: Connection): Disuse {
    return this.#add(this.#accepted, connection, { ticks: 0, unusedTicks: 0 });
  }

  /** Waits for the beats of a connection that was made; `onSilent` is called once at most. */
  watch(connection: Connection, onSilent: () => void): Silence {
    return this.#add(this.#made, connection, { ticks: 0, onSilent });
  }

  /** It is closed, or about to be. */
  forget(connection: Connection): void {
    this.#accepted.delete(connection);
    this.#made.delete(connection);
  }

  /** Closes all that it has. */
  close(): void {
    this.#timer?.cancel();
    for (const connection of [...this.#made.keys(), ...this.#accepted.keys()]) connection.close();
  }

  #add<T extends Silence>(to: Map<Connection, T>, connection: Connection, silence: T): T {
    to.set(connection, silence);
    this.#timer ??= this.#timers.after(BEAT_MS, () => this.#tick());
    return silence;
  }

  #tick(): void {
    this.#ticks += 1;
    for (const [connection, silence] of this.#accepted) {
      silence.ticks += 1;
      silence.unusedTicks += 1;
      const isSilent = (silence.ticks - 2 * MAKER_TICKS) * BEAT_MS > this.#silenceMs;
      if (isSilent || silence.unusedTicks * BEAT_MS > UNUSED_MS) connection.close();
      else sendOrClose(connection, BEAT);
    }
    for (const [connection, silence] of this.#made) {
      silence.ticks += 1;
      if (silence.ticks * BEAT_MS > this.#silenceMs) {
        this.#made.delete(connection);
        silence.onSilent();
      } else if (this.#ticks % MAKER_TICKS === 0 && connection.bufferedBytes === 0) {
        sendOrClose(connection, BEAT);
      }
    }
    const isIdle = this.#accepted.size + this.#made.size === 0;
    this.#timer = isIdle ? undefined : this.#timers.after(BEAT_MS, () => this.#tick());
  }
}
