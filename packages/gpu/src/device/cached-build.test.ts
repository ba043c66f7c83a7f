import type { Cache } from '@ganglion/runtime/contract';
import { expect, it } from 'vitest';
import type { Device, NativeDevice } from '../contract/device.js';
import { nativeDriver } from '../fixtures/native-driver.js';
import { defineKernel } from '../kernel/define.js';
import { cachedBuild } from './cached-build.js';
import { openclDevice } from './opencl.js';
import { vulkanDevice } from './vulkan.js';

const SHAPE = { workgroup: [1, 1, 1], buffers: 0, uniforms: 0 } as const;

function memoryCache(): Cache & { readonly kept: Map<string, Uint8Array> } {
  const kept = new Map<string, Uint8Array>();
  return { kept, read: (key) => kept.get(key), write: (key, bytes) => void kept.set(key, bytes) };
}

interface Builds {
  readonly build: NativeDevice['build'];
  /** What the driver was given. */
  readonly given: string[];
}

/** A driver whose binaries are its version and the code; it refuses those of another one. */
function buildsOf(cache: Cache, driver: string, version = driver): Builds {
  const given: string[] = [];
  const native: Partial<NativeDevice> = {
    info: { name: 'fake', driver } as NativeDevice['info'],
    build: (code) => {
      if (!(code instanceof Uint8Array)) return given.push(`compile ${String(code)}`);
      const text = new TextDecoder().decode(code);
      given.push(text);
      if (!text.startsWith(version)) throw new Error('CL_INVALID_BINARY');
      return given.length;
    },
    binaryOf: (kernel) => new TextEncoder().encode(
      version === '' ? '' : `${version} ${given[kernel - 1]}`,
    ),
  };
  return { build: cachedBuild(native as NativeDevice, cache), given };
}

it('compiles once for each code, function, device and version of the driver', () => {
  const cache = memoryCache();
  const first = buildsOf(cache, 'v1');
  for (const code of ['a', 'b', 'a']) first.build(code, 'f', SHAPE);
  first.build('a', 'g', SHAPE);
  expect(first.given).toEqual(['compile a', 'compile b', 'v1 compile a', 'compile a']);
  const [same, newer] = [buildsOf(cache, 'v1'), buildsOf(cache, 'v2')];
  expect([same.build('b', 'f', SHAPE), newer.build('b', 'f', SHAPE)]).toEqual([1, 1]);
  expect([same.given, newer.given]).toEqual([['v1 compile b'], ['compile b']]);
});

it('compiles again, and keeps that, what the driver refuses', () => {
  const cache = memoryCache();
  buildsOf(cache, 'v1').build('a', 'f', SHAPE);
  const changed = buildsOf(cache, 'v1', 'v1.1'); // without another name
  expect(changed.build('a', 'f', SHAPE)).toBe(2);
  changed.build('a', 'f', SHAPE);
  expect(changed.given).toEqual(['v1 compile a', 'compile a', 'v1.1 compile a']);
});

it('keeps nothing of a driver that gives no binaries', () => {
  const cache = memoryCache();
  buildsOf(cache, 'v1', '').build('a', 'f', SHAPE);
  expect(cache.kept.size).toBe(0);
});

it('releases a kernel whose binary the driver fails to give', () => {
  const released: number[] = [];
  const native: Partial<NativeDevice> = {
    info: { name: 'fake', driver: 'v1' } as NativeDevice['info'],
    build: () => 7,
    binaryOf: () => {
      throw new Error('VK_ERROR_OUT_OF_HOST_MEMORY');
    },
    release: (kernel) => void released.push(kernel),
  };
  const build = cachedBuild(native as NativeDevice, memoryCache());
  expect(() => build('a', 'f', SHAPE)).toThrow('VK_ERROR_OUT_OF_HOST_MEMORY');
  expect(released).toEqual([7]);
});

/** data[0] = 14 · factor */
function multiplied(device: Device, factor: number): number {
  const kernel = device.load(defineKernel({
    name: 'scale', workgroup: [1], buffers: { data: { type: 'u32', access: 'readWrite' } },
  }, (k, { buffers: { data } }) => k.store(data, 0, k.multiply(k.load(data, 0), factor))));
  const buffer = device.allocate(4);
  device.write(buffer, 0, new Uint8Array(Uint32Array.of(14).buffer));
  device.launch([{ kernel, groups: [1, 1, 1], buffers: [{ buffer, first: 0 }], uniforms: [] }]);
  const words = new Uint32Array(1);
  device.read(buffer, 0, new Uint8Array(words.buffer));
  device.close();
  return words[0] ?? 0;
}

it.for([
  ['opencl', openclDevice], ['vulkan', vulkanDevice],
] as const)('a device of %s runs what is kept, not its code', async ([name, device], { skip }) => {
  const driver = await nativeDriver(name);
  if (typeof driver === 'string') return skip(driver);
  const cache = memoryCache();
  const open = device({ driver, cache });
  expect([multiplied(open(), 3), multiplied(open(), 3)]).toEqual([42, 42]);
  expect(multiplied(open(), 5)).toBe(70);
  const [three, five] = cache.kept.keys();
  cache.kept.set(String(three), cache.kept.get(String(five)) ?? new Uint8Array(0));
  expect(multiplied(open(), 3)).toBe(70);
});
