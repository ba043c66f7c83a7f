import { createAllocator, createHostArena } from '@ganglion/memory';
import { beforeEach, expect, it } from 'vitest';
import { BINDINGS_KEPT } from '../binding/prepared.js';
import type { Backend, Program } from '../contract.js';
import type { Device } from '../contract/device.js';
import { sharedDevice } from '../fixtures/shared-device.js';
import { cpuDevice } from '../kernel/cpu-device.js';
import { createTape } from '../tape.js';
import { deviceBackend } from './device-backend.js';

const arena = createHostArena({ id: 32, sizeBytes: 65_536 });
const calls: string[] = [];
let backend: Backend;

function noting<Given extends unknown[], Result>(name: string, call: (...given: Given) => Result) {
  return (...given: Given): Result => {
    calls.push(name);
    return call(...given);
  };
}

beforeEach(() => {
  const device = sharedDevice(cpuDevice())() as Required<Device>;
  calls.length = 0;
  backend = deviceBackend('noting', () => ({
    ...device,
    launch: noting('launch', (launches) => device.launch(launches)),
    capture: noting('capture', (launches) => {
      const graph = device.capture?.(launches);
      const release = noting('release', () => graph?.release());
      return { launch: noting('replay', () => graph?.launch()), release };
    }),
  }))({ arenas: [arena], allocator: createAllocator({ arena }) });
  return () => backend.close();
});

/** x ↦ 4 · x in two launches, for x in any slot. */
function quadrupler(): { run(slot: number, x: number): number | undefined; release(): void } {
  const tape = createTape();
  const input = tape.input([1]);
  const twice = tape.add(input, input);
  tape.output(tape.add(twice, twice));
  const [executable, out] = [backend.compile(tape.program()), backend.allocate(4)];
  return {
    run: (slot, x) => {
      const number = Float32Array.of(x);
      backend.write(slot, new Uint8Array(number.buffer));
      backend.launch(executable, [slot, 0, out]);
      backend.read(out, new Uint8Array(number.buffer));
      return number[0];
    },
    release: () => executable.release(),
  };
}

it('GRAPHS-1, -2: two bindings in turn have a graph each, which end with the program', () => {
  const program = quadrupler();
  const [even, odd] = [backend.allocate(4), backend.allocate(4)];
  for (let x = 0; x < 6; x += 1) expect(program.run(x % 2 === 0 ? even : odd, x)).toBe(4 * x);
  program.release();
  expect(calls.join(' '))
    .toBe('launch launch capture replay capture replay replay replay release release');
});

it('GRAPHS-1: the graph that was unused longest gives way; too many bindings have none', () => {
  const program = quadrupler();
  const [used, unused] = [backend.allocate(4), backend.allocate(4)];
  for (const slot of [used, used, unused, unused]) program.run(slot, 1);
  calls.length = 0;
  const others = Array.from({ length: BINDINGS_KEPT }, () => backend.allocate(4));
  for (const slot of [...others, ...others]) {
    expect([program.run(used, 1), program.run(slot, 2)]).toEqual([4, 8]);
  }
  expect(calls.filter((call) => call === 'replay')).toHaveLength(2 * BINDINGS_KEPT);
  expect(calls.filter((call) => call === 'capture' || call === 'release')).toEqual(['release']);
});

it('BACKEND-3: a graph is not launched on a slot that was freed, but after others were', () => {
  const executable = backend.compile(attention(2));
  const slots = [0, 1, 2].map(() => backend.allocate(64));
  const launch = (): void => backend.launch(executable, slots);
  for (let turn = 0; turn < 3; turn += 1) {
    backend.free(backend.allocate(4));
    launch();
  }
  backend.free(slots[0] as number);
  const stale = expect.objectContaining({ code: 'GPU_STALE_SLOT' });
  expect(launch).toThrow(stale);
  expect(launch).toThrow(stale);
  expect(calls.join(' ')).toBe('launch capture replay replay');
});

/** Keeps its scores in scratch memory. */
function attention(tokens: number): Program {
  return {
    values: [
      { role: 'input', shape: [1, tokens, 6], dtype: 'f32' },
      { role: 'output', shape: [1, tokens, 2], dtype: 'f32' },
      { role: 'output', shape: [1, 1, tokens], dtype: 'f32' },
    ],
    ops: [{ kind: 'attention', qkv: 0, out: 1, logSum: 2, heads: 1, causal: true, factor: 1 }],
  };
}

it('GRAPHS-2, KERNELS-M2: a graph is not launched once its scratch is back in the pool', () => {
  const program = attention(2);
  const executable = backend.compile(program);
  const slots = program.values.map(() => backend.allocate(64));
  for (const tokens of [2, 2, 256, 256]) {
    backend.compile(attention(tokens)).release();
    backend.launch(executable, slots);
  }
  expect(calls.join(' ')).toBe('launch capture replay release launch capture replay');
});
