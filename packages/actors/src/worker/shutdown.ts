/**
 * How a worker ends its actors when the system stops.
 *
 * LAST-ENDS-1: an actor that takes too long is killed, not its worker: so an event names it, its
 *   mail goes back, and its monitors hear of it.
 */
import type { ActorThread } from '../thread.js';
import type { Lives } from './lives.js';

/** For the `terminate` of actors without a supervisor, and an `init` that it waits for. */
export const SHUTDOWN_MS = 5_000;

/** Resolves when all that `Lives.endAll` ends have ended. */
export async function shutDown({ timers }: ActorThread, lives: Lives): Promise<void> {
  const killed = Promise.withResolvers<void>();
  const limit = timers.after(SHUTDOWN_MS, () => {
    const error = new Error(`the system stops, and it did not end within ${SHUTDOWN_MS} ms`);
    for (const index of lives.activations.awaited()) lives.end(index, 'killed', error);
    killed.resolve();
  });
  await Promise.race([lives.endAll('shutdown'), killed.promise]).finally(() => limit.cancel());
}
