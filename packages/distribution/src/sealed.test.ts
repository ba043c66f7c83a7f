import { expect, it } from 'vitest';
import { sealCounts, unsealCounts } from './sealed.js';

it('a sealed file gives its counts back, and none after any cut or flipped bit', () => {
  const file = Uint8Array.from(sealCounts(0, 2_049));
  expect(unsealCounts(file)).toEqual([0, 2_049]);
  for (const [at, byte] of file.entries()) {
    expect(unsealCounts(file.subarray(0, at))).toEqual([]);
    expect(unsealCounts(file.with(at, byte ^ 1))).toEqual([]);
  }
});
