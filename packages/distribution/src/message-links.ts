/**
 * Connections to peers that are sent messages: one to each, made when there is something to send,
 * and anew after it has fallen silent (keep-alive.ts). What cannot be sent is lost; whoever sends
 * it sends again what matters.
 *
 * NOTICE-1: what is sent holds up what is behind it, signs of life too. So a notice goes before
 *   each few kilobytes, and is received again while the frame behind it comes (decision 0070).
 */
import { RuntimeError } from '@ganglion/runtime';
import type { Clock, Connection, Listener, Timers, Transport } from '@ganglion/runtime/contract';
import { ByteWriter } from './binary.js';
import type { Silence } from './keep-alive.js';
import { isBeat, KeepAlive } from './keep-alive.js';
import type { ServiceHandler } from './links/visitor.js';

/** Messages that say no more than that their sender is there (NOTICE-1). */
export interface Notices<Message> {
  /** Of one connection, no two are received within so long. */
  readonly pauseMs: number;
  to(peer: string): Message;
  is(message: Message): boolean;
}

export interface MessageLinksParts<Message> {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timers: Timers;
  /** As `KeepAlive` has it. */
  readonly silenceMs: number;
  /** Where a peer listens now; undefined while that is not known. */
  readonly addressOf: (peer: string) => string | undefined;
  /** The frame may be what it takes from the writer. */
  readonly encode: (message: Message, to: ByteWriter) => Uint8Array;
  /** Throws a RuntimeError for a frame that is no message; that closes its connection. */
  readonly decode: (frame: Uint8Array) => Message;
  readonly receive: (message: Message) => void;
  /** Without them, a sender is not heard of while a large message comes. */
  readonly notices?: Notices<Message>;
  /** A connection could not be made. */
  readonly failed?: (peer: string, error: unknown) => void;
}

/** After an attempt that failed. */
const PAUSE_MS = 100;
/** Peers beyond it lose the connection that was used least recently. */
const LINKS_MAX = 1_024;
/** Without a beat for more ticks than these, one is a whole second late. */
const HEARD_TICKS_MAX = 2;
/** Messages that wait for one connection to be made. */
const EARLY_MAX = 4;
/** So much goes without a notice; it is taken to arrive sooner than a sender is missed. */
const UNNOTICED_BYTES_MAX = 8_192;

interface Link<Message> {
  readonly address: string;
  connection: Connection | undefined;
  /** Of that connection. */
  silence: Silence;
  /** What waits for the attempt that is under way. */
  readonly early: Message[];
  /** No attempt is made before. */
  notBeforeMs: number;
  /** Which use of any link was its last. */
  use: number;
  /** Sent since the last notice. */
  unnoticedBytes: number;
}

/** What is known of a connection that was accepted. */
interface Arrival {
  /** The last frame, if that was a notice. */
  notice: Uint8Array | undefined;
  /** No notice is received before. */
  notBeforeMs: number;
}

/** See the file's header. */
export class MessageLinks<Message> {
  readonly #parts: MessageLinksParts<Message>;
  readonly #links = new Map<string, Link<Message>>();
  readonly #keepAlive: KeepAlive;
  readonly #writer = new ByteWriter();
  /** Those that may still read frames in the writer's memory (TRANSPORT-1). */
  readonly #borrowers = new Set<Connection>();
  #listener: Listener | undefined;
  #uses = 0;
  #isClosed = false;

  constructor(parts: MessageLinksParts<Message>) {
    this.#parts = parts;
    this.#keepAlive = new KeepAlive(parts.timers, parts.silenceMs);
  }

