/** Checks of options. Every refusal is one sentence naming the option, its value and the limit. */
import { isBytes } from '@ganglion/runtime';
import type { MemberChange } from './contract.js';
import { DistributionError } from './errors.js';

/** Bounds of an integer option, both inclusive. */
export interface IntegerRange {
  readonly min: number;
  readonly max: number;
}

function invalid(message: string): DistributionError {
  return new DistributionError('DISTRIBUTION_OPTION_INVALID', message);
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it is an object of known keys. */
export function refuseUnknownKeys(owner: string, given: object, known: readonly string[]): void {
  if (typeof given !== 'object' || given === null)
    throw invalid(`${owner}: the options must be an object; known are ${known.join(', ')}`);
  for (const key of Object.keys(given)) {
    if (!known.includes(key)) {
      throw invalid(`${owner}: unknown option ${key}; known are ${known.join(', ')}`);
    }
  }
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID naming all of them that are missing. */
export function requireGiven<O>(owner: string, given: O, names: readonly (keyof O)[]): void {
  const missing = names.filter((name) => given[name] === undefined || given[name] === null);
  if (missing.length > 0) throw invalid(`${owner} needs ${missing.join(', ')} among its options`);
}

/** Options over their defaults. One that is undefined was not given. */
export function withDefaults<D extends object, O extends object>(defaults: D, given: O): D & O {
  const entries = Object.entries(given).filter(([, setting]) => setting !== undefined);
  return { ...defaults, ...Object.fromEntries(entries) } as D & O; // callers check what O needs
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it is an integer of the range. */
export function requireInteger(name: string, value: number, range: IntegerRange): void {
  if (!Number.isInteger(value) || value < range.min || value > range.max) {
    const shown = typeof value === 'string' ? JSON.stringify(value) : value;
    throw invalid(`${name} is ${shown}, must be an integer ${range.min} to ${range.max}`);
  }
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it has 1 to `lengthMax` units. */
export function requireText(name: string, value: string, lengthMax: number): void {
  if (typeof value !== 'string') throw invalid(`${name} is ${String(value)}, must be a text`);
  if (value.length < 1 || value.length > lengthMax) {
    throw invalid(`${name} has ${value.length} characters, must have 1 to ${lengthMax}`);
  }
  // It would come out of UTF-8 as another text.
  if (!value.isWellFormed()) throw invalid(`${name} has half of a surrogate pair`);
}

/**
 * The name of a lease is written with each claim, and kept while it is held.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 */
export function requireLeaseName(name: string): void {
  requireText('name', name, 1_024);
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID */
export function requireBytes(what: string, bytes: Uint8Array): void {
  if (!isBytes(bytes)) throw invalid(`the ${what} is no Uint8Array, or its buffer was transferred`);
}

/**
 * Before anything of a command is taken.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_COMMAND_TOO_LARGE
 */
export function requireCommand(command: Uint8Array, bytesMax: number = Infinity): void {
  requireBytes('command', command);
  if (command.length <= bytesMax) return;
  const message = `the command has ${command.length} bytes, the limit is ${bytesMax}`;
  throw new DistributionError('DISTRIBUTION_COMMAND_TOO_LARGE', message);
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it is one, or not given. */
export function requireSignal(signal: AbortSignal | undefined): void {
  if (signal !== undefined && !(signal instanceof AbortSignal))
    throw invalid('signal is no AbortSignal');
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it is a list of ids. */
export function requireFounders(founders: readonly string[]): void {
  if (!Array.isArray(founders))
    throw invalid(`founders is ${String(founders)}, must be a list of ids`);
  for (const id of founders) requireText('a founder', id, 128);
}

/**
 * Gives a copy, which its caller cannot change any more.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID unless it names one id.
 */
export function requireChange(given: MemberChange): MemberChange {
  if (typeof given !== 'object' || given === null)
    throw invalid(`a change is ${String(given)}, must be an object with add or remove`);
  const change = { ...given };
  if ('add' in change && 'remove' in change)
    throw invalid('a change has both add and remove, must have one of them');
  if ('add' in change) requireText('add', change.add, 128);
  else requireText('remove', change.remove, 128);
  return change;
}
