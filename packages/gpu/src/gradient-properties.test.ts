import { createAllocator, createHostArena } from '@ganglion/memory';
import { afterAll, describe, expect, test } from 'vitest';
import type { Backend, ValueId } from './contract.js';
import { cpu } from './cpu/cpu.js';
import type { Task } from './fixtures/random-task.js';
import { randomTask } from './fixtures/random-task.js';
import { Draws } from './testing/draws.js';
import { runOnce, runOracle } from './testing/index.js';

/** Of one test. */
const NETWORKS = 60;
const STEP = 2 ** -21;
/** Of slopes: constants of expressions are f32, and so is 2 / √π. */
const TOLERANCE = 2 ** -17;

/** Of up to 5 samples, ascending; some shards may be empty. */
function randomEdges(draws: Draws): number[] {
  const batch = 1 + draws.below(5);
  const inner = Array.from({ length: draws.below(4) }, () => draws.below(batch + 1));
  return [0, ...inner.toSorted((a, b) => a - b), batch];
}

type Directions = ReadonlyMap<ValueId, readonly number[]>;

/** Loss of each shard, with every parameter moved by `step` of its direction. */
function shardLosses(
  { program, samples, parameters, losses }: Task,
  edges: readonly number[],
  directions: Directions,
  step: number,
): number[] {
  const moved = [...parameters].map(([id, numbers]) => [
    id, numbers.map((value, i) => value + step * (directions.get(id)?.[i] ?? 0)),
  ] as const);
  const values = runOracle(program, new Map([...samples, ...moved]));
  return edges.slice(1).map((to, shard) => losses.reduce((total, { id, scale }) => {
    const found = values.get(id) ?? new Float64Array(0);
    const each = found.length / (edges.at(-1) ?? 1);
    return found.slice(each * (edges[shard] ?? 0), each * to)
      .reduce((sum, loss) => sum + scale * loss, total);
  }, 0));
}

/**
 * Along a random direction of all parameters together, the loss of every shard changes as its
 * gradients say, whatever the layers, losses, shapes and shards are.
 * @returns for each shard how far the two are apart, as a share of their parts.
 */
function apart(seed: number): readonly number[] {
  const draws = new Draws(1_000_000 + seed);
  const edges = randomEdges(draws);
  const task = randomTask({ seed, edges, isMixed: edges.length === 2 });
  const { program, samples, parameters, gradients } = task;
  const directions = new Map([...parameters].map(([id, numbers]) =>
    [id, numbers.map(() => 2 * draws.unit() - 1)]));
  const values = runOracle(program, new Map([...samples, ...parameters]));
  const above = shardLosses(task, edges, directions, STEP);
  const below = shardLosses(task, edges, directions, -STEP);
  return above.map((loss, shard) => {
    const slope = (loss - (below[shard] ?? Number.NaN)) / (2 * STEP);
    let [gradient, size] = [0, 1];
    [...directions.values()].forEach((direction, index) => {
      const of = values.get(gradients[index] ?? -1) ?? new Float64Array(0);
      direction.forEach((way, i) => {
        const part = way * (of[shard * direction.length + i] ?? Number.NaN);
        gradient += part;
        size += Math.abs(part);
      });
    });
    return Math.abs(gradient - slope) / size;
  });
}

describe('ARCHITECTURE G5: gradients of random networks agree with finite differences', () => {
  test.each([1, 2, 3, 4])('networks, part %s', (part) => {
    for (let seed = (part - 1) * NETWORKS; seed < part * NETWORKS; seed += 1) {
      for (const off of apart(seed)) expect(off, `seed ${seed}`).toBeLessThan(TOLERANCE);
    }
  });

  test('they have every operation with a gradient rule', () => {
    const tasks = Array.from({ length: NETWORKS }, (_, seed) =>
      randomTask({ seed, edges: [0, 1] }));
    const kinds = new Set(tasks.flatMap(({ program }) => program.ops.map(({ kind }) => kind)));
    expect([...kinds].toSorted()).toEqual([
      'argmax', 'attention', 'attentionGradient', 'batchMatmul', 'concat', 'conv2d',
      'conv2dGradient', 'gather', 'map', 'matmul', 'normalize', 'normalizeGradient', 'pool2d',
      'pool2dGradient', 'reduce', 'shardColumnSum', 'shardConv2d', 'shardMatmul', 'shardScatter',
      'softmax', 'softmaxCrossEntropy', 'softmaxGradient', 'uniform', 'view', 'viewGradient',
    ]);
  });
});

/** Of one test. */
const OWNED = 30;
const EDGES = [0, 3, 4, 6, 7];

/** Gradients on a backend, of the samples [from, to) of those that `whole` has. */
function gradientsOn(
  backend: Backend,
  { samples, parameters }: Task,
  { program, gradients }: Task,
  [from, to]: readonly [number, number] = [0, 7],
): readonly (readonly number[])[] {
  const own = [...samples].map(([id, numbers]) => {
    const each = numbers.length / 7;
    return [id, numbers.slice(from * each, to * each)] as const;
  });
  const found = runOnce(backend, program, new Map([...own, ...parameters]));
  return gradients.map((id) => Array.from(found.get(id) ?? []));
}

describe('NUMERICS-N4: bits of gradients of random networks', () => {
  const arena = createHostArena({ id: 31, sizeBytes: 2 ** 22 });
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  afterAll(() => backend.close());

  test('are the same for a shard, whoever owns it and with whom', () => {
    for (let seed = 0; seed < OWNED; seed += 1) {
      const whole = randomTask({ seed, edges: EDGES });
      const all = gradientsOn(backend, whole, whole);
      for (const [first, end] of [[0, 1], [1, 2], [2, 4]] as const) {
        const [from = 0, to = 0] = [EDGES[first], EDGES[end]];
        const edges = EDGES.slice(first, end + 1).map((edge) => edge - from);
        const own = gradientsOn(backend, whole, randomTask({ seed, edges }), [from, to]);
        own.forEach((gradient, index) => {
          const size = gradient.length / (end - first);
          const wanted = all[index]?.slice(first * size, end * size);
          expect(gradient, `seed ${seed}, shards ${first} to ${end}`).toEqual(wanted);
        });
      }
    }
  });

  test('are those of the shards, added in the order of the tree', () => {
    for (let seed = 0; seed < 2 * OWNED; seed += 1) {
      const whole = randomTask({ seed, edges: EDGES });
      const each = gradientsOn(backend, whole, whole);
      const sums = gradientsOn(backend, whole, randomTask({ seed, edges: EDGES, sum: true }));
      sums.forEach((sum, index) => {
        const shard = (at: number, i: number): number => each[index]?.[at * sum.length + i] ?? NaN;
        const wanted = sum.map((_, i) => Math.fround(
          Math.fround(shard(0, i) + shard(1, i)) + Math.fround(shard(2, i) + shard(3, i))));
        expect(sum, `seed ${seed}`).toEqual(wanted);
      });
    }
  });
});
