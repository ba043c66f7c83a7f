/**
 * Frames that arrive a second time, late and out of order. No transport does that (TRANSPORT-1),
 * but Raft and the membership are made to bear it. The links of actors are spared: they count on
 * the contract within a connection.
 */
import type { ConnectionHandler, Timers, Transport } from '@ganglion/runtime/contract';
import { decodeHello } from '../links/hello.js';

const SERVICES: ReadonlySet<string> = new Set(['raft', 'cluster']);

export interface Duplication {
  readonly timers: Timers;
  /** Asked for each frame: after how long it comes again, or undefined. */
  delayMs(): number | undefined;
  delivered(): void;
}

function duplicating(handler: ConnectionHandler, duplication: Duplication): ConnectionHandler {
  let state: 'new' | 'duplicating' | 'spared' | 'closed' = 'new';
  const repeat = (copy: Uint8Array, delayMs: number): void => {
    duplication.timers.after(delayMs, () => {
      if (state === 'closed') return;
      duplication.delivered();
      handler.onFrame(copy);
    });
  };
  return {
    onFrame: (frame) => {
      if (state === 'new') {
        const hello = decodeHello(frame);
        state = typeof hello !== 'string' && SERVICES.has(hello.service) ? 'duplicating' : 'spared';
      } else if (state === 'duplicating') {
        const delayMs = duplication.delayMs();
        if (delayMs !== undefined) repeat(frame.slice(), delayMs);
      }
      handler.onFrame(frame);
    },
    onProgress: () => handler.onProgress?.(),
    onClose: (cause) => {
      state = 'closed';
      handler.onClose(cause);
    },
  };
}

/** See the file's header. For the transport of a node's port. */
export function duplicatingTransport(transport: Transport, duplication: Duplication): Transport {
  return {
    ...transport,
    listen: (address, accept) =>
      transport.listen(address, (connection) => duplicating(accept(connection), duplication)),
  };
}
