/**
 * A network in virtual time. Frames take a while, in order; one that meets a cut ends its
 * connection, and both ends learn of it later. Where nothing is sent, nobody notices a cut. Nor
 * does anybody notice that a connection was silenced. Their size counts only on a narrow line.
 */
import { bytePool } from '../byte-pool.js';
import type {
  Connection, ConnectionHandler, Listener, Random, Timers, Transport,
} from '../contract.js';
import { RuntimeError } from '../errors.js';
import { NOBODY_LISTENS } from '../transport/absence.js';
import type { TransportLimits } from '../transport/options.js';
import { resolveTransportLimits } from '../transport/options.js';
import {
  connectionClosed, frameArrivedTooLarge, frameRefusedTooLarge, noRefusals, requireRoom,
} from '../transport/refusals.js';
import type { RefusalCounts } from '../transport/refusals.js';
import { SimulatedLine } from './simulated-line.js';
import type { Unsent } from './simulated-line.js';

export interface SimulatedNetworkOptions {
  readonly timers: Timers;
  readonly random: Random;
  /**
   * The longest way of a frame; the shortest is 0.
   * @default 10
   */
  readonly delayMsMax?: number;
  /**
   * Until an end learns that its connection is lost, at most.
   * @default 1000
   */
  readonly noticeMsMax?: number;
}

interface Listening {
  readonly host: string;
  readonly accept: (connection: Connection) => ConnectionHandler;
  readonly limits: Required<TransportLimits>;
  readonly refusals: RefusalCounts;
  connections: number;
}

const frames = bytePool(65_536);

class SimulatedEnd implements Connection {
  readonly host: string;
  readonly remote: string;
  readonly limits: Required<TransportLimits>;
  readonly #network: SimulatedNetwork;
  handler: ConnectionHandler | undefined;
  peer: SimulatedEnd = this;
  bufferedBytes = 0;
  /** What waits for a narrow line. */
  readonly unsent: Unsent[] = [];
  /** What it has on its way, which nothing later overtakes. */
  readonly way: (() => void)[] = [];
  /** A frame of it met a cut, or it was silenced: what follows does not arrive, healed or not. */
  isLost = false;
  #isClosing = false;
  #isOver = false;
  #onOver: () => void;

  constructor(
    network: SimulatedNetwork,
    host: string,
    remote: string,
    limits: Required<TransportLimits>,
    onOver: () => void = () => undefined,
  ) {
    this.#network = network;
    this.host = host;
    this.remote = remote;
    this.limits = limits;
    this.#onOver = onOver;
  }

