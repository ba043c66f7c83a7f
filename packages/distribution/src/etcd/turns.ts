/**
 * Whose turn it is to write. Of two transactions for one revision the first wins, so a node that is
 * nearer to etcd would win for ever. Turns are a courtesy: no call's effect depends on them.
 *
 * TURNS-1: who has lost to another, or finds others in line, gets in line. Only the first writes,
 *   and its transaction takes it out.
 * TURNS-2: one that is first for the time of its turn is passed over: it may be gone.
 * TURNS-3: a turn lasts TURN_MS, or up to a bound what its node wants: twice what its last
 *   transaction took, or twice a turn that it has lost. The longest is tried twice: one may be lost
 *   to a transaction that began before it. If it is in vain, the others are not held up for it.
 * TURNS-4: all that are before a node share that bound. After it each has TURN_MS.
 */
import type { Clock } from '@ganglion/runtime/contract';
import type { GroupView } from './group-view.js';

/** Some round trips around the world. */
export const TURN_MS = 1_000;

/** See the file's header. A place in line is the revision at which it was taken. */
export class Turns {
  readonly #id: string;
  readonly #view: GroupView;
  readonly #clock: Clock;
  readonly #turnMsMax: number;
  /** Taken for the next transaction; 0 if that was tried in vain. */
  #place: number | undefined;
  #hasLost = false;
  #wantedMs = TURN_MS;
  #isSecondTry = false;
  #awaited = { place: 0, untilMs: 0 };
  #passed = 0;
  /** See TURNS-4; undefined until the next transaction has to wait. */
  #patientUntilMs: number | undefined;

  constructor(id: string, view: GroupView, clock: Clock, turnMsMax: number) {
    this.#id = id;
    this.#view = view;
    this.#clock = clock;
    this.#turnMsMax = turnMsMax;
  }

  /** For this node's next turn. */
  get wantedMs(): number {
    return this.#wantedMs;
  }

  /** What a node does that has something to write. */
  next(): 'write' | 'queue' | 'wait' {
    const isAnothers = this.#isAnothers();
    if (this.#place === undefined) return isAnothers || this.#hasLost ? 'queue' : 'write';
    return isAnothers || this.#view.revision < this.#place ? 'wait' : 'write';
  }

  queued(place: number): void {
    this.#place = place;
  }

  /**
   * A transaction is over.
   * @param hasLost to another
   * @param tookMs until its answer, if it had one
   */
  written(hasLost: boolean, tookMs = 0): void {
    const hasLostTurn = hasLost && this.#place !== undefined;
    this.#isSecondTry = hasLostTurn && this.#wantedMs === this.#turnMsMax && !this.#isSecondTry;
    const lostMs = this.#isSecondTry ? this.#wantedMs / 2 : this.#wantedMs;
    const neededMs = Math.max(tookMs, hasLostTurn ? lostMs : 0);
    this.#wantedMs = neededMs < this.#turnMsMax ? this.#bounded(Math.ceil(2 * neededMs)) : TURN_MS;
    this.#place = undefined;
    this.#hasLost = hasLost;
    this.#patientUntilMs = undefined;
  }

  #bounded(wantedMs: number): number {
    return wantedMs > TURN_MS ? Math.min(wantedMs, this.#turnMsMax) : TURN_MS;
  }

  #isAnothers(): boolean {
    const nowMs = this.#clock.monotonicMs();
    for (const { id, place, wantedMs } of this.#view.line()) {
      if (place <= this.#passed) continue;
      if (id === this.#id) return false;
      if (place !== this.#awaited.place) {
        const leftMs = (this.#patientUntilMs ??= nowMs + this.#turnMsMax) - nowMs;
        this.#awaited = { place, untilMs: nowMs + this.#bounded(Math.min(wantedMs, leftMs)) };
      }
      if (nowMs < this.#awaited.untilMs) return true;
      this.#passed = place;
    }
    return false;
  }
}
