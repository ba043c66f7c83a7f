import { DistributionError } from './errors.js';

/** Throws the error of a release again, unless a stop has ended the lease (CONSENSUS-5). */
export function unlessStopped(error: unknown): void {
  if (!(error instanceof DistributionError) || error.code !== 'DISTRIBUTION_STOPPED') throw error;
}
