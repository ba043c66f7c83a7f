/** Who waits for the end of a call. */
export interface Waiter<T> {
  readonly resolve: (value: T) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * A call that a signal may end, with its reason (CONSENSUS-6).
 * @param begin makes the call, and returns what takes it back: that is false if it is too late
 */
export function abortable<T>(
  signal: AbortSignal | undefined,
  begin: (waiter: Waiter<T>) => () => boolean,
): Promise<T> {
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
