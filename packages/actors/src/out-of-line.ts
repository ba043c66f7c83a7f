/**
 * The function, as one that V8 puts into no caller. It takes every call below an accessor for a
 * frequent one, and would spend a handler's budget of inlined bytecode on what is rare. An element
 * of an array is no constant to it, and `call` hides whom a call has reached before.
 */
export function outOfLine<A, B, R>(rare: (first: A, second: B) => R): typeof rare {
  const hidden = [rare];
  return (first, second) => hidden[0].call(undefined, first, second);
}
