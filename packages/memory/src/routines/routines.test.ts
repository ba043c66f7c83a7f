import { seededRandom } from '@ganglion/runtime';
import { expect, test } from 'vitest';
import { createRegion, planRegion } from '../region.js';
import { compileRoutines, privateWords } from './routines.js';

type Routines = Readonly<Record<string, (a: number, b: number) => number>>;

const PLAN = planRegion([{ name: 'words', count: 256, elementBytes: 4 }]);
const NUMBERS = [0, 1, -1, 63, 64, -64, -65, 128, 8_192, 2 ** 31 - 1, -(2 ** 31)];
const random = seededRandom(1);
const oneOf = <T>(items: readonly T[]): T => items[random.below(items.length)];
const made = (depth: number, ...makers: (() => string)[]): string =>
  (depth <= 0 ? makers[0] : oneOf(makers))();

const index = (): string => oneOf(['5', 'a & 7', '(b & 7) + 40', '3 + (a & 3) * 2']);
const place = (): string => `${oneOf(['words', 'own'])}[${index()}]`;
const operator = (): string => oneOf(['+', '-', '&', '|', '^', '<<', '>>']);

const integer = (depth: number): string => made(
  depth,
  () => oneOf(['a', 'b', place(), `${oneOf(NUMBERS)}`]),
  () => `(${integer(depth - 1)} ${operator()} ${integer(0)} ${operator()} ${integer(0)} * 3 | 0)`,
  () => `atomics.${oneOf(['add', 'exchange'])}(${index()}, ${integer(depth - 1)})`,
  () => `atomics.compareExchange(${index()}, atomics.load(${index()}), ${integer(depth - 1)})`,
);

const condition = (depth: number): string => made(
  depth,
  () => `${integer(1)} ${oneOf(['===', '!==', '<', '<=', '>', '>='])} ${integer(1)}`,
  () => `${condition(depth - 1)} ${oneOf(['&&', '||'])} ${condition(depth - 1)}`,
  () => `(${condition(depth - 1)})`,
);

const statement = (depth: number): string => made(
  depth,
  () => `${oneOf(['a =', 'b =', `${place()} =`, `${place()} +=`])} ${integer(2)};`,
  () => `{ atomics.store(${index()}, ${integer(1)}); ${integer(1)}; }`,
  () => `{ let a = b; ${statement(depth - 1)} ${statement(depth - 1)} }`,
  () => `if (${condition(3)}) return ${integer(1)};`,
  () => `if (${condition(3)}) ${statement(depth - 1)} else ${statement(depth - 1)}`,
  () => `{ let n = 3; while (n > 0) { n -= 1; ${statement(depth - 1)} } }`,
);

test('ROUTINE-1: random routines do the same as WebAssembly and as JavaScript', () => {
  const text = Array.from({ length: 140 }, (_, n) =>
    `function f${n}(a, b) { ${statement(3)} ${statement(2)} return a ^ b; }`).join('\n');
  const [translated, plain] = [createRegion(PLAN).words, new Int32Array(256)].map((words) => {
    const own = privateWords(words, 128, 48);
    const routines = compileRoutines<Routines>(text, { words, own });
    const trace = Object.values(routines).map((routine) =>
      [NUMBERS.map((a, n) => routine(a, n - 1)), words.subarray(0, 48), own].join());
    return { trace, isNative: String(routines['f0']).includes('native code') };
  });
  expect([translated.isNative, plain.isNative]).toEqual([true, false]);
  expect(translated.trace).toEqual(plain.trace);
});

test('ROUTINE-3: prefetches change no word below 2^24, and one for a write stores', () => {
  const text = 'function f(a) { prefetchRead(a); prefetchWrite(a + 1); return 0; }';
  const given = [-1, 2 ** 24 - 1, -1, -1, -1];
  const after = [createRegion(PLAN).words, new Int32Array(256)].map((words) => {
    words.set(given);
    const { f } = compileRoutines<Routines>(text, { words });
    f(0, 0);
    f(2, 0);
    return [...words.subarray(0, given.length)];
  });
  expect(after).toEqual([given.with(3, 2 ** 24 - 1), given]);
});

test.each([
  'return a / 2;', 'return 1.5;', 'return 2147483648;', 'return a >>> 1;', 'return f(a);',
  'return b;', 'return other[0];', 'return a < 1;', 'if (a) return 1;', 'return atomics.or(0, 1);',
  '1 = a;', 'return prefetchWrite(a);', '{ const b = 1; } return b;', '{',
])('what is outside the syntax is refused: %s', (body) => {
  const { words } = createRegion(PLAN);
  expect(() => compileRoutines(`function f(a) { ${body} }`, { words })).toThrow(/a routine/);
});

test('private words begin as zeros, and no other array goes with a region', () => {
  const { words } = createRegion(PLAN);
  words.fill(7);
  expect([...privateWords(words, 1, 2), words[3]]).toEqual([0, 0, 7]);
  expect(() => compileRoutines('', { words, own: new Int32Array(1) })).toThrow(/outside/);
});
