import { isGeneratorObject } from 'node:util/types';
import { GpuError } from './errors.js';

/** Refuses arguments that the types forbid, for callers without types. */

const isObject = (found: unknown): found is Record<string, unknown> =>
  typeof found === 'object' && found !== null;

type Kind =
  'a tensor' | 'a tape' | 'an expression' | 'a term' | 'a view' | 'a list' | 'a function' |
  'an object' | 'a number' | 'a boolean' | "'samples' or 'all'";

const KINDS: Readonly<Record<Kind, (found: unknown) => boolean>> = {
  'a tensor': (found) => isObject(found) && Array.isArray(found['shape']),
  'a tape': (found) => isObject(found) && typeof found['view'] === 'function',
  'an expression': (found) => isObject(found) && Array.isArray(found['steps']),
  'a term': (found) => typeof found === 'number' || (isObject(found) && Array.isArray(found['of'])),
  'a view': (found) => isObject(found) && [found['sizes'], found['strides']].every(Array.isArray),
  'a list': Array.isArray,
  'a function': (found) => typeof found === 'function',
  'an object': isObject,
  'a number': (found) => typeof found === 'number',
  'a boolean': (found) => typeof found === 'boolean',
  "'samples' or 'all'": (found) => found === 'samples' || found === 'all',
};

/** @throws GpuError GPU_ARGUMENT_INVALID */
export function checkArgument(what: string, found: unknown, needed: Kind): void {
  if (KINDS[needed](found)) return;
  throw new GpuError('GPU_ARGUMENT_INVALID', `${what} is ${describe(found)}, needed is ${needed}`);
}

/** Of a function that records on a tape. @param tensors by the names of their parameters. */
export function checkOperands(what: string, tape: unknown, tensors: object = {}): void {
  checkArgument(`${what}: tape`, tape, 'a tape');
  for (const [name, found] of Object.entries(tensors)) {
    checkArgument(`${what}: ${name}`, found, 'a tensor');
  }
}

/**
 * For what a caller's function has returned, of which only what it did before its first await
 * would count, and of a generator nothing.
 * @throws GpuError GPU_PROGRAM_INVALID
 */
export function finishedResult<Result>(what: string, result: Result): Result {
  if (isGeneratorObject(result))
    throw new GpuError('GPU_PROGRAM_INVALID', `${what} returned a generator`);
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined); // it goes on, and nobody else has it
  throw new GpuError('GPU_PROGRAM_INVALID', `${what} returned a promise`);
}

function describe(found: unknown): string {
  if (found === undefined || found === null || typeof found === 'number') return String(found);
  if (Array.isArray(found)) return 'a list';
  return isObject(found) ? 'an object' : `a ${typeof found}`;
}
