import { beforeEach, describe, expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { GpuRef } from './contract/gpu-ref.js';
import type { ActorRef } from './contract/ref.js';
import { f64, gpuRef, rdmaRef, reply, u32 } from './kinds.js';
import { steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';

/** Keeps the last memory that it was given. */
const Keeper = actor(import.meta.url, 'Keeper', {
  state: { kept: gpuRef, count: u32 },
  messages: {
    keep: { count: u32, buffer: gpuRef, spare: gpuRef },
    forget: {},
    kept: reply(gpuRef),
    size: reply(f64),
    spoil: reply(u32),
  },
  receive: {
    keep: ({ state }, { buffer, count }) => {
      state.kept = buffer;
      state.count = count;
    },
    forget: ({ state }) => void (state.kept = undefined),
    kept: ({ state }, message) => message.reply(state.kept as GpuRef),
    size: ({ state }, message) => message.reply(state.kept?.sizeBytes ?? state.count),
    spoil: ({ state }) => void (state.kept = { sizeBytes: 1 } as GpuRef),
  },
});

let system: SteppedSystem;
let keeper: ActorRef<typeof Keeper>;
let buffer: GpuRef;

async function settled<T>(promise: Promise<T>): Promise<T> {
  await Promise.allSettled([promise, system.settle()]);
  return promise;
}

/** With the device's id for its reference, which differ in what they keep. */
function plain({ device, ...rest }: GpuRef): object {
  return { ...rest, device: device.id };
}

beforeEach(() => {
  system = steppedSystem({ behaviours: [Keeper], workers: 2 });
  keeper = system.spawn(0, Keeper);
  buffer = { device: keeper, generation: 2 ** 32 - 1, pointer: 2 ** 40 + 1, sizeBytes: 2 ** 37 };
});

describe('fields of the kind gpuRef', () => {
  test('go through messages, state and replies as they are', async () => {
    keeper.tell.keep({ count: 3, buffer, spare: { ...buffer, pointer: 0 } });
    expect(plain(await settled(keeper.ask.kept()))).toEqual(plain(buffer));
    expect(await settled(keeper.ask.size())).toBe(2 ** 37);
  });

  test('are undefined in a state until they are set, and again', async () => {
    expect(await settled(keeper.ask.size())).toBe(0);
    keeper.tell.keep({ count: 3, buffer, spare: buffer });
    keeper.tell.forget();
    expect(await settled(keeper.ask.size())).toBe(3);
    await expect(settled(keeper.ask.kept())).rejects.toThrow(
      'the reply to kept is undefined, must fit its kind gpuRef');
  });

  test('refuse what is no memory of a device', async () => {
    await expect(settled(keeper.ask.spoil())).rejects.toThrow(
      'state field kept must be memory of a device of this system');
  });

  test('begin a state', async () => {
    const other = system.spawn(1, Keeper, { kept: buffer });
    expect(plain(await settled(other.ask.kept()))).toEqual(plain(buffer));
    expect(() => system.spawn(1, Keeper, { kept: {} as GpuRef })).toThrow(
      'Keeper: state field kept is an object, must be memory of a device of this system');
  });

  test.each([
    ['nothing', undefined], ['null', null], ['no device', { ...buffer, device: undefined }],
    ['a fraction', { pointer: 0.5 }], ['a negative size', { sizeBytes: -1 }],
    ['a generation of 2^32', { generation: 2 ** 32 }],
  ])('%s is refused, and nothing is sent', async (_name, wrong) => {
    const given = typeof wrong === 'object' && wrong !== null ? { ...buffer, ...wrong } : wrong;
    expect(() => keeper.tell.keep({ count: 3, buffer: given as GpuRef, spare: buffer })).toThrow(
      /^Keeper\.keep: buffer is .*, must be memory of a device of this system$/);
    expect(await settled(keeper.ask.size())).toBe(0);
  });

  test('memory of another system is refused', () => {
    const device = steppedSystem({ behaviours: [Keeper] }).spawn(0, Keeper);
    expect(() => keeper.tell.keep({ count: 3, buffer: { ...buffer, device }, spare: buffer }))
      .toThrow('must be memory of a device of this system');
  });
});

test('a field of the kind rdmaRef is not supported yet, and says so at its first use', () => {
  const Remote = actor(import.meta.url, 'Remote', {
    state: {}, messages: { read: { from: rdmaRef } }, receive: { read: () => undefined },
  });
  expect(() => steppedSystem({ behaviours: [Remote] }).spawn(0, Remote)).toThrow(
    expect.objectContaining({
      code: 'ACTORS_NOT_SUPPORTED',
      message: 'Remote.read: field from is memory for RDMA, which is not built yet',
    }),
  );
});
