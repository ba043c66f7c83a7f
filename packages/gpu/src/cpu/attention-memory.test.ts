import { createAllocator, createHostArena } from '@ganglion/memory';
import { afterEach, expect, test, vi } from 'vitest';
import type { Program } from '../contract.js';
import { nativeKernels, nativeWorkspaceBytes } from '../fixtures/native-kernels.js';
import { createTape } from '../tape.js';
import { runOnce } from '../testing/index.js';
import { cpu } from './cpu.js';
import type { CpuOptions } from './options.js';

/**
 * Attention never holds the scores of all queries with all keys: each kind of memory that it uses
 * has less than one byte for each score, which would take four.
 */

const HEAD_SIZE = 4;

const arena = createHostArena({ id: 42, sizeBytes: 2 ** 22 });
const kernels = await nativeKernels();

afterEach(() => vi.unstubAllGlobals());

/** Attention of one head and its gradient; value 0 is qkv. */
function bothWays(tokens: number, causal: boolean): Program {
  const tape = createTape();
  const qkv = tape.parameter([1, tokens, 3 * HEAD_SIZE]);
  const out = tape.output(tape.attention(qkv, { heads: 1, causal }).out);
  for (const gradient of tape.gradients({ losses: out, of: [qkv] })) tape.output(gradient);
  return tape.program();
}

/** Runs it where values, temporaries and the scratch of the backend have tokens² bytes in all. */
function attend(options: CpuOptions, tokens: number, causal: boolean): void {
  const allocator = createAllocator({ arena, sizeBytes: tokens ** 2 });
  const backend = cpu(options)({ arenas: [arena], allocator });
  const ones = new Array<number>(tokens * 3 * HEAD_SIZE).fill(1);
  const [out, gradient] = runOnce(backend, bothWays(tokens, causal), new Map([[0, ones]])).values();
  backend.close();
  // Of the last token's value: the share of it that each query which sees it takes.
  expect([out?.at(-1), gradient?.at(-1)])
    .toEqual([expect.closeTo(1), expect.closeTo(causal ? 1 / tokens : 1, 4)]);
}

/** Counts the bytes of the Float32Arrays with memory of their own that are made from now on. */
function countArrays(): () => number {
  let bytes = 0;
  vi.stubGlobal('Float32Array', new Proxy(Float32Array, {
    construct(target, given: unknown[]) {
      const made = Reflect.construct(target, given) as Float32Array;
      if (made.buffer !== given[0]) bytes += made.byteLength;
      return made;
    },
  }));
  return () => bytes;
}

test.for([
  { wasm: false, causal: true }, { wasm: true, causal: true }, { wasm: true, causal: false },
])('without the addon, attention and its gradient keep no matrix of scores: %o', (how) => {
  const tokens = 512;
  const arrayBytes = countArrays();
  attend({ wasm: how.wasm }, tokens, how.causal);
  expect(arrayBytes()).toBeGreaterThan(0);
  expect(arrayBytes()).toBeLessThan(tokens ** 2);
});

test.for([true, false])(
  'native attention and its gradient keep no matrix of scores: causal %s',
  async (causal, { skip }) => {
    if (typeof kernels === 'string') return skip(kernels);
    // So many, as the workspace has the packing buffers of products too: below 4 MiB.
    const tokens = 2_048;
    attend({ kernels }, tokens, causal);
    const bytes = await nativeWorkspaceBytes();
    expect(bytes).toBeGreaterThan(0);
    expect(bytes).toBeLessThan(tokens ** 2);
  },
);
