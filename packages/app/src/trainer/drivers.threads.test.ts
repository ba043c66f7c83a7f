/** @module-tag long */
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

import { train } from '@ganglion/app';
import type { RunEvent, TrainingDefinition, TrainOptions, TrainResult } from '@ganglion/app';
import { referenceRun } from '@ganglion/app/testing';
import type { NativeDriver } from '@ganglion/gpu/kernels';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadKernels } from '../native-module.js';

/** `train` on the devices of this machine's drivers. Where there are none, they are skipped. */

// Worker threads import the training script, so it is the compiled one.
const SMALL = new URL('../../dist/fixtures/small.js', import.meta.url);
const BF16_GPT = new URL('../../dist/fixtures/bf16-gpt.js', import.meta.url);
const LOST_DRIVER = new URL('../../dist/fixtures/lost-driver.js', import.meta.url).href;
const EPOCHS = 2;

type Drivers = Readonly<Record<'opencl' | 'vulkan', NativeDriver>>;

async function hasDevice(name: keyof Drivers): Promise<boolean> {
  const addon = '@ganglion/native';
  try {
    const { native } = (await import(addon)) as { readonly native: () => Drivers };
    return native()[name].devices().length > 0;
  } catch {
    return false;
  }
}

let runs = '';
/** Weights of the native cpu kernels. */
let expected: string | undefined;

beforeAll(async () => {
  runs = await mkdtemp(join(tmpdir(), 'ganglion-drivers-'));
  const isBuilt = fakesOf('cuda') !== undefined;
  if (!isBuilt && !await hasDevice('opencl') && !await hasDevice('vulkan')) return;
  expected = (await run({ name: 'cpu', device: 'cpu' })).result.summary?.weightsHash;
});

afterAll(() => rm(runs, { recursive: true, force: true }));

async function run(
  options: TrainOptions,
  script: URL = SMALL,
): Promise<{ readonly result: TrainResult; readonly events: readonly RunEvent[] }> {
  const events: RunEvent[] = [];
  const observer = { onEvent: (event: RunEvent): void => void events.push(event) };
  const result = await train(script, { runs, epochs: EPOCHS, observer, ...options });
  return { result, events };
}

it.for(['opencl', 'vulkan'] as const)(
  'NUMERICS-N6: two contexts of %s give the bits of the native kernels',
  async (device, { skip }) => {
    if (!await hasDevice(device)) return skip('no such device');
    const { result, events } = await run({ name: device, device, workers: 2 });
    const { summary, tree } = result;
    expect(summary).toMatchObject({ weightsHash: expected, profile: 'fma-f32', restarts: 0 });
    const [gpu] = summary?.node.gpus ?? [];
    expect(gpu?.backend).toBe(device);
    expect(events[0]).toMatchObject({ kind: 'started', device: `${gpu?.name}, ${gpu?.driver}` });
    const [supervisor] = tree.children.find(({ id }) => id === 'GPU')?.children ?? [];
    expect(supervisor?.id).toBe(device);
    expect(supervisor?.children.map(({ id }) => id)).toEqual(['kernel-0', 'kernel-1']);
  },
);

it('LOSS-2, NUMERICS-N7: a device that is lost on the way costs no bit', async ({ skip }) => {
  if (!await hasDevice('opencl')) return skip('no such device');
  const options = { name: 'lost', device: 'opencl', native: LOST_DRIVER } as const;
  const { result, events } = await run(options);
  expect(result.summary).toMatchObject({ weightsHash: expected, restarts: 1 });
  const restarts = events.filter(({ kind }) => kind === 'restart');
  expect(restarts).toMatchObject([{ report: {
    child: 'GPU/opencl/kernel-0',
    text: expect.stringMatching(/^GPU_DEVICE_LOST: opencl \(.*\), context 1: .* to be lost$/),
  } }]);
});

/** What the addon's build makes to stand for the libraries of CUDA and ROCm, on the host. */
function fakesOf(platform: string): string | undefined {
  const native = createRequire(import.meta.url).resolve('@ganglion/native/package.json');
  const folder = join(dirname(native), 'build', 'fakes', platform);
  return existsSync(folder) ? folder : undefined;
}

