import { DistributionError } from './errors.js';

/** The same error for calls that were under way, which the group may yet decide (CONSENSUS-1). */
export function inDoubt({ code, message, cause }: DistributionError): DistributionError {
  return new DistributionError(code, `${message}; whether what waited takes effect is unknown`,
    cause === undefined ? {} : { cause });
}
