import { expect, it } from 'vitest';

import { seededRandom } from '../random.js';
import { directFile } from './direct-file.js';
import { BLOCK_BYTES } from './open-file.js';

const SIZE_BYTES = 4 * 1_024 * 1_024;
const close = async (): Promise<void> => undefined;

it('invariants 1, 2: whole blocks, which keep what is before and end in zeros', async () => {
  const [disk, expected] = [Buffer.alloc(SIZE_BYTES), Buffer.alloc(SIZE_BYTES)];
  let syncs = 0;
  const file = directFile({
    close,
    size: async () => disk.length,
    read: async (target, offset) => disk.copy(target, 0, offset),
    write: () => Promise.reject(new Error('a write through the page cache')),
    truncate: async (size) => void disk.fill(0, size),
    sync: async () => void (syncs += 1),
  }, {
    close,
    write: async (blocks, offset) => {
      expect([blocks.byteOffset, blocks.length % BLOCK_BYTES, offset % BLOCK_BYTES])
        .toEqual([0, 0, 0]);
      disk.set(blocks, offset);
    },
  });
  const random = seededRandom(1);
  let end = 0;
  for (let step = 1; step <= 100; step += 1) {
    const length = step === 55 ? SIZE_BYTES / 2 : random.below(2 * BLOCK_BYTES);
    const zeros = random.below(2) * 3 * BLOCK_BYTES;
    await file.write(new Uint8Array(length + zeros).fill(step, 0, length), end);
    expected.fill(step, end, end + length);
    end += length;
    if (step % 10 === 0) {
      end -= random.below(3 * BLOCK_BYTES);
      await file.truncate(end);
      expected.fill(0, end);
    }
    await file.sync();
    expect(disk.equals(expected), `step ${step}`).toBe(true);
  }
  // For what the file had when it was opened, and for each truncation.
  expect(syncs).toBe(11);
});
