/**
 * Both ends of the transport `ws`: one binary message is one frame. The port is bound by a plain
 * HTTP server, which answers everything but an upgrade with 426.
 *
 * Invariant: the socket's one `close` event is the only caller of `onClose`.
 */
import { createServer } from 'node:http';
import type { ClientRequest, ClientRequestArgs } from 'node:http';
import { isIP } from 'node:net';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { connect as connectSecured } from 'node:tls';

import { WebSocket, WebSocketServer } from 'ws';

import type { Connection, ConnectionHandler, Listener } from '../contract.js';
import { RuntimeError } from '../errors.js';
import type { Place } from './addresses.js';
import { closeTimer } from './close-timer.js';
import { dial } from './dial.js';
import type { ResolvedOptions } from './options.js';
import {
  connectionClosed, connectionLost, connectionRefused, frameArrivedTooLarge, frameRefusedTooLarge,
  notInTime, requireRoom,
} from './refusals.js';
import { SocketListener } from './socket-listener.js';
import { endTurnIfLong } from './turns.js';

type Accept = (connection: Connection) => ConnectionHandler;

/** RFC 6455 section 7.4.1. */
const CLOSE = Object.freeze({ normal: 1_000, unsupported: 1_003, none: 1_005, tooLarge: 1_009 });

/** What Node takes to keep a frame that waits, besides its bytes: 318 as measured on Node 20. */
const WAITING_FRAME_BYTES = 320;
/** So many may wait however low `bufferedBytesMax` is. */
const WAITING_FRAMES_MIN = 16_384;
/** The longest that a timer of Node waits. */
const NEVER_MS = 2 ** 31 - 1;
const BINARY = Object.freeze({ binary: true });

/** Tells when a close begins: ws calls `close` itself for a peer that closes or breaks a rule. */
class TellingSocket extends WebSocket {
  onClosing: (() => void) | undefined;

  override close(code?: number, data?: string | Buffer): void {
    if (this.readyState === WebSocket.OPEN) this.onClosing?.();
    super.close(code, data);
  }
}

function errorCode(error: Error | undefined): string {
  return (error as NodeJS.ErrnoException | undefined)?.code ?? '';
}

class WsConnection implements Connection {
  readonly remote: string;
  readonly #socket: WebSocket;
  readonly #options: ResolvedOptions;
  /** What the WebSocket writes to. */
  readonly #stream: () => Duplex | null | undefined;
  /** Frames that wait behind another. */
  #waiting = 0;
  readonly #written = (): void => void (this.#waiting -= 1);
  #isClosing = false;
  #error: Error | undefined;
  /** Of the socket or of TLS, which ws keeps to itself. */
  #streamError: Error | undefined;

  constructor(
    socket: TellingSocket,
    stream: () => Duplex | null | undefined,
    remote: string,
    options: ResolvedOptions,
  ) {
    this.#socket = socket;
    this.#stream = stream;
    this.remote = remote;
    this.#options = options;
    socket.onClosing = () => this.#expire();
    socket.on('error', (error) => {
      this.#error ??= error;
    });
  }

  get bufferedBytes(): number {
    return this.#socket.bufferedAmount;
  }

