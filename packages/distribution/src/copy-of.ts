/** Copies share memory, since a buffer of its own costs ten times as much as copying a command. */
import { bytePool } from '@ganglion/runtime';
import type { BytePool } from '@ganglion/runtime';

const pool = bytePool(65_536);

/** Zeros that nobody else writes to. Their buffer is larger than they are. */
export const zeros: BytePool['zeros'] = pool.zeros;

/** A copy that nobody else writes to. Its buffer is larger than it. */
export const copyOf: BytePool['copyOf'] = pool.copyOf;
