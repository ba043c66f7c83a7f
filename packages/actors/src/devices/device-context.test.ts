import { cpu, element, expression } from '@ganglion/gpu';
import { GpuError } from '@ganglion/gpu/contract';
import type { Program } from '@ganglion/gpu/contract';
import { createAllocator, createHostArena } from '@ganglion/memory';
import { expect, it, vi } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { DeviceContext } from './device-context.js';

it('a program that fills its device replaces itself, and has no second', () => {
  const arena = createHostArena({ id: 1, sizeBytes: 2 ** 20 });
  const backend = cpu()({ arenas: [arena], allocator: createAllocator({ arena }) });
  const device = {} as ActorRef; // only memory that is allocated names it
  const context = new DeviceContext({ backend, arenas: [arena], device, generation: 1 });
  const double = expression((x) => element.add(x, x));
  const program: Program = {
    values: (['input', 'temporary', 'output'] as const).map((role) =>
      ({ shape: [160_000], dtype: 'f32', role })),
    ops: [0, 1].map((at) => ({ kind: 'map', expression: double, inputs: [at], outs: [at + 1] })),
  };
  const load = (id: number): number => context.load({ id, program, bindings: [] }).temporaryBytes;
  expect([load(1), load(1)]).toEqual([640_000, 640_000]);
  expect(() => load(2)).toThrow(expect.objectContaining({ code: 'GPU_OUT_OF_MEMORY' }));
  expect(context.info.programs).toBe(1);
});

it('memory of arenas is bound only as long as a loaded program names it', () => {
  const arena = createHostArena({ id: 1, sizeBytes: 2 ** 20 });
  const allocator = createAllocator({ arena });
  const backend = cpu()({ arenas: [arena], allocator });
  const [wrap, free] = [vi.spyOn(backend, 'wrap'), vi.spyOn(backend, 'free')];
  const bound = (): number => wrap.mock.calls.length - free.mock.calls.length;
  const device = {} as ActorRef;
  const context = new DeviceContext({ backend, arenas: [arena], device, generation: 1 });
  const double = expression((x) => element.add(x, x));
  const program: Program = {
    values: (['input', 'output'] as const).map((role) => ({ shape: [4], dtype: 'f32', role })),
    ops: [{ kind: 'map', expression: double, inputs: [0], outs: [1] }],
  };
  const input = allocator.allocate(16);
  const load = (id: number, loaded = program): unknown =>
    context.load({ id, program: loaded, bindings: [[input, allocator.allocate(16)]] });
  for (const id of [1, 2, 2]) load(id);
  expect(bound()).toBe(3);
  expect(() => load(3, { ...program, values: [] })).toThrow(GpuError);
  expect(bound()).toBe(3);
  context.unload(1);
  expect([bound(), context.run(2, 0)]).toEqual([2, true]);
  context.unload(2);
  expect(bound()).toBe(0);
});
