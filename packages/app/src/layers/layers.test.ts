import { cpu, expression, linkForward } from '@ganglion/gpu';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';

import { characters } from '../datasets/characters.js';
import { clusters } from '../datasets/clusters.js';
import { defineTraining } from '../definition/definition.js';
import type { TrainingDefinition } from '../definition/definition.js';
import type { Layer, Model } from '../definition/layers.js';
import { sequential } from '../definition/layers.js';
import { recordNetwork } from '../definition/network.js';
import type { Network } from '../definition/network.js';
import { adamW, crossEntropy } from '../definition/optimizers.js';
import { planRun } from '../store/run-plan.js';
import type { RunPlan } from '../store/run-plan.js';
import { referenceRun } from '../testing/reference-run.js';
import { gelu, relu, silu, softmax, tanh } from './activations.js';
import { causalAttention, selfAttention } from './attention.js';
import { checkpoint } from './checkpoint.js';
import { dropout } from './dropout.js';
import { embedding } from './embedding.js';
import { gpt } from './gpt.js';
import { conv2d, reshape } from './image.js';
import { linear, unembedding } from './linear.js';
import { layerNorm, rmsNorm } from './normalization.js';
import { residual } from './residual.js';

const text = 'abcd'.repeat(60);

function overText(model: () => Model): TrainingDefinition {
  return defineTraining({
    model, loss: crossEntropy(), optimizer: adamW({ learningRate: 3e-2 }), batch: 8, epochs: 50,
    data: characters({ text, context: 6, stride: 3 }),
  });
}

function overNumbers(...layers: readonly Layer[]): TrainingDefinition {
  return defineTraining({
    model: () => sequential(...layers), loss: crossEntropy(), batch: 16, epochs: 90,
    optimizer: adamW({ learningRate: 3e-2 }),
    data: clusters({ features: 6, classes: 3, count: 320, heldOut: 100, spread: 0.5 }),
  });
}

/** Bytes that the first worker's step needs beside what is bound. */
function temporaryBytes({ programs }: RunPlan): number {
  const arena = createHostArena({ id: 0, sizeBytes: 2 ** 22 });
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  return backend.compile(programs[0]?.stage.program ?? { values: [], ops: [] }).temporaryBytes;
}

function sizesOf({ parameters }: Network): Record<string, number> {
  return Object.fromEntries(parameters.map(({ name, size }) => [name, size]));
}

function smallGpt(dropoutRate = 0): Model {
  return gpt({ vocabulary: 4, context: 6, layers: 1, heads: 2, size: 8, dropout: dropoutRate });
}

