/** Codes of this package's errors; each is described in its README. */
export type NativeErrorCode =
  | 'DEVICE_CODE_REFUSED'
  | 'DEVICE_FAILED'
  | 'DEVICE_GROUP_FAILED'
  | 'DEVICE_LOST'
  | 'DEVICE_NOT_SUPPORTED'
  | 'DEVICE_OUT_OF_MEMORY'
  | 'NATIVE_ARENA_INVALID'
  | 'NATIVE_ARGUMENT_INVALID'
  | 'NATIVE_DEVICE_CLOSED'
  | 'NATIVE_LABEL_OUT_OF_RANGE'
  | 'NATIVE_LEVEL_UNKNOWN'
  | 'NATIVE_NOT_BUILT'
  | 'NATIVE_OUT_OF_MEMORY'
  | 'NATIVE_OUT_OF_RANGE'
  | 'NATIVE_PIN_FAILED'
  | 'NATIVE_PROGRAM_MALFORMED'
  | 'NATIVE_THREADS_INVALID';

const BRAND = Symbol.for('@ganglion/native/NativeError');

/**
 * The addon cannot be loaded, or ahead-of-time code is damaged. What the loaded addon throws are
 * plain `TypeError`, `RangeError` and `Error` objects with a code.
 */
export class NativeError extends Error {
  readonly code: NativeErrorCode;

  constructor(code: NativeErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'NativeError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}
