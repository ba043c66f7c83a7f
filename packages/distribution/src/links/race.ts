/** Attempts at one connection. The first to succeed gets the handler, and later ones are closed. */
import type { Connection, ConnectionHandler } from '@ganglion/runtime/contract';

/** See the file's header. */
export class Race {
  readonly #handler: ConnectionHandler;
  readonly #expectsMore: () => boolean;
  readonly #first = Promise.withResolvers<Connection>();
  #running = 0;
  #isWon = false;

  /** @param expectsMore whether another attempt is still to be entered */
  constructor(handler: ConnectionHandler, expectsMore: () => boolean) {
    this.#handler = handler;
    this.#expectsMore = expectsMore;
  }

  /** Rejects as the last attempt does, when none is left or expected. */
  get first(): Promise<Connection> {
    return this.#first.promise;
  }

  enter(dial: (handler: ConnectionHandler) => Promise<Connection>): void {
    const handler = this.#handler;
    let hasWon = false;
    this.#running += 1;
    dial({
      onFrame: (frame) => void (hasWon && handler.onFrame(frame)),
      onClose: (cause) => void (hasWon && handler.onClose(cause)),
    }).then((connection) => {
      if (this.#isWon) return connection.close();
      this.#isWon = hasWon = true;
      this.#first.resolve(connection);
    }, (error: Error) => {
      this.#running -= 1;
      if (this.#running === 0 && !this.#expectsMore()) this.#first.reject(error);
    });
  }
}
