/**
 * Asks in stand-ins whose actor is not known, which may be for ever.
 *
 * WAITING-ASKS-1: one whose time is over gives its place and its slots back, once nothing is before
 *   it in the mailbox.
 * WAITING-ASKS-2 (CLUSTER-C5): so does one whose actor a suspect node was to start or find, and it
 *   fails. That of a name or a key waits on, since another node may come to have it.
 */
import type { Timer } from '@ganglion/runtime/contract';
import { ActorBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import type { Border } from './border.js';
import type { StandIn } from './peer.js';
import { expire, failUnreachable, isAsk, msLeftTo, SWEEP_MS } from './remote-asks.js';
import type { StandIns } from './stand-ins.js';

const { mailboxHead } = ActorBlock.plain;
/** Of a sweep, so that heartbeats go on (ACTORS-T1): its looks at mail, and the pause after it. */
const SLICE = Object.freeze({ looks: 500, pauseMs: 1 });

/** See the file's header. */
export class WaitingAsks {
  readonly #thread: ActorThread;
  readonly #standIns: StandIns;
  readonly #border: Border;
  readonly #shortened: (index: number) => void;
  /** For the next sweep. */
  readonly #watched = new Set<StandIn>();
  #timer: Timer | undefined;

  /** @param shortened a stand-in has lost its first message */
  constructor(
    thread: ActorThread, standIns: StandIns, border: Border, shortened: (index: number) => void,
  ) {
    this.#shortened = shortened;
    this.#thread = thread;
    this.#standIns = standIns;
    this.#border = border;
  }

  /** A stand-in without an actor may have mail. */
  watch(standIn: StandIn): void {
    if (!this.#standIns.hasMail(standIn)) return;
    this.#watched.add(standIn);
    if (this.#timer === undefined) this.#arm();
  }

  close(): void {
    this.#timer?.cancel();
  }

  #arm(): void {
    this.#timer = this.#thread.timers.after(SWEEP_MS, () => {
      const due = [...this.#watched];
      this.#watched.clear();
      this.#sweep(due);
    });
  }

  #sweep(due: StandIn[]): void {
    for (let look = 0; look < SLICE.looks; look++) {
      const standIn = due.at(-1);
      if (standIn === undefined) {
        this.#timer = undefined;
        if (this.#watched.size > 0) this.#arm();
        return;
      }
      if (!this.#endFirst(standIn)) due.pop();
    }
    this.#timer = this.#thread.timers.after(SLICE.pauseMs, () => this.#sweep(due));
  }

  /** False if its first message is no ask that is to end. */
  #endFirst(standIn: StandIn): boolean {
    if (standIn.actor !== undefined || this.#standIns.at(standIn.index) !== standIn) return false;
    const thread = this.#thread;
    const { words, mail } = thread;
    const block = thread.blockOf(standIn.index);
    mail.refill(block);
    const slot = words[block + mailboxHead];
    if (slot === 0 || !isAsk(thread, slot)) return false;
    if (msLeftTo(thread, slot) <= 0) expire(thread, mail.take(block), 'notDelivered');
    else if (standIn.peer.state === 'suspect' && !this.#border.follows(standIn))
      failUnreachable(thread, mail.take(block), standIn.peer, 'notDelivered');
    else {
      this.#watched.add(standIn);
      return false;
    }
    mail.returnCredits(block);
    this.#standIns.callWaiter(standIn);
    this.#shortened(standIn.index);
    return true;
  }
}
