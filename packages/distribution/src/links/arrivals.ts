/**
 * Connections of other nodes, and their sessions with this one.
 *
 * Invariants: (1) a session has one connection at a time; frames of one that was replaced or
 * refused do not count. So a node that has connected anew can send again what was not acknowledged.
 * (2) A greeting that a later one has overtaken counts as `replayed`: its connection was given up,
 * and it would end the session that has begun since.
 */
import type { Connection, ConnectionHandler, Timer } from '@ganglion/runtime/contract';
import type { Fault, Receive } from './inbox.js';
import { Inbox } from './inbox.js';
import type { Greeting, Receipt, ReceivedRider } from './link-frames.js';
import {
  decodeGreeting, encodeAcknowledgement, encodeWelcome, GREETING_MS, isSameSession,
} from './link-frames.js';
import type { ResolvedLinksOptions } from './links-options.js';
import { sendOrClose } from './send-or-close.js';

/**
 * Why a connection was closed: `address` if it was meant for another node, `boot` if it is of an
 * earlier start of its node, `stranger` if that start may not send yet, `silence` if it did not say
 * whose it is, `full` beyond `nodesMax`.
 */
export type LinkRefusal = Fault | 'address' | 'boot' | 'stranger' | 'silence' | 'full';

/** An acknowledgement waits so long for others to go with it. */
const ACKNOWLEDGE_MS = 10;

interface Sender {
  readonly from: string;
  readonly inbox: Inbox;
  readonly receive: Receive;
  /** Of the greeting that was taken last. */
  serial: number;
  /** Undefined when it has closed. */
  connection: Connection | undefined;
}

/** What arrivals tell their node, beside frames. */
export interface ArrivalEvents {
  refused(connection: Connection, reason: LinkRefusal): void;
  /** A node begins or goes on with a session. */
  met(greeting: Greeting): void;
  /** A node has given up a connection that was still open here (LINK-4). */
  replaced(from: string): void;
  /** Before the frame that came with the receipt. */
  confirmed(from: string, receipt: Receipt): void;
}

/** See the file's header. */
export class Arrivals {
  readonly #options: ResolvedLinksOptions;
  readonly #events: ArrivalEvents;
  /** By node; the one that greeted last comes last. */
  readonly #senders = new Map<string, Sender>();
  /** Those whose frames count, and how to ask their port whether the peer is superseded. */
  readonly #connections = new Map<Connection, () => boolean>();
  /** Those that will be told what arrived. */
  readonly #owed = new Set<Sender>();
  #timer: Timer | undefined;
  #sessions = 0;
  #isStopped = false;

  constructor(options: ResolvedLinksOptions, events: ArrivalEvents) {
    this.#options = options;
    this.#events = events;
  }

  /** What has arrived from a node. */
  receiptFor(node: string): Receipt | undefined {
    const inbox = this.#senders.get(node)?.inbox;
    return inbox && { session: inbox.id, received: inbox.received };
  }

  /** The connection of a node, while it is owed an acknowledgement for what has come over it. */
  wayBack(node: string): Connection | undefined {
    const sender = this.#senders.get(node);
    const isFresh = sender !== undefined && this.#owed.has(sender) && !sender.inbox.lastWasRider;
    return isFresh ? sender.connection : undefined;
  }

  /**
   * Takes what has come from a node over the connection to it, if that node's own would count.
   * False for a rider that no link sends.
   */
  takeRider(node: string, rider: ReceivedRider): boolean {
    const sender = this.#senders.get(node);
    const isSuperseded = sender?.connection && this.#connections.get(sender.connection);
    if (sender === undefined || isSuperseded?.() !== false) return true;
    if (sender.inbox.takeRider(rider, sender.receive) !== undefined) return false;
    this.#acknowledgeInTime(sender);
    return true;
  }

