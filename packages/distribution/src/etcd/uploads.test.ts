import { expect, it } from 'vitest';
import { Uploads } from './uploads.js';

it.each(['beaten', 'lost'] as const)('UPLOAD-1: an attempt that is %s is no answer', (end) => {
  const uploads = new Uploads({ bytesMax: 400_000, requestMs: 4_000, turnMsMax: 4_000 });
  uploads.attempted({ bytes: 400_000, tookMs: 4_000, end: 'lost' });
  for (let n = 0; n < 16; n++) uploads.attempted({ bytes: 100_000, tookMs: 1_900, end });
  const sizes = Array.from({ length: 16 }, () => {
    uploads.attempted({ bytes: 100_000, tookMs: 3_000, end: 'answered' });
    return uploads.bytesMax;
  });
  expect(sizes).toEqual([...Array.from({ length: 15 }, () => 100_000), 200_000]);
});
