import type { ActorThread } from '../thread.js';

const LOOK_MS = 10;

/** Resolves when something holds that nobody announces, or after the limit. */
export async function until(
  { clock, timers }: Pick<ActorThread, 'clock' | 'timers'>,
  limitMs: number,
  holds: () => boolean,
): Promise<void> {
  const endMs = clock.monotonicMs() + limitMs;
  while (!holds() && clock.monotonicMs() < endMs) await timers.sleep(LOOK_MS);
}
