/** Codes of the gpu layer's operating errors; each is described in the package's README. */
export type GpuErrorCode =
  | 'GPU_ARGUMENT_INVALID'
  | 'GPU_BACKEND_UNKNOWN'
  | 'GPU_DEVICE_FAILED'
  | 'GPU_DEVICE_LOST'
  | 'GPU_DEVICE_MISMATCH'
  | 'GPU_DTYPE_MISMATCH'
  | 'GPU_GROUP_FAILED'
  | 'GPU_KERNEL_INVALID'
  | 'GPU_KERNEL_REFUSED'
  | 'GPU_LABEL_OUT_OF_RANGE'
  | 'GPU_LAUNCH_INVALID'
  | 'GPU_NOT_SUPPORTED'
  | 'GPU_OPTION_INVALID'
  | 'GPU_OUT_OF_MEMORY'
  | 'GPU_PROGRAM_INVALID'
  | 'GPU_SHAPE_MISMATCH'
  | 'GPU_STALE_SLOT';

const BRAND = Symbol.for('@ganglion/gpu/GpuError');

/**
 * An operating error of the gpu layer. `instanceof` holds across two installed copies of the
 * package.
 */
export class GpuError extends Error {
  readonly code: GpuErrorCode;

  constructor(code: GpuErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'GpuError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

/**
 * Whether an error says that its device is of no use until it is opened again: memory and kernels
 * there are lost.
 */
export function endsContext(error: unknown): error is GpuError {
  if (!(error instanceof GpuError)) return false;
  return error.code === 'GPU_DEVICE_LOST' || error.code === 'GPU_DEVICE_FAILED';
}
