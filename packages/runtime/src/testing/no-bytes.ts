/** What is given for bytes by mistake. */
export function noBytes(): readonly Uint8Array[] {
  const gone = new Uint8Array(4);
  structuredClone(gone, { transfer: [gone.buffer] });
  const others: readonly unknown[] = ['text', new ArrayBuffer(4), Uint16Array.of(1_000), undefined];
  return [gone, ...others as readonly Uint8Array[]];
}
