/**
 * What threads of one isolate need to go on before any atomic access of another. Shipped code has
 * no seam for this: the global `Atomics` is replaced for a while, and routines run as their text.
 */
import type { Codec } from '@ganglion/runtime/contract';
import { SystemMemory } from '../memory.js';

const PAUSE = Symbol('pause');
const ACCESSES = [
  'load', 'store', 'add', 'sub', 'and', 'or', 'xor', 'exchange', 'compareExchange',
] as const;

type Words = Int32Array & { [PAUSE]?: () => void };
type Access = (words: Words, word: number, value: number, other: number) => number;

const pausing = (access: Access): Access => (words, word, value, other) => {
  words[PAUSE]?.();
  return access(words, word, value, other);
};

/** One thread's view. @param pause is called before each atomic access, in `withPreemption` */
export function preemptible({ sizes, region }: SystemMemory, pause: () => void): SystemMemory {
  return new SystemMemory(sizes, region.memory, ({ words }) =>
    ({ words: Object.assign(words.subarray(), { [PAUSE]: pause }) }));
}

/** Has a codec copy what it encodes: its views are of a buffer that the isolate has once. */
export function copyEncodings(codec: Codec): void {
  const encodeView = codec.encodeView.bind(codec);
  codec.encodeView = (value) => encodeView(value).slice();
  codec.encodeParts = (value) => {
    const whole = codec.encodeView(value);
    return { parts: [whole], length: whole.length };
  };
}

/** Until `run` has settled. `Atomics` on other words do what they always do. */
export async function withPreemption<T>(run: () => Promise<T>): Promise<T> {
  const real = Atomics;
  const accesses = ACCESSES.map((name) => [name, pausing(real[name] as Access)]);
  globalThis.Atomics = { __proto__: real, ...Object.fromEntries(accesses) };
  try {
    return await run();
  } finally {
    globalThis.Atomics = real;
  }
}
