/** Codes of the actor layer's operating errors; each is described in the package's README. */
export type ActorsErrorCode =
  | 'ACTORS_ACTORS_EXHAUSTED'
  | 'ACTORS_ASK_LIMIT'
  | 'ACTORS_ASK_TIMEOUT'
  | 'ACTORS_BEHAVIOUR_UNKNOWN'
  | 'ACTORS_BUFFER_BUSY'
  | 'ACTORS_BUFFER_GONE'
  | 'ACTORS_CHILD_PRESENT'
  | 'ACTORS_CHILD_RUNNING'
  | 'ACTORS_CHILD_UNKNOWN'
  | 'ACTORS_CLUSTER_INVALID'
  | 'ACTORS_DEFINITION_INVALID'
  | 'ACTORS_EXITED'
  | 'ACTORS_FIELD_INVALID'
  | 'ACTORS_HEAP_EXHAUSTED'
  | 'ACTORS_MAILBOX_FULL'
  | 'ACTORS_MAILBOX_TIMEOUT'
  | 'ACTORS_MAIN_MODULE_IMPORTED'
  | 'ACTORS_NAME_INVALID'
  | 'ACTORS_NAME_TAKEN'
  | 'ACTORS_NAME_TIMEOUT'
  | 'ACTORS_NAMES_EXHAUSTED'
  | 'ACTORS_NO_REPLY'
  | 'ACTORS_NOT_SUPPORTED'
  | 'ACTORS_OPTION_INVALID'
  | 'ACTORS_PINNING_INVALID'
  | 'ACTORS_RELATIONS_EXHAUSTED'
  | 'ACTORS_RESTARTED'
  | 'ACTORS_SCHEDULER_INVALID'
  | 'ACTORS_SLOTS_EXHAUSTED'
  | 'ACTORS_START_FAILED'
  | 'ACTORS_SUPERVISOR_DOWN'
  | 'ACTORS_SYSTEM_STOPPED'
  | 'ACTORS_TIMERS_EXHAUSTED'
  | 'ACTORS_TRACER_INVALID'
  | 'ACTORS_UNREACHABLE'
  | 'ACTORS_VALUE_INVALID'
  | 'ACTORS_VIEW_EXPIRED'
  | 'ACTORS_YIELD_INVALID';

const BRAND = Symbol.for('@ganglion/actors/ActorsError');

/**
 * An operating error of the actor layer. `instanceof` holds across two installed copies of the
 * package.
 */
export class ActorsError extends Error {
  readonly code: ActorsErrorCode;

  constructor(code: ActorsErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'ActorsError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

/** @throws ActorsError ACTORS_OPTION_INVALID for options that are no object */
export function requireOptions(of: string, options: unknown): void {
  if (typeof options === 'object' && options !== null) return;
  const text = `the options of ${of} are ${String(options)}, must be an object`;
  throw new ActorsError('ACTORS_OPTION_INVALID', text);
}

/** The reason of an exit for people, with its text if it has one. */
export function because(reason: string, text: string): string {
  return text === '' ? reason : `${reason}: ${text}`;
}

export { textOf } from '@ganglion/runtime';
