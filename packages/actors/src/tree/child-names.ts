/**
 * How a command names a child. Checked before it is queued: requests are posted later and together,
 * where one that cannot be copied would fail nobody's call, and keep all others from going.
 */
import { ActorsError } from '../errors.js';
import { ActorRefObject } from '../ref-object.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';

/** @throws ActorsError ACTORS_OPTION_INVALID */
export function childId(supervisor: string, given: unknown): string {
  if (typeof given === 'string') return given;
  const text = `${supervisor}: the id of a child is a string, not of type ${typeof given}`;
  throw new ActorsError('ACTORS_OPTION_INVALID', text);
}

/** The ids along a path. @throws ActorsError ACTORS_OPTION_INVALID */
export function idsOfPath(asker: string, path: unknown): string[] {
  if (typeof path === 'string') return path.split('/');
  const text = `${asker}: a path is a string, not of type ${typeof path}`;
  throw new ActorsError('ACTORS_OPTION_INVALID', text);
}

/** @throws ActorsError ACTORS_OPTION_INVALID, ACTORS_CHILD_UNKNOWN */
export function childIdOrWords(
  thread: ActorThread,
  supervisor: string,
  given: unknown,
): string | IdWords {
  if (!(given instanceof ActorRefObject)) return childId(supervisor, given);
  if (given.home.system === thread.system) return { low: given.low, high: given.high };
  throw new ActorsError('ACTORS_CHILD_UNKNOWN', `${supervisor}: a ref of another actor system`);
}
