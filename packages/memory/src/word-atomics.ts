/**
 * `Atomics` bound to one array of words, for the paths on which their cost counts.
 *
 * In V8 11 a function of `Atomics` is a call that checks its array and index anew: 10 to 20 ns, of
 * which the instruction is 2. A WebAssembly function of that one instruction takes a quarter.
 *
 * WORD-ATOMICS-1: an operation is that of `Atomics` of the same name, sequentially consistent, and
 * may meet those on one word. Where the words are not a region's, it calls them.
 */
import { compileRoutines } from './routines/routines.js';

/** `word` is an index inside the array. What returns a number returns the word's value before. */
export interface WordAtomics {
  load(word: number): number;
  store(word: number, value: number): void;
  add(word: number, value: number): number;
  exchange(word: number, value: number): number;
  compareExchange(word: number, expected: number, value: number): number;
}

const ROUTINES = `
  function load(word) { return atomics.load(word); }
  function store(word, value) { atomics.store(word, value); return 0; }
  function add(word, value) { return atomics.add(word, value); }
  function exchange(word, value) { return atomics.exchange(word, value); }
  function compareExchange(word, expected, value) {
    return atomics.compareExchange(word, expected, value);
  }`;

const bound = new WeakMap<Int32Array, WordAtomics>();

/** The atomics of these words. Keep them: finding them costs more than using them. */
export function atomicsOf(words: Int32Array): WordAtomics {
  const atomics = bound.get(words) ?? compileRoutines<WordAtomics>(ROUTINES, { words });
  bound.set(words, atomics);
  return atomics;
}
