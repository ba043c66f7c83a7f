import { cpu } from '@ganglion/gpu';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';

import { characters } from '../datasets/characters.js';
import { clusters } from '../datasets/clusters.js';
import { defineTraining } from '../definition/definition.js';
import type { TrainingDefinition, TrainingOptions } from '../definition/definition.js';
import { sequential } from '../definition/layers.js';
import { adamW, crossEntropy, sgd } from '../definition/optimizers.js';
import { relu } from '../layers/activations.js';
import { gpt } from '../layers/gpt.js';
import { conv2d, flatten, reshape } from '../layers/image.js';
import { linear } from '../layers/linear.js';
import { referenceRun } from '../testing/reference-run.js';
import type { StoreBlocks } from './memory-plan.js';
import { planRun } from './run-plan.js';
import { Store } from './store.js';

function define(options: Partial<TrainingOptions> = {}): TrainingDefinition {
  return defineTraining({
    model: () => sequential(linear(6, 9), relu(), linear(9, 3)),
    loss: crossEntropy(),
    optimizer: adamW({ learningRate: 0.01 }),
    data: clusters({ features: 6, classes: 3, count: 90, heldOut: 30 }),
    batch: 10,
    epochs: 2,
    ...options,
  });
}

function create(step: number): Store {
  const plan = planRun(define(), 2);
  return Store.create(createHostArena({ id: 0, sizeBytes: plan.sizeBytes }), plan.blocks, step);
}

function blocksOf(blocks: StoreBlocks): { offset: number; sizeBytes: number }[] {
  const found: { offset: number; sizeBytes: number }[] = [];
  const walk = (value: unknown): void => {
    if (typeof value !== 'object' || value === null) return;
    if ('offset' in value) found.push(value as { offset: number; sizeBytes: number });
    else for (const inner of Object.values(value)) walk(inner);
  };
  walk(blocks);
  return found;
}

describe('run plan', () => {
  it('PLAN-1: aligns blocks and keeps them apart', () => {
    const { blocks, sizeBytes } = planRun(define(), 3);
    const sorted = blocksOf(blocks).toSorted((a, b) => a.offset - b.offset);
    expect(sorted.length).toBeGreaterThan(30);
    let end = 0;
    for (const block of sorted) {
      expect(block.offset % 64).toBe(0);
      expect(block.offset).toBeGreaterThanOrEqual(end);
      end = block.offset + block.sizeBytes;
    }
    expect(end).toBeLessThanOrEqual(sizeBytes);
  });

  it('NUMERICS-N3: kernels beyond the number of shards idle', () => {
    expect(planRun(define({ shards: 2 }), 5).programs.length).toBe(2);
  });

  it('refuses a model that does not fit the data, naming both', () => {
    const wrong = define({ model: () => sequential(linear(5, 9), linear(9, 3)) });
    expect(() => planRun(wrong, 1)).toThrow(
      'layer linear-0: linear(5, 9) is given samples of shape (6), it takes (5)');
    const classes = define({ model: () => sequential(linear(6, 4)) });
    expect(() => planRun(classes, 1)).toThrow(/shape \(4\), the data have 3 classes/);
  });

  it.each([1, 2])('has room for the sums of wide layers in WebAssembly, kernels %i', async (n) => {
    // The way back meets ever larger weights, so that the backend's scratch grows twice.
    const sizes = [[1_100, 1_050], [1_050, 1_000], [1_000, 1_000], [1_000, 3]] as const;
    const definition = define({
      model: () => sequential(...sizes.map(([inputs, outputs]) =>
        linear(inputs, outputs, { weight: { kind: 'zeros' } }))),
      data: clusters({ features: 1_100, classes: 3, count: 8 }),
      batch: 8,
      shards: 8,
    });
    const { losses } = await referenceRun({ definition, kernels: n, steps: 1 });
    expect(losses[0]).toBeCloseTo(Math.log(3), 1);
    const native = planRun(definition, n, { hostMemory: true, profile: 'fma-f32' });
    expect(native.sizeBytes).toBeLessThan(planRun(definition, n).sizeBytes);
  });

  it('has room for a window of 8 MiB in WebAssembly', async () => {
    const wide = conv2d(2, 1, { size: 1_023, padding: 511 });
    const definition = define({
      model: () => sequential(
        reshape(1, 1, 2), wide, flatten(), linear(1, 3, { weight: { kind: 'zeros' }, bias: false }),
      ),
      data: clusters({ features: 2, classes: 3, count: 3 }),
      batch: 1,
      shards: 1,
    });
    const { losses } = await referenceRun({ definition, kernels: 1, steps: 1 });
    expect(losses[0]).toBeCloseTo(Math.log(3), 5);
  });

  it('counts temporaries as they share memory, so that checkpoints make room', () => {
    const [context, text] = [256, 'abc'.repeat(10_000)];
    const sizeOf = (batch: number, checkpoint: boolean): number => planRun(define({
      model: () => gpt({ vocabulary: 3, context, layers: 6, heads: 6, size: 384, checkpoint }),
      data: characters({ text, context, heldOut: 40 }),
      batch,
    }), 1).sizeBytes;
    expect(sizeOf(64, true)).toBeLessThan(sizeOf(64, false) / 2);
  });

  it('has room for the keys of a long sample in WebAssembly', () => {
    const [context, size] = [8_192, 128];
    const { programs, blocks, sizeBytes } = planRun(define({
      model: () => gpt({ vocabulary: 2, context, layers: 1, heads: 1, size }),
      data: characters({ text: 'ab'.repeat(context), context }),
      batch: 1,
      shards: 1,
    }), 1);
    const arena = createHostArena({ id: 0, sizeBytes });
    const own = blocks.kernels[0]?.device;
    const allocator = createAllocator({ arena, offset: own?.offset, sizeBytes: own?.sizeBytes });
    const backend = cpu()({ arenas: [arena], allocator });
    for (const { stage } of programs) expect(() => backend.compile(stage.program)).not.toThrow();
  });

  it('refuses a run over the limit of one arena', () => {
    const data = clusters({ features: 2 ** 20, classes: 2, count: 2 ** 12 });
    const large = define({ data, model: () => sequential(linear(2 ** 20, 2)) });
    expect(() => planRun(large, 1)).toThrow(/the limit is 4294967296/);
  });
});

