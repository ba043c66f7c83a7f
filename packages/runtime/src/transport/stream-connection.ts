/**
 * A connection over a socket. In a pass of the event loop the first small frames leave with the
 * turn that sends them, all others together at the end of the pass; the socket is given the next
 * bytes as it hands over the last.
 *
 * Invariants: (1) the socket's one `close` event is the only caller of `onClose`; (2) the first
 * reason to end is the one that is told.
 */
import type { Socket } from 'node:net';

import type { Connection, ConnectionHandler } from '../contract.js';
import { FrameReader, FrameWriter, MARK } from './frames.js';
import type { FramesEnd } from './frames.js';
import { writeAtOnce } from './handles.js';
import type { Intake } from './intake.js';
import type { SocketTransportOptions } from './options.js';
import {
  connectionClosed, connectionLost, frameArrivedTooLarge, frameRefusedTooLarge, requireRoom,
} from './refusals.js';

/** What waits for the end of a pass at most, and what the socket has at once at least. */
const PASS_BYTES = 65_536;
const SOCKET_BYTES = 1_048_576;
const TRANSFERRED = 'the buffer of a frame was transferred before that was sent';

/** See the file's header. */
export class StreamConnection implements Connection {
  readonly remote: string;
  readonly #socket: Socket;
  readonly #intake: Intake;
  readonly #options: Required<SocketTransportOptions>;
  readonly #writer = new FrameWriter();
  #flushIsDue = false;
  #isHurried = false;
  /** Neither end sends frames any more; `cause` is for `onClose`. */
  #ending: { readonly cause: Error | undefined } | undefined;
  #timer: NodeJS.Timeout | undefined;
  #error: Error | undefined;

  constructor(
    socket: Socket,
    intake: Intake,
    remote: string,
    options: Required<SocketTransportOptions>,
  ) {
    this.#socket = socket;
    this.#intake = intake;
    this.remote = remote;
    this.#options = options;
    socket.on('error', (error) => {
      this.#error ??= error;
      socket.destroy(); // what TLS finds wrong does not end the socket
    });
    socket.on('drain', () => this.#flush());
    socket.on('close', () => clearTimeout(this.#timer));
  }

  get bufferedBytes(): number {
    return this.#writer.bytes + this.#socket.writableLength;
  }

  /** Lets frames be delivered; what came before has waited in the socket. */
  attach(handler: ConnectionHandler): void {
    const { frameBytesMax } = this.#options;
    const reader = new FrameReader(frameBytesMax, {
      onFrame: (frame) => handler.onFrame(frame),
      allocate: (length) => handler.allocate?.(length),
      onProgress: () => handler.onProgress?.(),
      onEnd: (end) => this.#takeEnd(end),
    });
    const close = (): void => handler.onClose(this.#cause());
    if (this.#socket.closed) return close();
    this.#socket.on('close', close);
    this.#socket.on('end', () => {
      const where = reader.isInFrame ? 'it ended inside a frame' : 'it ended without a close';
      this.#ending ??= { cause: connectionLost(this.remote, where) };
      if (this.#timer === undefined) this.#expire(this.bufferedBytes);
    });
    this.#intake.attach(reader, this.#socket);
    this.#socket.resume();
  }

  send(frame: Uint8Array): void {
    if (this.#ending !== undefined || this.#socket.destroyed) throw connectionClosed(this.remote);
    requireRoom(frame, this.bufferedBytes, this.#options);
    this.#writer.add(frame);
    if (this.#writer.bytes >= PASS_BYTES) this.#flush();
    if (this.#flushIsDue) return;
    this.#flushIsDue = true;
    void Promise.resolve().then(this.#endTurn);
    setImmediate(this.#endPass);
  }

  close(): void {
    this.#end(undefined, MARK.closed);
  }

  hurry(): void {
    this.#isHurried = true;
  }

  readonly #endTurn = (): void => {
    if (this.#writer.isOnePiece) this.#writer.offer(this.#writeAtOnce);
    if (this.#writer.bytes > 0) this.#flush();
  };

  readonly #endPass = (): void => {
    this.#flushIsDue = false;
    this.#endTurn();
  };

  readonly #writeAtOnce = (bytes: Uint8Array, at: number, length: number): number =>
    writeAtOnce(this.#socket, bytes, at, length);

  #flush(): void {
    const socket = this.#socket;
    if (!this.#writer.isOnePiece) socket.cork();
    while (this.#writer.bytes > 0 && socket.writableLength < SOCKET_BYTES) {
      const piece = this.#writer.take();
      if (piece.length === 0) return void socket.destroy(new Error(TRANSFERRED));
      socket.write(piece);
    }
    socket.uncork();
    if (this.#ending !== undefined && this.#writer.bytes === 0) socket.end();
  }

  #takeEnd(end: FramesEnd): void {
    const { frameBytesMax } = this.#options;
    if (end === 'closed') {
      // Or Node ends this half with the peer's, whatever still waits for the socket.
      this.#socket.allowHalfOpen = true;
      this.#end(undefined, MARK.closed);
    } else if (end === 'tooLarge') {
      this.#end(frameArrivedTooLarge(this.remote, frameBytesMax), MARK.refused);
    } else {
      this.#ending ??= { cause: frameRefusedTooLarge(this.remote) };
      this.#socket.destroy();
    }
  }

  /** Sends what waits, then the mark, then waits for the peer to end as well. */
  #end(cause: Error | undefined, mark: number): void {
    if (this.#ending !== undefined) return;
    this.#ending = { cause };
    if (this.#socket.destroyed) return;
    this.#writer.addMark(mark);
    this.#flush();
    this.#expire(this.bufferedBytes);
  }

  /** Ends a peer that for `closeTimeoutMs` has taken nothing of what waits for it, nor answered. */
  #expire(bufferedBytes: number): void {
    this.#timer = setTimeout(() => {
      if (!this.#isHurried && this.bufferedBytes < bufferedBytes) this.#expire(this.bufferedBytes);
      else this.#socket.destroy();
    }, this.#options.closeTimeoutMs);
  }

  #cause(): Error | undefined {
    if (this.#ending !== undefined) return this.#ending.cause;
    return connectionLost(this.remote, this.#error?.message ?? 'no reason given', this.#error);
  }
}
