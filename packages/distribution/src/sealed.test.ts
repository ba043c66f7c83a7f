import { expect, it, vi } from 'vitest';
import { seal, sealCounts, sealInSlices, unsealCounts } from './sealed.js';

it('a sealed file gives its counts back, and none after any cut or flipped bit', () => {
  const file = Uint8Array.from(sealCounts(0, 2_049));
  expect(unsealCounts(file)).toEqual([0, 2_049]);
  for (const [at, byte] of file.entries()) {
    expect(unsealCounts(file.subarray(0, at))).toEqual([]);
    expect(unsealCounts(file.with(at, byte ^ 1))).toEqual([]);
  }
});

it.each([
  [0, 0], [2 ** 18, 0], [2 ** 18 + 1, 1], [2 ** 20, 3],
])('%i bytes are sealed in slices as at once, with %i pauses', async (length, pauses) => {
  const contents = new Uint8Array(3 + length).map((_, at) => at % 251);
  const pause = vi.fn<() => Promise<void>>(async () => undefined);
  const file = await sealInSlices(contents.subarray(0, 3), contents.subarray(3), pause);
  expect(Buffer.compare(file, seal(contents))).toBe(0);
  expect(pause).toHaveBeenCalledTimes(pauses);
});
