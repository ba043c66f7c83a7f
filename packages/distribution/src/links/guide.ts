/**
 * A node's part in the detours of others (detour.ts): it passes their tunnels on, or is where they
 * end. The first frame of a connection says which, and is answered by an empty one if that is done.
 *
 * GUIDE-1: a tunnel is passed on once, and only to a node whose address is known here. Whether
 *   its sender may connect at all, the guide's port judges.
 * GUIDE-2: a guide cannot make a sender wait. Beyond TUNNELS_MAX it refuses, and beyond
 *   HELD_BYTES_MAX for all together it ends the tunnel that has just brought more.
 */
import { RuntimeError } from '@ganglion/runtime';
import type { Connection, ConnectionHandler, Transport } from '@ganglion/runtime/contract';
import type { LinkRefusal } from './arrivals.js';
import { Caller } from './caller.js';
import { GREETING_MS } from './link-frames.js';
import type { ResolvedLinksOptions } from './links-options.js';
import { sendOrClose } from './send-or-close.js';
import { reassembling, Tunnel } from './tunnel.js';

/** A quarter of what a listener takes by default. */
const TUNNELS_MAX = 256;
const HELD_BYTES_MAX = 256 * 1_024 * 1_024;
/** First bytes of a request. The id of a node follows the first, in UTF-8. */
const PASS = 1;
const END = 2;
const REQUEST_BYTES_MAX = 1 + 4 * 128;
const AGREED = new Uint8Array();

/** Of a connection that is of no use. */
export const DEAF: ConnectionHandler = { onFrame: () => undefined, onClose: () => undefined };

/** Asks for a tunnel to this node. */
export function passRequest(to: string): Uint8Array {
  return Uint8Array.of(PASS, ...new TextEncoder().encode(to));
}

/**
 * Resolves when the node at the address has agreed to the request.
 * @throws RuntimeError RUNTIME_CONNECTION_REFUSED, RUNTIME_TRANSPORT_ADDRESS
 */
export async function ask(
  { transport, timers }: { readonly transport: Transport } & Pick<ResolvedLinksOptions, 'timers'>,
  address: string,
  request: Uint8Array,
  handler: ConnectionHandler,
): Promise<Connection> {
  const caller = new Caller(handler, timers, () => undefined);
  const connection = await transport.connect(address, caller);
  const reply = await caller.greet(connection, request, GREETING_MS).catch(() => 'closed');
  if (typeof reply === 'string' || reply.length > 0) {
    connection.close();
    throw new RuntimeError('RUNTIME_CONNECTION_REFUSED', `${address} makes no tunnel`);
  }
  caller.open();
  return connection;
}

/** What a guide needs of its node. */
export interface GuideHome {
  /** Takes a tunnel that ends here. */
  accept(tunnel: Connection): ConnectionHandler;
  refused(connection: Connection, reason: LinkRefusal): void;
}

/** See the file's header. */
export class Guide {
  readonly #options: ResolvedLinksOptions;
  readonly #transport: Transport;
  readonly #home: GuideHome;
  /** Those that it passes on: where each comes from, and where it goes once that is open. */
  readonly #tunnels = new Map<Connection, Connection | undefined>();
  /** Requests to the other end that are under way, also for tunnels that are over. */
  #asking = 0;
  #isStopped = false;

  /** @param transport of tunnels */
  constructor(options: ResolvedLinksOptions, transport: Transport, home: GuideHome) {
    this.#options = options;
    this.#transport = transport;
    this.#home = home;
  }

  accept(connection: Connection): ConnectionHandler {
    let handler: ConnectionHandler | undefined;
    const patience = this.#options.timers.after(GREETING_MS, () => {
      handler = this.#refuse(connection, 'silence');
    });
    return {
      onFrame: (frame) => {
        if (handler !== undefined) return handler.onFrame(frame);
        patience.cancel();
        handler = this.#answer(connection, frame);
      },
      onProgress: () => handler?.onProgress?.(),
      onClose: (cause) => {
        patience.cancel();
        handler?.onClose(cause);
      },
    };
  }

  stop(): void {
    this.#isStopped = true;
    for (const from of this.#tunnels.keys()) this.#end(from);
  }

  #answer(from: Connection, request: Uint8Array): ConnectionHandler {
    const { transport, addressOf } = this.#options;
    if (request[0] === END && request.length === 1) {
      sendOrClose(from, AGREED);
      const handler = this.#home.accept(new Tunnel(from));
      return reassembling(handler, transport.frameBytesMax, () => this.#refuse(from, 'malformed'));
    }
    const isPass = request[0] === PASS && request.length <= REQUEST_BYTES_MAX;
    if (!isPass) return this.#refuse(from, 'malformed');
    const address = addressOf(new TextDecoder().decode(request.subarray(1)));
    if (address === undefined || this.#isStopped) return this.#refuse(from, 'address');
    const isFull = Math.max(this.#tunnels.size, this.#asking) >= TUNNELS_MAX;
    return isFull ? this.#refuse(from, 'full') : this.#pass(from, address);
  }

  #pass(from: Connection, address: string): ConnectionHandler {
    const { timers } = this.#options;
    const end = (): void => this.#end(from);
    const back = { onFrame: (frame: Uint8Array) => this.#send(from, from, frame), onClose: end };
    this.#tunnels.set(from, undefined);
    this.#asking += 1;
    ask({ transport: this.#transport, timers }, address, Uint8Array.of(END), back).then((to) => {
      if (!this.#tunnels.has(from)) return to.close();
      this.#tunnels.set(from, to);
      this.#send(from, from, AGREED);
    }, end).finally(() => (this.#asking -= 1));
    return {
      onFrame: (frame) => {
        const to = this.#tunnels.get(from);
        if (to === undefined) end();
        else this.#send(from, to, frame);
      },
      onClose: end,
    };
  }

  /** @param over either connection of the tunnel that comes `from` there */
  #send(from: Connection, over: Connection, frame: Uint8Array): void {
    if (!this.#tunnels.has(from)) return;
    // The sum is made only if this one has more than its share.
    const isOver = over.bufferedBytes > HELD_BYTES_MAX / (2 * TUNNELS_MAX) &&
      this.#heldBytes > HELD_BYTES_MAX;
    if (isOver) this.#home.refused(from, 'full');
    if (isOver || !sendOrClose(over, frame)) this.#end(from);
  }

  get #heldBytes(): number {
    return this.#tunnels.entries()
      .reduce((bytes, [from, to]) => bytes + from.bufferedBytes + (to?.bufferedBytes ?? 0), 0);
  }

  /** What it holds is of no use any more: the link sends it again. */
  #end(from: Connection): void {
    const to = this.#tunnels.get(from);
    this.#tunnels.delete(from);
    for (const connection of [from, to]) {
      connection?.close();
      connection?.hurry?.();
    }
  }

  #refuse(connection: Connection, reason: LinkRefusal): ConnectionHandler {
    this.#home.refused(connection, reason);
    connection.close();
    return DEAF;
  }
}
