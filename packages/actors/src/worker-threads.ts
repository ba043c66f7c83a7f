/** Worker indices as users count them, and thread indices as the memory counts them. */
import type { SpawnOptions } from './contract/behaviour.js';
import { ActorsError, requireOptions } from './errors.js';
import { ThreadBlock } from './layouts.js';
import { FIRST_WORKER_THREAD } from './phases.js';
import type { ActorThread } from './thread.js';

const { runnable: RUNNABLE, turnSequence: TURN_SEQUENCE } = ThreadBlock.word;

/**
 * The thread of a worker. @throws ActorsError ACTORS_OPTION_INVALID for a worker that the system
 * has not
 */
export function workerThread(worker: number, workers: number): number {
  if (!Number.isInteger(worker) || worker < 0 || worker >= workers) {
    throw new ActorsError(
      'ACTORS_OPTION_INVALID',
      `worker is ${worker}; this system has workers 0 to ${workers - 1}`,
    );
  }
  return FIRST_WORKER_THREAD + worker;
}

/** The thread that an actor starts on. A pinned one stays there; others may be stolen. */
export interface Placement {
  readonly thread: number;
  readonly isPinned: boolean;
}

/** True if a spawn names a node or a device. @throws ActorsError ACTORS_OPTION_INVALID */
export function isForOtherNode(options: SpawnOptions): boolean {
  requireOptions('a spawn', options);
  for (const name in options) {
    if (name === 'worker' || name === 'node' || name === 'device') continue;
    const text = `spawn has no option ${name}; it has worker, node and device`;
    throw new ActorsError('ACTORS_OPTION_INVALID', text);
  }
  return options.node !== undefined || options.device !== undefined;
}

/**
 * On the chosen worker, pinned, or on the usual one. @throws ActorsError ACTORS_OPTION_INVALID for
 * a worker that the system has not
 */
export function placementOf(
  thread: ActorThread,
  chosen: SpawnOptions['worker'],
  usual: () => number,
): Placement {
  if (chosen === 'leastLoaded') return { thread: leastLoaded(thread), isPinned: false };
  const { workers } = thread.memory.sizes;
  return { thread: workerThread(chosen ?? usual(), workers), isPinned: chosen !== undefined };
}

/**
 * The thread with the fewest actors that run or wait to; of equals one at random, because a burst
 * of spawns is faster than the workers' counts.
 */
function leastLoaded({ words, memory, random }: ActorThread): number {
  const { word: first, count, elementWords } = memory.region.plan.sections.threads;
  let [best, least, equals] = [0, Infinity, 0];
  for (let thread = FIRST_WORKER_THREAD; thread < count; thread++) {
    const at = first + thread * elementWords;
    const load = words[at + RUNNABLE] + (words[at + TURN_SEQUENCE] & 1);
    if (load > least) continue;
    equals = load < least ? 1 : equals + 1;
    least = load;
    if (random.below(equals) === 0) best = thread;
  }
  return best;
}

/** The worker of a thread. */
export function workerOf(thread: number): number {
  return thread - FIRST_WORKER_THREAD;
}
