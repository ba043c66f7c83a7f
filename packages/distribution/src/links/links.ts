/**
 * Ordered frames between nodes, by their ids, over connections that break (CLUSTER-C8).
 *
 * Each node sends to another over a connection that it makes itself, so two nodes that write to
 * each other have two, and need not agree on one; a small answer may take the other's (rider.ts).
 * What a callback of the event loop and the promise reactions after it send to one node travels
 * together, up to a `flush`; a frame of 16 KiB or more travels alone and is not copied. Nor is an
 * attachment: it leaves from where it is, and arrives where the receiver wants it.
 *
 * A session is between two starts of two nodes. It outlives its connections: the receiver says
 * which frames it has, and the sender goes on after them. When the receiver has started again the
 * session is over, and what was for it comes back.
 */
import type { Connection, Listener, Timer } from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { requireBytes, requireText } from '../options.js';
import type { LinkRefusal } from './arrivals.js';
import { Arrivals } from './arrivals.js';
import { Guide } from './guide.js';
import { Link } from './link.js';
import { ATTACHING_BYTES_MAX } from './link-frames.js';
import type { LinksOptions, ResolvedLinksOptions } from './links-options.js';
import { resolveLinksOptions } from './links-options.js';
import type { Accept } from './visitor.js';

/**
 * See the file's header.
 *
 * LINK-1: frames to one boot of a node arrive once and in order, however often a connection breaks.
 * LINK-2: every frame that was taken either arrives, or comes back through `returned`, once and in
 *   order. One that comes back as `unknown` may have arrived as well.
 * LINK-3: a frame does not come back after an answer to it has come: each batch says what its
 *   sender had received. That ends when a node that was given up is sent to again.
 */
export interface Links {
  /**
   * Takes a frame for a node; its bytes must not change until it arrived or came back. With an
   * attachment, any bytes that go with it, the frame has at most 16 KiB.
   * @throws DistributionError DISTRIBUTION_LINK_FULL if more than `bufferedBytesMax` would wait for
   *   the node, DISTRIBUTION_FRAME_TOO_LARGE over the transport's limit, DISTRIBUTION_STOPPED,
   *   DISTRIBUTION_OPTION_INVALID for what is no Uint8Array, or one whose buffer was transferred
   */
  send(to: string, frame: Uint8Array, attachment?: Uint8Array): void;
  /** Lets what was sent leave now, for a caller who knows that nothing follows in this turn. */
  flush(): void;
  /** Bytes that were taken for a node and are not known to have arrived. */
  bufferedBytes(to: string): number;
  /** Gives a node up: what waits for it comes back. Frames that are sent later begin anew. */
  forget(to: string): void;
  /**
   * Closes a node's connection for a frame that `receive` could not read, and counts it as
   * `malformed`. The frame has arrived, and the session goes on with the next connection.
   */
  refuse(from: string): void;
  /** Connections that were closed for what came over them, by reason. */
  readonly refusals: Readonly<Record<LinkRefusal, number>>;
  /** The peer of the last of them for each reason, as `Connection.remote`. */
  readonly refusedPeers: Readonly<Partial<Record<LinkRefusal, string>>>;
  /** Takes no more frames, for good: they stay with their senders. Sending goes on. */
  stopReceiving(): void;
  /** Gives every node up; resolves when all that waited has come back. */
  stop(): Promise<void>;
}

/** From one look at the connections to the next. */
const TICK_MS = 50;

class NodeLinks implements Links {
  readonly refusals: Record<LinkRefusal, number> = {
    malformed: 0, replayed: 0, address: 0, boot: 0, stranger: 0, silence: 0, full: 0,
  };
  readonly refusedPeers: Partial<Record<LinkRefusal, string>> = {};
  readonly #options: ResolvedLinksOptions;
  readonly #links = new Map<string, Link>();
  readonly #arrivals: Arrivals;
  /** Ends that are not over. */
  readonly #ends = new Map<Link, { readonly to: string; readonly end: Promise<void> }>();
  /** Links that have something to send when the callback of the event loop is over. */
  #due: Link[] = [];
  #timer: Timer | undefined;
  readonly #listeners: Listener[] = [];
  #guide: Guide | undefined;
  #greetings = 0;
  #isStopped = false;

