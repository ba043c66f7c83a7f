import { expect, test } from 'vitest';
import type { Op } from '../contract.js';
import { createTape } from '../tape.js';
import { convolutionStep } from './plain-convolution.js';
import { plainKernels } from './plain-kernels.js';

test('the gradient by a filter reads a few edges for each shard, not all that follow', () => {
  const shards = 64;
  const tape = createTape();
  const images = tape.input([shards, 1, 1, 1]);
  const windows = { size: [1, 1], stride: [1, 1], padding: [0, 0] } as const;
  tape.shardConv2d(images, images, windows, { edges: [...Array(shards + 1).keys()] });
  const program = tape.program();
  const op = program.ops[0] as Op & { kind: 'shardConv2d' };
  let reads = 0;
  const edges = new Proxy([...op.edges], {
    get(target, key): unknown {
      reads += 1;
      return Reflect.get(target, key);
    },
  });
  const numbers = Float32Array.from({ length: shards }, (_, shard) => shard);
  const out = new Float32Array(shards);
  convolutionStep(program, { ...op, edges }, plainKernels)([numbers, out]);
  expect(out).toEqual(numbers.map((x) => x * x));
  expect(reads).toBeLessThan(4 * shards);
});
