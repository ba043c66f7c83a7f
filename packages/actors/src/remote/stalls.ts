/** How the control thread waits for room in mailboxes, which nobody announces. */
import type { ExchangeParts } from './exchange-parts.js';

/** Dozes that follow each other, before looks take their time (looks.ts). */
const DOZES_MAX = 50;

/** See the file's header. */
export class Stalls {
  readonly #parts: Pick<ExchangeParts, 'poller' | 'doze'>;
  #dozes = 0;

  constructor(parts: Pick<ExchangeParts, 'poller' | 'doze'>) {
    this.#parts = parts;
  }

  /** True while the next look is to follow at once. */
  get isShort(): boolean {
    return this.#dozes < DOZES_MAX;
  }

  /** A look found no room. The worker whose mailbox is full may need this CPU. */
  wait(): void {
    if (this.#parts.poller?.wait() === true) return;
    this.#dozes += 1;
    this.#parts.doze();
  }

  /** A look found room, or needed none. */
  end(): void {
    this.#dozes = 0;
    this.#parts.poller?.found();
  }
}
