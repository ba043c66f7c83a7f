/** The end of a connection that says hello, until its service has it. */
import type { Connection, ConnectionHandler, Timers } from '@ganglion/runtime/contract';

/** What became of a hello: the frame that answers it, or why there is none. */
export type Reply = Uint8Array | 'closed' | 'silence';

/**
 * Reads the first frame as the answer; what follows waits until whoever called `connect` has the
 * connection.
 */
export class Caller implements ConnectionHandler {
  readonly #handler: ConnectionHandler;
  readonly #timers: Timers;
  readonly #left: () => void;
  #replied: ((reply: Reply) => void) | undefined;
  #waiting: (() => void)[] | undefined = [];

  /** @param left called when the connection has closed */
  constructor(handler: ConnectionHandler, timers: Timers, left: () => void) {
    this.#handler = handler;
    this.#timers = timers;
    this.#left = left;
  }

  /** Says hello. @throws RuntimeError as `Connection.send` does */
  async greet(connection: Connection, hello: Uint8Array, limitMs: number): Promise<Reply> {
    connection.send(hello);
    return new Promise((resolve) => {
      const timer = this.#timers.after(limitMs, () => this.#replied?.('silence'));
      this.#replied = (reply) => {
        this.#replied = undefined;
        timer.cancel();
        resolve(reply);
      };
    });
  }

  onFrame(frame: Uint8Array): void {
    if (this.#replied !== undefined) this.#replied(frame);
    else if (this.#waiting === undefined) this.#handler.onFrame(frame);
    else this.#waiting.push(() => this.#handler.onFrame(frame));
  }

  onProgress(): void {
    if (this.#waiting === undefined) this.#handler.onProgress?.();
  }

  onClose(cause: Error | undefined): void {
    this.#left();
    if (this.#replied !== undefined) this.#replied('closed');
    else if (this.#waiting === undefined) this.#handler.onClose(cause);
    else this.#waiting.push(() => this.#handler.onClose(cause));
  }

  /** Passes on what waits in a later turn, when the caller has been told. */
  open(): void {
    this.#timers.after(0, () => {
      const waiting = this.#waiting ?? [];
      // What comes while a handler runs goes behind the rest.
      for (let at = 0; at < waiting.length; at += 1) waiting[at]?.();
      this.#waiting = undefined;
    });
  }
}
