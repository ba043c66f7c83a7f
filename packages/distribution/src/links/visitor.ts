/** The end of a connection that was accepted: it waits for a hello, then belongs to a service. */
import { RuntimeError } from '@ganglion/runtime';
import type { Connection, ConnectionHandler, Timer, Timers } from '@ganglion/runtime/contract';
import type { Answer, PortRefusal } from './hello.js';
import { encodeAnswer } from './hello.js';
import { sendOrClose } from './send-or-close.js';

/**
 * Why an accepted connection ended badly. It is `lost` if it ended without a close or inside a
 * frame. A record that TLS found changed or replayed is `malformed`: no crash brings that about.
 */
export type PortFault = 'malformed' | 'oversized' | 'lost';

/** Codes of OpenSSL for what no end with the keys has written. */
const BAD_RECORD = /^ERR_SSL_.*(RECORD|DECRYPT|LENGTH|WRONG_VERSION|CIPHER_OPERATION)/;

/** A service's end of a connection. */
export interface ServiceHandler extends ConnectionHandler {
  /** True once the service has closed the connection for a frame that it could not read. */
  isMalformed?: boolean;
}

/** @param isSuperseded of the peer, for a service that takes its frames in another way too */
export type Accept = (connection: Connection, isSuperseded?: () => boolean) => ServiceHandler;

/** A peer that was let in, and the service that it came for. */
export interface Guest {
  readonly accept: Accept;
  readonly isSuperseded: () => boolean;
}

/** What the port decides and counts. */
export interface Doorkeeper {
  readonly timers: Timers;
  readonly handshakeMs: number;
  /** Who has said this hello, or what to answer instead. */
  admit(hello: Uint8Array): Guest | Answer;
  refused(connection: Connection, reason: PortRefusal): void;
  left(connection: Connection, fault: PortFault | undefined): void;
}

/** See the file's header. */
export class Visitor implements ConnectionHandler {
  readonly #connection: Connection;
  readonly #door: Doorkeeper;
  readonly #patience: Timer;
  #handler: ServiceHandler | undefined;
  #guest: Guest | undefined;
  #isRefused = false;

  constructor(connection: Connection, door: Doorkeeper) {
    this.#connection = connection;
    this.#door = door;
    this.#patience = door.timers.after(door.handshakeMs, () => {
      this.#refuse({ refusal: 'silence', text: '' });
    });
  }

  onFrame(frame: Uint8Array): void {
    if (this.#guest?.isSuperseded() === true) this.#connection.close();
    else if (this.#handler !== undefined) this.#handler.onFrame(frame);
    else if (!this.#isRefused) this.#greet(frame);
  }

  allocate(length: number): Uint8Array | undefined {
    return this.#handler?.allocate?.(length);
  }

  onProgress(): void {
    if (this.#guest?.isSuperseded() === false) this.#handler?.onProgress?.();
  }

  onClose(cause: Error | undefined): void {
    this.#patience.cancel();
    const fault = this.#handler?.isMalformed === true ? 'malformed' : cause && faultOf(cause);
    this.#door.left(this.#connection, fault);
    this.#handler?.onClose(cause);
  }

  #greet(hello: Uint8Array): void {
    this.#patience.cancel();
    const admitted = this.#door.admit(hello);
    if ('refusal' in admitted) this.#refuse(admitted);
    else if (sendOrClose(this.#connection, encodeAnswer({ refusal: undefined, text: '' }))) {
      this.#guest = admitted;
      this.#handler = admitted.accept(this.#connection, admitted.isSuperseded);
    } else this.#isRefused = true;
  }

  #refuse(answer: Answer): void {
    this.#isRefused = true;
    if (answer.refusal !== undefined) this.#door.refused(this.#connection, answer.refusal);
    if (sendOrClose(this.#connection, encodeAnswer(answer))) this.#connection.close();
  }
}

function faultOf(cause: Error): PortFault {
  const code = cause instanceof RuntimeError ? cause.code : undefined;
  if (code === 'RUNTIME_FRAME_TOO_LARGE') return 'oversized';
  const { code: below = '' }: Partial<NodeJS.ErrnoException> = cause.cause ?? {};
  return code === 'RUNTIME_FRAME_MALFORMED' || BAD_RECORD.test(below) ? 'malformed' : 'lost';
}
