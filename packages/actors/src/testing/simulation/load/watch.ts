/** Who watches the pumps and sinks of a process. */
import { ByMachine } from '../by-machine.js';
import type { PairLedger } from '../pair-ledger.js';

export interface Watch {
  /** Node and start. */
  readonly process: string;
  readonly pairs: PairLedger;
  /** A slow sink has a message of a pair. Resolves when it may go on. */
  work(pair: number): Promise<void> | undefined;
  violate(sentence: string): void;
}

export const watches = new ByMachine<Watch>();
