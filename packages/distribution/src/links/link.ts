/**
 * The way to one node: connects when something waits, and again when a connection breaks.
 *
 * Invariant: it has one connection at a time, and makes no other while the last one may read what
 * it was given as it is. So what comes back is in no buffer any more, and may be changed.
 *
 * LINK-4: connections fall silent together. When the node has replaced its own and no end of that
 *   was seen here, this one is in doubt until it answers: its silence counts from its last answer,
 *   not from when frames began to wait. So it too is kept for `silenceMs` after each answer, and
 *   two nodes cannot drive each other to connect again and again.
 */
import { RuntimeError } from '@ganglion/runtime';
import type { Connection, ConnectionHandler } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { Detour } from './detour.js';
import type { Receipt, ReceivedRider } from './link-frames.js';
import {
  decodeAcknowledgement, decodeRider, decodeWelcome, encodeGreeting, GREETING_MS, writeReceipt,
} from './link-frames.js';
import type { ResolvedLinksOptions } from './links-options.js';
import { Outbox } from './outbox.js';
import { Rider } from './rider.js';
import { sendOrClose } from './send-or-close.js';

/** For a connection in doubt to acknowledge a first byte: two round trips between regions. */
const DOUBT_MS = 1_000;

/** Of `silenceMs`, until a detour looks for a cut. By default a stalled node is suspect by then. */
const CUT_SHARE = 1 / 3;

/** From one attempt to connect to the next: doubled each time, less up to a half at random. */
const PAUSE = Object.freeze({ minMs: 50, maxMs: 5_000 });

type Phase = 'idle' | 'connecting' | 'greeting' | 'open' | 'closing';

/** What a link needs of its node. */
export interface LinkHome {
  /** Counts an answer that was none. */
  readonly malformed: (connection: Connection) => void;
  /** What has arrived here from the other node. */
  receipt(): Receipt | undefined;
  /** As in `Arrivals`, for the other node. */
  wayBack(): Connection | undefined;
  takeRider(rider: ReceivedRider): boolean;
  /** The serial number of the next greeting. */
  nextSerial(): number;
}

/** See the file's header. */
export class Link {
  /** Whether it is in the list of those that have something to send. */
  isDue = false;
  readonly #to: string;
  readonly #options: ResolvedLinksOptions;
  readonly #home: LinkHome;
  readonly #outbox: Outbox;
  readonly #rider: Rider;
  readonly #detour: Detour | undefined;
  #phase: Phase = 'idle';
  /** When the phase began, or the node last answered in it. */
  #heardMs = 0;
  /** LINK-4: it is in doubt while this is the later of the two. */
  #doubtedMs = -Infinity;
  #connection: Connection | undefined;
  /** Of the last attempt; earlier ones are not listened to. */
  #handler: ConnectionHandler | undefined;
  #closed: (() => void) | undefined;
  /** When the first frame began to wait, or the last one arrived. */
  #progressMs: number;
  /** Attempts to connect since then. */
  #attempts = 0;
  #notBeforeMs = 0;
  /** Frames so far. */
  #pushed = 0;
  #isOver = false;

