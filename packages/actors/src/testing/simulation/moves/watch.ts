/**
 * Who watches the actors of a process. They find it by their machine's clock: a sharded actor is
 * given its key alone, and a number in that would choose another shard in each run.
 */
import type { Clock, Timers } from '@ganglion/runtime/contract';
import type { BondLedger } from './bond-ledger.js';
import type { MailLedger } from './mail-ledger.js';
import type { PlaceTurns } from './place-turns.js';

export interface Ledgers {
  readonly bonds: BondLedger;
  readonly mail: MailLedger;
  readonly turns: PlaceTurns;
  violate(sentence: string): void;
}

export interface Watch extends Ledgers {
  /** Node and start. */
  readonly process: string;
  readonly timers: Timers;
}

const watches = new WeakMap<Clock, Watch>();

export function addWatch(clock: Clock, watch: Watch): void {
  watches.set(clock, watch);
}

export function watchOf({ clock }: { readonly clock: Clock }): Watch {
  const watch = watches.get(clock);
  if (watch === undefined) throw new RangeError('nobody watches this machine');
  return watch;
}
