/** Shared-memory layouts of actors across nodes, under the rules of ../layouts.ts. */
import { struct } from '@ganglion/runtime/layout';

/** The 64 bytes of an actor that stands for one of another node. */
export const StandInHeap = struct(64, {
  /** That one's id in the cluster. */
  low: 'i32',
  high: 'i32',
  /** Since when it stands for no actor, by the monotonic clock. Written before its phase. */
  unboundMs: 'f64',
  /** See stand-in-marks.ts. */
  isHandedOut: 'i32',
  /** Of the place of a key: its own id, the thread that has it, and the key (left-places.ts). */
  placeLow: 'i32',
  placeHigh: 'i32',
  maker: 'i32',
  keyDigest: ['i32', 4],
  /** Of a lookup (lookup-stack.ts). */
  nextLookup: 'i32',
  kin: 'i32',
  reserved: ['u8', 8],
});
