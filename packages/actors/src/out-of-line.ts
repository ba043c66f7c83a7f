/**
 * Functions that V8 puts into no caller. It takes every call below an accessor for a frequent one,
 * and would spend a handler's budget of inlined bytecode on what is rare.
 */

/** V8 inlines no function with more bytes of bytecode. */
const INLINED_BYTES_MAX = 460;
const CALL_BYTES = 3;

/** A statement that does nothing, and makes its function too large. For strict code. */
export const OUT_OF_LINE: string =
  `if (this === 0) { ${'this();'.repeat(INLINED_BYTES_MAX / CALL_BYTES + 1)} }`;

type Rare = (first: never, second: never) => unknown;

/** The function, as such a one. */
export function outOfLine<F extends Rare>(rare: F): F {
  const text = `'use strict'; return function (a, b) { ${OUT_OF_LINE} return rare(a, b); };`;
  return new Function('rare', text)(rare) as F;
}
