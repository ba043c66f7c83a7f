/**
 * How the control thread waits for room in mailboxes, which nobody announces.
 *
 * STALL-1: a worker that takes mail empties its mailbox in less time than a turn of libuv takes. So
 *   a look that found room is followed by up to LOOKS_MAX more, within the poller's patience.
 */
import type { Poller } from '@ganglion/runtime';

/** Dozes that follow each other, before looks take their time (looks.ts). */
const DOZES_MAX = 50;
/** Each takes a yield; one that finds room passes a mailbox's filling. */
export const LOOKS_MAX = 16;

/** Two ways to leave the CPU to others. */
export interface StallParts {
  readonly poller?: Pick<Poller, 'wait' | 'found'> | undefined;
  readonly doze: () => void;
}

/** Messages that wait for room. */
export interface StalledMail {
  readonly waits: boolean;
  /** False if there was no room for any. */
  retry(): boolean;
}

/** See the file's header. */
export class Stalls {
  readonly #parts: StallParts;
  #dozes = 0;

  constructor(parts: StallParts) {
    this.#parts = parts;
  }

  /** True while the next look is to follow at once. */
  get isShort(): boolean {
    return this.#dozes < DOZES_MAX;
  }

  /** Lets mail that waits go on. The worker whose mailbox is full may need this CPU. */
  retry(mail: StalledMail): void {
    const { poller, doze } = this.#parts;
    if (mail.waits && !mail.retry()) {
      if (poller?.wait() === true) return;
      this.#dozes += 1;
      doze();
      return;
    }
    this.#dozes = 0;
    poller?.found();
    for (let look = 0; look < LOOKS_MAX && mail.waits && poller?.wait() === true; look++)
      if (mail.retry()) poller.found();
  }
}
