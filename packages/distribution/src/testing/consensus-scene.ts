/** What the cases of the consensus' conformance kit play in. */
import { setImmediate as eventLoopTurn } from 'node:timers/promises';

import type { Committed, Consensus } from '../contract.js';

/** An implementation under test. */
export interface ConsensusSubject {
  /** A fresh consensus that has committed nothing; the case stops it. */
  create(): Promise<Consensus>;
  /**
   * The nodes of a fresh group, three or more, which goes on without any one of them; the case
   * stops them. Without it nothing shows that nodes agree.
   */
  createGroup?(): Promise<readonly Consensus[]>;
  /** Whether members can be added; otherwise they must be refused. */
  readonly joins: boolean;
  /** Whether the signal of `lease` is heeded. */
  readonly aborts?: boolean;
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = ({ index, command }: Committed): string => (
  `${index}:${new TextDecoder().decode(command)}`
);

export async function take(consensus: Consensus, from: number, count: number): Promise<string[]> {
  const taken: string[] = [];
  for await (const committed of consensus.committed(from)) {
    taken.push(text(committed));
    if (taken.length === count) break;
  }
  return taken;
}

export function proposeAll(consensus: Consensus, commands: readonly string[]): Promise<number[]> {
  return Promise.all(commands.map((command) => consensus.propose(bytes(command))));
}

/** Whether it is settled once all that was asked for before it has taken effect. */
export async function isSettled(consensus: Consensus, promise: Promise<unknown>): Promise<boolean> {
  await (await consensus.lease('later')).release();
  await consensus.read();
  const pending = Symbol('pending');
  const turn = eventLoopTurn(pending);
  return await Promise.race([promise.catch(() => undefined), turn]) !== pending;
}
