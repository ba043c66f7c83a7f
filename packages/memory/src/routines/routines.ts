/**
 * Routines: functions over shared words, written in a small part of JavaScript (syntax.ts). Over a
 * region's words they run as WebAssembly, where an access is one instruction, not four, and an
 * atomic operation is no call. Over other words, such as the explorer's, their text runs as it is.
 *
 * ROUTINE-1: both make the same accesses in the same order, and return the same. For that the text
 * has to keep to this: a variable holds a 32-bit integer (`| 0` where a sum may wrap); an index is
 * inside its array, and is a sum of terms that are not negative and have no effects; every way
 * through a routine ends in `return`.
 * ROUTINE-2: a routine calls nothing but `atomics`, those of `words` (word-atomics.ts), and these:
 * ROUTINE-3: `prefetchRead(index);` and `prefetchWrite(index);` ask for the cache line of a word of
 *   `words`, and count as no access. WebAssembly has no such instructions. The first is a load,
 *   which the engine keeps because it may trap. The second stores a 0 into the word's highest byte:
 *   so that word must be one that is always from 0 to 2^24 − 1.
 */
import assert from 'node:assert/strict';
import type { ArenaMemory } from '../contract.js';
import { moduleOf } from './module.js';
import { parseRoutines } from './syntax.js';

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: object };
};

/** The arrays of a text, by its names for them. All but `words` come from `privateWords`. */
export interface RoutineArrays {
  readonly words: Int32Array;
  readonly [name: string]: Int32Array;
}

/** Translations that are kept: a simulation makes thousands of systems with the same texts. */
const KEPT_MAX = 64;
const NO_PREFETCHES = 'function prefetchRead() {} function prefetchWrite() {}';

/** By text, each with what it was told of its arrays. */
type Translations<T> = Map<string, { readonly arrays: string; readonly made: T }>;

const memories = new WeakMap<Int32Array, ArenaMemory>();
const modules: Translations<object> = new Map();
const scripts: Translations<Function> = new Map();

/** Says that `words` begin where this `WebAssembly.Memory` begins. */
export function bindMemory(words: Int32Array, memory: ArenaMemory): void {
  memories.set(words, memory);
}

/**
 * Zeroed words for one thread and its routines. WebAssembly reaches only its memory, so of a region
 * they are those from `word` on; beside other words they are an array of their own.
 */
export function privateWords(words: Int32Array, word: number, count: number): Int32Array {
  if (memories.has(words)) return words.subarray(word, word + count).fill(0);
  return new Int32Array(new ArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT));
}

/**
 * The functions that `text` declares, by name. It is code: nothing from outside may enter it.
 * @throws AssertionError for a text that is not one of routines
 */
export function compileRoutines<T>(text: string, arrays: RoutineArrays): T {
  const memory = memories.get(arrays.words);
  return (memory === undefined ? asScript(text, arrays) : asModule(text, arrays, memory)) as T;
}

function asModule(text: string, arrays: RoutineArrays, memory: ArenaMemory): object {
  const offsets = Object.fromEntries(Object.entries(arrays).map(([name, array]) => {
    assert.ok(array.buffer === arrays.words.buffer, `the array ${name} is outside the region`);
    return [name, array.byteOffset];
  }));
  const module = kept(modules, text, JSON.stringify(offsets), () =>
    new WebAssembly.Module(moduleOf(parseRoutines(text), offsets)));
  // A plain object, whose fields V8 takes for constants.
  const { exports } = new WebAssembly.Instance(module, { region: { memory } });
  return Object.fromEntries(Object.entries(exports));
}

function asScript(text: string, arrays: RoutineArrays): object {
  const parameters = Object.keys(arrays).join();
  const script = kept(scripts, text, parameters, () => {
    const names = parseRoutines(text).map(({ name }) => name);
    const calls = text.replaceAll(/\batomics\.(\w+)\(/g, 'Atomics.$1(words, ');
    const body = `${NO_PREFETCHES} ${calls} return { ${names.join()} };`;
    return new Function(parameters, `'use strict'; ${body}`);
  });
  return script(...Object.values(arrays)) as object;
}

function kept<T>(cache: Translations<T>, text: string, arrays: string, make: () => T): T {
  const known = cache.get(text);
  if (known?.arrays === arrays) return known.made;
  if (cache.size === KEPT_MAX) cache.clear();
  const made = make();
  cache.set(text, { arrays, made });
  return made;
}