  attach(handler: ConnectionHandler): void {
    let hasMessage = false;
    this.#socket.on('message', (data: Buffer, isBinary: boolean) => {
      hasMessage = true;
      if (this.#error !== undefined) return;
      if (isBinary) {
        handler.onFrame(new Uint8Array(data.buffer, data.byteOffset, data.byteLength));
        return;
      }
      const message = `${this.remote} sent a text message, frames are binary`;
      this.#error = new RuntimeError('RUNTIME_FRAME_MALFORMED', message);
      this.#socket.close(CLOSE.unsupported);
    });
    // Around the listener of ws, which tells of all messages of a read.
    let sinceMs = 0;
    const endRead = (): void => {
      if (!hasMessage && this.#socket.readyState === WebSocket.OPEN) handler.onProgress?.();
      hasMessage = false;
      endTurnIfLong(this.#socket, sinceMs);
    };
    this.#stream()?.prependListener('data', () => void (sinceMs = performance.now()))
      .on('data', endRead)
      .on('error', (error) => void (this.#streamError ??= error))
      // A peer that ends its half without a close has begun none, and may never read the rest.
      .once('end', () => this.#expire());
    this.#socket.on('close', (code: number) => handler.onClose(this.#cause(code)));
  }

  send(frame: Uint8Array): void {
    if (this.#isClosing || this.#socket.readyState !== WebSocket.OPEN) {
      throw connectionClosed(this.remote);
    }
    const { bufferedBytes } = this;
    requireRoom(frame, bufferedBytes, this.#options);
    if (bufferedBytes === 0) return this.#socket.send(frame, BINARY);
    const kept = Math.floor(this.#options.bufferedBytesMax / WAITING_FRAME_BYTES);
    if (this.#waiting >= Math.max(kept, WAITING_FRAMES_MIN)) {
      const message = `${this.#waiting} frames wait for the peer, which is the limit`;
      throw new RuntimeError('RUNTIME_SEND_BUFFER_FULL', message);
    }
    this.#waiting += 1;
    this.#socket.send(frame, BINARY, this.#written);
  }

  close(): void {
    if (this.#isClosing) return;
    this.#isClosing = true;
    if (this.#socket.readyState === WebSocket.CLOSED) return;
    this.#socket.close(CLOSE.normal);
  }

  /**
   * In place of the timer of ws, which gives no error: Node would make one for each write that
   * waits, and hold up the thread for seconds.
   */
  #expire(): void {
    const { closeTimeoutMs } = this.#options;
    const why = `no close within ${closeTimeoutMs} ms`;
    const timer = closeTimer(closeTimeoutMs, () => this.#stream()?.destroy(new Error(why)));
    this.#socket.once('close', () => clearInterval(timer));
  }

  #cause(code: number): Error | undefined {
    if (this.#isClosing) return undefined;
    if (this.#error instanceof RuntimeError) return this.#error;
    const error = this.#error ?? this.#streamError;
    if (errorCode(error) === 'WS_ERR_UNSUPPORTED_MESSAGE_LENGTH') {
      return frameArrivedTooLarge(this.remote, this.#options.frameBytesMax);
    }
    if (errorCode(error).startsWith('WS_ERR_')) {
      const message = `${this.remote} broke the protocol: ${error?.message ?? ''}`;
      return new RuntimeError('RUNTIME_FRAME_MALFORMED', message, { cause: error });
    }
    if (code === CLOSE.normal || code === CLOSE.none) return undefined;
    if (code === CLOSE.tooLarge) return frameRefusedTooLarge(this.remote);
    const why = error?.message ?? `closed with code ${code}`;
    return connectionLost(this.remote, why, error);
  }
}

/** Of both ends; `closeTimeout` is known to ws and not to its types. */
function socketOptions({ frameBytesMax }: ResolvedOptions): object {
  return { perMessageDeflate: false, maxPayload: frameBytesMax, closeTimeout: NEVER_MS };
}

export function listen(
  place: Place,
  address: string,
  accept: Accept,
  options: ResolvedOptions,
): Promise<Listener> {
  const http = createServer((request, response) => {
    listener.refuse(request.socket, 'protocol');
    response.writeHead(426, { connection: 'close' }).end();
  });
  http.on('clientError', (error, socket) => {
    if (errorCode(error).startsWith('HPE_')) listener.refuse(socket, 'protocol');
    socket.destroy();
  });
  const upgrade = new WebSocketServer({
    WebSocket: TellingSocket,
    noServer: true,
    clientTracking: false,
    // Any page may have its browser connect to loopback; only browsers name an origin.
    verifyClient: ({ origin }: { readonly origin?: string }) => origin === undefined,
    ...socketOptions(options),
  });
  http.on('upgrade', (request, stream, head) => {
    if (!listener.hasRoomFor(stream)) {
      stream.end('HTTP/1.1 503 Service Unavailable\r\nconnection: close\r\n\r\n');
      return;
    }
    listener.refuse(stream, 'protocol'); // unless what follows is an upgrade to WebSocket
    upgrade.handleUpgrade(request, stream, head, (socket) => {
      const name = listener.admit(stream);
      const connection = new WsConnection(socket, () => stream, name, options);
      connection.attach(accept(connection));
    });
  });
  const listener = new SocketListener(options, (socket) => http.emit('connection', socket));
  return listener.bind(place, address);
}

/**
 * Gives a request its socket. Node hangs up on one with bytes to read, as it has while a listener
 * answers the first flight of TLS. At `secureConnect` the listener waits for the second.
 */
function socketOver(
  plain: Socket,
  security: ResolvedOptions['security'],
): NonNullable<ClientRequestArgs['createConnection']> {
  return ({ host }, done) => {
    if (security === undefined) return plain;
    const servername = typeof host === 'string' && isIP(host) === 0 ? host : '';
    const secured = connectSecured({ socket: plain, servername, ...security.connecting() });
    secured.once('error', (error) => done(error, secured));
    secured.once('secureConnect', () => done(null, secured));
    return undefined;
  };
}

export async function connect(
  place: Place,
  address: string,
  handler: ConnectionHandler,
  options: ResolvedOptions,
): Promise<Connection> {
  const { connectTimeoutMs, security } = options;
  const { socket: plain, leftMs } = await dial(place, connectTimeoutMs)
    .catch((cause: Error) => Promise.reject(connectionRefused(address, cause, security)));
  return new Promise((resolve, reject) => {
    let upgrade: ClientRequest | undefined;
    const socket = new TellingSocket(address, {
      createConnection: socketOver(plain, security),
      ...socketOptions(options),
      followRedirects: false,
      finishRequest: (request) => void (upgrade = request.end()),
    });
    const connection = new WsConnection(socket, () => upgrade?.socket, address, options);
    const refuse = (cause: Error): void => {
      clearTimeout(timer);
      reject(connectionRefused(address, cause, security));
    };
    const timer = setTimeout(() => {
      refuse(notInTime(connectTimeoutMs));
      socket.terminate();
      plain.destroy();
    }, leftMs);
    socket.once('error', refuse);
    socket.once('open', () => {
      clearTimeout(timer);
      socket.off('error', refuse);
      connection.attach(handler);
      // Frames that came with the handshake wait until the caller has the connection.
      socket.pause();
      setImmediate(() => socket.resume());
      resolve(connection);
    });
  });
}
