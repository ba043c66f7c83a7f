/**
 * One decoder for a thread. Making one changes a prototype, which ends every optimization of a
 * caller that is under way: a sender to a full mailbox kept a core busy with compiling.
 */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Bytes to be copied on: those of short texts share a buffer, since a new one takes a µs. */
export function encodeUtf8(text: string): Uint8Array {
  return Buffer.from(text);
}

/** The text of bytes that are not shared. */
export function decodeUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
