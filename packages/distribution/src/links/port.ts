/**
 * One listening address of a node for all its services. The first frame of a connection says who
 * comes, of which cluster and for which service (hello.ts); from then on the connection is the
 * service's, frame by frame as its transport has it.
 *
 * Each service has connections of its own. This is how lanes are kept apart: a gradient that fills
 * the buffers of one service delays no heartbeat of another (decision 0028).
 *
 * The connections of all services count for the transport's limit of one listener.
 *
 * A port keeps out nodes that came to the wrong cluster by mistake. Whoever may connect at all is
 * the transport's business.
 */
import { RuntimeError } from '@ganglion/runtime';
import type {
  Connection, ConnectionHandler, Listener, Refusals, Transport,
} from '@ganglion/runtime/contract';
import { DistributionError } from '../errors.js';
import { requireText } from '../options.js';
import { Caller } from './caller.js';
import type { Answer, Hello, PortRefusal } from './hello.js';
import { decodeHello, encodeHello, judgeHello, readAnswer } from './hello.js';
import type { PortOptions, ResolvedPortOptions } from './port-options.js';
import { resolvePortOptions } from './port-options.js';
import type { Accept, Guest, PortFault } from './visitor.js';
import { Visitor } from './visitor.js';

type Peers = Partial<Record<keyof Refusals | PortRefusal | PortFault, string>>;

/** See the file's header. */
export interface Port {
  /** Where peers connect to, as it was bound. */
  readonly address: string;
  /**
   * A transport of one service, 1 to 64 characters: its connections reach the same service at the
   * other address. `listen` takes the port's own address only, and once at a time.
   *
   * `connect` rejects with RUNTIME_CONNECTION_REFUSED; where somebody must correct the nodes'
   * options, its `cause` is a DistributionError: DISTRIBUTION_CLUSTER_DIFFERS,
   * DISTRIBUTION_PROTOCOL_DIFFERS, DISTRIBUTION_ID_TAKEN, or DISTRIBUTION_JOIN_REFUSED if this node
   * is superseded.
   */
  service(name: string): Transport;
  /** Connections that the transport has refused. */
  readonly handshakes: Refusals;
  /** Connections that were closed before a service had them. */
  readonly refusals: Readonly<Record<PortRefusal, number>>;
  /** Accepted connections that ended badly. */
  readonly faults: Readonly<Record<PortFault, number>>;
  /** The peer of the last connection for each reason of these three, if the transport knows. */
  readonly refusedPeers: Readonly<Peers>;
  /** Ends the connections of all services; resolves when nobody listens any more. */
  close(): Promise<void>;
}

function refused(address: string, why: string, cause?: Error): RuntimeError {
  const message = `cannot connect to ${address}: ${why}`;
  return new RuntimeError('RUNTIME_CONNECTION_REFUSED', message, { cause });
}

function silent(address: string, why: string): RuntimeError {
  return refused(address, why, new RuntimeError('RUNTIME_PEER_SILENT', why));
}

class NodePort implements Port {
  readonly refusals: Record<PortRefusal, number> = {
    malformed: 0, version: 0, cluster: 0, clusterId: 0, id: 0, service: 0, silence: 0,
    superseded: 0,
  };
  readonly faults: Record<PortFault, number> = { malformed: 0, oversized: 0, lost: 0 };
  readonly #options: ResolvedPortOptions;
  readonly #token: number;
  readonly #services = new Map<string, Accept>();
  readonly #connections = new Set<Connection>();
  readonly #peers: Peers = {};
  #listener: Listener | undefined;
  #isClosed = false;

  constructor(options: ResolvedPortOptions) {
    this.#options = options;
    this.#token = options.random.u32();
  }

  get address(): string {
    return this.#listener?.address ?? this.#options.address;
  }

  get handshakes(): Refusals {
    return (this.#listener as Listener).refusals; // nobody has a port that was not opened
  }

  get refusedPeers(): Peers {
    return { ...this.#listener?.refusedPeers, ...this.#peers };
  }

  async open(): Promise<this> {
    const { transport, address, timers, handshakeMs } = this.#options;
    const door = {
      timers,
      handshakeMs,
      admit: (hello: Uint8Array) => this.#admit(hello),
      refused: (connection: Connection, reason: PortRefusal) => {
        this.refusals[reason] += 1;
        this.#peers[reason] = connection.remote;
      },
      left: (connection: Connection, fault: PortFault | undefined) => {
        this.#connections.delete(connection);
        if (fault === undefined) return;
        this.faults[fault] += 1;
        this.#peers[fault] = connection.remote;
      },
    };
    this.#listener = await transport.listen(address, (connection) => {
      this.#connections.add(connection);
      return new Visitor(connection, door);
    });
    return this;
  }

