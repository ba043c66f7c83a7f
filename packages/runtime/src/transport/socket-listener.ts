/**
 * The listening end of transports over sockets. A connection is half open until the transport
 * admits it, because its peer has said the right things; it has `handshakeTimeoutMs` for that.
 *
 * Invariants: (1) a connection that is not admitted is counted in `refusals` once, at its end;
 * (2) half-open connections do not count as open ones, and over their limit the oldest of the host
 * with the most gives way, so that a host that says nothing, however often, keeps no other out.
 */
import assert from 'node:assert/strict';
import { accessSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { dirname } from 'node:path';
import type { Duplex } from 'node:stream';
import { createServer as createSecuredServer } from 'node:tls';

import type { Listener, Refusals } from '../contract.js';
import { RuntimeError } from '../errors.js';
import { isMissing } from '../storage/files.js';
import { withPort } from './addresses.js';
import type { Place } from './addresses.js';
import { descriptorsMax } from './descriptors.js';
import { plainOf } from './handles.js';
import type { ResolvedOptions } from './options.js';
import { noRefusals } from './refusals.js';
import type { RefusalCounts } from './refusals.js';
import { handshakeRefusal } from './security.js';

interface HalfOpen {
  readonly key: string;
  /** Of the peer, for messages to people. */
  readonly name: string;
  readonly host: string | undefined;
  readonly socket: Socket;
  readonly timer: NodeJS.Timeout;
  /** Why it is not admitted, if it closes now. TLS tells of its own failures. */
  reason: keyof Refusals | undefined;
}

/** Without probes, a peer that has lost its power would keep its place among the open ones. */
const SOCKET = Object.freeze({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 });
/** What Node takes by itself. */
const NODE_BACKLOG = 511;
/** Of the process's descriptors, what strangers may take: its storage and links need the rest. */
const HALF_OPEN_PART = 1 / 4;

function nameOf({ remoteAddress, remotePort }: Socket): string | undefined {
  return remoteAddress === undefined ? undefined : `${remoteAddress}:${remotePort ?? 0}`;
}

/** TLS leaves it as it is. One port of a peer can connect to each address of this machine. */
function keyOf({ localAddress }: Socket, name: string): string {
  return `${name} ${localAddress ?? ''}`;
}

/** Node tells of a socket's folder that is missing as of one that is forbidden. */
function obstacleAt(place: Place): string | undefined {
  if (!('path' in place)) return undefined;
  const folder = dirname(place.path);
  try {
    accessSync(folder);
  } catch (error) {
    if (isMissing(error)) return `there is no folder ${folder}`;
  }
  return undefined;
}

/** @param all one at least, the oldest first */
function oldestOfBusiestHost(all: readonly HalfOpen[]): HalfOpen {
  const counts = new Map<HalfOpen['host'], number>();
  for (const { host } of all) counts.set(host, (counts.get(host) ?? 0) + 1);
  const countOf = ({ host }: HalfOpen): number => counts.get(host) ?? 0;
  return all.reduce((found, next) => (countOf(next) > countOf(found) ? next : found));
}

/** See the file's header. */
export class SocketListener implements Listener {
  readonly refusals: RefusalCounts = noRefusals();
  readonly refusedPeers: Partial<Record<keyof Refusals, string>> = {};
  readonly #options: ResolvedOptions;
  readonly #server: Server;
  /** By their keys, the oldest first. */
  readonly #halfOpen = new Map<string, HalfOpen>();
  readonly #halfOpenRoom = descriptorsMax() * HALF_OPEN_PART;
  readonly #keys = new WeakMap<Duplex, string>();
  #address = '';
  #open = 0;
  #clients = 0;

  /** `arrive` gets sockets whose peer has proved what `security` asks for. */
  constructor(options: ResolvedOptions, arrive: (socket: Socket) => void) {
    this.#options = options;
    const { security } = options;
    if (security === undefined) {
      this.#server = createServer(SOCKET, (socket) => {
        this.#begin(socket, 'unfinished');
        arrive(socket);
      });
      return;
    }
    const server = createSecuredServer({ ...security.listening(), ...SOCKET });
    server.on('connection', (socket: Socket) => this.#begin(socket, undefined));
    server.on('tlsClientError', (error, socket) => {
      this.#count(handshakeRefusal(error, socket), nameOf(plainOf(socket)));
    });
    server.on('secureConnection', (socket) => {
      socket.on('error', () => socket.destroy()); // TLS leaves that to us
      this.#keys.set(socket, keyOf(socket, nameOf(socket) ?? ''));
      this.refuse(socket, 'unfinished');
      arrive(socket);
    });
    this.#server = server;
  }

  get address(): string {
    return this.#address;
  }

  /** @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS */
  async bind(place: Place, address: string): Promise<this> {
    await new Promise<void>((resolve, reject) => {
      // It stays: a connection that could not be accepted is told here too, and is its peer's loss.
      this.#server.on('error', (cause) => {
        const message = `cannot listen on ${address}: ${obstacleAt(place) ?? cause.message}`;
        reject(new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', message, { cause }));
      });
      // A Unix socket refuses what its queue has no room for; TCP's peers would try again.
      const backlog = Math.max(NODE_BACKLOG, this.#options.connectionsMax);
      this.#server.listen({ ...place, backlog }, resolve);
    });
    const bound = this.#server.address() as AddressInfo | string; // it listens
    this.#address = typeof bound === 'string' ? address : withPort(address, bound.port);
    return this;
  }

  /** Whether a connection can be admitted now; if not, the caller ends it. */
  hasRoomFor(socket: Duplex): boolean {
    const isFull = this.#open >= this.#options.connectionsMax;
    if (isFull) this.refuse(socket, 'full');
    return !isFull && this.#find(socket) !== undefined; // it may have ended meanwhile
  }

  /** Makes a half-open connection an open one; gives the peer's name for people. */
  admit(socket: Duplex): string {
    const halfOpen = this.#find(socket);
    assert(halfOpen !== undefined, 'there is room for the connection');
    clearTimeout(halfOpen.timer);
    this.#halfOpen.delete(halfOpen.key);
    this.#open += 1;
    halfOpen.socket.once('close', () => {
      this.#open -= 1;
    });
    return halfOpen.name;
  }

  /** Says why a half-open connection will not be admitted; the caller ends it. */
  refuse(socket: Duplex, reason: keyof Refusals): void {
    const halfOpen = this.#find(socket);
    if (halfOpen !== undefined) halfOpen.reason = reason;
  }

  async close(): Promise<void> {
    // Its callback would wait for the open connections; listening ends at once.
    this.#server.close();
    for (const { socket } of this.#halfOpen.values()) socket.destroy();
  }

  #find(socket: Duplex): HalfOpen | undefined {
    return this.#halfOpen.get(this.#keys.get(socket) ?? '');
  }

  #begin(socket: Socket, reason: HalfOpen['reason']): void {
    this.#clients += 1;
    const name = nameOf(socket) ?? `client ${this.#clients}`;
    const timer = setTimeout(() => socket.destroy(), this.#options.handshakeTimeoutMs);
    const key = keyOf(socket, name);
    const halfOpen: HalfOpen = { key, name, host: socket.remoteAddress, socket, timer, reason };
    this.#keys.set(socket, key);
    this.#halfOpen.set(key, halfOpen);
    socket.on('error', () => undefined); // `close` follows
    socket.once('close', () => {
      clearTimeout(timer);
      this.#drop(halfOpen);
    });
    if (this.#halfOpen.size <= Math.min(this.#options.halfOpenMax, this.#halfOpenRoom)) return;
    const oldest = oldestOfBusiestHost([...this.#halfOpen.values()]);
    this.#drop(oldest);
    oldest.socket.destroy();
  }

  /** Counts a connection that is over and was not admitted. */
  #drop(halfOpen: HalfOpen): void {
    if (this.#halfOpen.get(halfOpen.key) !== halfOpen) return;
    this.#halfOpen.delete(halfOpen.key);
    if (halfOpen.reason !== undefined) this.#count(halfOpen.reason, halfOpen.name);
  }

  #count(reason: keyof Refusals, peer: string | undefined): void {
    this.refusals[reason] += 1;
    if (peer === undefined) delete this.refusedPeers[reason];
    else this.refusedPeers[reason] = peer;
  }
}
