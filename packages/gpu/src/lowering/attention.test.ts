import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, it } from 'vitest';
import type { AttentionOp, BackendFactory } from '../contract.js';
import { cpu } from '../cpu/cpu.js';
import { deviceBackend } from '../device/device-backend.js';
import { nativeKernels } from '../fixtures/native-kernels.js';
import { sharedDevice } from '../fixtures/shared-device.js';
import { referenceDevice } from '../kernel/reference.js';
import { runOnce } from '../testing/index.js';
import type { Elements } from '../testing/index.js';
import { input, output } from '../testing/operations.js';
import type { Part } from './attention-heads.js';
import { Heads } from './attention-heads.js';
import { ALONE } from './product-step.js';
import { realSide, runProduct } from './products.js';
import type { KernelStep } from './step.js';
import { Lowering } from './step.js';

const kernels = await nativeKernels();
const open = sharedDevice(referenceDevice());
const arena = createHostArena({ id: 30, sizeBytes: 2 ** 22 });

/** A device that computes with vectors keeps 2^18 scores. */
const vectors = deviceBackend('reference', () => {
  const device = open();
  return { ...device, limits: { ...device.limits, vectorWidth: 16 } };
});

function numbers(seed: number, count: number): readonly number[] {
  return Array.from({ length: count }, (_, i) => Math.fround(Math.sin(seed + i * i)));
}

function queriesOf({ samples, heads, queries }: Part): number {
  return samples * heads * queries;
}

function gradientOf(factory: BackendFactory, tokens: number): Elements | undefined {
  const backend = factory({ arenas: [arena], allocator: createAllocator({ arena }) });
  const program = {
    values: [
      input(1, tokens, 1), input(1, tokens, 3), input(1, tokens, 1), input(1, 1, tokens),
      output(1, tokens, 3),
    ],
    ops: [{
      kind: 'attentionGradient', gradient: 0, qkv: 1, output: 2, logSum: 3, out: 4, heads: 1,
      causal: true, factor: 1,
    }],
  } as const;
  const inputs = [1, 3, 1, 1].map((each, id) => [id, numbers(id, each * tokens)] as const);
  const found = runOnce(backend, program, new Map(inputs));
  backend.close();
  return found.get(4);
}

it('NUMERICS-N1: chains over queries go on from one part of them to the next', ({ skip }) => {
  if (typeof kernels === 'string') return skip(kernels);
  expect(gradientOf(vectors, 514)).toEqual(gradientOf(cpu({ kernels }), 514));
});

it('ACCESSES-1: chains that go on read no element of the output that another one writes', () => {
  const values = [input(1, 1), input(1, 1), output(1, 1)];
  const to = new Lowering({ values, ops: [] }, { vectorWidth: 1 });
  runProduct(to, {
    name: 'resumed', a: realSide('a', 0, 1, true), b: realSide('b', 1, 1, false), out: 2,
    outFirst: 0, outWide: 1, isResumed: true, bias: undefined, activation: 'none', m: 1, n: 1, k: 1,
    batch: ALONE, isBf16: false, kernels: new Map(),
  });
  const { kernel, groups, uniforms } = to.lowered.steps[0] as KernelStep;
  const device = referenceDevice()();
  const [buffer, elements] = [device.allocate(12), Float32Array.of(2, 3, 4)];
  device.write(buffer, 0, new Uint8Array(elements.buffer));
  const buffers = [0, 1, 2].map((first) => ({ buffer, first, length: 1 }));
  device.launch([{ kernel: device.load(kernel), groups, buffers, uniforms }]);
  device.read(buffer, 0, new Uint8Array(elements.buffer));
  device.close();
  expect([...elements]).toEqual([2, 3, 10]);
});

it.each([
  ['whole samples', [70, 2, 64], 3],
  ['whole heads', [2, 5, 256], 4],
  ['queries of one head', [1, 2, 1_000], 8],
])('parts of %s follow each other', (_what, [samples, heads, tokens], count) => {
  const values = [
    input(samples, tokens, 3 * heads), output(samples, tokens, heads),
    output(samples, heads, tokens),
  ];
  const op: AttentionOp = {
    kind: 'attention', qkv: 0, out: 1, logSum: 2, heads, causal: true, factor: 1,
  };
  const found = new Heads(new Lowering({ values, ops: [op] }, { vectorWidth: 16 }), op);
  const parts = found.parts();
  let row = 0;
  for (const part of parts) {
    expect(found.firstRow(part)).toBe(row);
    row += queriesOf(part);
  }
  expect([parts.length, row]).toEqual([count, samples * heads * tokens]);
  expect(Math.max(...parts.map((part) => queriesOf(part) * tokens))).toBeLessThanOrEqual(2 ** 18);
});
