/**
 * A connection over a socket. In a pass of the event loop the first small frames leave with the
 * turn that sends them, all others together at the end of the pass; the socket is given the next
 * bytes as it hands over the last. While turns send several large frames each, those of one leave
 * together at its end: after a copy of a megabyte no code is in the cache (decision 0074).
 *
 * Invariants: (1) the socket's one `close` event is the only caller of `onClose`; (2) the first
 * reason to end is the one that is told.
 */
import type { Socket } from 'node:net';

import { isBytes } from '../bytes.js';
import type { Connection, ConnectionHandler } from '../contract.js';
import { closeTimer } from './close-timer.js';
import { FrameReader, FrameWriter, MARK } from './frames.js';
import type { FramesEnd } from './frames.js';
import { untakenBytes, writeAtOnce } from './handles.js';
import type { Intake } from './intake.js';
import type { SocketTransportOptions } from './options.js';
import {
  connectionClosed, connectionLost, frameArrivedTooLarge, frameRefusedTooLarge, requireRoom,
} from './refusals.js';

/** Of small frames, what waits for the end of a pass at most. */
const PASS_BYTES = 65_536;
/** Progress within one write. Half of what a peer must take: the kernel takes bytes in steps. */
const PROGRESS_BYTES = 524_288;
/** What the socket is given at once. TLS has the least: only whole writes are seen to be taken. */
const SOCKET_BYTES_MIN = 1_048_576;
const SOCKET_BYTES_MAX = 4 * 1_048_576;
/** Of `bufferedBytesMax`, so much is gathered at most: a write counts in full until it is over. */
const GATHERED_PART = 1 / 8;
const TRANSFERRED = 'the buffer of a frame was transferred before that was sent';

/** See the file's header. */
export class StreamConnection implements Connection {
  readonly remote: string;
  readonly #socket: Socket;
  readonly #intake: Intake;
  readonly #options: Required<SocketTransportOptions>;
  readonly #writer = new FrameWriter();
  readonly #socketBytes: number;
  readonly #gatheredBytes: number;
  #flushIsDue = false;
  /** Of this turn. */
  #largeFrames = 0;
  /** The last turn that had any had several. */
  #isStreaming = false;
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
    const writeBytes = 'encrypted' in socket ? SOCKET_BYTES_MIN : SOCKET_BYTES_MAX;
    this.#gatheredBytes = Math.min(writeBytes, options.bufferedBytesMax * GATHERED_PART);
    this.#socketBytes = Math.max(SOCKET_BYTES_MIN, this.#gatheredBytes);
    socket.on('error', (error) => {
      this.#error ??= error;
      socket.destroy(); // what TLS finds wrong does not end the socket
    });
    socket.on('drain', () => this.#flush());
    socket.on('close', () => clearInterval(this.#timer));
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
      if (this.#timer === undefined) this.#expire();
    });
    this.#intake.attach(reader, this.#socket);
    this.#socket.resume();
  }

  send(frame: Uint8Array): void {
    if (this.#ending !== undefined || this.#socket.destroyed) throw connectionClosed(this.remote);
    // What is gathered must not be the reason for a refusal.
    if (this.#largeFrames > 0 && this.#isFullWith(frame)) this.#flush();
    requireRoom(frame, this.bufferedBytes, this.#options);
    this.#writer.add(frame);
    if (frame.length >= PASS_BYTES && (this.#largeFrames += 1) === 1)
      void Promise.resolve().then(this.#endLargeTurn);
    const isGathering = this.#isStreaming && this.#largeFrames > 0;
    if (this.#writer.bytes >= (isGathering ? this.#gatheredBytes : PASS_BYTES)) this.#flush();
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

  #isFullWith(frame: Uint8Array): boolean {
    return isBytes(frame) && this.bufferedBytes + frame.length > this.#options.bufferedBytesMax;
  }

  readonly #endLargeTurn = (): void => {
    this.#isStreaming = this.#largeFrames > 1;
    this.#largeFrames = 0;
    this.#endTurn();
  };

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
    while (this.#writer.bytes > 0 && socket.writableLength < this.#socketBytes) {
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
    this.#expire();
  }

  /** Ends a peer that for `closeTimeoutMs` has taken nothing of what waits for it, nor answered. */
  #expire(): void {
    const { bufferedBytes } = this;
    const untaken = untakenBytes(this.#socket);
    this.#timer = closeTimer(this.#options.closeTimeoutMs, () => {
      const hasTaken = this.bufferedBytes < bufferedBytes ||
        untakenBytes(this.#socket) <= untaken - PROGRESS_BYTES;
      if (!this.#isHurried && hasTaken) this.#expire();
      else this.#socket.destroy();
    });
  }

  #cause(): Error | undefined {
    if (this.#ending !== undefined) return this.#ending.cause;
    return connectionLost(this.remote, this.#error?.message ?? 'no reason given', this.#error);
  }
}
