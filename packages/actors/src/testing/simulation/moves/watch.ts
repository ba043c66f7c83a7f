/** Who watches the actors of a process. */
import type { Timers } from '@ganglion/runtime/contract';
import { ByMachine } from '../by-machine.js';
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

export const watches = new ByMachine<Watch>();
