/**
 * What comes over a socket: a greeting, then frames. The rest of a frame that has come in part is
 * read into the frame's own memory; all else into a buffer that the sockets of a thread share.
 *
 * Invariants: (1) nobody keeps the shared buffer when a read has been told of; (2) what follows the
 * greeting waits, mostly in the socket, until a reader is attached.
 */
import type { OnReadOpts, Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { isSharedArrayBuffer } from 'node:util/types';

import type { FrameReader } from './frames.js';
import { GREETING_BYTES, isGreeting } from './greeting.js';
import { endTurnIfLong } from './turns.js';
import type { Source } from './turns.js';

const SHARED = new Uint8Array(65_536);
const NOTHING = new Uint8Array();

/**
 * After each read Node asks whether the `buffer` of the next is detached, in a way that throws for
 * a SharedArrayBuffer. None ever is, so this view shows it another; libuv gets the true address.
 */
class SharedRoom extends Uint8Array<ArrayBufferLike> {
  override get buffer(): ArrayBuffer {
    return NOTHING.buffer;
  }
}

function roomForNode(room: Uint8Array | undefined): Uint8Array {
  if (room === undefined) return SHARED;
  const { buffer, byteOffset, length } = room;
  return isSharedArrayBuffer(buffer) ? new SharedRoom(buffer, byteOffset, length) : room;
}

/** See the file's header. */
export class Intake {
  /** For a socket that reads into given memory. */
  readonly onread: OnReadOpts = {
    buffer: () => roomForNode(this.#reader?.room),
    callback: (count, buffer) => {
      if (buffer === SHARED) return this.#push(SHARED.subarray(0, count));
      const sinceMs = performance.now();
      this.#reader?.advance(count);
      this.#endRead(sinceMs);
      return true;
    },
  };
  #greeted: ((isGreeting: boolean) => void) | undefined;
  /** What came before there was a reader. */
  #early: Uint8Array = NOTHING;
  #reader: FrameReader | undefined;
  #socket: Source | undefined;

  /** @param greeted is told once whether the first bytes greet; never if too few come */
  constructor(greeted: (isGreeting: boolean) => void) {
    this.#greeted = greeted;
  }

  /** Reads a socket that brings memory of its own, as one of TLS does. */
  readFrom(socket: Socket): void {
    socket.on('data', ({ buffer, byteOffset, length }: Buffer) => {
      if (!this.#push(new Uint8Array(buffer, byteOffset, length))) socket.pause();
    });
  }

  /** Gives the reader what follows the greeting; the caller resumes the socket. */
  attach(reader: FrameReader, socket: Source): void {
    const early = this.#early;
    this.#early = NOTHING;
    this.#reader = reader;
    this.#socket = socket;
    reader.push(early);
  }

  #endRead(sinceMs: number): void {
    if (this.#socket !== undefined) endTurnIfLong(this.#socket, sinceMs);
  }

  /** False if the socket is to wait. */
  #push(chunk: Uint8Array): boolean {
    if (this.#reader !== undefined) {
      const sinceMs = performance.now();
      this.#reader.push(chunk);
      this.#endRead(sinceMs);
      return true;
    }
    this.#early = new Uint8Array(Buffer.concat([this.#early, chunk]));
    const greeted = this.#greeted;
    if (greeted !== undefined && this.#early.length >= GREETING_BYTES) {
      const greeting = this.#early.subarray(0, GREETING_BYTES);
      this.#early = this.#early.subarray(GREETING_BYTES);
      this.#greeted = undefined;
      greeted(isGreeting(greeting));
    }
    return this.#greeted !== undefined || this.#reader !== undefined;
  }
}