  /** @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS */
  async listen(address: string): Promise<void> {
    this.#listener = await this.#parts.transport.listen(address, (connection) => {
      const silence = this.#keepAlive.answer(connection);
      const arrival: Arrival = { notice: undefined, notBeforeMs: -Infinity };
      const take = (frame: Uint8Array | undefined): void => {
        silence.ticks = 0;
        if (frame !== undefined && isBeat(frame)) return;
        silence.unusedTicks = 0;
        if (frame === undefined || handler.isMalformed || this.#take(frame, arrival)) return;
        handler.isMalformed = true;
        connection.close();
      };
      const handler: ServiceHandler = {
        isMalformed: false,
        onFrame: take,
        onProgress: () => take(arrival.notice),
        onClose: () => this.#keepAlive.forget(connection),
      };
      return handler;
    });
  }

  send(peer: string, message: Message): void {
    this.#send(peer, message, undefined);
  }

  /** Encodes the message once. */
  sendAll(peers: readonly string[], message: Message): void {
    const frame = this.#encode(message);
    for (const peer of peers) this.#send(peer, message, frame);
  }

  #send(peer: string, message: Message, frame: Uint8Array | undefined): void {
    const address = this.#parts.addressOf(peer);
    if (address === undefined || this.#isClosed) return;
    const link = this.#use(peer, address);
    if (link.connection === undefined) {
      this.#connect(peer, link, message);
      return;
    }
    const { encode, notices } = this.#parts;
    try {
      const bytes = frame ?? this.#encode(message);
      this.#borrowers.add(link.connection);
      link.unnoticedBytes += bytes.length;
      if (notices !== undefined && link.unnoticedBytes > UNNOTICED_BYTES_MAX) {
        link.unnoticedBytes = 0;
        link.connection.send(encode(notices.to(peer), this.#writer));
      }
      link.connection.send(bytes);
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
    }
  }

  /**
   * Whether there is a connection to where a peer is now, and its beats come. It is false 2 to 3 s
   * after the last one, however long `silenceMs` keeps the connection, and true with the next.
   */
  isConnected(peer: string): boolean {
    const link = this.#links.get(peer);
    if (link?.connection === undefined || link.silence.ticks > HEARD_TICKS_MAX) return false;
    return link.address === this.#parts.addressOf(peer);
  }

  /** Closes the connection to a peer, if there is one: the next message makes another. */
  hangUp(peer: string): void {
    const connection = this.#links.get(peer)?.connection;
    if (connection === undefined) return;
    this.#links.delete(peer);
    connection.close();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#keepAlive.close();
    await this.#listener?.close();
  }

  /** In the memory of earlier frames if they have left: new buffers bring whole collections. */
  #encode(message: Message): Uint8Array {
    for (const connection of this.#borrowers) {
      if (connection.bufferedBytes > 0) break;
      this.#borrowers.delete(connection);
    }
    if (this.#borrowers.size === 0) this.#writer.rewind();
    return this.#parts.encode(message, this.#writer);
  }

  /** The link to a peer; another one if it has moved. */
  #use(peer: string, address: string): Link<Message> {
    const known = this.#links.get(peer);
    this.#uses += 1;
    if (known?.address === address) {
      known.use = this.#uses;
      return known;
    }
    known?.connection?.close();
    const link: Link<Message> = {
      address, connection: undefined, silence: { ticks: 0 }, early: [], notBeforeMs: 0,
      use: this.#uses, unnoticedBytes: 0,
    };
    this.#links.set(peer, link);
    if (this.#links.size > LINKS_MAX) {
      const [oldest, { connection }] =
        [...this.#links].reduce((a, b) => (a[1].use < b[1].use ? a : b));
      this.#links.delete(oldest);
      connection?.close();
    }
    return link;
  }

  /** Sends the first messages once there is a connection. */
  #connect(peer: string, link: Link<Message>, message: Message): void {
    const { transport, clock, failed } = this.#parts;
    if (clock.monotonicMs() < link.notBeforeMs || link.early.length === EARLY_MAX) return;
    if (link.early.push(message) > 1) return;
    const forget = (): void => {
      if (link.connection !== undefined) {
        this.#borrowers.delete(link.connection);
        this.#keepAlive.forget(link.connection);
      }
      link.connection = undefined;
      link.early.length = 0;
      link.notBeforeMs = clock.monotonicMs() + PAUSE_MS;
    };
    const isCurrent = (): boolean => !this.#isClosed && this.#links.get(peer) === link;
    const onFrame = (): void => void (link.silence.ticks = 0);
    transport.connect(link.address, { onFrame, onClose: forget }).then(
      (connection) => {
        link.connection = connection;
        if (!isCurrent()) return connection.close();
        link.silence = this.#keepAlive.watch(connection, () => isCurrent() && this.hangUp(peer));
        for (const each of link.early.splice(0)) this.send(peer, each);
      },
      (error: unknown) => {
        forget();
        failed?.(peer, error);
      },
    );
  }

  /** False for a frame that is no message. */
  #take(frame: Uint8Array, arrival: Arrival): boolean {
    const { clock, decode, notices, receive } = this.#parts;
    let message: Message;
    try {
      message = decode(frame);
    } catch (error) {
      if (!(error instanceof RuntimeError)) throw error;
      return false;
    }
    arrival.notice = undefined;
    if (notices?.is(message) === true) {
      const nowMs = clock.monotonicMs();
      arrival.notice = frame;
      if (nowMs < arrival.notBeforeMs) return true;
      arrival.notBeforeMs = nowMs + notices.pauseMs;
    }
    receive(message);
    return true;
  }
}
