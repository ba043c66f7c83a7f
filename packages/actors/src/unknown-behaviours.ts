/**
 * Behaviours that a thread has not imported yet.
 *
 * UNKNOWN-1: a failed import ends only actors of that behaviour. Who is given a ref to one goes on,
 *   and each use of the ref is refused.
 */
import { ActorsError } from './errors.js';
import { ActorBlock } from './layouts.js';
import type { ActorThread } from './thread.js';

const { plain } = ActorBlock;

/**
 * Thrown while a message or argument is taken apart, before user code runs: refs to behaviours not
 * yet imported.
 */
export class UnknownBehaviours extends Error {
  readonly #indices: readonly number[];

  constructor(indices: readonly number[]) {
    super(`behaviours ${indices.join(', ')} are not imported on this thread`);
    this.#indices = indices;
  }

  get indices(): readonly number[] {
    return this.#indices;
  }

  /** Asks nothing of what a handler has thrown: a proxy may throw at that. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && #indices in value;
  }
}

/** Behaviours that an actor needs and a thread lacks: its own, or those of refs in its state. */
export function missingPrograms(thread: ActorThread, block: number): readonly number[] {
  const behaviour = thread.words[block + plain.behaviour];
  const program = thread.programs[behaviour];
  if (program === undefined) return [behaviour];
  try {
    thread.requirePrograms(program, thread.words[block + plain.heapWord]);
    return [];
  } catch (error) {
    if (error instanceof UnknownBehaviours) return error.indices;
    throw error;
  }
}

/** Tries to import behaviours. Rejects only for `own`, that of the actor which waits. */
export async function importAll(
  thread: ActorThread, behaviours: readonly number[], own?: number,
): Promise<void> {
  await Promise.all(behaviours.map((behaviour) => thread.importProgram(behaviour).catch((error) => {
    if (behaviour === own) throw error;
  })));
}

/** The refusal of a ref's use. @param failure why the import has failed, if it has */
export function notImported(name: string, failure: string | undefined): ActorsError {
  return new ActorsError('ACTORS_BEHAVIOUR_UNKNOWN', failure ??
    `behaviour ${name} is being imported on this thread; import its module before using the ref`);
}
