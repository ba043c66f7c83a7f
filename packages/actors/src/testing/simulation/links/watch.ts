/** Who watches the actors of a process. */
import type { AskLedger } from '../ask-ledger.js';
import { ByMachine } from '../by-machine.js';
import type { PairLedger } from '../pair-ledger.js';
import type { LifeLedger } from './life-ledger.js';

export interface Watch {
  readonly node: string;
  /** Node and start. */
  readonly process: string;
  readonly lives: LifeLedger;
  readonly pairs: PairLedger;
  readonly asks: AskLedger;
  /** Those that run now. */
  nodes(): readonly string[];
  /** A line of mail that is owed an account unless a node is lost. @returns its pair */
  openPair(text: string): number;
}

export const watches = new ByMachine<Watch>();
