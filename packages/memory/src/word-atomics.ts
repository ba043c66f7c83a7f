/**
 * `Atomics` bound to one array of words, for the paths on which their cost counts.
 *
 * In V8 11 a function of `Atomics` is a call that checks its array and index anew: 10 to 20 ns, of
 * which the instruction is 2. A WebAssembly function of that one instruction takes a quarter.
 *
 * WORD-ATOMICS-1: an operation is that of `Atomics` of the same name, sequentially consistent, and
 * may meet those on one word. Where the words are not a region's, it calls them.
 */
import type { ArenaMemory } from './contract.js';

/** `word` is an index inside the array. What returns a number returns the word's value before. */
export interface WordAtomics {
  load(word: number): number;
  store(word: number, value: number): void;
  add(word: number, value: number): number;
  exchange(word: number, value: number): number;
  compareExchange(word: number, expected: number, value: number): number;
}

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: WordAtomics };
};

/** Opcodes behind the prefix `atomic` (WebAssembly threads, "Atomic Memory Instructions"). */
const OPERATIONS = [
  { name: 'load', opcode: 0x10, operands: 0, results: 1 },
  { name: 'store', opcode: 0x17, operands: 1, results: 0 },
  { name: 'add', opcode: 0x1e, operands: 1, results: 1 },
  { name: 'exchange', opcode: 0x41, operands: 1, results: 1 },
  { name: 'compareExchange', opcode: 0x48, operands: 2, results: 1 },
] as const;
const Opcode = { localGet: 0x20, constant: 0x41, shiftLeft: 0x74, atomic: 0xfe, end: 0x0b };
const SectionId = { type: 1, import: 2, function: 3, export: 7, code: 10 };
const PREAMBLE = [0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0];
const FUNCTION_TYPE = 0x60;
const I32 = 0x7f;
/** A shared memory of 0 to 65,536 pages. */
const ANY_SHARED_MEMORY = [0x02, 0x03, 0, 0x80, 0x80, 0x04];
const WORD_SHIFT = 2;

const bound = new WeakMap<Int32Array, WordAtomics>();
let compiled: object | undefined;

/** The atomics of these words. Keep them: finding them costs more than using them. */
export function atomicsOf(words: Int32Array): WordAtomics {
  return bound.get(words) ?? {
    load: (word) => Atomics.load(words, word),
    store: (word, value) => void Atomics.store(words, word, value),
    add: (word, value) => Atomics.add(words, word, value),
    exchange: (word, value) => Atomics.exchange(words, word, value),
    compareExchange: (word, expected, value) =>
      Atomics.compareExchange(words, word, expected, value),
  };
}

/** Gives `words`, which begin where this `WebAssembly.Memory` begins, the atomics of that. */
export function bindAtomics(words: Int32Array, memory: ArenaMemory): void {
  compiled ??= new WebAssembly.Module(moduleBytes());
  const { exports } = new WebAssembly.Instance(compiled, { region: { memory } });
  const { load, store, add, exchange, compareExchange } = exports;
  bound.set(words, { load, store, add, exchange, compareExchange });
}

// Every length here is below 128, and so one byte of LEB128.
const vector = (items: readonly (number | number[])[]): number[] => [items.length, ...items.flat()];
const text = (name: string): number[] => vector([...Buffer.from(name)]);
const integers = (count: number): number[] => vector(Array.from({ length: count }, () => I32));
const section = (id: number, items: number[][]): number[] => [id, ...vector(vector(items))];

function moduleBytes(): Uint8Array {
  return Uint8Array.of(
    ...PREAMBLE,
    ...section(SectionId.type, OPERATIONS.map(({ operands, results }) =>
      [FUNCTION_TYPE, ...integers(1 + operands), ...integers(results)])),
    ...section(SectionId.import, [[...text('region'), ...text('memory'), ...ANY_SHARED_MEMORY]]),
    ...section(SectionId.function, OPERATIONS.map((_, index) => [index])),
    ...section(SectionId.export, OPERATIONS.map(({ name }, index) => [...text(name), 0, index])),
    ...section(SectionId.code, OPERATIONS.map(({ opcode, operands }) => vector([
      ...vector([]),
      Opcode.localGet, 0, Opcode.constant, WORD_SHIFT, Opcode.shiftLeft,
      ...Array.from({ length: operands }, (_, n) => [Opcode.localGet, 1 + n]).flat(),
      Opcode.atomic, opcode, WORD_SHIFT, 0,
      Opcode.end,
    ]))),
  );
}
