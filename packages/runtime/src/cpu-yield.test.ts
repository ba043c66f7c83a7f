import { createRequire } from 'node:module';
import type { WASI } from 'node:wasi';
import { expect, test, vi } from 'vitest';
import { nodeCpuYield } from './cpu-yield.js';

declare const WebAssembly: { readonly Memory: new (pages: object) => object };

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

test('a spare WebAssembly memory saves making one, and a plain buffer does not', () => {
  const spare = new WebAssembly.Memory({ initial: 1, maximum: 1, shared: true });
  const wasi = createRequire(import.meta.url)('node:wasi') as { WASI: typeof WASI };
  const initialize = vi.spyOn(wasi.WASI.prototype, 'initialize');
  expect([nodeCpuYield(spare)?.(), nodeCpuYield(new SharedArrayBuffer(8))?.()]).toEqual([0, 0]);
  const given = initialize.mock.calls as [{ exports: { memory: object } }][];
  expect(given.map(([{ exports }]) => exports.memory === spare)).toEqual([true, false]);
  initialize.mockRestore();
});