  constructor(options: ResolvedLinksOptions) {
    this.#options = options;
    this.#arrivals = new Arrivals(options, {
      refused: (connection, reason) => this.#count(connection, reason),
      // Its earlier start does not answer any more, and may not have closed its connections.
      met: ({ from, boot }) => {
        if ((this.#links.get(from)?.boot ?? boot) < boot) this.forget(from);
      },
      replaced: (from) => this.#links.get(from)?.doubt(),
      confirmed: (from, receipt) => {
        this.#links.get(from)?.confirm(receipt);
        for (const [link, { to }] of this.#ends) if (to === from) link.confirm(receipt);
      },
    });
  }

  /** @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS */
  async listen(): Promise<this> {
    const { transport, address, detours } = this.#options;
    const accept: Accept = (...visit) => this.#arrivals.accept(...visit);
    this.#listeners.push(await transport.listen(address, accept));
    if (detours === undefined) return this;
    const guide = this.#guide = new Guide(this.#options, detours.transport, {
      accept, refused: (connection, reason) => this.#count(connection, reason),
    });
    try {
      this.#listeners.push(await detours.transport.listen(address, guide.accept.bind(guide)));
    } catch (error) {
      await this.stop();
      throw error;
    }
    return this;
  }

  send(to: string, frame: Uint8Array, attachment?: Uint8Array): void {
    if (this.#isStopped) {
      throw new DistributionError('DISTRIBUTION_STOPPED', 'the links were stopped');
    }
    const { frameBytesMax } = this.#options.transport;
    requireLength('frame', frame, attachment === undefined ? frameBytesMax : ATTACHING_BYTES_MAX);
    if (attachment !== undefined) requireLength('attachment', attachment, frameBytesMax);
    const link = this.#links.get(to) ?? this.#begin(to);
    link.push(frame, attachment);
    if (link.isDue) return;
    link.isDue = true;
    if (this.#due.push(link) > 1) return;
    // A tick that a promise reaction asks for comes when no other reaction is left.
    void Promise.resolve().then(() => {
      if (this.#due.length > 0) process.nextTick(() => this.flush());
    });
  }

  flush(): void {
    const due = this.#due;
    if (due.length === 0) return;
    this.#due = [];
    for (const link of due) {
      link.isDue = false;
      link.write();
    }
  }

  bufferedBytes(to: string): number {
    return this.#links.get(to)?.bufferedBytes ?? 0;
  }

  forget(to: string): void {
    const link = this.#links.get(to);
    if (link === undefined) return;
    this.#links.delete(to);
    const earlier = [...this.#ends.values()].findLast((each) => each.to === to);
    const end = link.end(earlier?.end).finally(() => this.#ends.delete(link));
    if (!link.isEmpty) this.#ends.set(link, { to, end });
  }

  refuse(from: string): void {
    this.#arrivals.refuse(from);
  }

  stopReceiving(): void {
    this.#arrivals.stop();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#arrivals.stop();
    this.#guide?.stop();
    for (const to of this.#links.keys()) this.forget(to);
    await Promise.all([...this.#ends.values()].map(({ end }) => end));
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  #count({ remote }: Connection, reason: LinkRefusal): void {
    this.refusals[reason] += 1;
    this.refusedPeers[reason] = remote;
  }

  #begin(to: string): Link {
    const { nodesMax } = this.#options;
    requireText('to', to, 128);
    if (this.#links.size >= nodesMax) this.#makeRoom();
    const link = new Link(to, this.#options, {
      malformed: (connection) => this.#count(connection, 'malformed'),
      receipt: () => this.#arrivals.receiptFor(to),
      wayBack: () => this.#arrivals.wayBack(to),
      takeRider: (rider) => this.#arrivals.takeRider(to, rider),
      nextSerial: () => (this.#greetings += 1),
    });
    this.#links.set(to, link);
    this.#timer ??= this.#options.timers.after(TICK_MS, () => this.#tick());
    return link;
  }

  /** @throws DistributionError DISTRIBUTION_LINK_FULL */
  #makeRoom(): void {
    for (const [to, link] of this.#links) if (link.isEmpty) return this.forget(to);
    const message = `frames wait for ${this.#options.nodesMax} nodes, the limit is reached`;
    throw new DistributionError('DISTRIBUTION_LINK_FULL', message);
  }

  #tick(): void {
    const { clock, timers } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [to, link] of this.#links) {
      if (link.isSpent(nowMs)) this.forget(to);
      else link.tick(nowMs);
    }
    const isIdle = this.#isStopped || this.#links.size === 0;
    this.#timer = isIdle ? undefined : timers.after(TICK_MS, () => this.#tick());
  }
}

/** @throws DistributionError DISTRIBUTION_OPTION_INVALID, DISTRIBUTION_FRAME_TOO_LARGE */
function requireLength(what: string, bytes: Uint8Array, limit: number): void {
  requireBytes(what, bytes);
  const { length } = bytes;
  if (length <= limit) return;
  const message = `the ${what} has ${length} bytes, the limit is ${limit}`;
  throw new DistributionError('DISTRIBUTION_FRAME_TOO_LARGE', message);
}

/**
 * Links of a node to the others.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 * @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS if the address is malformed or taken
 */
export async function links(options: LinksOptions): Promise<Links> {
  return new NodeLinks(resolveLinksOptions(options)).listen();
}
