import { expect, onTestFinished, test, vi } from 'vitest';
import { compileIn } from './compile.js';
import type { GeneratedMemory } from './compile.js';

const newMemory = (): GeneratedMemory => ({
  words: new Int32Array(), floats: new Float32Array(), doubles: new Float64Array(),
  bytes: new Uint8Array(),
});

test('V8 gets no text twice from one system, and the same texts from another', () => {
  const compile = vi.spyOn(globalThis, 'Function');
  onTestFinished(() => compile.mockRestore());
  const [first, second] = [newMemory(), newMemory()].map((memory) => [1, 2, 1].map((number) => {
    compileIn(memory, {}, `return ${number};`);
    return compile.mock.lastCall?.at(-1);
  }));
  expect(new Set(first).size).toBe(3);
  expect(second).toEqual(first);
});
