import type { DeviceBuffer, KernelLaunch } from '../../contract/device.js';
import type { Kernel } from '../../contract/kernel.js';
import { defineKernel } from '../../kernel/define.js';
import type { DeviceCase, Trial } from './trial.js';
import { assertSame, deviceCase } from './trial.js';

/** What launches see and leave: order, parts of buffers, uniforms, places. */

/** x = 3 · x + by, for each of 64 elements. */
export const step: Kernel = defineKernel({
  name: 'step',
  workgroup: [16],
  buffers: { x: { type: 'u32', access: 'readWrite' } },
  uniforms: { by: 'u32' },
}, (k, { buffers: { x }, uniforms: { by } }) => {
  const at = k.place();
  k.store(x, at, k.add(k.multiply(k.load(x, at), 3), by));
});

/** out = x, for each of 64 elements. */
const copy: Kernel = defineKernel({
  name: 'copy',
  workgroup: [64],
  buffers: { out: { type: 'u32', access: 'write' }, x: { type: 'u32' } },
}, (k, { buffers: { out, x } }) => k.store(out, k.item(), k.load(x, k.item())));

const count = Array.from({ length: 64 }, (_, i) => i);

function steps(trial: Trial, buffer: DeviceBuffer, uniforms: readonly number[]): KernelLaunch[] {
  const kernel = trial.load(step);
  const buffers = [{ buffer, first: 0 }];
  return uniforms.map((by) => ({ kernel, groups: [4, 1, 1], buffers, uniforms: [by] }));
}

const order: readonly DeviceCase[] = [
  deviceCase('DEVICE-1: a launch sees what those before it wrote', (trial) => {
    const x = trial.buffer('u32', count);
    const uniforms = Array.from({ length: 200 }, (_, i) => i);
    const launches = steps(trial, x, uniforms);
    trial.device.launch(launches.slice(0, 150));
    for (const launch of launches.slice(150)) trial.device.launch([launch]);
    const expected = count.map((start) =>
      uniforms.reduce((value, by) => (Math.imul(value, 3) + by) >>> 0, start));
    assertSame(trial.read(x, 'u32', 64), expected);
  }),
  deviceCase('DEVICE-1: writes keep their place among launches', (trial) => {
    const [x, out, later] = [count, count, count].map((numbers) => trial.buffer('u32', numbers)) as
      [DeviceBuffer, DeviceBuffer, DeviceBuffer]; // as many as went in
    const bytes = new Uint8Array(Uint32Array.from(count, (i) => 100 + i).buffer);
    trial.device.write(x, 0, bytes);
    bytes.fill(0);
    trial.run(copy, [out, x]);
    trial.device.write(x, 0, bytes);
    trial.run(copy, [later, x]);
    assertSame(trial.read(out, 'u32', 64), count.map((i) => 100 + i));
    assertSame(trial.read(later, 'u32', 64), count.map(() => 0));
  }),
  deviceCase('DEVICE-1: what is freed and unloaded serves the launches before', (trial) => {
    const { device } = trial;
    const out = trial.buffer('u32', count);
    const x = device.allocate(256);
    device.write(x, 0, new Uint8Array(Uint32Array.from(count, (i) => 7 * i).buffer));
    const kernel = device.load(copy);
    const buffers = [{ buffer: out, first: 0 }, { buffer: x, first: 0 }];
    device.launch([{ kernel, groups: [1, 1, 1], buffers, uniforms: [] }]);
    device.free(x);
    device.unload(kernel);
    const next = trial.buffer('u32', count.map(() => 1));
    assertSame(trial.read(out, 'u32', 64), count.map((i) => 7 * i));
    assertSame(trial.read(next, 'u32', 64), count.map(() => 1));
  }),
  deviceCase('DEVICE-1: reads and writes reach any bytes', (trial) => {
    const { device } = trial;
    const x = trial.buffer('u32', count);
    device.write(x, 5, Uint8Array.of(1, 2, 3));
    device.write(x, 256, new Uint8Array(0));
    const bytes = new Uint8Array(9);
    device.read(x, 3, bytes);
    assertSame(bytes, [0, 1, 1, 2, 3, 2, 0, 0, 0]);
    device.synchronize();
    device.read(x, 252, bytes.subarray(0, 4));
    assertSame(bytes, [63, 0, 0, 0, 3, 2, 0, 0, 0]);
  }),
];

