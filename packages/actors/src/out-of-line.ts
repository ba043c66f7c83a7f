/**
 * The function, as one that V8 puts into no caller. It takes every call below an accessor for a
 * frequent one, and would spend a handler's budget of inlined bytecode on what is rare.
 */
export function outOfLine<F extends (...given: never[]) => unknown>(rare: F): F {
  return new Proxy(rare, {});
}
