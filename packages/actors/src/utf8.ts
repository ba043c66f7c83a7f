/**
 * One decoder for a thread. Making one changes a prototype, which ends every optimization of a
 * caller that is under way: a sender to a full mailbox kept a core busy with compiling.
 */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The text of bytes that are not shared. */
export function decodeUtf8(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
