/**
 * The sending half of a session, without I/O: what waits for a node, in the order it was given.
 *
 * Invariants: (1) the batches of a session are numbered from 1 without gaps, and what waits is the
 * last of them; (2) a frame that was never handed out comes back as `notDelivered`, one that was
 * and is not known to have arrived as `unknown`; (3) nothing is handed out in two sessions.
 */
import type { Batch, Receipt, SessionId, Welcome } from './link-frames.js';
import {
  BATCH_BYTES_MAX, batchBytes, encodeBatch, isSameSession, LARGE_BYTES,
} from './link-frames.js';

/** Why a frame comes back: never sent or refused, or sent and never acknowledged. */
export type ReturnCause = 'notDelivered' | 'unknown';

/** What becomes of frames and their attachments. */
export interface OutboxEvents {
  returned(frame: Uint8Array, cause: ReturnCause, attachment?: Uint8Array): void;
  /** An attachment has arrived. */
  arrived(attachment: Uint8Array): void;
}

interface WaitingBatch extends Batch {
  readonly frames: Uint8Array[];
  bytes: number;
  /** Whether its frames were handed out; they never are if the node refuses their size. */
  isSent: boolean;
}

/** What a connection may have that is not acknowledged; one batch may go beyond the bytes. */
const WINDOW = Object.freeze({ bytes: 32 * 1_024 * 1_024, batches: 1_024 });

/** See the file's header. */
export class Outbox {
  readonly #events: OutboxEvents;
  #session: SessionId | undefined;
  #frameBytesMax = 0;
  #batches: WaitingBatch[] = [];
  /** The last of them, if frames can join it. */
  #open: WaitingBatch | undefined;
  /** Of the first. */
  #firstNumber = 1;
  /** How many of the first the connection has, and their bytes. */
  #handedOut = 0;
  #handedOutBytes = 0;
  /** Number of the last batch that a receipt has named. */
  #confirmed = 0;
  #bytes = 0;
  #count = 0;

  constructor(events: OutboxEvents) {
    this.#events = events;
  }

  /** Undefined until the node was reached. */
  get session(): SessionId | undefined {
    return this.#session;
  }

  /** Bytes of the frames that wait, handed out or not. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Number of these frames. */
  get count(): number {
    return this.#count;
  }

  /** How many were handed out that neither an acknowledgement nor a receipt has named. */
  get batchesInDoubt(): number {
    const confirmed = Math.max(0, this.#confirmed - this.#firstNumber + 1);
    return Math.max(0, this.#handedOut - confirmed);
  }

  /** Whether the connection was given bytes as they are that are not acknowledged. */
  get isLending(): boolean {
    return this.#batches.some(({ large }, at) => at < this.#handedOut && large !== undefined);
  }

  push(frame: Uint8Array, attachment?: Uint8Array): void {
    const { length } = frame;
    this.#count += 1;
    if (attachment !== undefined) this.#pushLarge([frame], attachment);
    else if (length >= LARGE_BYTES) this.#pushLarge([], frame);
    else if (this.#open !== undefined && canJoin(this.#open, length)) {
      this.#open.frames.push(frame);
      this.#open.bytes += length;
      this.#bytes += length;
    } else {
      this.#open = { frames: [frame], bytes: length, isSent: false };
      this.#batches.push(this.#open);
      this.#bytes += length;
    }
  }

  #pushLarge(frames: Uint8Array[], large: Uint8Array): void {
    const bytes = large.length + (frames[0]?.length ?? 0);
    this.#batches.push({ frames, large, bytes, isSent: false });
    this.#open = undefined;
    this.#bytes += bytes;
  }

  /**
   * Begins with a connection. If the node knows the session it goes on after what arrived, else all
   * that was for that session comes back. False if the answer cannot be true.
   */
  welcome({ session, received, frameBytesMax }: Welcome): boolean {
    const last = this.#session;
    const isSame = isSameSession(last, session);
    const isTrue = isSame ? this.acknowledge(received) : received === 0;
    if (!isTrue || frameBytesMax < BATCH_BYTES_MAX) return false;
    if (!isSame && last !== undefined) this.end();
    this.#session = session;
    this.#frameBytesMax = frameBytesMax;
    this.#handedOut = 0;
    this.#handedOutBytes = 0;
    return true;
  }

  /** The frames of the next batch for the connection; undefined if there is none or no room. */
  next(): readonly Uint8Array[] | undefined {
    const batch = this.#batches[this.#handedOut];
    const hasRoom = this.#handedOut < WINDOW.batches && this.#handedOutBytes < WINDOW.bytes;
    if (batch === undefined || !hasRoom) return undefined;
    const number = this.#firstNumber + this.#handedOut;
    this.#handedOut += 1;
    this.#handedOutBytes += batch.bytes;
    if (batch === this.#open) this.#open = undefined;
    // Its number travels alone, so that it comes back when its turn has come.
    const { large } = batch;
    const isTaken = (large?.length ?? 0) <= this.#frameBytesMax;
    if (!isTaken) return [encodeBatch(number, { frames: [], bytes: 0 })];
    batch.isSent = true;
    const head = encodeBatch(number, batch);
    return large === undefined ? [head] : [head, large];
  }

  /** Lets go of the batches up to this one. False if the connection does not have it. */
  acknowledge(number: number): boolean {
    const arrived = number - this.#firstNumber + 1;
    if (!Number.isInteger(arrived) || arrived < 0 || arrived > this.#handedOut) return false;
    const done = this.#batches.splice(0, arrived);
    this.#firstNumber += arrived;
    this.#handedOut -= arrived;
    for (const { frames, bytes } of done) {
      this.#handedOutBytes -= bytes;
      this.#bytes -= bytes;
      this.#count -= frames.length || 1;
    }
    this.#letGo(done);
    return true;
  }

  /** What it names will not come back. It waits on, so that acknowledgements keep their order. */
  confirm({ session, received }: Receipt): void {
    const isNews = isSameSession(session, this.#session) && received > this.#confirmed;
    if (isNews && received < this.#firstNumber + this.#handedOut) this.#confirmed = received;
  }

  /** Ends the session: all that waits comes back, unless it is known to have arrived. */
  end(): void {
    const waiting = this.#batches;
    const done = waiting.splice(0, Math.max(0, this.#confirmed - this.#firstNumber + 1));
    this.#confirmed = 0;
    this.#session = undefined;
    this.#batches = [];
    this.#open = undefined;
    this.#firstNumber = 1;
    this.#handedOut = 0;
    this.#handedOutBytes = 0;
    this.#bytes = 0;
    this.#count = 0;
    this.#letGo(done);
    this.#giveBack(waiting);
  }

  #letGo(arrived: readonly WaitingBatch[]): void {
    this.#giveBack(arrived.filter(({ isSent }) => !isSent));
    for (const { frames, large, isSent } of arrived) {
      if (isSent && large !== undefined && frames.length > 0) this.#events.arrived(large);
    }
  }

  /** Last of all, because whoever is told may send again. */
  #giveBack(batches: readonly WaitingBatch[]): void {
    for (const { frames, large, isSent } of batches) {
      const cause = isSent ? 'unknown' : 'notDelivered';
      const [first] = frames;
      if (large === undefined) for (const frame of frames) this.#events.returned(frame, cause);
      else if (first === undefined) this.#events.returned(large, cause);
      else this.#events.returned(first, cause, large);
    }
  }
}

/** Whether a frame of so many bytes can join a batch. */
function canJoin({ frames, bytes }: Batch, length: number): boolean {
  return batchBytes(bytes + length, frames.length + 1) <= BATCH_BYTES_MAX;
}
