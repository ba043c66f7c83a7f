/** Whether a connection has failed because nobody is there: only then is a cluster founded. */
import { RuntimeError } from '../errors.js';

/** Of the system, where nobody is or no way leads. Those of a handshake are without number. */
const ABSENCES: ReadonlySet<unknown> = new Set([
  'ECONNREFUSED', 'ENOENT', 'ENOTFOUND', 'ETIMEDOUT', 'EHOSTDOWN', 'EHOSTUNREACH', 'ENETDOWN',
  'ENETUNREACH', 'EAFNOSUPPORT',
]);

/** The cause of a refusal, for transports without a system that gives one. */
export const NOBODY_LISTENS: unknown = Object.freeze({ code: 'ECONNREFUSED' });

/**
 * True for an error of `Transport.connect` whose cause says so (TRANSPORT-5). False where somebody
 * may be at one of the addresses, for a refusal without a cause, and for an address that is none.
 */
export function isAbsence(error: unknown): boolean {
  if (!(error instanceof RuntimeError) || error.code !== 'RUNTIME_CONNECTION_REFUSED') return false;
  const { cause } = error;
  const causes: readonly Partial<NodeJS.ErrnoException>[] =
    cause instanceof AggregateError ? cause.errors : [cause ?? {}];
  return causes.every(({ code }) => ABSENCES.has(code));
}
