/**
 * The stand-ins of nodes that are gone, until they have ended with the reason `nodeLost`.
 *
 * LOSS-1 (ACTORS-T1): a step ends ENDS_MAX of them, so that heartbeats go on. Meanwhile the mail of
 *   the others stays where it is, and their node gets no frame: its next start has the same id.
 * LOSS-2: one that follows a name or a key may find its next actor before its turn, and is spared.
 */
import type { Peer, StandIn } from './peer.js';
import type { StandIns } from './stand-ins.js';
import { missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';

/** Some milliseconds. */
export const ENDS_MAX = 1_024;

interface Loss {
  readonly peer: Peer;
  /** The oldest last. */
  readonly standIns: StandIn[];
}

/** See the file's header. */
export class Losses {
  readonly #standIns: Pick<StandIns, 'ofPeer' | 'at'>;
  readonly #end: (standIn: StandIn, exit: ToldExit) => void;
  readonly #losses: Loss[] = [];

  constructor(
    standIns: Pick<StandIns, 'ofPeer' | 'at'>,
    end: (standIn: StandIn, exit: ToldExit) => void,
  ) {
    this.#standIns = standIns;
    this.#end = end;
  }

  /** True while some are to end. */
  get waits(): boolean {
    return this.#losses.length > 0;
  }

  /** A node is gone. Takes a step at once. */
  add(peer: Peer): void {
    this.#losses.push({ peer, standIns: this.#standIns.ofPeer(peer).toReversed() });
    this.step();
  }

  /** See LOSS-1. Nodes take turns: few references do not wait for many. */
  step(): void {
    const loss = this.#losses.pop();
    if (loss === undefined) return;
    const { peer, standIns } = loss;
    const exit = lossOf(peer);
    for (const standIn of standIns.splice(-ENDS_MAX).toReversed()) {
      const isLeft = standIn.peer === peer && this.#standIns.at(standIn.index) === standIn;
      if (isLeft) this.#end(standIn, exit);
    }
    if (standIns.length > 0) this.#losses.unshift(loss);
  }
}

/** The exit of an actor whose node is gone. */
export function lossOf({ id }: Peer): ToldExit {
  return missing('nodeLost', `node ${id} is gone`);
}
