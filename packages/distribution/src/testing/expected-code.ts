import { DistributionError } from '../errors.js';

const EXPECTED: readonly string[] =
  ['DISTRIBUTION_NO_QUORUM', 'DISTRIBUTION_OUTCOME_UNKNOWN', 'DISTRIBUTION_STOPPED'];

/** Of a call of the log that has failed. @throws the error, unless faults explain it */
export function expectedCode(error: unknown): string {
  if (error instanceof DistributionError && EXPECTED.includes(error.code)) return error.code;
  throw error;
}
