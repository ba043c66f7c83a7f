/**
 * What stood for actors of one node until lately: mail that comes back needs the behaviour and the
 * id of whom it was for.
 *
 * ENDED-1: the last KEPT.least are kept. Others are for KEPT.ms at least, since mail may be on
 *   its way to any of a burst; but of over KEPT.most the older half goes at once.
 */
import type { Timers } from '@ganglion/runtime/contract';
import type { StandIn } from './peer.js';

/** See ENDED-1. */
export const KEPT: Readonly<Record<'least' | 'most' | 'ms', number>> =
  Object.freeze({ least: 1_024, most: 65_536, ms: 5_000 });

/** See the file's header. Keys are `idKey`s of the actors. */
export class EndedStandIns {
  readonly #timers: Pick<Timers, 'after'>;
  readonly #byKey = new Map<number, StandIn>();
  /** So many of the oldest go when the timer fires; undefined without a timer. */
  #due: number | undefined;

  constructor(timers: Pick<Timers, 'after'>) {
    this.#timers = timers;
  }

  get size(): number {
    return this.#byKey.size;
  }

  get(key: number): StandIn | undefined {
    return this.#byKey.get(key);
  }

  /** See ENDED-1. */
  add(key: number, standIn: StandIn): void {
    this.keep(key, standIn);
    if (this.size > KEPT.most) this.#drop(KEPT.most / 2);
    this.#arm();
  }

  /** Without a limit, until `trim`: the link to a node that is gone gives back all that it had. */
  keep(key: number, standIn: StandIn): void {
    this.#byKey.set(key, standIn);
  }

  /** Forgets all but the last KEPT.least. */
  trim(): void {
    this.#drop(this.size - KEPT.least);
  }

  #arm(): void {
    if (this.#due !== undefined || this.size <= KEPT.least) return;
    this.#due = this.size - KEPT.least;
    this.#timers.after(KEPT.ms, () => {
      this.#drop(this.#due ?? 0);
      this.#due = undefined;
      this.#arm();
    });
  }

  #drop(count: number): void {
    if (count <= 0) return;
    if (this.#due !== undefined) this.#due -= count;
    let left = count;
    for (const key of this.#byKey.keys()) {
      this.#byKey.delete(key);
      if (--left === 0) return;
    }
  }
}
