/**
 * Ends connections that carry nothing any more and do not end, as behind a firewall that has
 * forgotten them, or a proxy that is stuck (decision 0069).
 *
 * KEEP-ALIVE-1: who has accepted a connection sends a beat on it every second. Messages go the
 *   other way, so no beat waits behind one, and a slow connection is not taken for a silent one.
 *
 * Silence is counted in ticks and not by the clock, or a pause of this end would look like it.
 */
import type { Connection, Timer, Timers } from '@ganglion/runtime/contract';
import { sendOrClose } from './links/send-or-close.js';

export const BEAT_MS = 1_000;
/** A connection that was accepted and brings nothing for so long may have been replaced. */
const UNUSED_MS = 900_000;
const BEAT = new Uint8Array();

/** Ticks since a connection was heard last; its owner sets them to 0. */
export interface Silence {
  ticks: number;
}

/** See the file's header. Its timer runs only while it has connections. */
export class KeepAlive {
  readonly #timers: Timers;
  readonly #silenceMs: number;
  readonly #accepted = new Map<Connection, Silence>();
  readonly #made = new Map<Connection, Silence & { readonly onSilent: () => void }>();
  #timer: Timer | undefined;

  /** @param silenceMs without a beat, after which a connection is given up; up to a second more */
  constructor(timers: Timers, silenceMs: number) {
    this.#timers = timers;
    this.#silenceMs = silenceMs;
  }

  /** Beats on a connection that was accepted. */
  answer(connection: Connection): Silence {
    return this.#add(this.#accepted, connection, { ticks: 0 });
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
    for (const [connection, silence] of this.#accepted) {
      silence.ticks += 1;
      if (silence.ticks * BEAT_MS > UNUSED_MS) connection.close();
      else sendOrClose(connection, BEAT);
    }
    for (const [connection, silence] of this.#made) {
      silence.ticks += 1;
      if (silence.ticks * BEAT_MS <= this.#silenceMs) continue;
      this.#made.delete(connection);
      silence.onSilent();
    }
    const isIdle = this.#accepted.size + this.#made.size === 0;
    this.#timer = isIdle ? undefined : this.#timers.after(BEAT_MS, () => this.#tick());
  }
}
