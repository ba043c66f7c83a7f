import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { pathToFileURL } from 'node:url';

import { cpu, opencl, vulkan } from '@ganglion/gpu';
import type { BackendFactory } from '@ganglion/gpu/contract';
import { dawnDevice, deviceBackend } from '@ganglion/gpu/kernels';
import type { NativeDriver } from '@ganglion/gpu/kernels';
import { nodeThreads } from '@ganglion/runtime';
import { expect, it } from 'vitest';

import { tinyGpt } from '../fixtures/tiny-gpt.js';
import { referenceRun } from '../testing/reference-run.js';

/** A GPT of two layers learns on every kind of device what it learns on the cpu. */

const STEPS = 50;

type Drivers = { readonly opencl: NativeDriver; readonly vulkan: NativeDriver };

async function drivers(): Promise<Drivers | undefined> {
  const specifier = '@ganglion/native';
  try {
    return ((await import(specifier)) as { readonly native: () => Drivers }).native();
  } catch {
    return undefined;
  }
}

/** Dawn on SwiftShader, where both are installed; `WEBGPU_FOLDER` may say where the package is. */
function dawn(): BackendFactory | undefined {
  const from = process.env['WEBGPU_FOLDER'];
  process.env['VK_ICD_FILENAMES'] ??= '/usr/lib/chromium/vk_swiftshader_icd.json';
  process.env['XDG_RUNTIME_DIR'] ??= tmpdir();
  try {
    const require = createRequire(from === undefined ? import.meta.url : `${from}/package.json`);
    const webgpu = pathToFileURL(require.resolve('webgpu')).href;
    const open = dawnDevice({ backend: 'vulkan', webgpu, threads: nodeThreads() });
    open().close();
    return deviceBackend('metal', open);
  } catch {
    return undefined;
  }
}

const native = await drivers();
const hasDevice = (driver: NativeDriver | undefined): driver is NativeDriver =>
  driver !== undefined && driver.devices().length > 0;

it.for<readonly [string, () => BackendFactory | undefined]>([
  ['opencl', () => hasDevice(native?.opencl) ? opencl({ driver: native.opencl }) : undefined],
  ['vulkan', () => hasDevice(native?.vulkan) ? vulkan({ driver: native.vulkan }) : undefined],
  ['Dawn', dawn],
])('a GPT learns on %s what it learns on the cpu', { tags: 'long' }, async ([, make], { skip }) => {
  const backend = make();
  if (backend === undefined) return skip('no such device');
  const run = { definition: tinyGpt, kernels: 1, steps: STEPS };
  const expected = await referenceRun({ ...run, backend: cpu() });
  const found = await referenceRun({ ...run, backend });
  expect(found.losses).toHaveLength(STEPS);
  found.losses.forEach((loss, step) => {
    const onCpu = expected.losses[step] ?? NaN;
    expect(Math.abs(loss - onCpu), `step ${step}`).toBeLessThanOrEqual(1e-3 * onCpu);
  });
  expect(found.losses.at(-1)).toBeLessThan(0.5 * (found.losses[0] ?? 0));
});
