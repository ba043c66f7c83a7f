import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import type { Program } from './contract.js';
import { counterUniform } from './counter-random.js';
import { cpu } from './cpu/cpu.js';
import { placeTemporaries } from './binding/placement.js';
import { dropout } from './dropout.js';
import { element, expression } from './expression.js';
import { fuseMaps } from './fuse-maps.js';
import { defineOperation } from './operation.js';
import { createTape } from './tape.js';
import type { Tape, Tensor } from './tensor.js';
import { runOnce } from './testing/index.js';

/** KERNELS-A1: what is recorded again has the same bits, and nothing of it is kept meanwhile. */

const arena = createHostArena({ id: 29, sizeBytes: 2 ** 22 });
const GELU = expression((x) => element.gelu(x));
const BLOCKS = 8;
const WIDTH = 16;
const ROWS = 24;

const silu = defineOperation({
  name: 'silu',
  forward: (tape, a) => one(tape, expression((x) => element.silu(x)), a),
  backward: (tape, { upstream }, a) => [one(tape, expression((g, x) => {
    const s = element.sigmoid(x);
    const slope = element.add(s, element.multiply(element.multiply(x, s), element.subtract(1, s)));
    return element.multiply(g, slope);
  }), upstream, a)],
});

function one(tape: Tape, of: typeof GELU, ...inputs: Tensor[]): Tensor {
  return tape.map(of, inputs)[0] as Tensor; // one result
}

/** How the inside of a block is recorded. */
type Around = (tape: Tape, record: () => Tensor) => Tensor;

const kept: Around = (_, record) => record();
const again: Around = (tape, record) => tape.checkpoint(record);
/** One within another: the inner one counts when the outer one is recorded again. */
const nested: Around = (tape, record) => tape.checkpoint(() => tape.checkpoint(record));

/** A network of residual blocks with the gradients of all its weights. */
function network(around: Around, sum: boolean): Program {
  const tape = createTape();
  const [input, draws] = [tape.input([ROWS, WIDTH]), tape.input([ROWS, 2], 'i32')];
  const weights = Array.from({ length: 2 * BLOCKS }, (_, index) =>
    tape.parameter(index % 2 === 0 ? [WIDTH, 4 * WIDTH] : [4 * WIDTH, WIDTH]));
  let x = input;
  for (let block = 0; block < BLOCKS; block += 1) {
    const [up, down] = weights.slice(2 * block) as [Tensor, Tensor];
    const before = x;
    x = around(tape, () => {
      const wide = tape.matmul(tape.normalize(before).out, up);
      const bent = block % 2 === 0 ? one(tape, GELU, wide) : silu(tape, wide);
      const left = dropout(tape, bent, draws, { rate: 0.2, seed: 1, stream: block });
      return tape.add(before, tape.matmul(left, down));
    });
  }
  const { losses } = tape.softmaxCrossEntropy(x, tape.input([ROWS], 'i32'), { scale: 1 });
  tape.output(losses);
  const edges = [0, 7, 12, 18, ROWS];
  for (const gradient of tape.gradients({ losses, of: weights, edges, sum })) tape.output(gradient);
  return fuseMaps(tape.program());
}

/** The outputs in order of their values; inputs and parameters have random numbers. */
function outputs(program: Program): Float32Array[] {
  const inputs = new Map(program.values.flatMap(({ role, shape, dtype }, id) => {
    if (role !== 'input' && role !== 'parameter') return [];
    const length = shape.reduce((product, size) => product * size, 1);
    return [[id, Array.from({ length }, (_, i) =>
      (dtype === 'i32' ? i % WIDTH : counterUniform(id, i) - 0.5))] as const];
  }));
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  const found = runOnce(backend, program, inputs);
  backend.close();
  return [...found].toSorted(([x], [y]) => x - y).map(([, values]) => values as Float32Array);
}

describe('a checkpoint', () => {
  it.each([['summed', true], ['of each shard', false]])('changes no gradient, %s', (_, sum) => {
    const wanted = outputs(network(kept, sum));
    expect(wanted).toHaveLength(1 + 2 * BLOCKS);
    expect(outputs(network(again, sum))).toEqual(wanted);
    expect(outputs(network(nested, sum))).toEqual(wanted);
    expect(wanted.at(-1)?.some((x) => x !== 0)).toBe(true);
  });

  it('keeps less until gradients go back, and computes more', () => {
    const [all, less] = [network(kept, true), network(again, true)];
    const bytes = [all, less].map((program) => placeTemporaries(program).sizeBytes) as [
      number, number,
    ];
    expect(bytes[1]).toBeLessThan(bytes[0] / 3);
    const products = [all, less].map(({ ops }) =>
      ops.filter(({ kind }) => kind === 'matmul').length);
    expect(products).toEqual([4 * BLOCKS - 1, 6 * BLOCKS - 1]); // none goes back to the input
  });

  it('must record the same again, and is read through its result alone', () => {
    const tape = createTape();
    const [x, w] = [tape.input([4, 4]), tape.parameter([4, 4])];
    let times = 0;
    const once = tape.checkpoint(() => {
      times += 1;
      return times === 1 ? tape.matmul(x, w) : tape.relu(tape.matmul(x, w));
    });
    const labels = tape.input([4], 'i32');
    const { losses } = tape.softmaxCrossEntropy(once, labels, { scale: 1 });
    expect(() => tape.gradients({ losses, of: [w], edges: [0, 4] })).toThrow(
      'checkpoint: what is recorded again is 2 operations, other than the 1 of the first time',
    );
    let inside = x;
    const result = tape.checkpoint(() => {
      inside = tape.matmul(x, w);
      return tape.relu(inside);
    });
    const both = tape.softmaxCrossEntropy(tape.add(result, inside), labels, { scale: 1 });
    expect(() => tape.gradients({ losses: both.losses, of: [w], edges: [0, 4] })).toThrow(
      'checkpoint has no gradient rule for a value inside it that is read outside',
    );
    expect(() => tape.gradients({ losses: result, of: [inside] })).toThrow(
      `checkpoint has no gradient rule for value ${inside.id}, which is inside it`,
    );
    expect(() => tape.checkpoint(() => tape.matmul(x, tape.parameter([4, 4])))).toThrow(
      'checkpoint: a value of role parameter is made inside it, and would be made again',
    );
    expect(() => tape.checkpoint(() => x)).toThrow(
      'checkpoint: its result is of none of the operations it recorded',
    );
  });
});