/** Whether a uniform is the first number of x. */
const isFirst: Kernel = defineKernel({
  name: 'isFirst',
  workgroup: [1],
  buffers: { x: { type: 'f32' }, out: { type: 'u32', access: 'write' } },
  uniforms: { given: 'f32' },
}, (k, { buffers: { x, out }, uniforms: { given } }) =>
  k.store(out, 0, k.select(k.equal(given, k.load(x, 0)), k.constant('u32', 1), 0)));

/** Gives its uniforms back, −1 of each. */
const uniforms: Kernel = defineKernel({
  name: 'uniforms',
  workgroup: [1],
  buffers: {
    reals: { type: 'f32', access: 'write' },
    whole: { type: 'i32', access: 'write' },
    counts: { type: 'u32', access: 'write' },
  },
  uniforms: { a: 'f32', b: 'i32', c: 'u32', d: 'f32', e: 'f32', g: 'i32', h: 'f32' },
}, (k, { buffers: { reals, whole, counts }, uniforms: { a, b, c, d, e, g, h } }) => {
  [a, d, e, h].forEach((real, at) => k.store(reals, at, real));
  [b, g].forEach((number, at) => k.store(whole, at, number));
  k.store(counts, 0, c);
});

/** Stores of each work-item its place in every axis, as one number, at its place among all. */
const places: Kernel = defineKernel({
  name: 'places',
  workgroup: [2, 3, 4],
  buffers: { out: { type: 'u32', access: 'write' } },
}, (k, { buffers: { out } }) => {
  const [x, y, z] = [k.place(0), k.place(1), k.place(2)];
  const at = k.add(x, k.multiply(k.add(y, k.multiply(z, 6)), 10));
  const digits = [k.item(0), k.item(1), k.item(2), k.group(0), k.group(1), k.group(2)];
  k.store(out, at, digits.reduce((sum, digit) => k.add(k.multiply(sum, 10), digit)));
});

