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
