import { nodeRuntime } from '@ganglion/runtime';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { joinGroup, nccl } from '../collectives.js';
import type { Span } from '../collectives.js';
import type { Device, NativeDriver } from '../contract/device.js';
import { cudaDevice, rocmDevice } from '../device/cuda.js';
import { fakeDriver } from '../fixtures/native-driver.js';
import { referenceDevice } from '../kernel/reference.js';
import { collectivesConformance } from '../testing/collectives-conformance.js';

/** NCCL-1, NCCL-2: on a fake that ends the process where it is used as NCCL may not be. */

const found = await fakeDriver('cuda');
const driver = found as NativeDriver; // nothing runs where it is a reason
const { timers } = nodeRuntime();
const tellFakes = (words: string): void => void vi.stubEnv('GANGLION_FAKE_CUDA', words);
const codeOf = (code: string): unknown => expect.objectContaining({ code });

beforeEach(({ skip }) => skip(typeof found === 'string', String(found)));
afterEach(() => void vi.unstubAllEnvs());

function closedAtEnd<T extends { close(): void }>(device: T): T {
  onTestFinished(() => device.close());
  return device;
}

function open(count: number): Device[] {
  tellFakes(`devices=${count}`);
  return Array.from({ length: count }, (_, device) =>
    closedAtEnd(cudaDevice({ driver, device })()));
}

/** A rank on each device, with a span of one number. */
async function ranksOn(devices: readonly Device[], numerics: 'exact' | 'fast' = 'fast') {
  const group = nccl().createGroup(devices[0]);
  return await Promise.all(devices.map(async (device, rank) => {
    const options = { group, device, rank, worldSize: devices.length, timers, numerics };
    const span: Span = { buffer: device.allocate(4), first: 0, length: 1 };
    return { device, span, communicator: await joinGroup(nccl(), options) };
  }));
}

it.each(collectivesConformance)('$name', async ({ run }) => {
  await expect(run({ collectives: nccl(), devices: open(4), timers })).resolves.toBe(undefined);
});

it.each([['exact', 2 ** 24 + 2], ['fast', 2 ** 24]] as const)(
  'NUMERICS-N4: with numerics %s, 2^24 + 0 + 1 + 1 is %i',
  async (numerics, sum) => {
    const terms = Float32Array.of(2 ** 24, 0, 1, 1);
    const ranks = await ranksOn(open(4), numerics);
    await Promise.all(ranks.map(async ({ device, span, communicator }, rank) => {
      const bytes = new Uint8Array(terms.buffer, 4 * rank, 4);
      device.write(span.buffer, 0, bytes);
      await communicator.allReduce(span);
      device.read(span.buffer, 0, bytes);
    }));
    expect([...terms]).toEqual([sum, sum, sum, sum]);
  },
);

it.each([
  ['ncclId=2', 'making a group'], ['ncclJoin=2', 'joining'], ['ncclState=2', 'waiting'],
  ['ncclGive=2', 'exchanging'],
])('%s names device, driver, cause and remedy; the next group works', async (words, doing) => {
  const devices = open(2);
  const broadcast = async (): Promise<unknown> => Promise.all(
    (await ranksOn(devices)).map(({ span, communicator }) => communicator.broadcast(span, 0)));
  tellFakes(words);
  await expect(broadcast()).rejects.toMatchObject({
    code: 'GPU_GROUP_FAILED',
    message: `cuda: fake GPU 0, CUDA 12.4: NCCL, ${doing}: a failure on request (2): ` +
      'make another group',
  });
  tellFakes('');
  expect(await broadcast()).toHaveLength(2);
});

it.each([
  ['primary=2', 'GPU_OUT_OF_MEMORY'], ['query=214', 'GPU_DEVICE_LOST'],
])('what the driver says with %s is %s', async (words, code) => {
  const devices = open(1);
  tellFakes(words);
  await expect(ranksOn(devices)).rejects.toEqual(codeOf(code));
});

it('CHANNELS-2: a buffer that is freed on its way ends the group', async () => {
  const [{ device, span, communicator }] = await ranksOn(open(2));
  const waiting = communicator.receive(span, 1);
  device.free(span.buffer);
  await expect(waiting).rejects.toThrow('a buffer was freed while its group was moving it');
});

it('GPU_NOT_SUPPORTED: devices of ROCm, of this process, and without a pool', async () => {
  const rocm = rocmDevice({ driver: await fakeDriver('rocm') as NativeDriver })();
  tellFakes('pools=0');
  for (const device of [rocm, referenceDevice()(), cudaDevice({ driver })()].map(closedAtEnd))
    expect(() => nccl().createGroup(device)).toThrow(codeOf('GPU_NOT_SUPPORTED'));
});

it('refuses a transfer whose length would wrap to nothing', () => {
  const [device] = open(1);
  const group = nccl().createGroup(device);
  const channel = closedAtEnd(nccl().connect({ group, device, rank: 0, worldSize: 1 }));
  const whole = { buffer: device.allocate(4), first: 0, length: 2 ** 32, peer: 0 };
  expect(() => channel.exchange([whole], [whole])).toThrow(codeOf('GPU_NOT_SUPPORTED'));
  expect(() => channel.sum?.(whole)).toThrow(codeOf('GPU_NOT_SUPPORTED'));
});
