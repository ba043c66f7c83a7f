/**
 * Code made from declarations. Generated, so that every behaviour has functions of its own and V8
 * sees one layout in each (ACTORS-P2), and so that the positions of the system's memory are
 * constants in it. Names come from checked identifiers only (message-layout.ts), the rest is
 * numbers of the layouts; nothing from outside a declaration enters the text.
 */

/** The memory that generated code works on. */
export interface GeneratedMemory {
  readonly words: Int32Array;
  readonly longs: BigInt64Array;
  readonly floats: Float32Array;
  readonly doubles: Float64Array;
  readonly bytes: Uint8Array;
}

/** Texts so far. Of equal ones V8 makes one code, in which nothing enclosed is a constant. */
let compiledCount = 0;
/** Later systems of an isolate share code: a simulation starts thousands, and each does little. */
const SPECIALIZED_MAX = 8;
const specialized = new WeakSet<ArrayBufferLike>();
let specializedCount = 0;

/** Makes a text unlike all others, for the first systems. */
function markFor(memory: ArrayBufferLike): string {
  if (!specialized.has(memory)) {
    if (specializedCount === SPECIALIZED_MAX) return '';
    specializedCount += 1;
    specialized.add(memory);
  }
  compiledCount += 1;
  return `// ${compiledCount}`;
}

/** The function or class that `text` returns; it sees the memory's arrays and `names`. */
export function compileIn<T>(
  { words, longs, floats, doubles, bytes }: GeneratedMemory,
  names: Readonly<Record<string, unknown>>,
  text: string,
): T {
  const all = { words, longs, floats, doubles, bytes, ...names };
  const body = `'use strict'; ${text} ${markFor(words.buffer)}`;
  // Names and text come from declarations that layoutFields has checked.
  return new Function(...Object.keys(all), body)(...Object.values(all)) as T;
}
