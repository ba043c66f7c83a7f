import {
  afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi,
} from 'vitest';
import type { NativeDevice, NativeDriver } from '../contract/device.js';
import { nativeDriver } from '../fixtures/native-driver.js';
import { defineKernel } from '../kernel/define.js';
import type { SpirvDevice } from '../kernel/spirv-writer.js';
import { writeSpirv } from '../kernel/spirv-writer.js';
import type { OfOperands } from '../testing/device/trial.js';
import { runEach, Trial } from '../testing/device/trial.js';
import { vulkan, vulkanDevice } from './vulkan.js';

/** What the driver does beyond the conformance of devices. */

const found = await nativeDriver('vulkan');
const driver = found as NativeDriver; // nothing runs where it is a reason
beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));

/** Of native/core/vulkan/batch.h. */
const BATCH_LAUNCHES = 1_024;
const BATCH_BYTES = 4 * 2 ** 20;

const SPIRV: SpirvDevice = { features: [], exact: ['divide', 'squareRoot', 'fma', 'zero'] };

/** data[0] = 3 · data[0] + by */
const step = writeSpirv(defineKernel({
  name: 'step',
  workgroup: [1],
  buffers: { data: { type: 'u32', access: 'readWrite' } },
  uniforms: { by: 'u32' },
}, (k, { buffers: { data }, uniforms: { by } }) => {
  k.store(data, 0, k.add(k.multiply(k.load(data, 0), 3), by));
}), SPIRV);
const shape = { workgroup: [1, 1, 1], buffers: 1, uniforms: 1 } as const;

let device: NativeDevice;
beforeAll(() => {
  if (typeof found !== 'string') device = found.open(0);
});
afterAll(() => device?.close());

const build = (code: string | Uint32Array | Uint8Array, change: object = {}): number =>
  device.build(code, 'step_kernel', { ...shape, ...change });

test('a run of more launches than a batch holds keeps their order, and so do many runs', () => {
  const kernel = build(step);
  const buffer = device.allocate(4);
  const data = new Uint32Array(1);
  device.write(buffer, 0, new Uint8Array(data.buffer));
  const additions = Array.from({ length: 2 * BATCH_LAUNCHES + 5 }, (_, at) => at);
  const launches = additions.map((by) => [kernel, 1, 1, 1, buffer, 0, by]);
  const all = Uint32Array.from(launches.flat());
  device.run(all, all.length);
  for (const launch of launches.slice(0, 20)) device.run(Uint32Array.from(launch), launch.length);
  device.read(buffer, 0, new Uint8Array(data.buffer));
  const expected = [...additions, ...additions.slice(0, 20)]
    .reduce((value, by) => (Math.imul(value, 3) + by) >>> 0, 0);
  expect(data[0]).toBe(expected);
});

test('copies larger than a batch holds arrive whole', () => {
  const size = 2 * BATCH_BYTES + 12;
  const buffer = device.allocate(size);
  const bytes = Uint8Array.from({ length: size }, (_, at) => (at * 2_654_435_761) >>> 24);
  device.write(buffer, 0, bytes);
  device.write(buffer, 5, bytes.subarray(7, size - 9));
  const read = new Uint8Array(size - 3);
  device.read(buffer, 3, read);
  const expected = bytes.slice();
  expected.set(bytes.subarray(7, size - 9), 5);
  expect(Buffer.compare(read, expected.subarray(3))).toBe(0);
  device.free(buffer);
});

describe('what is no SPIR-V with the function is refused', () => {
  test.each<readonly [string, () => number]>([
    ['text', () => build('kernel void step_kernel() {}')],
    ['nothing', () => build(new Uint32Array(0))],
    ['half an instruction', () => build(step.subarray(0, step.length - 3))],
    ['another workgroup', () => build(step, { workgroup: [2, 1, 1] })],
    ['a binary', () => build(new Uint8Array(step.buffer))],
    ['another name', () => device.build(step, 'step', shape)],
  ])('%s', (_, call) => {
    expect(call).toThrow(expect.objectContaining({ code: 'DEVICE_CODE_REFUSED' }));
  });
});

/** As most GPUs it takes 64 work-items along z; llvmpipe takes a whole workgroup there. */
const SWIFTSHADER = '/usr/lib/chromium/libvk_swiftshader.so';

test('a workgroup that is too long along one axis is refused', async ({ skip }) => {
  vi.stubEnv('GANGLION_VULKAN_LIBRARY', SWIFTSHADER);
  const other = await nativeDriver('vulkan');
  vi.unstubAllEnvs();
  if (typeof other === 'string') return skip('no SwiftShader: apt-get install chromium-common');
  const shallow = vulkanDevice({ driver: other })();
  onTestFinished(() => shallow.close());
  const load = (depth: number): number =>
    shallow.load(defineKernel({ name: 'deep', workgroup: [1, 1, depth], buffers: {} }, () => {}));
  load(64);
  expect(() => load(65)).toThrow(expect.objectContaining({
    code: 'GPU_KERNEL_REFUSED', message: expect.stringContaining('at most 64 work-items along z'),
  }));
});

