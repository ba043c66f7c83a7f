/**
 * The layout of a worker's mail ring (mail-ring.ts).
 *
 * Positions count up and wrap at 2^32; position ÷ cells is the lap. An empty cell holds minus the
 * lap that may fill it, a full one twice its slot plus the lowest bit of its lap. So zeros are an
 * empty ring, and the lowest bit of every cell is that of its lap.
 */
import { struct } from '@ganglion/runtime/layout';

const CELLS_MAX = 64;
const CELLS_MIN = 2;
/** The part of a mailbox's capacity that a ring may hold. */
const SHARE = 4;

/** Senders, the worker and the cells have a pair of cache lines each, or more (LAYOUT-3). */
export const RingBlock = struct(512, {
  /** A hint: no position before it is empty. */
  tail: 'i32',
  reservedTail: ['u8', 124],
  /** The position that the worker takes next. */
  head: 'i32',
  reservedHead: ['u8', 124],
  cells: ['i32', CELLS_MAX],
});

/** The cells in use where mailboxes have this capacity. 2^n. */
export function ringCells(mailboxCapacity: number): number {
  return Math.max(CELLS_MIN, 2 ** Math.floor(Math.log2(mailboxCapacity / SHARE)));
}