  accept(connection: Connection, isSuperseded: () => boolean = () => false): ConnectionHandler {
    const { attachments } = this.#options;
    if (this.#isStopped) {
      // What it acknowledged would neither arrive nor come back (LINK-2).
      connection.close();
      return { onFrame: () => undefined, onClose: () => undefined };
    }
    let sender: Sender | undefined;
    /** An attachment is being written there. */
    let berth: Uint8Array | undefined;
    this.#connections.set(connection, isSuperseded);
    const patience = this.#options.timers.after(GREETING_MS, () => {
      this.#refuse(connection, 'silence');
    });
    return {
      allocate: (length) => {
        const isAttachment = length === sender?.inbox.attachmentBytes;
        if (!isAttachment || !this.#connections.has(connection)) return undefined;
        berth = attachments.allocate(length);
        return berth;
      },
      onFrame: (frame) => {
        if (!this.#connections.has(connection)) return;
        berth = undefined;
        patience.cancel();
        if (sender === undefined) sender = this.#greet(connection, frame);
        else this.#take(sender, connection, frame);
      },
      onProgress: () => {
        if (sender?.connection !== connection) return;
        sender.inbox.progress();
        this.#acknowledgeLater(sender);
      },
      onClose: () => {
        if (berth !== undefined) attachments.free(berth);
        patience.cancel();
        this.#connections.delete(connection);
        if (sender?.connection === connection) sender.connection = undefined;
      },
    };
  }

  /** As `Links.refuse`. */
  refuse(node: string): void {
    const connection = this.#senders.get(node)?.connection;
    if (connection !== undefined && this.#connections.has(connection))
      this.#refuse(connection, 'malformed');
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const connection of this.#connections.keys()) this.#dismiss(connection);
  }

  /** The sender whose connection it is from now on, or undefined if it is refused. */
  #greet(connection: Connection, frame: Uint8Array): Sender | undefined {
    const greeting = decodeGreeting(frame);
    const sender = greeting === undefined ? 'malformed' : this.#admit(greeting);
    if (greeting === undefined || typeof sender === 'string') {
      this.#refuse(connection, typeof sender === 'string' ? sender : 'malformed');
      return undefined;
    }
    const { from } = greeting;
    const replaced = this.#senders.get(from)?.connection;
    if (replaced !== undefined) {
      if (this.#connections.has(replaced)) this.#events.replaced(from);
      this.#dismiss(replaced);
    }
    this.#senders.delete(from);
    this.#senders.set(from, sender);
    sender.connection = connection;
    const { id: session, received } = sender.inbox;
    const { frameBytesMax } = this.#options.transport;
    sendOrClose(connection, encodeWelcome({ session, received, frameBytesMax }));
    this.#events.met(greeting);
    return sender;
  }

  /** The sender with its session, the one it had or another. */
  #admit({ from, boot, serial, to, session }: Greeting): Sender | LinkRefusal {
    const options = this.#options;
    const known = this.#senders.get(from);
    if (to !== options.id) return 'address';
    if (known === undefined && !this.#hasRoom()) return 'full';
    if (known !== undefined && boot < known.inbox.boot) return 'boot';
    if (known?.inbox.boot === boot && serial <= known.serial) return 'replayed';
    if (!options.admits(from, boot)) return 'stranger';
    if (known?.inbox.boot === boot && isSameSession(known.inbox.id, session)) {
      known.serial = serial;
      known.inbox.resume();
      return known;
    }
    this.#sessions += 1;
    const inbox = new Inbox({ boot: options.boot, number: this.#sessions }, boot);
    return {
      from,
      inbox,
      serial,
      receive: (frame, attachment) => {
        if (inbox.receipt !== undefined) this.#events.confirmed(from, inbox.receipt);
        if (!this.#isStopped) options.receive(from, frame, attachment);
      },
      connection: undefined,
    };
  }

  /** Forgets a node without a connection if there are too many. */
  #hasRoom(): boolean {
    if (this.#senders.size < this.#options.nodesMax) return true;
    for (const [from, { connection }] of this.#senders) {
      if (connection === undefined) return this.#senders.delete(from);
    }
    return false;
  }

  #take(sender: Sender, connection: Connection, frame: Uint8Array): void {
    const { inbox, receive } = sender;
    const fault = inbox.take(frame, receive);
    if (fault !== undefined) this.#refuse(connection, fault);
    else this.#acknowledgeInTime(sender);
  }

  #acknowledgeInTime(sender: Sender): void {
    if (sender.inbox.isUrgent) this.#acknowledge(sender);
    else this.#acknowledgeLater(sender);
  }

  #acknowledgeLater(sender: Sender): void {
    this.#owed.add(sender);
    this.#timer ??= this.#options.timers.after(ACKNOWLEDGE_MS, () => {
      const owed = [...this.#owed];
      this.#timer = undefined;
      this.#owed.clear();
      for (const each of owed) this.#acknowledge(each);
    });
  }

  #acknowledge(sender: Sender): void {
    const { from, inbox, connection } = sender;
    if (connection === undefined) return;
    if (this.#options.isFull(from)) return this.#acknowledgeLater(sender);
    const number = inbox.acknowledge();
    if (number !== undefined) sendOrClose(connection, encodeAcknowledgement(number));
  }

  #refuse(connection: Connection, reason: LinkRefusal): void {
    this.#events.refused(connection, reason);
    this.#dismiss(connection);
  }

  #dismiss(connection: Connection): void {
    this.#connections.delete(connection);
    connection.close();
  }
}
