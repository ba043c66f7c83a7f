import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import type { DeviceDriver } from './device.js';
import { driverIn, fakeFolder } from './fixtures/fake-cuda.js';
import { loadAddon } from './load.js';

/** How busy cards are: on a fake of NVML, and on files like those of Linux. */

type Read = NonNullable<DeviceDriver['readUsage']>;

const fakes = fakeFolder('cuda') ?? '';
beforeEach(({ skip }) => skip(fakes === '', 'no fakes: build the addon on Linux'));

// Readings call getenv at any time, so no variable comes or goes later.
vi.stubEnv('GANGLION_FAKE_CUDA', '');
vi.stubEnv('GANGLION_FAKE_CUDA_TRACE', '');

const HANGS = 'usageMs=600000';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'usage-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

function tellFakes(words: string): void {
  vi.stubEnv('GANGLION_FAKE_CUDA', words);
}

/** In a folder of its own, for which NVML has not been started. */
function newReader(management = 'libnvidia-ml.so.1'): Read {
  const folder = newFolder();
  for (const name of ['libcuda.so.1', 'libnvrtc.so']) {
    symlinkSync(join(fakes, name), join(folder, name));
  }
  symlinkSync(join(fakes, management), join(folder, 'libnvidia-ml.so.1'));
  return driverIn('cuda', folder).readUsage as Read;
}

/** What gives how often the fakes have had a call from now on. */
function counter(): (call: string) => number {
  const file = join(newFolder(), 'trace');
  writeFileSync(file, '');
  vi.stubEnv('GANGLION_FAKE_CUDA_TRACE', file);
  return (call) => readFileSync(file, 'utf8').split('\n').filter((line) => line === call).length;
}

test('each card has its own figure from the second call on, which is read anew', async () => {
  const read = newReader();
  tellFakes('busy0=100 busy1=40');
  expect(read()).toEqual([undefined, undefined]);
  await expect.poll(read).toEqual([1, 0.4]);
  tellFakes('busy0=3');
  await expect.poll(read).toEqual([0.03, 0]);
});

test('a card that says no more has no figure, and the others keep theirs', async () => {
  const read = newReader();
  tellFakes('busy0=9 busy1=40');
  await expect.poll(read).toEqual([0.09, 0.4]);
  tellFakes('busy0=9 usage0=3 busy1=41');
  await expect.poll(read).toEqual([undefined, 0.41]);
});

test('a start of NVML that failed is tried again, and one that did not is the last', async () => {
  const [incomplete, read, count] = [newReader('libcuda.so.1'), newReader(), counter()];
  tellFakes('startManagement@1=9 busy0=50');
  await expect.poll(() => [incomplete(), read()]).toEqual([[undefined, undefined], [0.5, 0]]);
  expect(count('startManagement')).toBe(2);
});

test('GAUGE-2: a card whose reading hangs has no figure, and is not asked again', async () => {
  const read = newReader();
  tellFakes('busy0=50');
  await expect.poll(read).toEqual([0.5, 0]);
  const count = counter();
  tellFakes(`busy0=50 ${HANGS}`);
  await expect.poll(() => [read(), count('hang')]).toEqual([[undefined, undefined], 2]);
  // When those of another folder have ended, a new reading of these would have too.
  tellFakes('busy0=70');
  const other = newReader();
  await expect.poll(() => [read(), other()]).toEqual([[undefined, undefined], [0.7, 0]]);
});

test.for([
  { when: 'never', words: HANGS, stayMs: 0 },
  { when: 'after its thread', words: 'usageMs=200', stayMs: 500 },
])('GAUGE-1: a thread and its process end though a reading ends $when', ({ words, stayMs }) => {
  tellFakes(words);
  const program = fileURLToPath(new URL('../dist/fixtures/usage-worker.js', import.meta.url));
  const options = { encoding: 'utf8', timeout: 20_000, killSignal: 'SIGKILL' } as const;
  expect(spawnSync(process.execPath, [program, fakes, String(stayMs)], options))
    .toMatchObject({ status: 0, stdout: 'ended with 0' });
});

test.for([
  ['0\n', 0], ['100\n', 1], ['101\n', undefined], ['-1\n', undefined], ['', undefined],
] as const)('amdgpu says 37 and then %j, which is %s', async ([text, share]) => {
  const folder = newFolder();
  mkdirSync(join(folder, '0000:c1:00.0'));
  const read = (): number | undefined => loadAddon().rocmUsage(folder, '0000:C1:00.0');
  const file = join(folder, '0000:c1:00.0/gpu_busy_percent');
  writeFileSync(file, '37\n');
  await expect.poll(read).toBe(0.37);
  writeFileSync(file, text);
  // Several in a row: one that is under way gives no figure either.
  const found: unknown[] = [];
  await expect.poll(() => found.push(read()) && found.slice(-3)).toEqual([share, share, share]);
});
