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

/** The function, as such a one. */
export const outOfLine = new Function(
  'rare',
  `'use strict'; return function (first, second) { ${OUT_OF_LINE} return rare(first, second); };`,
) as <F extends (first: never, second: never) => unknown>(rare: F) => F;
