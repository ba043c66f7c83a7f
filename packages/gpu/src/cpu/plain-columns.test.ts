import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, test } from 'vitest';
import { createTape } from '../tape.js';
import { runOnce, runOracle } from '../testing/index.js';
import { cpu } from './cpu.js';

const arena = createHostArena({ id: 44, sizeBytes: 2 ** 20 });
const components = { arenas: [arena], allocator: createAllocator({ arena }) };

test('sums of columns take no memory outside the arenas that grows with a row', () => {
  const tape = createTape();
  tape.output(tape.shardColumnSum(tape.input([1, 2 ** 28 + 1]), [0, 1]));
  const backend = cpu()(components);
  const before = process.memoryUsage().arrayBuffers;
  backend.compile(tape.program());
  expect(process.memoryUsage().arrayBuffers - before).toBeLessThan(2 ** 20);
  backend.close();
});

test.each([255, 256, 257, 600])('sums of %i columns are those of the oracle', (n) => {
  const tape = createTape();
  const { id } = tape.output(tape.shardColumnSum(tape.input([40, n]), [0, 3, 3, 40]));
  const inputs = new Map([[0, Array.from({ length: 40 * n }, (_, i) => (i * i) % 1_009)]]);
  const backend = cpu()(components);
  const sums = runOnce(backend, tape.program(), inputs).get(id);
  backend.close();
  expect([...sums ?? []]).toEqual([...runOracle(tape.program(), inputs).get(id) ?? [0]]);
});
