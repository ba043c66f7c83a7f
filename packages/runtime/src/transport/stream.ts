/** Transports over byte streams of the operating system: TCP and Unix sockets. */
import { connect as connectSecured } from 'node:tls';

import type { Connection, ConnectionHandler, Listener, Transport } from '../contract.js';
import { parseHostPort, parseUnixPath } from './addresses.js';
import type { Place } from './addresses.js';
import { dial } from './dial.js';
import { sendGreeting } from './greeting.js';
import { takeOver } from './handles.js';
import { Intake } from './intake.js';
import { resolveSecuredTransportOptions, resolveSocketTransportOptions } from './options.js';
import type {
  ResolvedOptions, SecuredTransportOptions, SocketTransportOptions,
} from './options.js';
import { connectionRefused, notInTime } from './refusals.js';
import { SocketListener } from './socket-listener.js';
import { removeStaleSocket } from './stale-socket.js';
import { StreamConnection } from './stream-connection.js';

class StreamTransport implements Transport {
  readonly name: string;
  readonly #parse: (address: string) => Place;
  readonly #options: ResolvedOptions;

  constructor(
    name: string,
    parse: (address: string) => Place,
    options: ResolvedOptions,
  ) {
    this.name = name;
    this.#parse = parse;
    this.#options = options;
  }

  get frameBytesMax(): number {
    return this.#options.frameBytesMax;
  }

  async listen(
    address: string,
    accept: (connection: Connection) => ConnectionHandler,
  ): Promise<Listener> {
    const place = this.#parse(address);
    if ('path' in place) await removeStaleSocket(place.path);
    const isPlain = this.#options.security === undefined;
    const listener = new SocketListener(this.#options, (accepted) => {
      const intake = new Intake((isGreeting) => {
        if (!isGreeting) listener.refuse(accepted, 'protocol');
        if (!isGreeting || !listener.hasRoomFor(accepted)) {
          accepted.destroy();
          return;
        }
        const name = listener.admit(accepted);
        const connection = new StreamConnection(socket, intake, name, this.#options);
        sendGreeting(socket);
        connection.attach(accept(connection));
      });
      const socket = isPlain ? takeOver(accepted, intake) : accepted;
      if (!isPlain) intake.readFrom(socket);
    });
    return listener.bind(place, address);
  }

  async connect(address: string, handler: ConnectionHandler): Promise<Connection> {
    const place = this.#parse(address);
    const { connectTimeoutMs, security } = this.#options;
    let greeted: (isGreeting: boolean) => void;
    const intake = new Intake((isGreeting) => greeted(isGreeting));
    const onread = security === undefined ? intake.onread : undefined;
    const { socket: plain, leftMs } = await dial(place, connectTimeoutMs, onread)
      .catch((cause: Error) => Promise.reject(connectionRefused(address, cause, security)));
    return new Promise((resolve, reject) => {
      const socket = security === undefined
        ? plain
        : connectSecured({ socket: plain, ...security.connecting() });
      const timer = setTimeout(() => socket.destroy(notInTime(connectTimeoutMs)), leftMs);
      let error: Error | undefined;
      const refuse = (): void => {
        clearTimeout(timer);
        reject(connectionRefused(address, error, security));
      };
      socket.on('error', (cause) => {
        error ??= cause;
        socket.destroy();
      });
      socket.on('close', refuse);
      greeted = (isGreeting) => {
        if (!isGreeting) {
          socket.destroy(new Error('what answers there is no transport of this kind'));
          return;
        }
        clearTimeout(timer);
        socket.off('close', refuse);
        const connection = new StreamConnection(socket, intake, address, this.#options);
        // Frames that came with the greeting wait until the caller has the connection.
        setImmediate(() => connection.attach(handler));
        resolve(connection);
      };
      if (security === undefined) sendGreeting(socket);
      else socket.once('secureConnect', () => {
        sendGreeting(socket);
        intake.readFrom(socket);
      });
    });
  }
}

/**
 * A transport over TCP; addresses are `tcp://host:port`, port 0 for any that is free.
 * @throws RuntimeError RUNTIME_OPTION_INVALID
 */
export function tcpTransport(options: SecuredTransportOptions = {}): Transport {
  const resolved = resolveSecuredTransportOptions('tcp transport', options);
  return new StreamTransport('tcp', (address) => parseHostPort(address, 'tcp'), resolved);
}

/**
 * A transport over Unix sockets, between processes of one machine; addresses are `unix:/path`. Who
 * may write to the socket's file may connect. A file that a dead process left is replaced.
 * @throws RuntimeError RUNTIME_OPTION_INVALID
 */
export function unixTransport(options: SocketTransportOptions = {}): Transport {
  const resolved = {
    ...resolveSocketTransportOptions('unix transport', options), security: undefined,
  };
  return new StreamTransport('unix', parseUnixPath, resolved);
}
