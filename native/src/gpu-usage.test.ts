import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { DeviceInfo } from './device.js';
import { amdgpuUsage, usageReader } from './gpu-usage.js';

test('cards are asked for one at a time, and listed once', async () => {
  const calls: string[] = [];
  const devices = (): DeviceInfo[] => {
    calls.push('list');
    return [{ busId: '1' }, { busId: '0' }] as DeviceInfo[];
  };
  const read = usageReader(devices, async (busId) => {
    calls.push(`ask ${busId}`);
    await Promise.resolve();
    calls.push('answer');
    return Number(busId);
  });
  expect([await read(), await read()]).toEqual([[1, 0], [1, 0]]);
  const reading = ['ask 1', 'answer', 'ask 0', 'answer'];
  expect(calls).toEqual(['list', ...reading, ...reading]);
});

test.for([
  ['37\n', 0.37], ['0\n', 0], ['100\n', 1],
  ['101\n', undefined], ['-1\n', undefined], ['', undefined], [undefined, undefined],
] as const)('amdgpu says %j, which is %s', async ([text, share]) => {
  const folder = mkdtempSync(join(tmpdir(), 'pci-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, '0000:c1:00.0'));
  if (text !== undefined) writeFileSync(join(folder, '0000:c1:00.0/gpu_busy_percent'), text);
  expect(await amdgpuUsage('0000:C1:00.0', folder)).toBe(share);
});
