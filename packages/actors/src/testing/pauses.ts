/**
 * Where a thread of a stepped system may stand still within its step, and which ends do. Who goes
 * on meanwhile is chosen in orders.ts.
 *
 * PAUSES-1: a thread pauses where a tracer is told: before and after a handler, after each send,
 *   reply and spawn, and between a terminate and the exit that others see. At none of them is it
 *   within what SENDING-1 covers, so nobody waits for it.
 */
import { withoutSender } from '../continuations.js';
import type { ActorTracer } from '../contract/tracing.js';
import { tracer } from '../tracer.js';
import type { SteppedEnd } from './end.js';

/** The ends that run on the main thread. */
const OF_MAIN = ['main', 'news'];

/** See the file's header. */
export class Pauses {
  /** For the system whose threads pause. */
  readonly tracer: ActorTracer;
  readonly #paused = new Set<string>();

  /** @param meanwhile runs in each pause, and does not throw */
  constructor(meanwhile: () => void) {
    this.tracer = tracer(import.meta.url, 'Pauses', ({ worker }) => {
      const ends = worker === undefined ? OF_MAIN : [`worker ${worker}`];
      const pause = (): void => {
        for (const name of ends) this.#paused.add(name);
        withoutSender(meanwhile);
        for (const name of ends) this.#paused.delete(name);
      };
      return {
        began: pause, ended: pause, sent: pause, replied: pause, spawned: pause, exited: pause,
      };
    });
  }

  /** Those whose thread is not in a pause. */
  free(ends: readonly SteppedEnd[]): readonly SteppedEnd[] {
    return ends.filter(({ name }) => !this.#paused.has(name));
  }
}
