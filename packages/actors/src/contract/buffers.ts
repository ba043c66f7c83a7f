/** Bytes that messages move and nobody copies (ARCHITECTURE M4). */

/**
 * 1 byte to 1 MiB of the shared heap, aligned to 64 bytes. It has one owner, with whom it ends: the
 * system, an incarnation of an actor, or the message that a handler has in hand.
 *
 * Sending it in a field of the kind `buffer` moves it. From then on, and after its end, each use
 * but `free` throws ACTORS_BUFFER_GONE with the cause. If a tell or ask is refused for want of
 * room, or for another field, it stays where it was.
 */
export interface OwnedBuffer {
  readonly sizeBytes: number;
  /**
   * Calls a synchronous function with the bytes, and returns what that returns. They are the
   * system's own memory, which JavaScript cannot take back: no view of them may outlast the call.
   * @throws ActorsError ACTORS_VIEW_EXPIRED if the function returns such a view, or a promise
   */
  read<T>(use: (bytes: Readonly<Uint8Array>) => T): T;
  /** The same, to change them. @throws ActorsError ACTORS_BUFFER_BUSY while they are shared */
  write(change: (bytes: Uint8Array) => void): void;
  /**
   * Another buffer of the same owner with the same bytes, which can only be read until one buffer
   * is left. @throws ActorsError ACTORS_SLOTS_EXHAUSTED
   */
  share(): OwnedBuffer;
  /** Ends it before its owner. Does nothing if it is gone. */
  free(): void;
}

/** Who makes buffers. */
export interface BufferAllocator {
  /**
   * A buffer of zeros. It takes a message slot too.
   * @throws ActorsError ACTORS_OPTION_INVALID, ACTORS_HEAP_EXHAUSTED, ACTORS_SLOTS_EXHAUSTED
   */
  allocate(sizeBytes: number): OwnedBuffer;
}

/** An isolate-state actor. One with shared state has buffers only as long as their messages. */
export interface BufferKeeper extends BufferAllocator {
  /**
   * Moves a buffer to this actor, so that it outlives its message.
   * @returns the buffer from now on
   * @throws ActorsError ACTORS_BUFFER_GONE, ACTORS_SLOTS_EXHAUSTED
   */
  keep(buffer: OwnedBuffer): OwnedBuffer;
}
