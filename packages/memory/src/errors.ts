/** Codes of the memory layer's operating errors; each is described in the package's README. */
export type MemoryErrorCode =
  | 'MEMORY_EXHAUSTED'
  | 'MEMORY_LIMIT'
  | 'MEMORY_OPTION_INVALID'
  | 'MEMORY_STALE_HANDLE';

const BRAND = Symbol.for('@ganglion/memory/MemoryError');

/**
 * An operating error of the memory layer. `instanceof` holds across two installed copies of the
 * package.
 */
export class MemoryError extends Error {
  readonly code: MemoryErrorCode;

  constructor(code: MemoryErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = 'MemoryError';
    this.code = code;
    Object.defineProperty(this, BRAND, { value: true });
  }

  static override [Symbol.hasInstance](value: unknown): boolean {
    return typeof value === 'object' && value !== null && BRAND in value;
  }
}

/** True for the first word of a cache line. */
export function isLineStart(word: number): boolean {
  return Number.isSafeInteger(word) && word >= 0 && word % 16 === 0;
}

/**
 * @throws MemoryError MEMORY_LIMIT if a structure ends beyond its words, MEMORY_OPTION_INVALID for
 * another view, whose elements would cut its counters short
 */
export function requireWords(what: string, words: Int32Array, end: number): void {
  if (!(words instanceof Int32Array)) {
    throw new MemoryError('MEMORY_OPTION_INVALID',
      `${what} lies in an Int32Array, such as the words of a region`);
  }
  if (end <= words.length) return;
  const message = `${what} ends at word ${end}, the limit is ${words.length}`;
  throw new MemoryError('MEMORY_LIMIT', message);
}
