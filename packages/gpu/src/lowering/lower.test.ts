import { createAllocator, createHostArena } from '@ganglion/memory';
import { describe, expect, it } from 'vitest';
import type { BackendComponents } from '../contract.js';
import type { Device } from '../contract/device.js';
import { cpu } from '../cpu/cpu.js';
import { deviceBackend } from '../device/device-backend.js';
import { runKitCase } from '../fixtures/kit-case.js';
import { sharedDevice } from '../fixtures/shared-device.js';
import { cpuDevice } from '../kernel/cpu-device.js';
import { withInner } from '../kernel/instructions.js';
import { referenceDevice } from '../kernel/reference.js';
import { OP_KINDS } from '../operands.js';
import { elementCount } from '../shape.js';
import { backendConformance, operationCases, runOnce } from '../testing/index.js';
import { input, output, single } from '../testing/operations.js';
import { lowerProgram } from './lower.js';

/**
 * One case of each kind on the reference device with vectors of so many numbers, where every launch
 * has twice the workgroups or more: so it is where `groupsFor` goes on along y.
 */
const names = new Set(OP_KINDS.map((kind) => {
  const found = operationCases.find(({ program: { ops, values } }) =>
    ops[0]?.kind === kind && values.every(({ shape }) => elementCount(shape) > 3));
  return `KERNELS-K4: ${found?.name}`;
}));
const cases = backendConformance.filter(({ name }) => names.has(name));

it('there is a case of every kind', () => {
  expect(cases.length).toBe(OP_KINDS.length);
});

const open = sharedDevice(referenceDevice());

function memory(): BackendComponents {
  const arena = createHostArena({ id: 27, sizeBytes: 65_536 });
  return { arenas: [arena], allocator: createAllocator({ arena }) };
}

function deviceOf(vectorWidth: number): Device {
  const device = open();
  return { ...device, limits: { ...device.limits, vectorWidth } };
}

describe.each([1, 16])('KERNELS-K5: workgroups beyond the last, vectors of %i', (width) => {
  const factory = deviceBackend('reference', () => {
    const device = deviceOf(width);
    let search = 0;
    return {
      ...device,
      load: (kernel) => {
        const loaded = device.load(kernel);
        if (kernel.name === 'findLabel') search = loaded; // of one workgroup, and no operation's
        return loaded;
      },
      launch: (launches) => device.launch(launches.map((launch) => {
        const [x, y, z] = launch.groups;
        return { ...launch, groups: [x, launch.kernel === search ? y : y + 1, z] };
      })),
    };
  });
  it.for(cases)('$name', (one, { skip }) => {
    expect(runKitCase(factory, one, skip)).toBe(undefined);
  });
});

it('a view that repeats its elements adds each of them in a work-item of its own', () => {
  const view = { offset: 0, sizes: [640, 3], strides: [1, 0] } as const;
  const program = single(
    { kind: 'viewGradient', gradient: 0, out: 1, ...view }, input(1, 640, 3), output(1, 640));
  expect(lowerProgram(program, { vectorWidth: 1 }).steps.at(-1)).toMatchObject({
    kernel: { name: 'viewGradient', workgroup: [64, 1, 1] }, groups: [10, 1, 1],
  });
});

it('a sum of no products is 0 where the right factor would be transposed for vectors', () => {
  const op = { kind: 'matmul', a: 0, b: 1, out: 2, transposeA: false, transposeB: true } as const;
  const program = single({ ...op, activation: 'none' }, input(16, 0), input(5, 0), output(16, 5));
  const backend = deviceBackend('reference', () => deviceOf(16))(memory());
  expect([...runOnce(backend, program, new Map()).values()]).toEqual([new Float32Array(80)]);
  backend.close();
});

it('the logarithm of a softmax that is 1 is +0, of −0 too', () => {
  const program = single({ kind: 'softmax', a: 0, out: 1, log: true }, input(2, 1), output(2, 1));
  const backend = deviceBackend('reference', open)(memory());
  const found = runOnce(backend, program, new Map([[0, [-0, 0]]]));
  expect([...found.get(1) ?? []]).toEqual([0, 0]);
  backend.close();
});