const given: readonly DeviceCase[] = [
  deviceCase('KERNELS-K5: a uniform is the nearest f32', (trial) => {
    const [x, out] = [trial.buffer('f32', [0.1]), trial.buffer('u32', [0])];
    trial.run(isFirst, [x, out], { uniforms: [0.1] });
    assertSame(trial.read(out, 'u32', 1), [1]);
  }),
  deviceCase('KERNELS-K5: a buffer begins at any of its elements', (trial) => {
    const out = trial.buffer('u32', Array.from({ length: 70 }, () => 9));
    const x = trial.buffer('u32', Array.from({ length: 67 }, (_, i) => i));
    const buffers = [{ buffer: out, first: 5 }, { buffer: x, first: 3 }];
    const kernel = trial.load(copy);
    trial.device.launch([{ kernel, groups: [1, 1, 1], buffers, uniforms: [] }]);
    const expected = [9, 9, 9, 9, 9, ...count.map((i) => i + 3), 9];
    assertSame(trial.read(out, 'u32', 70), expected);
  }),
  deviceCase('KERNELS-K5: two parts of one buffer', (trial) => {
    const both = trial.buffer('u32', [...count, ...count.map(() => 0)]);
    const buffers = [{ buffer: both, first: 64 }, { buffer: both, first: 0 }];
    const kernel = trial.load(copy);
    trial.device.launch([{ kernel, groups: [1, 1, 1], buffers, uniforms: [] }]);
    assertSame(trial.read(both, 'u32', 128), [...count, ...count]);
  }),
  deviceCase('KERNELS-K5: as many buffers as the limit says', (trial) => {
    const { buffers } = trial.device.limits;
    const names = Array.from({ length: buffers - 1 }, (_, at) => `x${at}`);
    const kernel = defineKernel({
      name: 'all',
      workgroup: [1],
      buffers: {
        ...Object.fromEntries(names.map((name) => [name, { type: 'u32' }] as const)),
        out: { type: 'u32', access: 'write' },
      },
    }, (k, parts) => {
      const memories = Object.values<typeof parts.buffers.out>(parts.buffers).slice(0, -1);
      const loaded = memories.map((memory) => k.load(memory, 0));
      k.store(parts.buffers.out, 0, loaded.reduce((sum, x) => k.add(k.multiply(sum, 10), x)));
    });
    const inputs = names.map((_, at) => trial.buffer('u32', [at + 1]));
    const out = trial.buffer('u32', [0]);
    trial.run(kernel, [...inputs, out]);
    assertSame(trial.read(out, 'u32', 1), [Number(names.map((_, at) => at + 1).join(''))]);
  }),
  deviceCase('KERNELS-K5: uniforms arrive in their types, f32 as the nearest', (trial) => {
    const [reals, whole, counts] = [[0, 0, 0, 0], [0, 0], [0]].map((zeros) =>
      trial.buffer('u32', zeros)) as [DeviceBuffer, DeviceBuffer, DeviceBuffer]; // three as well
    const numbers = [0.1, -(2 ** 31), 2 ** 32 - 1, -0, -Infinity, 2 ** 31 - 1, Number.NaN];
    trial.run(uniforms, [reals, whole, counts], { uniforms: numbers });
    assertSame(trial.read(reals, 'f32', 4), [Math.fround(0.1), -0, -Infinity, Number.NaN]);
    assertSame(trial.read(whole, 'i32', 2), [-(2 ** 31), 2 ** 31 - 1]);
    assertSame(trial.read(counts, 'u32', 1), [2 ** 32 - 1]);
  }),
  deviceCase('KERNELS-K2: workgroups and their work-items along three axes', (trial) => {
    const out = trial.buffer('u32', Array.from({ length: 10 * 6 * 12 }, () => 0));
    trial.run(places, [out], { groups: [5, 2, 3] });
    const expected = Array.from({ length: 10 * 6 * 12 }, (_, at) => {
      const [x, y, z] = [at % 10, Math.floor(at / 10) % 6, Math.floor(at / 60)];
      const groups = [x / 2, y / 3, z / 4].map(Math.floor);
      return Number([x % 2, y % 3, z % 4, ...groups].join(''));
    });
    assertSame(trial.read(out, 'u32', expected.length), expected);
  }),
  deviceCase('KERNELS-K5: as many workgroups along an axis as the limit says', (trial) => {
    const groups = Math.min(trial.device.limits.groups, 65_535);
    const kernel = defineKernel({
      name: 'many',
      workgroup: [1],
      buffers: { out: { type: 'u32', access: 'write' } },
    }, (k, { buffers: { out } }) => k.store(out, k.group(), k.group()));
    const out = trial.buffer('u32', new Uint32Array(groups));
    trial.run(kernel, [out], { groups: [groups, 1, 1] });
    assertSame(trial.read(out, 'u32', groups), Uint32Array.from({ length: groups }, (_, i) => i));
  }),
  deviceCase('DEVICE-1: nothing runs where an axis has no workgroups', (trial) => {
    const x = trial.buffer('u32', count);
    const [launch] = steps(trial, x, [1]);
    if (launch === undefined) return;
    trial.device.launch([]);
    trial.device.launch([{ ...launch, groups: [0, 1, 1] }, { ...launch, groups: [4, 1, 0] }]);
    assertSame(trial.read(x, 'u32', 64), count);
  }),
];

export const launchCases: readonly DeviceCase[] = Object.freeze([...order, ...given]);
