import { expect, onTestFinished, test } from 'vitest';
import type { Platform } from './fixtures/fake-cuda.js';
import { driverIn, fakeFolder } from './fixtures/fake-cuda.js';

/** What a kernel for tensor cores is given beside its buffers and uniforms. */

const TEXT = `extern "C" __global__ void tell(
    unsigned* out, unsigned, unsigned, unsigned, fake::TensorMap map) {
  out[0] = map.first - (char*)out;
  out[1] = map.rows;
  out[2] = map.columns;
  out[3] = map.strideBytes;
  out[4] = fake::block.sharedBytes;
}`;

const SHAPE = {
  workgroup: [1, 1, 1], buffers: 1, uniforms: 2, sharedBytes: 200_000, tensorMaps: 1,
} as const;

function open(platform: Platform, skip: (reason: string) => never) {
  const folder = fakeFolder(platform) ?? skip('no fakes: build the addon on Linux');
  const device = driverIn(platform, folder).open(0);
  onTestFinished(() => device.close());
  return device;
}

test('a launch has its shared memory, and a tensor map of its buffer', ({ skip }) => {
  const device = open('cuda', skip);
  const buffer = device.allocate(256);
  const words = Uint32Array.of(device.build(TEXT, 'tell', SHAPE), 1, 1, 1, buffer, 8, 3, 24);
  device.run(words, words.length);
  const told = new Uint32Array(5);
  device.read(buffer, 0, new Uint8Array(told.buffer));
  expect([...told]).toEqual([32, 3, 24, 48, 200_000]);
});

test('a tensor map needs a buffer and two uniforms', ({ skip }) => {
  const device = open('cuda', skip);
  for (const lack of [{ buffers: 0 }, { uniforms: 1 }]) {
    expect(() => device.build(TEXT, 'tell', { ...SHAPE, ...lack })).toThrow(RangeError);
  }
});

test('HIP refuses such a kernel', ({ skip }) => {
  const device = open('rocm', skip);
  expect(() => device.build(TEXT, 'tell', SHAPE)).toThrow(/needs a driver of CUDA 12 or later/);
});
