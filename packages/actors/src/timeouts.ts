/** The options of a call that waits: an ask, a tell that waits for room, a wait for a name. */
import { ActorsError } from './errors.js';

/** A day. */
export const TIMEOUT_MAX_MS: number = 24 * 3_600_000;

/**
 * The time-out in the options that a user has given to `call`.
 * @throws ActorsError ACTORS_OPTION_INVALID
 */
export function timeoutOf(call: string, options: unknown, defaultMs: number): number {
  return options === undefined ? defaultMs : givenTimeout(call, options, defaultMs);
}

function givenTimeout(call: string, options: unknown, defaultMs: number): number {
  if (typeof options !== 'object' || options === null)
    throw invalid(`the options of ${call} are ${String(options)}, must be { timeoutMs }`);
  for (const name in options)
    if (name !== 'timeoutMs') throw invalid(`${call} has no option ${name}; it has timeoutMs`);
  const { timeoutMs = defaultMs }: { readonly timeoutMs?: unknown } = options;
  if (typeof timeoutMs !== 'number')
    throw invalid(`timeoutMs is of type ${typeof timeoutMs}; it must be a number`);
  if (timeoutMs > 0 && timeoutMs <= TIMEOUT_MAX_MS) return timeoutMs;
  throw invalid(`timeoutMs is ${timeoutMs}; it must be above 0 and at most ${TIMEOUT_MAX_MS}`);
}

function invalid(text: string): ActorsError {
  return new ActorsError('ACTORS_OPTION_INVALID', text);
}
