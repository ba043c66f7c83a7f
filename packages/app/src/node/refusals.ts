/** How a node and its parts refuse options. */
import { AppError } from '../errors.js';

export function invalid(message: string): AppError {
  return new AppError('APP_OPTION_INVALID', message);
}

/** @throws AppError APP_OPTION_INVALID */
export function requireKnown(whose: string, options: object, known: readonly string[]): void {
  if (typeof options !== 'object' || options === null)
    throw invalid(`the options of ${whose} are ${String(options)}, must be an object`);
  const key = Object.keys(options).find((each) => !known.includes(each));
  if (key === undefined) return;
  throw invalid(`${whose} has no option ${key}; known are ${known.join(', ')}`);
}
