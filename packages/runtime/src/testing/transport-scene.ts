/** What the cases of the transport's conformance kit play in. */
import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import { setImmediate as eventLoopTurn } from 'node:timers/promises';

import type { Connection, Listener, Transport } from '../contract.js';
import type { ConformanceCase } from './conformance.js';

/** An implementation under test. */
export interface TransportSubject {
  /** A transport that reaches the others that this subject made. */
  create(limits: TransportSubjectLimits): Transport;
  /** An address to listen on that is free; the listener says what was bound. */
  freeAddress(): string;
  /** A well-formed address where nobody listens. */
  deadAddress(): Promise<string>;
  /** An address that no transport of this kind can have. */
  readonly malformedAddress: string;
  /**
   * Absent where connections are no streams of bytes. Without it nothing shows TRANSPORT-4; with it
   * a listener must accept nobody before a handshake.
   */
  readonly bytes?: ByteAccess;
}

/** How the kit reaches a listener below the transport, as a stranger could. */
export interface ByteAccess {
  open(address: string): Promise<Duplex>;
  /** Does what a client does until it is accepted; gives the stream that carries its frames. */
  enter(stream: Duplex): Promise<Duplex>;
  /** The beginning of a frame, with some of its bytes. */
  readonly half: Uint8Array;
  /** What announces a frame over every limit. */
  readonly tooLarge: Uint8Array;
}

/** Limits that the kit asks for. */
export interface TransportSubjectLimits {
  readonly frameBytesMax: number;
  readonly bufferedBytesMax: number;
  readonly connectionsMax: number;
}

export const LIMITS: TransportSubjectLimits = {
  frameBytesMax: 262_144, bufferedBytesMax: 1_048_576, connectionsMax: 4,
};

/** One end of a connection with what it was told. */
export class Peer {
  readonly frames: string[] = [];
  readonly closes: (Error | undefined)[] = [];
  #connection: Connection | undefined;
  onFrame: (frame: Uint8Array) => void = (frame) => this.#record(frame);
  allocate: (length: number) => Uint8Array | undefined = () => undefined;
  /** Calls of `onProgress`. */
  progress = 0;
  onProgress: () => void = () => void (this.progress += 1);
  onClose: (cause: Error | undefined) => void = (cause) => void this.closes.push(cause);

  get connection(): Connection {
    assert.ok(this.#connection !== undefined, 'the connection is open');
    return this.#connection;
  }

  open(connection: Connection): this {
    this.#connection = connection;
    return this;
  }

  send(text: string): void {
    this.connection.send(new TextEncoder().encode(text));
  }

  /** Resolves when the condition holds; it is checked in each turn of the event loop. */
  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await eventLoopTurn();
  }

  async closed(): Promise<Error | undefined> {
    await this.until(() => this.closes.length > 0);
    return this.closes[0];
  }

  #record(frame: Uint8Array): void {
    assert.equal(this.closes.length, 0, 'no frame after onClose');
    this.frames.push(new TextDecoder().decode(frame));
  }
}

/** A listener, the peers that it accepted, and what must be closed at the end of a case. */
export interface Scene {
  readonly listener: Listener;
  readonly accepted: Peer[];
  connect(transport?: Transport): Promise<Peer>;
}

export async function setScene(
  subject: TransportSubject,
  limits: TransportSubjectLimits,
  run: (scene: Scene) => Promise<void>,
): Promise<void> {
  const accepted: Peer[] = [];
  const connected: Peer[] = [];
  const listener = await subject.create(limits).listen(subject.freeAddress(), (connection) => {
    const peer = new Peer().open(connection);
    accepted.push(peer);
    return peer;
  });
  try {
    const connect = async (transport = subject.create(limits)): Promise<Peer> => {
      const peer = new Peer();
      peer.open(await transport.connect(listener.address, peer));
      connected.push(peer);
      return peer;
    };
    await run({ listener, accepted, connect });
  } finally {
    for (const peer of connected) peer.connection.close();
    for (const peer of [...connected, ...accepted]) await peer.closed();
    await listener.close();
  }
}

export type PairRun = (client: Peer, server: Peer) => Promise<void>;

export function withPair(
  name: string,
  run: PairRun,
  limits: TransportSubjectLimits = LIMITS,
): ConformanceCase<TransportSubject> {
  return {
    name,
    run: (subject) => setScene(subject, limits, async ({ accepted, connect }) => {
      const client = await connect();
      await client.until(() => accepted.length === 1);
      await run(client, accepted[0] as Peer); // one was accepted
    }),
  };
}

export function codeOf(cause: Error | undefined): string | undefined {
  return (cause as (Error & { code?: string }) | undefined)?.code;
}