  constructor(to: string, options: ResolvedLinksOptions, home: LinkHome) {
    this.#to = to;
    this.#options = options;
    this.#home = home;
    this.#outbox = new Outbox({
      returned: (frame, cause, attachment) => options.returned(to, frame, cause, attachment),
      arrived: (attachment) => options.attachments.free(attachment),
    });
    this.#rider = new Rider(this.#outbox, () => home.wayBack());
    this.#detour = options.detours && new Detour(to, options, options.detours, home.malformed);
    this.#progressMs = options.clock.monotonicMs();
  }

  /** Boot of the node that its session is with, if there is one. */
  get boot(): number | undefined {
    return this.#outbox.session?.boot;
  }

  get isEmpty(): boolean {
    return this.#outbox.count === 0;
  }

  get bufferedBytes(): number {
    return this.#outbox.bytes;
  }

  /** Takes a frame; `write` sends it. @throws DistributionError DISTRIBUTION_LINK_FULL */
  push(frame: Uint8Array, attachment?: Uint8Array): void {
    const { bufferedBytesMax, bufferedFramesMax, clock } = this.#options;
    const { bytes, count } = this.#outbox;
    const length = frame.length + (attachment?.length ?? 0);
    if (bytes + length > bufferedBytesMax || count >= bufferedFramesMax) {
      const message = `${count} frames of ${bytes} bytes wait for ${this.#to}, one of ` +
        `${length} is too much: the limit is ${bufferedFramesMax} frames or ` +
        `${bufferedBytesMax} bytes`;
      throw new DistributionError('DISTRIBUTION_LINK_FULL', message);
    }
    if (count === 0) this.#progressMs = clock.monotonicMs();
    this.#outbox.push(frame, attachment);
    this.#pushed += 1;
  }

  /** Sends what there is room for. */
  write(): void {
    if (this.#phase === 'idle') this.#connect();
    while (this.#phase === 'open') {
      const frames = this.#outbox.next();
      if (frames === undefined) return;
      const receipt = this.#home.receipt();
      if (receipt !== undefined) writeReceipt(frames[0] as Uint8Array, receipt);
      this.#send(this.#rider.offer(frames));
    }
  }

  /** Hears what has arrived, by way of the other node's own connection. */
  confirm(receipt: Receipt): void {
    this.#outbox.confirm(receipt);
  }

  /** LINK-4. */
  doubt(): void {
    this.#doubtedMs = this.#options.clock.monotonicMs();
  }

  /** Whether it has been of no use for too long: what waits does not arrive, or nothing waits. */
  isSpent(nowMs: number): boolean {
    const { giveUpMs, idleMs, awaits } = this.#options;
    if (this.#outbox.count === 0) return nowMs - this.#progressMs >= idleMs;
    return nowMs - this.#progressMs >= giveUpMs && !awaits(this.#to);
  }

  /** Looks after its connection. */
  tick(nowMs: number): void {
    if (this.#outbox.count === 0) return;
    this.#recallRider();
    const isSilent = this.#phase === 'open' && this.#isLost(nowMs);
    const isUnanswered = this.#phase === 'greeting' && nowMs - this.#heardMs >= GREETING_MS;
    if (isSilent || isUnanswered) this.#abandon();
    else if (this.#phase === 'idle') this.#connect();
  }

  /**
   * Ends it for good. Resolves when everything has come back: at once, unless the connection still
   * has to read what it was given as it is. It is hurried, so no backlog makes that longer.
   * @param earlier the end of the link before it, whose frames come back first
   */
  async end(earlier?: Promise<void>): Promise<void> {
    this.#isOver = true;
    this.#detour?.end();
    const isRead = !this.#outbox.isLending || this.#connection?.bufferedBytes === 0;
    this.#recallRider();
    this.#close();
    this.#connection?.hurry?.();
    // The close may have sent what was gathered, or have left bytes of its own.
    if (!isRead && (this.#connection?.bufferedBytes ?? 0) > 0) {
      await new Promise<void>((resolve) => {
        this.#closed = resolve;
      });
    }
    if (earlier !== undefined) await earlier;
    this.#outbox.end();
  }

  #isLost(nowMs: number): boolean {
    const { silenceMs } = this.#options;
    return this.#isSilent(nowMs, silenceMs) ||
      (this.#isSilent(nowMs, CUT_SHARE * silenceMs) && this.#detour?.isCut(this.#heardMs) === true);
  }

  #isSilent(nowMs: number, silenceMs: number): boolean {
    const patienceMs = this.#doubtedMs > this.#heardMs ? Math.min(DOUBT_MS, silenceMs) : silenceMs;
    return nowMs - this.#heardMs >= silenceMs && nowMs - this.#progressMs >= patienceMs;
  }

  #enter(phase: Phase): void {
    this.#phase = phase;
    this.#heardMs = this.#options.clock.monotonicMs();
  }

  #close(): void {
    if (this.#connection === undefined || this.#phase === 'closing') return;
    this.#enter('closing');
    this.#connection.close();
  }

  /** A silent connection does not answer a close either: that is not waited for without need. */
  #abandon(): void {
    this.#close();
    if (!this.#outbox.isLending) this.#pause();
  }

  #connect(): void {
    const { addressOf, clock, transport } = this.#options;
    if (this.#isOver || clock.monotonicMs() < this.#notBeforeMs) return;
    const address = addressOf(this.#to);
    if (address === undefined) {
      this.#pause();
      return;
    }
    this.#enter('connecting');
    const handler: ConnectionHandler = this.#handler = {
      onFrame: (frame) => void (handler === this.#handler && this.#take(frame)),
      onClose: () => void (handler === this.#handler && this.#pause()),
    };
    const connecting = (this.#detour ?? transport).connect(address, handler);
    connecting.then((connection) => this.#greet(connection), (error) => {
      if (!(error instanceof RuntimeError)) throw error;
      this.#pause();
    });
  }

  /** Nothing is tried for a while. */
  #pause(): void {
    const { clock, random } = this.#options;
    // What is sent next is for whichever start of the node answers, if nothing waits for this one.
    if (this.#outbox.count === 0) this.#outbox.end();
    const pauseMs = Math.min(PAUSE.maxMs, PAUSE.minMs * 2 ** this.#attempts);
    this.#attempts += 1;
    this.#notBeforeMs = clock.monotonicMs() + pauseMs * (1 - random.float() / 2);
    this.#connection = undefined;
    this.#detour?.rest();
    this.#enter('idle');
    this.#closed?.();
  }

  #greet(connection: Connection): void {
    const { id, boot } = this.#options;
    this.#connection = connection;
    this.#enter('greeting');
    if (this.#isOver) this.#close();
    else {
      const { session } = this.#outbox;
      const serial = this.#home.nextSerial();
      this.#send([encodeGreeting({ from: id, boot, serial, to: this.#to, session })]);
    }
  }

  #send(frames: readonly Uint8Array[]): void {
    const connection = this.#connection;
    const isSent = connection !== undefined &&
      frames.every((frame) => sendOrClose(connection, frame));
    if (!isSent) this.#enter('closing');
  }

  #recallRider(): void {
    if (this.#phase === 'open') this.#send(this.#rider.recall());
  }

  #take(frame: Uint8Array): void {
    if (this.#phase !== 'greeting' && this.#phase !== 'open') return;
    const connection = this.#connection as Connection; // these phases have one
    const rider = decodeRider(frame);
    if (rider !== undefined && this.#home.takeRider(rider)) return;
    // Who hears of an arrival may send at once.
    const settled = this.#pushed - this.#outbox.count;
    const isTrue = this.#phase === 'greeting' ? this.#begin(frame) : this.#acknowledge(frame);
    this.#heardMs = this.#options.clock.monotonicMs();
    if (this.#pushed - this.#outbox.count > settled) {
      this.#progressMs = this.#heardMs;
      this.#attempts = 0;
    }
    if (isTrue) this.write();
    else {
      this.#home.malformed(connection);
      this.#close();
    }
  }

  #begin(frame: Uint8Array): boolean {
    const welcome = decodeWelcome(frame);
    if (welcome === undefined) return false;
    // What waits may be meant for the start before, which this node has yet to hear the end of.
    if (!this.#options.admits(this.#to, welcome.session.boot)) this.#close();
    else if (this.#outbox.welcome(welcome)) this.#enter('open');
    else return false;
    return true;
  }

  #acknowledge(frame: Uint8Array): boolean {
    const number = decodeAcknowledgement(frame);
    return number !== undefined && this.#outbox.acknowledge(number);
  }
}