  send(frame: Uint8Array): void {
    if (this.#isClosing || this.#isOver) throw connectionClosed(this.remote);
    requireRoom(frame, this.bufferedBytes, this.limits);
    this.bufferedBytes += frame.length;
    const copy = frames.copyOf(frame);
    this.#network.send(this, copy.length, () => {
      this.bufferedBytes -= copy.length;
      this.peer.take(copy);
    });
  }

  close(): void {
    if (this.#isClosing || this.#isOver) return;
    this.#isClosing = true;
    this.#network.send(this, 0, () => {
      this.peer.end(undefined);
      this.end(undefined);
    });
    if (this.isLost) this.#network.lose(this);
  }

  /** It ends only when it is closed, as a socket does whose peer never confirms that. */
  silence(): void {
    this.isLost = true;
    if (this.#isClosing) this.#network.lose(this);
  }

  takePart(): void {
    if (!this.#isOver) this.handler?.onProgress?.();
  }

  take(frame: Uint8Array): void {
    if (this.#isOver) return;
    const { frameBytesMax } = this.limits;
    if (frame.length <= frameBytesMax) this.handler?.onFrame(frame);
    else {
      this.peer.end(frameRefusedTooLarge(this.peer.remote));
      this.end(frameArrivedTooLarge(this.remote, frameBytesMax));
    }
  }

  end(cause: Error | undefined): void {
    if (this.#isOver) return;
    this.vanish();
    this.handler?.onClose(cause);
  }

  /** Its process is no more: nobody there is told. */
  vanish(): void {
    this.#isOver = true;
    this.unsent.length = 0;
    this.#onOver();
  }
}

/** See the file's header. */
export class SimulatedNetwork {
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #delayMsMax: number;
  readonly #noticeMsMax: number;
  readonly #listening = new Map<string, Listening>();
  /** Whom each host does not reach. */
  readonly #cut = new Map<string, Set<string>>();
  readonly #crashes = new Map<string, number>();
  readonly #extraMsMax = new Map<string, number>();
  /** Of the hosts whose line is narrow. */
  readonly #lines = new Map<string, SimulatedLine>();
  #ends: SimulatedEnd[] = [];

  constructor(options: SimulatedNetworkOptions) {
    this.#timers = options.timers;
    this.#random = options.random;
    this.#delayMsMax = options.delayMsMax ?? 10;
    this.#noticeMsMax = options.noticeMsMax ?? 1_000;
  }

  /** Nothing comes from one host to another any more. */
  cut(from: string, to: string): void {
    this.#cut.set(from, new Set(this.#cut.get(from)).add(to));
  }

  /** The open connections of a host carry nothing any more, either way. New ones do. */
  silence(host: string): void {
    for (const end of this.#ends) if (end.host === host || end.peer.host === host) end.silence();
  }

  heal(): void {
    this.#cut.clear();
  }

  /** From now on the frames of a host take up to so much longer; 0 ends that. */
  slow(host: string, extraMsMax: number): void {
    this.#extraMsMax.set(host, extraMsMax);
  }

  /** From now on all that a host sends and receives shares so many bytes; Infinity ends that. */
  narrow(host: string, bytesPerMs: number): void {
    const line = this.#lines.get(host) ?? new SimulatedLine(this.#timers);
    line.bytesPerMs = bytesPerMs;
    if (bytesPerMs === Infinity) this.#lines.delete(host);
    else this.#lines.set(host, line);
  }

  /** All connections and listeners of a host end; its peers learn of it later. */
  crash(host: string): void {
    this.#crashes.set(host, this.#crashesOf(host) + 1);
    for (const [address, listening] of this.#listening) {
      if (listening.host === host) this.#listening.delete(address);
    }
    const ended = this.#ends.filter((end) => end.host === host);
    this.#ends = this.#ends.filter((end) => end.host !== host);
    for (const end of ended) {
      end.vanish();
      this.lose(end.peer);
    }
  }

  /** What a program on this host has of the network. */
  transport(host: string, given: TransportLimits = {}): Transport {
    const limits = resolveTransportLimits(given);
    return {
      name: 'simulated',
      frameBytesMax: limits.frameBytesMax,
      listen: (address, accept) => this.#listen(address, {
        host, accept, limits, refusals: noRefusals(), connections: 0,
      }),
      connect: (address, handler) => this.#connect(host, address, handler, limits),
    };
  }

  /**
   * Lets something of an end's arrive at its peer, after all that it has sent before. Between two
   * narrow lines it takes only its own.
   */
  send(end: SimulatedEnd, bytes: number, arrive: () => void): void {
    const line = this.#lines.get(end.host) ?? this.#lines.get(end.peer.host);
    if (line === undefined && end.unsent.length === 0) return this.#carry(end, arrive);
    const frame: Unsent = {
      leftBytes: bytes,
      onPacket: () => this.#carry(end, frame.leftBytes === 0 ? arrive : () => end.peer.takePart()),
    };
    if (end.unsent.push(frame) === 1) line?.begin(end.unsent);
  }

  #carry(end: SimulatedEnd, arrive: () => void): void {
    end.way.push(arrive);
    const delayMsMax = this.#delayMsMax + (this.#extraMsMax.get(end.host) ?? 0);
    this.#timers.after(this.#random.below(delayMsMax + 1), () => {
      const next = end.way.shift();
      if (end.isLost) return;
      if (!this.#isCut(end.host, end.peer.host)) next?.();
      else {
        end.isLost = true;
        this.lose(end);
        this.lose(end.peer);
      }
    });
  }

  /** An end learns after a while that its connection is lost. */
  lose(end: SimulatedEnd): void {
    this.#timers.after(this.#random.below(this.#noticeMsMax + 1), () => {
      const message = `the connection to ${end.remote} is lost`;
      end.end(new RuntimeError('RUNTIME_CONNECTION_LOST', message));
    });
  }

  #isCut(from: string, to: string): boolean {
    return this.#cut.get(from)?.has(to) === true;
  }

  #crashesOf(host: string): number {
    return this.#crashes.get(host) ?? 0;
  }

  async #listen(address: string, listening: Listening): Promise<Listener> {
    if (address.length === 0 || this.#listening.has(address)) {
      const why = address.length === 0 ? 'an empty address' : `${address} is taken`;
      throw new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', why);
    }
    this.#listening.set(address, listening);
    return {
      address,
      refusals: listening.refusals,
      close: async () => {
        this.#listening.delete(address);
      },
    };
  }

  async #connect(
    host: string,
    address: string,
    handler: ConnectionHandler,
    limits: Required<TransportLimits>,
  ): Promise<Connection> {
    if (address.length === 0) {
      throw new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', 'an empty address');
    }
    const crashes = this.#crashesOf(host);
    await this.#timers.sleep(this.#random.below(this.#delayMsMax + 1));
    if (crashes !== this.#crashesOf(host)) return new Promise(() => undefined);
    const target = this.#listening.get(address);
    const isReached = target !== undefined &&
      !this.#isCut(host, target.host) && !this.#isCut(target.host, host);
    const isFull = isReached && target.connections >= target.limits.connectionsMax;
    if (isFull) target.refusals.full += 1;
    if (!isReached || isFull) {
      await this.#timers.sleep(this.#random.below(this.#noticeMsMax + 1));
      throw new RuntimeError('RUNTIME_CONNECTION_REFUSED', `cannot connect to ${address}`,
        { cause: isReached ? undefined : NOBODY_LISTENS });
    }
    const client = new SimulatedEnd(this, host, address, limits);
    const server = new SimulatedEnd(this, target.host, `a client on ${host}`, target.limits, () => {
      target.connections -= 1;
    });
    [client.peer, server.peer] = [server, client];
    target.connections += 1;
    this.#ends.push(client, server);
    client.handler = handler;
    server.handler = target.accept(server);
    return client;
  }
}
