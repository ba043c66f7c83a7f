import { expect, it, vi } from 'vitest';
import type { Device } from '../contract/device.js';
import type { Kernel } from '../contract/kernel.js';
import { LoadedKernels } from './loaded-kernels.js';

function named(name: string): Kernel {
  return { name, workgroup: [1, 1, 1], memories: [], uniforms: [], body: [] };
}

it('a kernel that one of two users has released stays, however many come after it', () => {
  const unloaded: number[] = [];
  let loads = 0;
  const device = {
    load: () => (loads += 1),
    unload: (kernel: number) => void unloaded.push(kernel),
  } as unknown as Device; // nothing else is asked of it
  const kernels = new LoadedKernels(device);
  const shared = kernels.use(named('shared'));
  expect(kernels.use(named('shared'))).toBe(shared);
  kernels.release(named('shared'));
  for (let i = 0; i < 1_100; i += 1) {
    kernels.use(named(`k${i}`));
    kernels.release(named(`k${i}`));
  }
  expect(unloaded).toHaveLength(1_101 - 1_024);
  expect(unloaded).not.toContain(shared);
});

it('releasing does not look at the kernels that are in use', () => {
  const device = { load: () => 1, unload: () => {} } as unknown as Device; // as above
  const kernels = new LoadedKernels(device);
  const all = Array.from({ length: 2_000 }, (_, i) => named(`k${i}`));
  for (const kernel of all) kernels.use(kernel);
  const iterator = Object.getPrototypeOf(new Map().entries()) as Iterator<unknown>;
  const next = vi.spyOn(iterator, 'next');
  kernels.release(all[0] as Kernel);
  const steps = next.mock.calls.length;
  next.mockRestore();
  expect(steps).toBeLessThan(10);
});
