/**
 * A sender that has waited for room will fill the mailbox again in less time than a write to a
 * socket takes. So the pack stays open for that mail (decision 0022).
 *
 * CORK-1: mail is held back only after a waiter was called, only while more comes within the
 *   poller's patience, and for at most ROUNDS_MAX rounds.
 */
import type { Poller } from '@ganglion/runtime';

/** With full mailboxes of the default size, about 3,000 messages and half a millisecond. */
export const ROUNDS_MAX = 12;

/** Mail on its way into a pack. */
export interface Shipping {
  /** Packs what has come. True if the pack is open and a sender that waited was called. */
  ship(): boolean;
  hasMail(): boolean;
}

/** Ships once, or more often as CORK-1 says. */
export function shipCorked(shipping: Shipping, poller?: Pick<Poller, 'wait' | 'found'>): void {
  let isExpected = shipping.ship();
  if (!isExpected || poller === undefined) return;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    if (!poller.wait()) return;
    while (!shipping.hasMail()) if (!isExpected || !poller.wait()) return;
    poller.found();
    isExpected = shipping.ship();
  }
}
