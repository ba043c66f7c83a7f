/**
 * What the actors of a process are watched by. They find it by their machine's clock: a sharded
 * actor is given its key alone, and a number in that would choose another shard in each run.
 */
import type { Clock } from '@ganglion/runtime/contract';

/** See the file's header. */
export class ByMachine<Watch> {
  readonly #watches = new WeakMap<Clock, Watch>();

  add(clock: Clock, watch: Watch): void {
    this.#watches.set(clock, watch);
  }

  of({ clock }: { readonly clock: Clock }): Watch {
    const watch = this.#watches.get(clock);
    if (watch === undefined) throw new RangeError('nobody watches this machine');
    return watch;
  }
}
