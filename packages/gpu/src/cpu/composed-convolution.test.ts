import assert from 'node:assert/strict';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import type { Program } from '../contract.js';
import type { ConvolutionOptions } from '../convolution.js';
import { conv2d } from '../convolution.js';
import { counterUniform } from '../counter-random.js';
import { composedConv2d } from '../fixtures/composed-convolution.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { elementCount } from '../shape.js';
import { createTape } from '../tape.js';
import type { Tensor } from '../tensor.js';
import { runOnce } from '../testing/index.js';
import type { CpuOptions } from './options.js';
import { cpu } from './cpu.js';

/**
 * NUMERICS-N1, -N4: convolution has the bits of its windows multiplied as a matrix, forwards and in
 * both gradients, on every path and for any number of threads.
 */

const arena = createHostArena({ id: 24, sizeBytes: 2 ** 26 });
const EDGES = [0, 1, 1, 3, 6];

interface Network {
  readonly images: readonly [number, number, number];
  /** The second convolution is of the first one's result. */
  readonly filters: readonly [number, number];
  readonly windows: readonly [ConvolutionOptions, ConvolutionOptions];
}

const NETWORKS: readonly Network[] = [
  {
    images: [9, 8, 3], filters: [5, 4],
    windows: [{ size: [3, 3], padding: [1, 1] }, { size: [3, 2], stride: [2, 1] }],
  },
  {
    images: [13, 14, 1], filters: [66, 10], // 594 numbers of a window
    windows: [
      { size: [5, 5], stride: [1, 2], padding: [2, 0] }, { size: [3, 3], padding: [2, 1] },
    ],
  },
  {
    images: [40, 41, 2], filters: [17, 3], // more windows than a block
    windows: [{ size: [2, 2] }, { size: [1, 1], stride: [3, 3] }],
  },
];

type Convolve = typeof composedConv2d;

function record({ images, filters, windows }: Network, convolve: Convolve, sum: boolean) {
  const tape = createTape();
  const batch = EDGES.at(-1) ?? 0;
  const x = tape.input([batch, ...images]);
  const parameters: Tensor[] = [];
  let hidden = x;
  windows.forEach((options, layer) => {
    const depth = options.size[0] * options.size[1] * (hidden.shape[3] ?? 0);
    const n = filters[layer] ?? 0;
    const [filter, bias] = [tape.parameter([depth, n]), tape.parameter([n])];
    parameters.push(filter, bias);
    const activation = layer === 0 ? 'relu' : 'none';
    hidden = convolve(tape, hidden, filter, { ...options, bias, activation });
  });
  const labels = tape.input(hidden.shape.slice(0, -1), 'i32');
  const { losses } = tape.softmaxCrossEntropy(hidden, labels, { scale: 0.5 });
  const gradients = tape.gradients({ losses, of: parameters, edges: EDGES, sum });
  const outputs = [hidden, losses, ...gradients].map((tensor) => tape.output(tensor));
  const inputs = new Map([x, labels, ...parameters].map(({ id, shape, dtype }, seed) => [id,
    Array.from({ length: elementCount(shape) }, (_, i) =>
      (dtype === 'i32' ? i % 3 : Math.fround(counterUniform(seed, i) - 0.5)))]));
  return { program: tape.program(), inputs, outputs };
}

type Recorded = ReturnType<typeof record>;

function run({ program, inputs, outputs }: Recorded, options: CpuOptions): readonly Int32Array[] {
  const backend = cpu(options)({ arenas: [arena], allocator: createAllocator({ arena }) });
  const found = runOnce(backend, program, inputs);
  backend.close();
  return outputs.map(({ id }) => new Int32Array((found.get(id) ?? new Float32Array(0)).buffer));
}

/** How the backend is made, or why it cannot be. */
type Subject = readonly [name: string, options: (() => CpuOptions) | string];

async function nativeSubjects(): Promise<readonly Subject[]> {
  const kernels = await nativeKernels();
  if (typeof kernels === 'string') return [['native kernels', kernels]];
  return kernels.levels.flatMap((level) => [1, 3].map((threads): Subject => [
    `${level}, ${threads} threads`,
    () => {
      kernels.forceLevel(level);
      return { kernels, threads, oversubscribe: true };
    },
  ]));
}

const subjects: readonly Subject[] = [
  ['plain TypeScript', () => ({ wasm: false })],
  ['WebAssembly', () => ({ wasm: 'always' })],
  ...(await nativeSubjects()),
];

describe.each(subjects)('NUMERICS-N1, -N4: %s', (_, options) => {
  it.for(NETWORKS)('convolutions of $images', (network, { skip }) => {
    if (typeof options === 'string') return skip(options);
    for (const sum of [false, true]) {
      const [own, composed] = [conv2d, composedConv2d].map((of) => record(network, of, sum));
      expect(kindsOf(own?.program)).toEqual(expect.arrayContaining(['conv2d', 'shardConv2d']));
      expect(kindsOf(composed?.program)).not.toContain('conv2d');
      const [found, expected] = [own, composed].map((of): unknown =>
        run(of as Recorded, options()));
      assert.deepEqual(found, expected); // `toEqual` takes longer than the convolutions
    }
  });
});

function kindsOf(program: Program | undefined): readonly string[] {
  return program?.ops.map(({ kind }) => kind) ?? [];
}
