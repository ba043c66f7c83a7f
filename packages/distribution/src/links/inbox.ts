/**
 * The receiving half of a session, without I/O.
 *
 * Invariants: (1) batches are taken in the order of their numbers, each once; (2) a batch that is
 * not whole, or not the next, changes nothing; (3) a connection brings no number twice, but may
 * leave out or repeat those that came as riders.
 */
import type { Receipt, ReceivedBatch, ReceivedRider, SessionId } from './link-frames.js';
import { decodeBatch, isSameSession, readReceipt } from './link-frames.js';

/** What is wrong with a frame: no part of a session, or a part that came before. */
export type Fault = 'malformed' | 'replayed';

/** Takes a frame and its attachment, if it has one. */
export type Receive = (frame: Uint8Array, attachment?: Uint8Array) => void;

/** An acknowledgement is due at once after so much. */
const UNACKNOWLEDGED = Object.freeze({ bytes: 4 * 1_024 * 1_024, batches: 256 });

/** See the file's header. */
export class Inbox {
  readonly id: SessionId;
  /** Of the sending node. */
  readonly boot: number;
  /** That of the last batch. */
  receipt: Receipt | undefined = undefined;
  #received = 0;
  /** Number of the last batch that a connection of the sender has brought. */
  #brought = 0;
  /** The batch of which the rest comes next. */
  #open: ReceivedBatch | undefined;
  #acknowledged = 0;
  #unacknowledgedBytes = 0;
  /** Part of a frame has come since the last acknowledgement. */
  #hasProgressed = false;

  constructor(id: SessionId, boot: number) {
    this.id = id;
    this.boot = boot;
  }

  /** Number of the last batch that arrived, 0 if none did. */
  get received(): number {
    return this.#received;
  }

  /** Whether the last batch came as a rider, and only so. */
  get lastWasRider(): boolean {
    return this.#brought < this.#received;
  }

  /** Whether the sender has room for little more until it is told what arrived. */
  get isUrgent(): boolean {
    return this.#unacknowledgedBytes >= UNACKNOWLEDGED.bytes ||
      this.#received - this.#acknowledged >= UNACKNOWLEDGED.batches;
  }

  /** Part of a frame has come: the sender is told the same again, and so knows that it is read. */
  progress(): void {
    this.#hasProgressed = true;
  }

  /** What to tell the sender, or undefined if it knows. */
  acknowledge(): number | undefined {
    if (this.#acknowledged === this.#received && !this.#hasProgressed) return undefined;
    this.#hasProgressed = false;
    this.#acknowledged = this.#received;
    this.#unacknowledgedBytes = 0;
    return this.#received;
  }

  /** Goes on with another connection: what the last one left half done does not count. */
  resume(): void {
    this.#open = undefined;
    this.#brought = this.#received;
    this.acknowledge();
  }

  /** Length of the attachment that comes next, if one does. */
  get attachmentBytes(): number | undefined {
    return this.#open?.frames.length === 1 ? this.#open.large : undefined;
  }

  /** Takes a frame of the connection, and passes on those that it brings. */
  take(frame: Uint8Array, receive: Receive): Fault | undefined {
    if (this.#open !== undefined) return this.#takeLarge(this.#open, frame, receive);
    const batch = decodeBatch(frame);
    if (batch === undefined) return 'malformed';
    const { number } = batch;
    if (number <= this.#brought) return 'replayed';
    if (!this.#canCome(batch)) return 'malformed';
    this.#brought = number;
    if (number > this.#received) this.#begin(frame, batch, receive);
    return undefined;
  }

  /** Passes over one of another session, and one whose batch has come, in whichever way. */
  takeRider({ session, frame, batch }: ReceivedRider, receive: Receive): Fault | undefined {
    if (!isSameSession(session, this.id)) return undefined;
    if (!this.#canCome(batch)) return 'malformed';
    if (batch.number <= this.#received) return undefined;
    if (this.#open !== undefined) return 'malformed';
    this.#begin(frame, batch, receive);
    return undefined;
  }

  #canCome({ number }: ReceivedBatch): boolean {
    return Number.isInteger(number) && number <= this.#received + 1;
  }

  #begin(frame: Uint8Array, batch: ReceivedBatch, receive: Receive): void {
    this.receipt = readReceipt(frame, this.boot);
    if (batch.large !== undefined) this.#open = batch;
    else {
      this.#count(batch.bytes);
      for (const one of batch.frames) receive(one);
    }
  }

  #takeLarge(batch: ReceivedBatch, large: Uint8Array, receive: Receive): Fault | undefined {
    if (large.length !== batch.large) return 'malformed';
    this.#open = undefined;
    this.#count(batch.bytes);
    const [frame] = batch.frames;
    if (frame === undefined) receive(large);
    else receive(frame, large);
    return undefined;
  }

  #count(bytes: number): void {
    this.#received += 1;
    this.#unacknowledgedBytes += bytes;
  }
}
