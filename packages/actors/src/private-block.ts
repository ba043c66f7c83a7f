/** The layout of a thread's own words. They are in the region so that its routines reach them. */
import { struct } from '@ganglion/runtime/layout';
import { INLINE_BYTES } from './limits.js';

/** How far back a jump pointer points: about the loads that a core has under way at once. 2^n. */
export const JUMP = 8;

/** Entries of the front of a run queue (RUN-QUEUE-2). 2^n. */
export const FRONT_ENTRIES = 1_024;

/** New actors at the top of a run queue (RUN-QUEUE-3). 2^n. */
export const TOP_ENTRIES = 128;

/** What a thread shares with its routines and with no other thread, not even its successor. */
export const PrivateBlock = struct(5_120, {
  /** The list of its end of the slot pool. */
  freeSlots: 'u32',
  /** Of a run of turns: how many may follow, messages handled, and the limit for those. */
  turns: 'u32',
  handled: 'u32',
  budget: 'u32',
  /** The actor that has left the run queue and has its turn next. */
  ready: 'u32',
  /** All bits in a turn whose tells may make series, else none. */
  seriesMask: 'u32',
  /** The actor whose slot the next tell may join, or 0, and that slot (SERIES-1). */
  seriesLow: 'u32',
  seriesSlot: 'u32',
  /** That slot's word `message`: from here a load has it sooner after the store. */
  seriesWord: 'u32',
  /** A `Handoff`, and how many more may be handled in a row. */
  handoff: 'u32',
  relaysLeft: 'u32',
  frontHead: 'u32',
  frontTail: 'u32',
  /** FRONT_ENTRIES while routines may use the front, else 0. */
  frontLimit: 'u32',
  /** The rest of a ready stack that was taken. */
  nextReady: 'u32',
  stamp: ['u32', 8],
  /** A ring of the last slots that went to other threads, and of their actors. */
  jumpSlots: ['u32', JUMP],
  jumpActors: ['u32', JUMP],
  jumpOldest: 'u32',
  /** The id of the actor that was published last. */
  newLow: 'u32',
  newHigh: 'u32',
  /** Entries of the top, and TOP_ENTRIES while routines may push to it, else 0. */
  topCount: 'u32',
  topLimit: 'u32',
  /** How many new actors ran since one of the others did. */
  inRow: 'u32',
  /** How many of the others run before the next new actor. */
  due: 'u32',
  /** Positions that the drain of its mail ring has yet to take. */
  ringLeft: 'u32',
  /** Messages of other threads that have come to lists in the present step (LOOP-4). */
  arrived: 'u32',
  top: ['u32', TOP_ENTRIES],
  front: ['u32', FRONT_ENTRIES],
  /** Fields of tells on their way from a stand-in into a pack. */
  repeats: ['u32', INLINE_BYTES / 4],
  reserved: ['u8', 64],
});