describe('the binary of a kernel', () => {
  /** Where the 32 bytes begin that name the device and its driver. */
  const header = 4 + step.byteLength;

  test('runs without its code, on a device that was opened again', () => {
    const other = driver.open(0);
    const kernel = other.build(device.binaryOf(build(step)), 'step_kernel', shape);
    const data = Uint32Array.of(14);
    const buffer = other.allocate(4);
    other.write(buffer, 0, new Uint8Array(data.buffer));
    other.run(Uint32Array.of(kernel, 1, 1, 1, buffer, 0, 5), 7);
    other.read(buffer, 0, new Uint8Array(data.buffer));
    other.close();
    expect(data[0]).toBe(47);
  });

  test.each<readonly [string, (binary: Uint8Array) => Uint8Array]>([
    ['ends in its code', (binary) => binary.subarray(0, header - 4)],
    ['ends in its header', (binary) => binary.subarray(0, header + 31)],
    ['has a size of nothing in it', (binary) => binary.fill(255, 0, 4)],
    ['is of another vendor', (binary) => binary.fill(99, header + 8, header + 12)],
    ['is of another device', (binary) => binary.fill(99, header + 12, header + 16)],
    ['is of another driver', (binary) => binary.fill(99, header + 31, header + 32)],
  ])('is refused if it %s', (_, change) => {
    const binary = change(device.binaryOf(build(step)));
    expect(() => build(binary)).toThrow(expect.objectContaining({ code: 'DEVICE_CODE_REFUSED' }));
  });
});

test('an option that there is not is refused', () => {
  const options = { driver, queue: 1 };
  const message = 'vulkan has no option queue; its options are driver, device, cache';
  expect(() => vulkan(options)).toThrow(message);
});

test.for(['read', 'synchronize'] as const)('a long loop runs to its end, or %s fails', (wait) => {
  const opened = vulkanDevice({ driver })();
  onTestFinished(() => opened.close());
  const kernel = opened.load(defineKernel({
    name: 'count',
    workgroup: [1],
    buffers: { last: { type: 'u32', access: 'write' } },
    uniforms: { to: 'u32' },
  }, (k, { buffers, uniforms: { to } }) => k.loop({ to }, (at) => k.store(buffers.last, 0, at))));
  const buffer = opened.allocate(4);
  const lastOf = (to: number): unknown => {
    const last = new Uint32Array(1);
    opened.launch([{ kernel, groups: [1, 1, 1], buffers: [{ buffer, first: 0 }], uniforms: [to] }]);
    try {
      opened[wait](buffer, 0, new Uint8Array(4));
    } catch (error) {
      return error;
    }
    opened.read(buffer, 0, new Uint8Array(last.buffer));
    return last[0];
  };
  expect(lastOf(65_000)).toBe(64_999);
  const failure = expect.objectContaining({ code: 'GPU_DEVICE_FAILED' });
  expect(lastOf(70_000)).toBeOneOf([69_999, failure]);
});

test.for<readonly [string, OfOperands<'f32', 'f32'>, readonly number[]]>([
  ['x · −0', (k, x) => k.multiply(x, -0), [0, 0, NaN]],
  ['x · (2 − 2)', (k, x) => k.multiply(x, k.subtract(k.constant('f32', 2), 2)), [-0, -0, NaN]],
  ['x + ⌊0.5⌋', (k, x) => k.add(x, k.floor(0.5)), [0, -1, Infinity]],
  ['x · a whole 0', (k, x) => k.multiply(x, k.convert('f32', k.constant('u32', 0))), [-0, -0, NaN]],
  ['x · −0 of f16', (k, x) => k.convert('f32', k.multiply(k.convert('f16', x), -0)), [0, 0, NaN]],
])('a zero that is computed of constants is a number like others: %s', ([, write, expected]) => {
  const opened = vulkanDevice({ driver })();
  onTestFinished(() => opened.close());
  const results = runEach(new Trial(opened), ['f32', 'f32'], [[-0, -1, Infinity]], write);
  expect([...results]).toEqual(expected);
});

test.for(['the machine\'s', 'SwiftShader'])('%s keeps subnormal numbers or says so', async (
  name,
  { skip },
) => {
  if (name === 'SwiftShader') vi.stubEnv('GANGLION_VULKAN_LIBRARY', SWIFTSHADER);
  const other = await nativeDriver('vulkan');
  vi.unstubAllEnvs();
  if (typeof other === 'string') return skip(other);
  const opened = vulkanDevice({ driver: other })();
  onTestFinished(() => opened.close());
  const [half] = runEach(new Trial(opened), ['f32', 'f32'], [[2 ** -126], [0.5]], (k, x, y) =>
    k.multiply(x, y));
  expect(opened.lacks ?? []).toEqual(half === 2 ** -127 ? [] : ['subnormal']);
});
