/**
 * HTTP over a simulated network. A request is one frame; its response is a frame with the status,
 * one for each line, and an empty one. A connection carries one exchange at a time.
 */
import { EventEmitter, on } from 'node:events';
import type { Connection, Transport } from '@ganglion/runtime/contract';
import type { Http, HttpExchange, HttpRequest, HttpResponse } from '../../etcd/http.js';

const decoder = new TextDecoder();

export const lineOf = (value: unknown): Uint8Array => Buffer.from(`${JSON.stringify(value)}\n`);

export function requestOf(frame: Uint8Array): HttpRequest {
  return JSON.parse(decoder.decode(frame)) as HttpRequest; // of `send`
}

/** A connection, and the exchange that it carries. */
interface Socket {
  readonly endpoint: string;
  connection?: Connection;
  /** Of `part`, `end` and `error`. */
  events: EventEmitter | undefined;
}

class SimulatedHttp implements Http {
  readonly #transport: Transport;
  readonly #sockets = new Set<Socket>();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  send(request: HttpRequest): HttpExchange {
    const { endpoint } = request;
    const isIdle = (each: Socket): boolean => each.endpoint === endpoint && !each.events;
    const socket: Socket = [...this.#sockets].findLast(isIdle) ?? { endpoint, events: undefined };
    const events = socket.events = new EventEmitter().on('error', () => undefined);
    const parts = on(events, 'part', { close: ['end'] }) as AsyncIterableIterator<[string]>;
    if (socket.connection === undefined) this.#open(socket, lineOf(request));
    else this.#write(socket, lineOf(request));
    return {
      response: responseOf(parts),
      destroy: () => {
        if (socket.events === events) this.#destroy(socket, new Error('socket hang up'));
      },
    };
  }

  dropIdle(): void {
    for (const socket of this.#sockets) if (socket.events === undefined) this.#destroy(socket);
  }

  close(): void {
    for (const socket of this.#sockets) this.#destroy(socket, new Error('socket hang up'));
  }

  #open(socket: Socket, request: Uint8Array): void {
    this.#sockets.add(socket);
    this.#transport.connect(socket.endpoint, {
      onFrame: (frame) => {
        const { events } = socket;
        if (frame.length > 0) return void events?.emit('part', decoder.decode(frame));
        socket.events = undefined;
        events?.emit('end');
      },
      onProgress: () => socket.events?.emit('part', ''),
      onClose: (cause) => this.#destroy(socket, cause ?? new Error('socket hang up')),
    }).then((connection) => {
      socket.connection = connection;
      if (this.#sockets.has(socket)) this.#write(socket, request);
      else connection.close();
    }, (error: Error) => this.#destroy(socket, error));
  }

  /** A process that was frozen has yet to hear that its connection has ended. */
  #write(socket: Socket, request: Uint8Array): void {
    try {
      socket.connection?.send(request);
    } catch (error) {
      this.#destroy(socket, error as Error);
    }
  }

  #destroy(socket: Socket, cause?: Error): void {
    this.#sockets.delete(socket);
    socket.connection?.close();
    socket.events?.emit('error', cause);
    socket.events = undefined;
  }
}

async function responseOf(parts: AsyncIterableIterator<[string]>): Promise<HttpResponse> {
  async function* rest(): AsyncGenerator<string, void> {
    for await (const [part] of parts) yield part;
  }
  for (;;) {
    const { value: [status] } = await parts.next();
    if (status !== '') return { status: Number(status), parts: rest() };
  }
}

/** See the file's header. Endpoints are addresses of the transport. */
export function simulatedHttp(transport: Transport): Http {
  return new SimulatedHttp(transport);
}
