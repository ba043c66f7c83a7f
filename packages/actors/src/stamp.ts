/**
 * What a thread writes into the header of every message: time, id and sender.
 *
 * STAMP-1 (ACTORS-I2): an id is {node, thread, sequence}; the sequence rises with each message, and
 *   a successor's is ahead of all that the dead thread can have used.
 * STAMP-2 (SERIES-1): another id, and another sender, end a series.
 * STAMP-3: a thread stamps only slots that it holds, so one word says both.
 */
import { MessageSlot } from './layouts.js';
import { PrivateBlock } from './private-block.js';
import type { Doubt } from './protocol.js';

const FIRST = MessageSlot.offset.timestamp / 4;
const { seriesLow: SERIES_LOW, seriesMask: SERIES_MASK } = PrivateBlock.plain;
const STAMP = PrivateBlock.offset.stamp / 4;
const WORDS = MessageSlot.plain.toLow - FIRST;
const SEQUENCE_LOW = MessageSlot.plain.idSequenceLow - FIRST;
const SEQUENCE_HIGH = MessageSlot.plain.idSequenceHigh - FIRST;
const FROM_LOW = MessageSlot.plain.fromLow - FIRST;
const FROM_HIGH = MessageSlot.plain.fromHigh - FIRST;
const LOW_RANGE = 2 ** 32;
/** 2^32 × this many messages, of one thread before another has its index. */
const SEQUENCES_A_LIFE = 2 ** 16;

/** True if the message at word `at`, whose holder left a doubt, is of a successor. */
export function isOfSuccessor(words: Int32Array, at: number, { lives }: Doubt): boolean {
  return ((words[at + MessageSlot.plain.idSequenceHigh] - lives * SEQUENCES_A_LIFE) | 0) >= 0;
}

/** Whose stamp it is. */
export interface StampParts {
  /** The system's memory. */
  readonly words: Int32Array;
  /** The thread's private block. */
  readonly own: Int32Array;
  readonly node: number;
  /** Threads that had this index before. */
  readonly lives: number;
}

/** See the file's header. One for each thread. */
export class Stamp {
  /**
   * A header's words from `timestamp` to `fromHigh`, but for the holder, and for the sequence,
   * which is the last message's.
   */
  readonly own: Int32Array;
  private readonly block: Int32Array;
  private readonly words: Int32Array;

  constructor({ words, own, node, lives }: StampParts) {
    this.own = own.subarray(STAMP, STAMP + WORDS);
    this.block = own;
    this.words = words;
    this.own[MessageSlot.plain.idNode - FIRST] = node;
    this.own[SEQUENCE_HIGH] = lives * SEQUENCES_A_LIFE;
  }

  /** Stamps the message in the slot at word `at`, with the next id. */
  write(at: number): void {
    const { own } = this;
    this.block[SERIES_LOW] = 0;
    const sequence = (own[SEQUENCE_LOW] + 1) | 0;
    own[SEQUENCE_LOW] = sequence;
    if (sequence === 0) own[SEQUENCE_HIGH] += 1;
    this.copy(at);
  }

  /** Takes up to `count` ids that follow the last, for a series. Returns how many. */
  follow(count: number): number {
    const taken = Math.min(count, this.untilCarry);
    this.own[SEQUENCE_LOW] += taken;
    return taken;
  }

  /** Stamps it with the last id. */
  copy(at: number): void {
    const { own, words } = this;
    const to = at + FIRST;
    words[to] = own[0];
    words[to + 1] = own[1];
    words[to + 2] = own[2];
    words[to + SEQUENCE_LOW] = own[SEQUENCE_LOW];
    words[to + SEQUENCE_HIGH] = own[SEQUENCE_HIGH];
    words[to + FROM_LOW] = own[FROM_LOW];
    words[to + FROM_HIGH] = own[FROM_HIGH];
  }

  /** How many ids follow that differ from the last in their low word alone; at most 2^30. */
  get untilCarry(): number {
    const left = ~this.own[SEQUENCE_LOW];
    return left >>> 30 === 0 ? left : 2 ** 30;
  }

  /** Names the actor whose turn it is, the sender of what follows; 0 and 0 outside turns. */
  setFrom(low: number, high: number): void {
    this.own[FROM_LOW] = low;
    this.own[FROM_HIGH] = high;
    this.block[SERIES_MASK] = 0;
    this.block[SERIES_LOW] = 0;
  }

  get fromLow(): number {
    return this.own[FROM_LOW];
  }

  get fromHigh(): number {
    return this.own[FROM_HIGH];
  }

  /** Sets the coarse clock (ACTORS-T3). @param microseconds since the system started */
  setTime(microseconds: number): void {
    this.own[0] = microseconds | 0;
    this.own[1] = (microseconds / LOW_RANGE) | 0;
  }
}
