/** Cuts a list where its items would take more than `bytesMax`; a larger item is alone. */
export function inParts<T>(
  items: readonly T[],
  sizeOf: (item: T) => number,
  bytesMax: number,
): readonly (readonly T[])[] {
  if (items.length === 1) return [items];
  const parts: T[][] = [];
  let part: T[] = [];
  let bytes = Infinity;
  for (const item of items) {
    const size = sizeOf(item);
    if (bytes + size > bytesMax) {
      part = [];
      parts.push(part);
      bytes = 0;
    }
    part.push(item);
    bytes += size;
  }
  return parts;
}
