import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect, onTestFinished, test, vi } from 'vitest';
import { fakeFolder } from './fixtures/fake-cuda.js';
import { native } from './index.js';

test('a thread that is terminated in a reading ends, and is told no more', async ({ skip }) => {
  const workerData = fakeFolder('cuda');
  skip(workerData === undefined, 'no fakes: build the addon on Linux');
  vi.stubEnv('GANGLION_FAKE_CUDA', 'usageMs=1000');
  onTestFinished(() => void vi.unstubAllEnvs());
  const before = native().usage();
  const entry = new URL('../dist/fixtures/usage-worker.js', import.meta.url);
  const worker = new Worker(entry, { workerData });
  await once(worker, 'message');
  expect(await worker.terminate()).toBe(1);
  expect(native().usage()).toEqual(before);
});
