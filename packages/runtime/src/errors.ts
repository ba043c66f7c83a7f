/** Codes of the runtime's operating errors; each is described in the package's README. */
export type RuntimeErrorCode =
  | 'RUNTIME_CODEC_LIMIT'
  | 'RUNTIME_CODEC_MALFORMED'
  | 'RUNTIME_CODEC_UNSUPPORTED'
  | 'RUNTIME_CONNECTION_CLOSED'
  | 'RUNTIME_CONNECTION_LOST'
  | 'RUNTIME_CONNECTION_REFUSED'
  | 'RUNTIME_FRAME_MALFORMED'
  | 'RUNTIME_FRAME_TOO_LARGE'
  | 'RUNTIME_LOG_BUFFER_FULL'
  | 'RUNTIME_LOG_CLOSED'
  | 'RUNTIME_LOG_CORRUPT'
  | 'RUNTIME_LOG_OPEN'
  | 'RUNTIME_OPTION_INVALID'
  | 'RUNTIME_PEER_SILENT'
  | 'RUNTIME_SEND_BUFFER_FULL'
  | 'RUNTIME_STORAGE_FAILED'
  | 'RUNTIME_STORAGE_LIMIT'
  | 'RUNTIME_STORAGE_NAME'
  | 'RUNTIME_THREAD_ENDED'
  | 'RUNTIME_TIMERS_FULL'
  | 'RUNTIME_TRANSPORT_ADDRESS';

const BRAND = Symbol.for('@ganglion/runtime/RuntimeError');

/**
 * An operating error of the runtime. `instanceof` holds across two installed copies of the package.
 */
export class RuntimeError extends Error {
  readonly code: RuntimeErrorCode;

  constructor(code: RuntimeErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'RuntimeError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

/** Of the errors of an AggregateError, a text names so many. */
const NAMED_MAX = 4;
/** So many failed disposals are passed on the way to the first error. */
const SUPPRESSED_MAX = 1_024;

/**
 * The text of whatever was thrown. Of a SuppressedError it is that of the first error and of one
 * disposal; of an AggregateError without a message, that of its first errors. Never throws itself.
 */
export function textOf(thrown: unknown): string {
  try {
    if (thrown instanceof SuppressedError)
      return `${firstText(thrown)}; then, at a disposal: ${firstText(thrown.error)}`;
    if (thrown instanceof AggregateError && thrown.message === '')
      return (thrown.errors as readonly unknown[]).slice(0, NAMED_MAX).map(ownText).join('; ');
  } catch {
    // Its own text may still be had.
  }
  return ownText(thrown);
}

function firstText(last: unknown): string {
  let error = last;
  for (let n = 0; n < SUPPRESSED_MAX && error instanceof SuppressedError; n++)
    error = error.suppressed;
  return ownText(error);
}

function ownText(thrown: unknown): string {
  try {
    return thrown instanceof Error ? thrown.message : String(thrown);
  } catch {
    return 'something without a text was thrown';
  }
}
