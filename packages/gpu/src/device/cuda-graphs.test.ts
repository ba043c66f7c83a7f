import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { BackendFactory } from '../contract.js';
import type { NativeDriver } from '../contract/device.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { byteLength } from '../shape.js';
import { createTape } from '../tape.js';
import { cuda, rocm } from './cuda.js';

/** What a training step asks of the driver, counted by the fakes. */

const arena = createHostArena({ id: 33, sizeBytes: 65_536 });
/** Four tokens, then their labels. */
const batch = new Int32Array(arena.memory.buffer, 0, 8);

/** How often `run` makes each call of the fakes. */
function callsOf(run: () => void): Record<string, number> {
  const folder = mkdtempSync(join(tmpdir(), 'trace-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  vi.stubEnv('GANGLION_FAKE_CUDA_TRACE', join(folder, 'calls'));
  run();
  vi.unstubAllEnvs();
  const counts: Record<string, number> = {};
  for (const call of readFileSync(join(folder, 'calls'), 'utf8').trim().split('\n')) {
    counts[call] = (counts[call] ?? 0) + 1;
  }
  return counts;
}

/**
 * Gradient descent on a table of bigrams, from one generation of it to the other. Three of its
 * operations take labels: the gather, the loss and the scatter.
 */
function bigrams(create: BackendFactory, batchIn: 'arena' | 'device') {
  const backend = create({ arenas: [arena], allocator: createAllocator({ arena }) });
  onTestFinished(() => backend.close());
  const tape = createTape();
  const [tokens, labels] = [tape.input([4], 'i32'), tape.input([4], 'i32')];
  const table = tape.parameter([3, 3]);
  const { losses } = tape.softmaxCrossEntropy(tape.gather(table, tokens), labels, { scale: -0.5 });
  const [descent = table] = tape.gradients({ losses, of: [table], edges: [0, 4] });
  const next = tape.add(table, descent);
  tape.output(next);
  const executable = backend.compile(tape.program());
  const slots = executable.program.values.map(({ shape, dtype }, id) =>
    (dtype === 'i32' && batchIn === 'arena'
      ? backend.wrap({ arena: arena.id, offset: 16 * id, sizeBytes: 16, generation: 1 })
      : backend.allocate(byteLength(shape, dtype))));
  const slot = ({ id }: { id: number }): number => slots[id] as number;
  backend.write(slot(table), new Uint8Array(36));
  backend.write(slot(tokens), new Uint8Array(Int32Array.of(0, 1, 2, 0).buffer));
  backend.write(slot(labels), new Uint8Array(Int32Array.of(1, 2, 0, 1).buffer));
  return {
    train: (steps: number): void => {
      for (let step = 0; step < steps; step += 1) {
        backend.launch(executable, slots);
        [slots[table.id], slots[next.id]] = [slot(next), slot(table)];
      }
    },
    weights: (): Float32Array => {
      const weights = new Float32Array(9);
      backend.read(slot(table), new Uint8Array(weights.buffer));
      return weights;
    },
  };
}

describe.each([
  ['cuda', cuda, await fakeDriver('cuda')],
  ['rocm', rocm, await fakeDriver('rocm')],
] as const)('%s', (_name, make, found) => {
  const driver = found as NativeDriver; // nothing runs where it is a reason
  beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

  it('KERNELS-M2: a step is one graph launch and allocates nothing, to the same weights', () => {
    const graphed = bigrams(make({ driver }), 'arena');
    const plain = bigrams(make({ driver, graphs: false }), 'arena');
    expect(callsOf(() => graphed.train(4))).toMatchObject({ instantiateGraph: 2, launchGraph: 2 });
    plain.train(4);
    // Tokens and labels go through pinned memory.
    const copies = { waitForEvent: 20, copyToDevice: 20, recordEvent: 20 };
    expect(callsOf(() => graphed.train(10))).toEqual({ ...copies, launchGraph: 10 });
    expect(callsOf(() => plain.train(10))).toEqual({ ...copies, launch: 50 });
    expect(graphed.weights()).toEqual(plain.weights());
    expect(graphed.weights()[1]).toBeGreaterThan(1);
  });

  it('checks labels of device memory once each, before the one graph', () => {
    const model = bigrams(make({ driver }), 'device');
    model.train(4);
    expect(callsOf(() => model.train(1)))
      .toMatchObject({ launch: 2, copyToHost: 2, launchGraph: 1 });
  });

  it.each([-1, 3])('refuses label %d of a step that is a graph already', (label) => {
    const model = bigrams(make({ driver }), 'arena');
    model.train(4);
    batch[7] = label;
    expect(() => model.train(1)).toThrow(`label ${label} of row 3 is outside [0, 3)`);
  });
});
