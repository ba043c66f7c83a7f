/** Codes of the distribution layer's errors; each is described in the package's README. */
export type DistributionErrorCode =
  | 'DISTRIBUTION_CHANGE_PENDING'
  | 'DISTRIBUTION_CLUSTER_DIFFERS'
  | 'DISTRIBUTION_CLUSTER_UNREACHABLE'
  | 'DISTRIBUTION_COMMAND_TOO_LARGE'
  | 'DISTRIBUTION_COMPACTED'
  | 'DISTRIBUTION_ETCD_REFUSED'
  | 'DISTRIBUTION_ETCD_UNREACHABLE'
  | 'DISTRIBUTION_ETCD_UNSUPPORTED'
  | 'DISTRIBUTION_FRAME_TOO_LARGE'
  | 'DISTRIBUTION_ID_TAKEN'
  | 'DISTRIBUTION_JOIN_REFUSED'
  | 'DISTRIBUTION_LEASE_CORRUPT'
  | 'DISTRIBUTION_LEASE_QUEUE_FULL'
  | 'DISTRIBUTION_LINK_FULL'
  | 'DISTRIBUTION_LOG_CORRUPT'
  | 'DISTRIBUTION_NODE_CORRUPT'
  | 'DISTRIBUTION_NOT_LEADER'
  | 'DISTRIBUTION_NO_QUORUM'
  | 'DISTRIBUTION_OPTION_INVALID'
  | 'DISTRIBUTION_OUTCOME_UNKNOWN'
  | 'DISTRIBUTION_PENDING_FULL'
  | 'DISTRIBUTION_PREFIX_IN_USE'
  | 'DISTRIBUTION_PROBE_FAILED'
  | 'DISTRIBUTION_PROTOCOL_DIFFERS'
  | 'DISTRIBUTION_READS_FULL'
  | 'DISTRIBUTION_STOPPED'
  | 'DISTRIBUTION_STORAGE_IN_USE'
  | 'DISTRIBUTION_UNCOMMITTED_FULL';

const BRAND = Symbol.for('@ganglion/distribution/DistributionError');

/**
 * An operating error of the distribution layer. `instanceof` holds across two installed copies of
 * the package.
 */
export class DistributionError extends Error {
  readonly code: DistributionErrorCode;

  constructor(code: DistributionErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'DistributionError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}
