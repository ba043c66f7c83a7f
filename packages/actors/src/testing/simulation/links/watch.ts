/** Who watches the actors of a process. */
import type { AskLedger } from '../ask-ledger.js';
import { ByMachine } from '../by-machine.js';
import type { PairLedger } from '../pair-ledger.js';
import type { LifeLedger } from './life-ledger.js';
import type { RestartLedger } from './restart-ledger.js';

export interface Watch {
  readonly node: string;
  /** Node and start. */
  readonly process: string;
  readonly lives: LifeLedger;
  readonly restarts: RestartLedger;
  readonly pairs: PairLedger;
  readonly asks: AskLedger;
  /** Those that run now. */
  nodes(): readonly string[];
  /** Of one of those. */
  processOn(node: string): string;
  /** A line of mail that is owed an account unless a node is lost. @returns its pair */
  openPair(text: string): number;
}

export const watches = new ByMachine<Watch>();