describe('layers', () => {
  it('a GPT of nanoGPT\'s CPU setting has its 807,168 weights, the table once', () => {
    const text89 = Array.from({ length: 89 }, (_, i) => String.fromCodePoint(33 + i)).join('');
    const network = recordNetwork({
      ...overText(() => gpt({ vocabulary: 89, context: 64, layers: 4, heads: 4, size: 128 })),
      data: characters({ text: text89, context: 64 }),
    });
    const total = network.parameters.reduce((sum, { size }) => sum + size, 0);
    expect(total).toBe(807_168);
    expect(network.names).toHaveLength(11);
    expect(network.shared.at(-1)).toEqual(network.shared[0]?.slice(0, 1));
    expect(network.parameters[2]?.name).toBe('1.0.scale');
  });

  it('each of them learns what one linear layer learns', async () => {
    const definition = overNumbers(
      linear(6, 16, { bias: false }), layerNorm(16), gelu(),
      residual(linear(16, 16), silu(), rmsNorm(16), tanh()), relu(),
      residual(linear(16, 4), softmax(), softmax({ log: true }), linear(4, 16)), linear(16, 3),
    );
    const { accuracy, losses } = await referenceRun({ definition, kernels: 1, steps: 120 });
    expect(accuracy).toBeGreaterThan(0.8);
    expect(losses.at(-1)).toBeLessThan((losses[0] ?? 0) / 2);
    expect(sizesOf(recordNetwork(definition))).toMatchObject({
      '0.weight': 96, '1.scale': 16, '1.bias': 16, '3.0.weight': 256, '3.2.scale': 16,
    });
  });

  it('NUMERICS-N3: a GPT learns a text, with the same bits for any number of kernels', async () => {
    const definition = overText(() => smallGpt());
    const runs = await Promise.all([1, 2, 4].map((kernels) =>
      referenceRun({ definition, kernels, steps: 60 })));
    expect(new Set(runs.map(({ weightsHash }) => weightsHash)).size).toBe(1);
    const losses = runs[0]?.losses ?? [];
    expect(losses[0]).toBeCloseTo(Math.log(4), 1);
    expect(losses.at(-1)).toBeLessThan(0.1);
  });

  it('NUMERICS-N3: labels that are ignored leave the mean, with the same bits', async () => {
    const whole = overText(() => smallGpt());
    const data: TrainingDefinition['data'] = {
      ...whole.data,
      load: async (memory, context) => {
        await whole.data.load(memory, context);
        memory.labels.forEach((_, at) => { if (at % 3 === 0) memory.labels[at] = -100; });
      },
    };
    const definition = { ...whole, data, loss: crossEntropy({ ignoreLabel: -100 }) };
    const runs = await Promise.all([1, 2, 4].map((kernels) =>
      referenceRun({ definition, kernels, steps: 30 })));
    expect(new Set(runs.map(({ weightsHash }) => weightsHash)).size).toBe(1);
    const losses = runs[0]?.losses ?? [];
    expect(losses[0]).toBeCloseTo(Math.log(4), 1);
    expect(losses.at(-1)).toBeLessThan(0.5);
    expect(runs[0]?.accuracy).toBe(whole.data.heldOut === 0 ? 0 : 1);
  });

  it('NUMERICS-N5: a GPT with dropout learns too, with the same bits for any kernels', async () => {
    const runs = await Promise.all([1, 2, 4].map((kernels) =>
      referenceRun({ definition: overText(() => smallGpt(0.1)), kernels, steps: 90 })));
    expect(new Set(runs.map(({ weightsHash }) => weightsHash)).size).toBe(1);
    const losses = runs[0]?.losses ?? [];
    expect(losses.at(-1)).toBeLessThan((losses[0] ?? 0) / 2);
    const others = await Promise.all([0, 0.2].map((rate) =>
      referenceRun({ definition: overText(() => smallGpt(rate)), kernels: 1, steps: 1 })));
    for (const other of others) expect(other.losses[0]).not.toBe(losses[0]);
  });

  it('KERNELS-A1: a GPT with checkpoints has the same bits and hash, in less memory', async () => {
    const sizes = { vocabulary: 4, context: 6, layers: 3, heads: 2, size: 16, dropout: 0.1 };
    const [plain, again] = [false, true].map((isCheckpointed) =>
      overText(() => gpt({ ...sizes, checkpoint: isCheckpointed }))) as
      [TrainingDefinition, TrainingDefinition];
    const runs = await Promise.all([plain, again].map((definition) =>
      referenceRun({ definition, kernels: 2, steps: 4 })));
    expect(runs[1]).toEqual(runs[0]);
    const [before, after] = [planRun(plain, 2), planRun(again, 2)];
    expect(after.definitionHash).toBe(before.definitionHash);
    expect(temporaryBytes(after)).toBeLessThan(temporaryBytes(before) / 1.5);
  });

  it('dropout has a rate from 0, below 1', () => {
    expect(() => dropout(1)).toThrow('rate of dropout is 1, it must be a number from 0, below 1');
    expect(recordNetwork(overNumbers(linear(6, 3), dropout(0))).names[1]).toBe('dropout-1');
  });

  it.each([0, 0.5])('a model that is only dropout(%d) predicts its samples', async (rate) => {
    const copy: Layer = {
      ...relu(), build: (builder, x) => builder.map(expression((same) => same), [x])[0] ?? x,
    };
    const data = clusters({ features: 3, classes: 3, count: 320, heldOut: 100, spread: 0.5 });
    const run = (...layers: readonly Layer[]) =>
      referenceRun({ definition: { ...overNumbers(...layers), data }, kernels: 2, steps: 2 });
    const [alone, copied] = await Promise.all([run(dropout(rate)), run(dropout(rate), copy)]);
    expect(alone.losses).toHaveLength(2);
    expect([alone.losses, alone.accuracy]).toEqual([copied.losses, copied.accuracy]);
  });

  it.each([[causalAttention, true], [selfAttention, false]])(
    '%o: whether tokens see only those before them',
    (attention, causal) => {
      const own = attention({ size: 8, heads: 2 });
      const layers = () => sequential(embedding({ count: 4, size: 8 }), own, linear(8, 4));
      const { segments } = recordNetwork(overText(layers));
      const { ops } = linkForward({ segments, rows: 2 }).program;
      expect(ops.find(({ kind }) => kind === 'attention')).toMatchObject({ heads: 2, causal });
    },
  );

  const table = embedding({ count: 4, size: 8 });

  it('indices may be reshaped before their embedding', async () => {
    const definition =
      overText(() => sequential(reshape(2, 3), table, reshape(6, 8), linear(8, 4)));
    const { losses } = await referenceRun({ definition, kernels: 1, steps: 60 });
    expect(losses.at(-1)).toBeLessThan(0.1);
  });

  it('a weight is shared with its own layer, though another has the same definitions', () => {
    const first = linear(6, 6);
    const second = { ...first };
    const parameters = first.parameters.map((own) =>
      ({ ...own, of: { layer: second, name: own.name } }));
    const layers = [first, second, { ...first, parameters }, linear(6, 3)];
    expect(recordNetwork(overNumbers(...layers)).shared[2]).toEqual([2, 3]);
  });

  it('a weight is shared with a copy of its layer', () => {
    const model = sequential({ ...table, kind: 'tokens' }, unembedding(table));
    expect(recordNetwork(overText(() => model)).shared).toEqual([[0], [0]]);
  });

  it('a weight inside a residual can be shared, and a checkpoint there counts', () => {
    const owner = linear(6, 6);
    const parameters = owner.parameters.map((own) =>
      ({ ...own, of: { layer: owner, name: own.name } }));
    const { shared, segments } = recordNetwork(overNumbers(
      residual(layerNorm(6), checkpoint(owner)), { ...owner, parameters }, linear(6, 3)));
    expect(shared).toEqual([[0, 1, 2, 3], [2, 3], [4, 5]]);
    expect(segments[0]?.checkpoint).toBe(true);
  });

  it('share weights within one residual sum, of the earlier layer alone', () => {
    const owner = linear(6, 6);
    const parameters = owner.parameters.map((own) =>
      ({ ...own, of: { layer: owner, name: own.name } }));
    const tied = { ...owner, parameters };
    expect(recordNetwork(overNumbers(residual(layerNorm(6), owner, tied), linear(6, 3))).shared)
      .toEqual([[0, 1, 2, 3, 2, 3], [4, 5]]);
    expect(() => recordNetwork(overNumbers(residual(tied, owner), linear(6, 3))))
      .toThrow('shares weight of a layer that is not before it in the model');
  });

  it.each<[string, () => Model, string]>([
    ['samples of numbers for an embedding', () => sequential(linear(6, 6), table),
      'layer linear-0: matmul: a is i32, needed is f32'],
    ['an embedding of other tokens',
      () => sequential(embedding({ count: 4, size: 8, tokens: 5 }), linear(8, 4)),
      'layer embedding-0: embedding with 5 tokens is given samples of shape (6)'],
    ['a width that does not fit', () => sequential(table, linear(9, 4)),
      'linear-1: linear(9, 4) is given samples of shape (6, 8), it takes (9) as their last'],
    ['one row for all labels', () => sequential(table, linear(8, 5)),
      'the data have 4 classes: its last layer must give (6, 4)'],
    ['a residual sum of another width', () => sequential(table, residual(linear(8, 4))),
      'layer residual-1: residual is given samples of shape (6, 8), its layers give (6, 4)'],
    ['one that could be broadcast', () => sequential(table, residual(linear(8, 1))),
      'its layers give (6, 1)'],
    ['a table of another model',
      () => sequential(embedding({ count: 4, size: 8 }), unembedding(table)),
      'layer unembedding-1 shares table of a layer that is not before it in the model'],
  ])('%s: refused in one sentence', (_, model, message) => {
    const data = characters({ text, context: 6 });
    expect(() => recordNetwork({ ...overText(model), data })).toThrow(message);
  });

  it.each<[() => unknown, string]>([
    [() => causalAttention({ size: 10, heads: 3 }),
      'heads of causalAttention is 3, it must divide the size 10'],
    [() => selfAttention({ size: 4, heads: 0 }),
      'heads of selfAttention is 0, it must be an integer from 1 to 4'],
    [() => embedding({ count: 0, size: 1 }),
      'count of embedding is 0, it must be an integer from 1'],
    [() => unembedding(relu()), 'unembedding of relu, it has no table'],
    [() => residual(), 'layers of residual is 0, it must be an integer from 1'],
    [() => residual(relu as never), 'argument 0 of residual is no layer'],
    [() => softmax({ axis: 0 } as object), 'softmax has no option axis'],
    [() => conv2d(1, 1, {} as never), 'size of conv2d is undefined, it must be an integer'],
    [() => rmsNorm(4, { epsilon: -1 }), 'epsilon of rmsNorm is -1, it must be a number from 0'],
    [() => layerNorm(4, { bias: true, eps: 1 } as object), 'layerNorm has no option eps'],
    [() => gpt({ vocabulary: 4, context: 6, layers: 0, heads: 2, size: 8 }),
      'layers of gpt is 0, it must be an integer from 1 to 64'],
  ])('%o is refused', (build, message) => {
    expect(build).toThrow(message);
  });
});

describe('options of a caller without types', () => {
  const sizes = { vocabulary: 4, context: 2, layers: 1, heads: 1, size: 2 };
  const word = 'false' as never;

  it.each<[() => unknown, string]>([
    [() => linear(2, 3, false as never), 'options of linear are false, they must be an object'],
    [() => layerNorm(8, 1e-3 as never), 'options of layerNorm are 0.001'],
    [() => crossEntropy(-100 as never), 'options of crossEntropy are -100'],
    [() => conv2d(1, 2, undefined as never), 'options of conv2d are undefined'],
    [() => linear(2, 3, { bias: word }), 'bias of linear is "false", it must be true or false'],
    [() => conv2d(1, 2, { size: 1, bias: word }), 'bias of conv2d is "false"'],
    [() => layerNorm(8, { bias: word }), 'bias of layerNorm is "false"'],
    [() => gpt({ ...sizes, checkpoint: 1 as never }), 'checkpoint of gpt is 1'],
    [() => dropout(null as never), 'rate of dropout is null'],
    [() => unembedding(undefined as never), 'argument 0 of unembedding is no layer'],
  ])('are refused, not replaced by the defaults: %#', (make, message) => {
    expect(make).toThrow(message);
  });
});
