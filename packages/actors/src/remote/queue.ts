/** Messages that wait for room at one actor, all of one node (incoming.ts). */
import type { IdWords } from '../spawn.js';
import type { FrameRun } from './frame.js';
import type { Account } from './owed-answers.js';
import type { Peer } from './peer.js';

/** A node sends until it hears of it: the links have some 16 MiB more on their way. */
export const PAUSE: Mark = Object.freeze({ runs: 1_024, frames: 16_384, bytes: 2 ** 22 });
/** So many small messages keep an actor busy until the node has heard of it. */
export const RESUME: Mark = Object.freeze({ runs: 256, frames: 8_192, bytes: 2 ** 20 });

type Mark = Readonly<Record<'runs' | 'frames' | 'bytes', number>>;

/** See the file's header. */
export class Queue {
  readonly peer: Peer;
  readonly own: IdWords;
  /** Each at the first frame that waits. */
  readonly runs: (Omit<FrameRun, 'frames'> & { readonly arrivedMs: number })[] = [];
  frames = 0;
  bytes = 0;
  /** Multiples of PAUSE that the node was told of. */
  pauses = 0;
  /** That for which its first frame waits; undefined while it waits for the mailbox or the heap. */
  holder: Account | undefined;

  constructor(peer: Peer, own: IdWords) {
    this.peer = peer;
    this.own = own;
  }

  /** When its first frame came. */
  get sinceMs(): number {
    return this.runs[0]?.arrivedMs ?? Infinity;
  }

  waitFor(holder: Account | undefined): void {
    if (this.holder !== undefined) this.holder.holds -= 1;
    this.holder = holder;
    if (holder !== undefined) holder.holds += 1;
  }

  /**
   * How often it has reached a mark, by the measure in which it is largest. Many runs tell of a
   * slow actor, unless they wait behind an ask that is held.
   */
  multiplesOf(mark: Mark): number {
    const { frames, bytes } = this;
    const runs = this.holder === undefined ? this.runs.length : 0;
    return Math.floor(Math.max(runs / mark.runs, frames / mark.frames, bytes / mark.bytes));
  }
}
