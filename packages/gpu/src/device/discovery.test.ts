import { expect, it } from 'vitest';
import type { NativeDeviceInfo, NativeDriver } from '../contract/device.js';
import { gpusOf, gpuUsageOf } from './discovery.js';

function infoOf(name: string): NativeDeviceInfo {
  return {
    name, driver: `${name} 1.2`, memoryBytes: 64, bufferBytes: 64, buffers: 8, workgroupSize: 64,
    workgroupBytes: 64, groups: 8, vectorWidth: 1, features: [],
    sharesMemory: false,
  };
}

function driverOf(...names: readonly string[]): NativeDriver {
  return {
    devices: () => names.map(infoOf),
    open: () => {
      throw new Error('nobody opens it');
    },
  };
}

it('lists the devices of every driver, with the backend that runs them', () => {
  expect(gpusOf({ opencl: driverOf('a', 'b'), vulkan: driverOf(), metal: driverOf('a') })).toEqual([
    { backend: 'opencl', name: 'a', memoryBytes: 64, driver: 'a 1.2' },
    { backend: 'opencl', name: 'b', memoryBytes: 64, driver: 'b 1.2' },
    { backend: 'metal', name: 'a', memoryBytes: 64, driver: 'a 1.2' },
  ]);
});

it('reads how busy they are in that order, without a figure where a driver has none', async () => {
  const cuda = { ...driverOf('a', 'b'), readUsage: () => [0.5, 1] };
  const read = gpuUsageOf({ opencl: driverOf('a', 'b'), cuda, metal: driverOf('a') });
  expect(await read()).toEqual([undefined, undefined, 0.5, 1, undefined]);
});
