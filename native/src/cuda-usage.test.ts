import { mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { ReadUsage } from './device.js';
import { driverIn, fakeFolder } from './fixtures/fake-cuda.js';

/** How busy NVIDIA's cards are, on a fake of NVML. */

const fakes = fakeFolder('cuda') ?? '';
beforeEach(({ skip }) => skip(fakes === '', 'no fakes: build the addon on Linux'));

function tellFakes(words: string): void {
  vi.stubEnv('GANGLION_FAKE_CUDA', words);
  onTestFinished(() => void vi.unstubAllEnvs());
}

/** In a folder of its own, for which NVML has not been started. */
function newReader(management = 'libnvidia-ml.so.1'): ReadUsage {
  const folder = mkdtempSync(join(tmpdir(), 'nvml-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of ['libcuda.so.1', 'libnvrtc.so']) {
    symlinkSync(join(fakes, name), join(folder, name));
  }
  symlinkSync(join(fakes, management), join(folder, 'libnvidia-ml.so.1'));
  return driverIn('cuda', folder).readUsage as ReadUsage;
}

test('each card has its own figure, which is read anew', async () => {
  const read = newReader();
  tellFakes('busy0=100 busy1=40');
  expect(await read()).toEqual([1, 0.4]);
  tellFakes('busy0=3');
  expect(await read()).toEqual([0.03, 0]);
});

test('a card that does not say has no figure, and the others keep theirs', async () => {
  tellFakes('busy0=9 usage0=3 busy1=40');
  expect(await newReader()()).toEqual([undefined, 0.4]);
});

test('a library that lacks the functions gives no figures', async () => {
  expect(await newReader('libcuda.so.1')()).toEqual([undefined, undefined]);
});

test('a start that failed is tried again, and one that did not is the last', async () => {
  const read = newReader();
  tellFakes('startManagement=9 busy0=50');
  expect(await read()).toEqual([undefined, undefined]);
  tellFakes('busy0=50');
  expect(await read()).toEqual([0.5, 0]);
  tellFakes('startManagement=9 busy0=50');
  expect(await read()).toEqual([0.5, 0]);
});

test('the thread that asks goes on while the driver is slow', async () => {
  tellFakes('devices=1 usageMs=300');
  const reading = newReader()();
  expect(await Promise.race([reading, setImmediate('went on')])).toBe('went on');
  expect(await reading).toEqual([0]);
});