  service(name: string): Transport {
    requireText('service', name, 64);
    const { transport } = this.#options;
    return {
      name: `${transport.name}/${name}`,
      frameBytesMax: transport.frameBytesMax,
      listen: async (address, accept) => this.#listen(name, address, accept),
      connect: (address, handler) => this.#connect(name, address, handler),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#services.clear();
    for (const connection of this.#connections) connection.close();
    await this.#listener?.close();
  }

  #hello(service: string): Hello {
    const { cluster, clusterId, id, generation } = this.#options;
    return {
      cluster, id, service, clusterId: clusterId(), token: this.#token, generation: generation(),
    };
  }

  #admit(frame: Uint8Array): Guest | Answer {
    const hello = decodeHello(frame);
    const answer = judgeHello(this.#hello(''), hello);
    if (answer.refusal !== undefined || typeof hello === 'string') return answer;
    const { id, generation, service } = hello;
    const isSuperseded = (): boolean =>
      generation !== undefined && this.#options.isSuperseded(id, generation);
    if (isSuperseded()) return { refusal: 'superseded', text: '' };
    const accept = this.#services.get(service);
    return accept === undefined ? { refusal: 'service', text: '' } : { accept, isSuperseded };
  }

  #listen(service: string, address: string, accept: Accept): Listener {
    const isTaken = this.#services.has(service);
    const listener = this.#listener;
    if (listener === undefined || address !== this.address || isTaken || this.#isClosed) {
      const why = this.#isClosed ? 'the port is closed' : `the port has ${this.address}`;
      const message = `cannot listen on ${address}: ${isTaken ? `${service} does already` : why}`;
      throw new RuntimeError('RUNTIME_TRANSPORT_ADDRESS', message);
    }
    this.#services.set(service, accept);
    return {
      address,
      // Of all services: a connection is refused before it has said which one it is for.
      refusals: listener.refusals,
      close: async () => {
        if (this.#services.get(service) === accept) this.#services.delete(service);
      },
    };
  }

  async #connect(
    service: string,
    address: string,
    handler: ConnectionHandler,
  ): Promise<Connection> {
    if (this.#isClosed) throw refused(address, 'this port is closed');
    const { transport, timers } = this.#options;
    const caller = new Caller(handler, timers, () => this.#connections.delete(connection));
    const connection = await transport.connect(address, caller);
    this.#connections.add(connection);
    try {
      await this.#introduce(service, address, caller, connection);
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Says hello for a service. @throws RuntimeError RUNTIME_CONNECTION_REFUSED */
  async #introduce(
    service: string,
    address: string,
    caller: Caller,
    connection: Connection,
  ): Promise<void> {
    const { handshakeMs } = this.#options;
    if (this.#isClosed) throw refused(address, 'this port is closed');
    const hello = this.#hello(service);
    const reply = await caller.greet(connection, encodeHello(hello), handshakeMs);
    if (this.#isClosed) throw refused(address, 'this port is closed');
    if (reply === 'closed') throw silent(address, 'it closed the connection at the hello');
    if (reply === 'silence') {
      throw silent(address, `it did not answer the hello within ${handshakeMs} ms`);
    }
    const account = readAnswer(reply, hello);
    if (account !== undefined) {
      const { code, sentence } = account;
      if (code === undefined) throw silent(address, sentence);
      throw refused(address, sentence, new DistributionError(code, sentence));
    }
    caller.open();
  }
}

/**
 * Listens on the address for all services of a node.
 * @throws DistributionError DISTRIBUTION_OPTION_INVALID
 * @throws RuntimeError RUNTIME_TRANSPORT_ADDRESS if the address is malformed or taken
 */
export async function openPort(options: PortOptions): Promise<Port> {
  return new NodePort(resolvePortOptions(options)).open();
}