describe('NUMERICS-N4: any number of kernels gives the same bits', () => {
  const cases: readonly (readonly [name: string, TrainingDefinition])[] = [
    ['4 uneven shards of 10, adamW', define()],
    ['8 shards of a batch of 5, some empty', define({ batch: 5, shards: 8 })],
    ['2 shards, sgd with momentum',
      define({ shards: 2, optimizer: sgd({ learningRate: 0.1, momentum: 0.9 }) })],
    ['1 shard', define({ shards: 1 })],
  ];
  it.each(cases)('%s', async (_, definition) => {
    const one = await referenceRun({ definition, kernels: 1, steps: 7 });
    for (const kernels of [2, 3, 4, 8]) {
      expect(await referenceRun({ definition, kernels, steps: 7 })).toEqual(one);
    }
    expect(one.losses[6]).toBeLessThan(one.losses[0] ?? 0);
  });

  it('the number of shards is part of the result and of the definition hash', async () => {
    const two = define({ shards: 2 });
    const four = define({ shards: 4 });
    expect(planRun(two, 1).definitionHash).not.toBe(planRun(four, 1).definitionHash);
    const hashes = await Promise.all([two, four].map(async (definition) =>
      (await referenceRun({ definition, kernels: 1, steps: 3 })).weightsHash));
    expect(hashes[0]).not.toBe(hashes[1]);
  });
});

describe('NUMERICS-N7: commit', () => {
  it('flips only when every writer has stamped the step', () => {
    const store = create(4);
    store.stamp(0, 5);
    expect(() => store.commit(5)).toThrow('writer 1 stamped 4');
    expect(store.committed).toBe(4);
    store.stamp(1, 5);
    expect(store.commit(5)).toBe(true);
    expect(store.committed).toBe(5);
  });

  it('STORE-2: commits a step again without effect, and never an earlier or later one', () => {
    const store = create(4);
    for (const writer of [0, 1]) store.stamp(writer, 5);
    store.commit(5);
    expect(store.commit(5)).toBe(true);
    for (const writer of [0, 1]) store.stamp(writer, 7);
    expect(store.commit(7)).toBe(false);
    expect(store.committed).toBe(5);
  });

  it('is seen through another attachment of the same arena', () => {
    const plan = planRun(define(), 2);
    const arena = createHostArena({ id: 0, sizeBytes: plan.sizeBytes });
    expect(() => Store.attach([arena], plan.blocks)).toThrow('no commit record');
    const store = Store.create(arena, plan.blocks, 2);
    const other = Store.attach([arena], plan.blocks);
    for (const writer of [0, 1]) other.stamp(writer, 3);
    expect(other.commit(3)).toBe(true);
    expect(store.committed).toBe(3);
    expect(() => Store.attach([], plan.blocks)).toThrow('no arena 0');
  });
});
