import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { absenceOf, vulkanAbsenceOf } from './fixtures/absence.js';
import { native, tryNative } from './index.js';

/** What needs no kernel; @ganglion/gpu, which writes SPIR-V, tests the rest. */

const found = tryNative();
const absent = absenceOf(found);
beforeEach(({ skip }) => skip(absent !== undefined, absent));

test('devices have a name and the limits that kernels rely on', ({ skip }) => {
  const missing = vulkanAbsenceOf(found);
  skip(missing !== undefined, missing);
  for (const info of native().vulkan.devices()) {
    expect(info.name).not.toBe('');
    expect(info.driver).toMatch(/^Vulkan 1\.[2-9]/);
    expect(info.buffers).toBe(8);
    expect(info.workgroupSize).toBeGreaterThanOrEqual(128);
    expect(info.groups).toBeGreaterThanOrEqual(65_535);
    expect(info.bufferBytes % 4).toBe(0);
    expect(info.bufferBytes).toBeLessThanOrEqual(info.memoryBytes);
  }
});

test('devices are none where the library is not there, or is another one', () => {
  for (const library of ['libabsent.so.1', 'libc.so.6']) {
    const { vulkan } = native({ GANGLION_VULKAN_LIBRARY: library });
    expect(vulkan.devices()).toEqual([]);
    expect(() => vulkan.open(0)).toThrow(expect.objectContaining({
      code: 'NATIVE_OUT_OF_RANGE',
      message: 'Vulkan has no device 0, it has 0',
    }));
  }
});

/** Of core/testing/vulkan. */
const EXHAUSTED = fileURLToPath(new URL('../build/fakes/vulkan/exhausted.so', import.meta.url));

test('a busy device without free memory is still written and read', ({ skip }) => {
  const missing = vulkanAbsenceOf(found);
  skip(missing !== undefined, missing);
  skip(!existsSync(EXHAUSTED), 'build the native addon on Linux, which makes a fake');
  const device = native({ GANGLION_VULKAN_LIBRARY: EXHAUSTED }).vulkan.open(0);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    device.close();
  });
  const buffer = device.allocate(4);
  vi.stubEnv('GANGLION_FAKE_VULKAN', 'exhausted');
  expect(() => device.allocate(4))
    .toThrow(expect.objectContaining({ code: 'DEVICE_OUT_OF_MEMORY' }));
  device.write(buffer, 0, Uint8Array.of(1, 2, 3, 4));
  device.write(buffer, 1, Uint8Array.of(5, 6));
  const read = new Uint8Array(4);
  device.read(buffer, 0, read);
  expect([...read]).toEqual([1, 5, 6, 4]);
});
