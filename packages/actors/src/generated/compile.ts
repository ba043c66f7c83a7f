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

/** The function or class that `text` returns; it sees the memory's arrays and `names`. */
export function compileIn<T>(
  { words, longs, floats, doubles, bytes }: GeneratedMemory,
  names: Readonly<Record<string, unknown>>,
  text: string,
): T {
  const all = { words, longs, floats, doubles, bytes, ...names };
  compiledCount += 1;
  const body = `'use strict'; ${text} // ${compiledCount}`;
  // Names and text come from declarations that layoutFields has checked.
  return new Function(...Object.keys(all), body)(...Object.values(all)) as T;
}
