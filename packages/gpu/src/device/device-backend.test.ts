import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import type { Backend, Op, Program } from '../contract.js';
import type { BufferPart, DeviceFactory, LoadedKernel } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { element, expression } from '../expression.js';
import { sharedDevice } from '../fixtures/shared-device.js';
import { referenceDevice } from '../kernel/reference.js';
import { createTape } from '../tape.js';
import type { Tensor } from '../tensor.js';
import { failingDevice } from '../testing/failing-device.js';
import type { DeviceFailure } from '../testing/failing-device.js';
import * as programs from '../testing/operations.js';
import { deviceBackend } from './device-backend.js';

const arena = createHostArena({ id: 25, sizeBytes: 65_536 });

function backendOf(open: DeviceFactory): Backend {
  return deviceBackend('tested', open)({ arenas: [arena], allocator: createAllocator({ arena }) });
}

/** Counts the devices that were closed, and the kernels that are loaded. */
function counted(open: DeviceFactory): {
  readonly open: DeviceFactory; closed: number; kernels: number;
} {
  const counter = {
    closed: 0,
    kernels: 0,
    open: () => {
      const device = open();
      const close = (): void => {
        counter.closed += 1;
        device.close();
      };
      const load = (kernel: Kernel): LoadedKernel => {
        const loaded = device.load(kernel);
        counter.kernels += 1;
        return loaded;
      };
      const unload = (kernel: LoadedKernel): void => {
        counter.kernels -= 1;
        device.unload(kernel);
      };
      return Object.assign(Object.create(device) as typeof device, { close, load, unload });
    },
  };
  return counter;
}

it('closes a device that was lost, although nothing can be given back there', () => {
  const lost = [{ call: 'synchronize', at: 1, code: 'GPU_DEVICE_LOST' }] as const;
  const device = counted(failingDevice(referenceDevice(), lost));
  const backend = backendOf(device.open);
  backend.allocate(16);
  expect(() => backend.synchronize()).toThrow('synchronize 1 was made to fail');
  backend.close();
  expect(device.closed).toBe(1);
  expect(() => backend.allocate(4)).toThrow(expect.objectContaining({ code: 'GPU_STALE_SLOT' }));
});

describe('kernels of programs that are refused', () => {
  const evenLoads = Array.from({ length: 1_100 }, (_, index): DeviceFailure =>
    ({ call: 'load', at: 2 * index + 2, code: 'GPU_KERNEL_REFUSED' }));
  it.each<readonly [string, string, readonly DeviceFailure[]]>([
    ['for want of memory', 'bytes asked', [
      { call: 'allocate', at: 1, to: Infinity, code: 'GPU_OUT_OF_MEMORY' },
    ]],
    ['for another kernel', 'was made to fail', evenLoads],
  ])('%s do not stay for ever', (_, message, failures) => {
    const device = counted(failingDevice(referenceDevice(), failures));
    const backend = backendOf(device.open);
    for (let factor = 1; factor <= 1_100; factor += 1) {
      const tape = createTape();
      const [scaled] = tape.map(expression((x) => element.multiply(x, factor)), [tape.input([4])]);
      tape.output(tape.relu(scaled as Tensor));
      expect(() => backend.compile(tape.program())).toThrow(message);
    }
    expect(device.kernels).toBe(1_024);
  });
});

/** A sum over two shards, each of which has scratch. */
function sumOf(size: number): Program {
  return {
    values: [
      { shape: [4, size], dtype: 'f32', role: 'input' },
      { shape: [size, size], dtype: 'f32', role: 'output' },
    ],
    ops: [{ kind: 'shardMatmul', a: 0, b: 0, out: 1, edges: [0, 2, 4], sum: true }],
  };
}

