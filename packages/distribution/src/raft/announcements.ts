/**
 * When a leader tells its followers what is committed: at once if another member waits for it, else
 * when commits pause. Until then it economizes (thrift.ts), and its entries and heartbeats tell it.
 */
import type { Timer, Timers } from '@ganglion/runtime/contract';
import type { RaftNode } from './raft-node.js';

/** A wait without a commit is the last, so a follower that falls silent costs two at most. */
const WAIT_MS = 5;

/** See the file's header. */
export class Announcements {
  /** Another member waits for what is committed next. */
  isAwaited = false;
  readonly #node: RaftNode;
  readonly #timers: Timers;
  readonly #work: () => void;
  #timer: Timer | undefined;
  /** More was committed during this wait. */
  #isBusy = false;

  /** @param work has the node's work done */
  constructor(node: RaftNode, timers: Timers, work: () => void) {
    this.#node = node;
    this.#timers = timers;
    this.#work = work;
  }

  /** The leader has applied entries. */
  applied(): void {
    if (this.isAwaited) {
      this.isAwaited = false;
      this.#node.announce();
      return;
    }
    this.#node.economize();
    if (this.#timer === undefined) this.#wait();
    else this.#isBusy = true;
  }

  end(): void {
    this.#timer?.cancel();
  }

  #wait(): void {
    this.#isBusy = false;
    this.#timer = this.#timers.after(WAIT_MS, () => {
      if (this.#isBusy) return this.#wait();
      this.#timer = undefined;
      this.#node.announce();
      this.#work();
    });
  }
}
