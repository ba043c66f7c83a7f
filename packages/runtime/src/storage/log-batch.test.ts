import { expect, it } from 'vitest';

import { LogBatch } from './log-batch.js';
import { RECORD_HEADER_BYTES } from './log-format.js';
import { BLOCK_BYTES } from './open-file.js';

it('a large record is not copied again to make room for a witness', () => {
  const batch = new LogBatch();
  batch.add(new Uint8Array(600_000), 0, 0);
  const { buffer } = batch.padded(0);
  expect(batch.padded(BLOCK_BYTES + RECORD_HEADER_BYTES).buffer === buffer).toBe(true);
});