it('a program follows the scratch that another one has made larger', () => {
  const backend = backendOf(referenceDevice());
  const small = backend.compile(sumOf(8));
  const slots = [backend.allocate(4 * 32), backend.allocate(4 * 64)];
  backend.launch(small, slots);
  backend.compile(sumOf(64));
  const others = Array.from({ length: 8 }, () => backend.allocate(512)); // one where it was
  const sevens = new Uint8Array(512).fill(7);
  for (const other of others) backend.write(other, sevens);
  backend.launch(small, slots);
  const found = new Uint8Array(512);
  for (const other of others) {
    backend.read(other, found);
    expect(found).toEqual(sevens);
  }
  backend.close();
});

it('KERNELS-K5: tells the device how many elements each value has', () => {
  const parts: BufferPart[] = [];
  const device = sharedDevice(referenceDevice())();
  const factory = deviceBackend('reference', () => ({
    ...device,
    launch: (launches) => {
      parts.push(...launches.flatMap(({ buffers }) => buffers.map((part) => ({ ...part }))));
      device.launch(launches);
    },
  }));
  const backend = factory({ arenas: [arena], allocator: createAllocator({ arena }) });
  const tape = createTape();
  const input = tape.input([3]);
  tape.output(tape.add(input, input));
  backend.launch(backend.compile(tape.program()), [backend.allocate(400), backend.allocate(12)]);
  // Behind the first lies what the pool has for 32 memories of its size.
  const second = (32 * 512) / 4;
  expect(parts.map(({ first, length }) => [first, length])).toEqual([[0, 3], [0, 3], [second, 3]]);
  backend.close();
});

it('takes parts without elements, also where their value and its buffer end', () => {
  const backend = backendOf(referenceDevice());
  const count = 2 ** 20; // of a buffer of its own
  const tape = createTape();
  const input = tape.input([count]);
  tape.output(tape.concat(tape.part(input, count - 1, [1]), tape.part(input, count, [0]), 0));
  const [whole, last] = [backend.allocate(4 * count), backend.allocate(4)];
  backend.write(whole, new Uint8Array(Float32Array.of(7).buffer), 4 * (count - 1));
  backend.launch(backend.compile(tape.program()), [whole, -1, -1, last]);
  const found = new Float32Array(1);
  backend.read(last, new Uint8Array(found.buffer));
  expect(found[0]).toBe(7);
  backend.close();
});

it('loads what searches labels once, also where there is no memory for what it finds', () => {
  const device = counted(failingDevice(referenceDevice(), [
    { call: 'allocate', at: 2, to: 4, code: 'GPU_OUT_OF_MEMORY' }, // behind the slots'
  ]));
  const backend = backendOf(device.open);
  const tape = createTape();
  const [table, indices] = [tape.input([1, 2]), tape.input([1], 'i32')];
  const out = tape.output(tape.gather(table, indices));
  const executable = backend.compile(tape.program());
  const bindings = [table, indices, out].map(() => backend.allocate(8));
  backend.write(bindings[1] ?? -1, new Uint8Array(8));
  for (let launch = 1; launch <= 3; launch += 1) {
    expect(() => backend.launch(executable, bindings)).toThrow('was made to fail');
  }
  backend.launch(executable, bindings);
  expect(device.kernels).toBe(2);
  backend.close();
});

it.each<Op>([
  { kind: 'gather', table: 0, indices: 1, out: 2 },
  { kind: 'shardScatter', gradient: 0, indices: 1, out: 2, edges: [0, 1] },
])('$kind refuses index 0 of a table without rows', (op) => {
  const { input, output, single, value } = programs;
  const [given, found] = op.kind === 'gather'
    ? [input(0, 2), output(1, 2)]
    : [input(1, 2), output(1, 0, 2)];
  const backend = backendOf(referenceDevice());
  const executable = backend.compile(single(op, given, value('input', [1], 'i32'), found));
  const bindings = [0, 1, 2].map(() => backend.allocate(8));
  for (const slot of bindings) backend.write(slot, new Uint8Array(8));
  expect(() => backend.launch(executable, bindings)).toThrow('label 0 of row 0 is outside [0, 0)');
  backend.close();
});
