import { requireSignal } from './options.js';

/** Who waits for the end of a call. */
export interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * A call that a signal may end, with its reason (CONSENSUS-6).
 * @param begin makes the call, and returns what takes it back: that is false if it is too late
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID at once, for what is no signal
 */
export function abortable<T>(
  signal: AbortSignal | undefined,
  begin: (waiter: Waiter<T>) => () => boolean,
): Promise<T> {
  requireSignal(signal);
  const listener = { handleEvent: (): void => undefined };
  return new Promise<T>((resolve, reject) => {
    signal?.throwIfAborted();
    const takeBack = begin({ resolve, reject });
    listener.handleEvent = () => {
      if (takeBack()) reject(signal?.reason);
    };
    signal?.addEventListener('abort', listener);
  }).finally(() => signal?.removeEventListener('abort', listener));
}