it.for(['cuda', 'rocm'] as const)(
  'NUMERICS-N6, LOSS-2: a fake %s, of which a kernel fails, gives the bits of native kernels',
  async (device, { skip }) => {
    const folder = fakesOf(device);
    if (folder === undefined) return skip('no fakes: build the addon on Linux');
    // Worker threads inherit the first, and the fakes see the second.
    process.env[`GANGLION_${device.toUpperCase()}_LIBRARIES`] = folder;
    process.env['GANGLION_FAKE_CUDA'] = 'launchGraph@30=700';
    const { result, events } = await run({ name: device, device });
    delete process.env['GANGLION_FAKE_CUDA'];
    expect(result.summary)
      .toMatchObject({ weightsHash: expected, profile: 'fma-f32', restarts: 1 });
    expect(events.filter(({ kind }) => kind === 'restart')).toMatchObject([{ report: {
      child: `GPU/${device}/kernel-0`,
      text: expect.stringMatching(/^GPU_DEVICE_FAILED: .*: a kernel used memory that is not there/),
    } }]);
  },
);

it.for(['cpu', 'cuda'] as const)(
  'NUMERICS-N3: a GPT in bf16 has one hash on %s, in two runs and for 1 and 2 workers',
  { timeout: 300_000 },
  async (device, { skip }) => {
    const folder = fakesOf('cuda');
    if (folder === undefined) return skip('no fakes: build the addon on Linux');
    process.env['GANGLION_CUDA_LIBRARIES'] = folder;
    const { bf16Gpt } = (await import(BF16_GPT.href)) as { bf16Gpt: TrainingDefinition };
    const definition = { ...bf16Gpt, precision: 'f32' } as const;
    const { losses } = await referenceRun({ definition, kernels: 1, steps: 3 });
    expect(losses[2]).toBeLessThan(0.9 * (losses[0] ?? 0));
    const hasAmx = (await loadKernels('@ganglion/native')).runsAmx?.() === true;
    const ofCpu = hasAmx ? 'fma-f32+amx-bf16' : 'fma-f32';
    const hashes = new Set<string | undefined>();
    for (const [at, workers] of [1, 1, 2].entries()) {
      const name = `bf16-${device}-${at}`;
      const { result, events } = await run({ name, device, workers, epochs: 3 }, BF16_GPT);
      expect(events.flatMap((event) => (event.kind === 'progress' ? [event.progress.loss] : [])))
        .toEqual(losses.map((loss) => expect.closeTo(loss, 2)));
      expect(result.summary?.profile).toBe(device === 'cuda' ? 'fma-f32+sm_90-bf16' : ofCpu);
      hashes.add(result.summary?.weightsHash);
    }
    expect(hashes.size).toBe(1);
  },
);

const NO_DEVICE = 'data:text/javascript,export const native = () => ' +
  '({ opencl: { devices: () => [], open: () => undefined } })';

it.each<readonly [string, object, string, string]>([
  ['a machine without a device', { native: NO_DEVICE }, 'APP_DEVICE_UNAVAILABLE',
    'the device opencl cannot be used: this machine has no device for opencl, or no driver of it'],
  ['an addon that is not there', { native: '@ganglion/nothing' }, 'APP_DEVICE_UNAVAILABLE',
    'the device opencl needs the package @ganglion/nothing, which is not installed'],
  ['no addon', { native: false }, 'APP_OPTION_INVALID',
    'device is opencl, which needs the native addon: it cannot be left out'],
  ['threads', { threads: 2 }, 'APP_OPTION_INVALID',
    'threads is 2 and device is opencl: only cpu computes on threads'],
  ['an unknown name', { device: 'tpu' }, 'APP_OPTION_INVALID',
    'device is tpu, it must be one of auto, cpu, opencl, vulkan, cuda, rocm, metal'],
])('refuses %s in a sentence', async (_, options, code, message) => {
  await expect(run({ name: 'refused', device: 'opencl', ...options }))
    .rejects.toMatchObject({ code, message });
});
