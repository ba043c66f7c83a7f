import { createRequire } from 'node:module';
import { expect, test, vi } from 'vitest';
import { nodeCpuYield } from './cpu-yield.js';

test('a thread yields its CPU without a warning, and later warnings are told', () => {
  const warn = vi.spyOn(process, 'emitWarning');
  const yieldCpu = nodeCpuYield();
  expect(yieldCpu?.()).toBe(0);
  expect(warn).not.toHaveBeenCalled();
  expect(process.emitWarning).toBe(warn);
  warn.mockRestore();
});

test('where WASI is not permitted there is no yield, and later warnings are told', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const wasi = createRequire(import.meta.url)('node:wasi') as { WASI: new () => object };
  vi.spyOn(wasi, 'WASI').mockImplementation(function refuse() {
    throw new Error('access is restricted');
  });
  expect(nodeCpuYield()).toBeUndefined();
  expect(process.emitWarning).toBe(warn);
  vi.restoreAllMocks();
});