it('the largest of zeros is +0', () => {
  const program = single({ kind: 'reduce', a: 0, out: 1, how: 'max' }, input(1, 20), output(1));
  const backend = deviceBackend('reference', open)(memory());
  const found = runOnce(backend, program, new Map([[0, Array.from({ length: 20 }, () => -0)]]));
  expect([...found.get(1) ?? []]).toEqual([0]);
  backend.close();
});

it('a query that sees no key has 0', () => {
  const program = {
    values: [input(1, 2, 3), input(2), output(1, 2, 1), output(1, 1, 2)],
    ops: [{
      kind: 'attention', qkv: 0, mask: 1, out: 2, logSum: 3, heads: 1, causal: false, factor: 1,
    }],
  } as const;
  const backend = deviceBackend('reference', open)(memory());
  const blind = [-Infinity, -Infinity];
  const found = runOnce(backend, program, new Map([[0, [1, 2, 3, 4, 5, 6]], [1, blind]]));
  expect([...found.get(2) ?? []]).toEqual([0, 0]);
  backend.close();
});

it('bytes behind the last element of a value stay', () => {
  const bytes = { dtype: 'u8', shape: [3] } as const;
  const program = {
    values: [{ ...bytes, role: 'input' }, { ...bytes, role: 'output' }],
    ops: [{ kind: 'cast', a: 0, out: 1 }],
  } as const;
  const backend = deviceBackend('reference', open)(memory());
  const [from, to] = [backend.allocate(4), backend.allocate(4)];
  backend.write(from, Uint8Array.of(1, 2, 3, 4));
  backend.write(to, Uint8Array.of(9, 9, 9, 9));
  backend.launch(backend.compile(program), [from, to]);
  const found = new Uint8Array(4);
  backend.read(to, found);
  expect([...found]).toEqual([1, 2, 3, 9]);
  backend.close();
});

it('1,024 shards of a product share its kernels', () => {
  const edges = Array.from({ length: 1_025 }, (_, shard) => shard);
  const op = { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges, sum: true } as const;
  const program = single(op, input(1_024, 2), input(1_024, 39), output(2, 39));
  const { steps } = lowerProgram(program, { vectorWidth: 16 });
  const kernels = new Set(steps.map((step) => step.kind === 'kernel' && step.kernel));
  expect([steps.length, kernels.size]).toEqual([3 * 1_024 + 2, 5]);
});

it('operations have their scratch in one place, one after the other', () => {
  const op = { kind: 'shardMatmul', a: 0, b: 1, edges: [0, 2, 4], sum: true } as const;
  const values = [input(4, 8), input(4, 8), output(8, 8), output(8, 8)];
  const bytesOf = (...outs: readonly number[]): number =>
    lowerProgram({ values, ops: outs.map((out) => ({ ...op, out })) }, { vectorWidth: 1 })
      .scratchBytes;
  expect([bytesOf(2), bytesOf(2, 3)]).toEqual([512, 512]);
});

it('rows without elements take no launch, however many they are', () => {
  const op = { kind: 'softmax', a: 0, out: 1, log: false } as const;
  const program = single(op, input(2 ** 29, 0), output(2 ** 29, 0));
  expect(lowerProgram(program, { vectorWidth: 1 }).steps).toHaveLength(0);
});

it.for([64, 1_024])('%i shards are added by short kernels, in the order of the tree', (shards) => {
  const edges = Array.from({ length: shards + 1 }, (_, shard) => shard);
  const op = { kind: 'shardMatmul', a: 0, b: 1, out: 2, edges, sum: true } as const;
  const program = single(op, input(shards, 1), input(shards, 3), output(1, 3));
  const inputs = new Map([
    [0, Array.from({ length: shards }, () => 1)],
    [1, Array.from({ length: 3 * shards }, (_, at) => Math.sin(at))],
  ]);
  const [found, expected] = [deviceBackend('js', cpuDevice()), cpu()].map((factory) => {
    const backend = factory(memory());
    const outputs = runOnce(backend, program, inputs);
    backend.close();
    return outputs;
  });
  expect(found).toEqual(expected);
  const loads = lowerProgram(program, { vectorWidth: 1 }).steps.map((step) =>
    step.kind === 'kernel' && step.kernel.name === 'addShards'
      ? withInner(step.kernel.body).filter(({ kind }) => kind === 'load').length
      : 0);
  expect(Math.max(...loads)).toBeLessThanOrEqual(32);
});
