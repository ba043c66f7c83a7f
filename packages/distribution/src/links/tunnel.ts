/**
 * A connection between two nodes that a third passes on (guide.ts).
 *
 * A guide passes whole frames only. So they travel in pieces, each after a byte that says whether
 * more follow, and the receiver can tell a slow way from a silent one (TRANSPORT-4).
 */
import type { Connection, ConnectionHandler } from '@ganglion/runtime/contract';

/** Takes less than a link's silence on a line of 2 kB/s. */
const PIECE_BYTES = 16_384;
const LAST = 0;
const MORE = 1;

/** One end of it. Unlike a transport's, it must be closed when `send` has thrown. */
export class Tunnel implements Connection {
  readonly #carrier: Connection;

  constructor(carrier: Connection) {
    this.#carrier = carrier;
  }

  get remote(): string {
    return this.#carrier.remote;
  }

  get bufferedBytes(): number {
    return this.#carrier.bufferedBytes;
  }

  send(frame: Uint8Array): void {
    for (let at = 0; at === 0 || at < frame.length; at += PIECE_BYTES) {
      const bytes = frame.subarray(at, at + PIECE_BYTES);
      const piece = Buffer.allocUnsafe(1 + bytes.length);
      piece[0] = at + PIECE_BYTES < frame.length ? MORE : LAST;
      piece.set(bytes, 1);
      this.#carrier.send(piece);
    }
  }

  close(): void {
    this.#carrier.close();
  }

  hurry(): void {
    this.#carrier.hurry?.();
  }
}

/**
 * Takes the pieces of a tunnel, and gives `handler` its frames.
 * @param malformed closes the tunnel; called once, for what no tunnel sends
 */
export function reassembling(
  handler: ConnectionHandler,
  frameBytesMax: number,
  malformed: () => void,
): ConnectionHandler {
  let pieces: Uint8Array[] | undefined = [];
  return {
    onFrame: (piece) => {
      if (pieces === undefined) return;
      const bytes = piece.subarray(1);
      const isPiece = piece[0] === LAST || (piece[0] === MORE && bytes.length === PIECE_BYTES);
      if (!isPiece || pieces.length * PIECE_BYTES + bytes.length > frameBytesMax) {
        pieces = undefined;
        return malformed();
      }
      pieces.push(bytes);
      if (piece[0] === MORE) handler.onProgress?.();
      else handler.onFrame(Buffer.concat(pieces.splice(0)));
    },
    onProgress: () => handler.onProgress?.(),
    onClose: (cause) => handler.onClose(cause),
  };
}
