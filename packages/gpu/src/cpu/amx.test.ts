/** `cpu({ amx: true })`. The kernel's own tests are native/core/cpu/bf16_matmul_test.cc. */
import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import type { Slot } from '../contract.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { createTape } from '../index.js';
import { cpu } from './cpu.js';
import type { CpuOptions } from './options.js';

const found = await nativeKernels();
const kernels = typeof found === 'string' ? undefined : found;
const hasAmx = kernels?.runsAmx?.() === true;
const arena = createHostArena({ id: 1, sizeBytes: 2 ** 24 });

/** Of a(m,k) and b(k,n), as bf16. */
function product(options: CpuOptions, a: Float32Array, b: Float32Array, k: number) {
  const allocator = createAllocator({ arena });
  const backend = cpu({ kernels, ...options })({ arenas: [arena], allocator });
  const tape = createTape();
  const [x, y] = [tape.input([a.length / k, k]), tape.input([k, b.length / k])];
  const z = tape.output(tape.matmul(tape.cast(x, 'bf16'), tape.cast(y, 'bf16')));
  const out = new Float32Array((a.length / k) * (b.length / k)).fill(Number.NaN);
  const bindings: Slot[] = [];
  const [, , result] = ([[x, a], [y, b], [z, out]] as const).map(([{ id }, numbers]) => {
    const slot = backend.allocate(numbers.byteLength);
    backend.write(slot, new Uint8Array(numbers.buffer));
    return (bindings[id] = slot);
  });
  backend.launch(backend.compile(tape.program()), bindings);
  backend.read(result as Slot, new Uint8Array(out.buffer));
  backend.close();
  return { out, profile: backend.capabilities.numericProfile };
}

/** One chain loses both ones. AMX adds the odd terms first. */
function orderOf(options: CpuOptions): unknown[] {
  const { out: [sum], profile } =
    product(options, Float32Array.of(2 ** 24, 1, 0, 1), Float32Array.of(1, 1, 1, 1), 4);
  return [sum, profile];
}

test('without native kernels the option changes nothing', () => {
  expect(orderOf({ kernels: undefined, amx: true })).toEqual([2 ** 24, 'plain-f32']);
});

test('NUMERICS-N6: the profile names AMX exactly where that sums', ({ skip }) => {
  if (kernels === undefined) return skip('no addon');
  const portable = [2 ** 24, 'fma-f32'];
  expect(orderOf({})).toEqual(portable);
  expect(orderOf({ amx: true })).toEqual(hasAmx ? [2 ** 24 + 2, 'fma-f32+amx-bf16'] : portable);
  const { level } = kernels;
  kernels.forceLevel('scalar');
  expect(orderOf({ amx: true })).toEqual(portable);
  kernels.forceLevel(level);
});

const waves = (length: number): Float32Array =>
  Float32Array.from({ length }, (_, i) => Math.sin(i));

test.for([[333, 100, 500], [70, 300, 1_100], [5, 1_300, 200]] as const)(
  'NUMERICS-N2: AMX gives the same bits on 1, 2 and 3 threads (%s)',
  ([m, n, k], { skip }) => {
    if (!hasAmx) return skip('no AMX');
    const [one, ...more] = [1, 2, 3].map((threads) =>
      product({ amx: true, threads, oversubscribe: true }, waves(m * k), waves(k * n), k).out);
    expect(one?.some(Number.isNaN)).toBe(false);
    expect(more).toEqual([one, one]);
  },
);
