/**
 * A transport whose thread stays awake between frames that follow each other closely. To wake a CPU
 * can take longer than a frame does from one process to another (decision 0072).
 *
 * POLLING-1: only a frame begins a wait, and the poller ends it. Each look is a pass of the event
 *   loop, so timers and other sockets are served meanwhile.
 */
import { nodeClock } from '../clock.js';
import type { ConnectionHandler, Transport } from '../contract.js';
import { nodeCpuYield } from '../cpu-yield.js';
import { Poller } from '../poller.js';

/** One for the thread, since each reserves 8 GiB of addresses. */
let yieldCpu: (() => void) | undefined;

/** See the file's header. */
export function polledBy(poller: Pick<Poller, 'wait' | 'found'>, transport: Transport): Transport {
  let isLooking = false;
  const look = (): void => {
    isLooking = poller.wait();
    if (isLooking) setImmediate(look);
  };
  const polled = (handler: ConnectionHandler): ConnectionHandler => ({
    onFrame: (frame) => {
      poller.found();
      if (!isLooking) setImmediate(look);
      isLooking = true;
      handler.onFrame(frame);
    },
    allocate: (length) => handler.allocate?.(length),
    onProgress: () => handler.onProgress?.(),
    onClose: (cause) => handler.onClose(cause),
  });
  return {
    name: transport.name,
    frameBytesMax: transport.frameBytesMax,
    listen: (address, accept) =>
      transport.listen(address, (connection) => polled(accept(connection))),
    connect: (address, handler) => transport.connect(address, polled(handler)),
  };
}

/**
 * The same transport, but after a frame the thread looks for the next for up to `POLL_MS` before it
 * sleeps, with the pauses of a `Poller`. In dense traffic it takes all the time of one CPU that
 * nobody else wants. This is for a process that does little else, as a member of a Raft group; the
 * threads of a node poll without it.
 *
 * The first call of a thread reserves 8 GiB of addresses, and no memory (`nodeCpuYield`). Where
 * these or WASI cannot be had, the result is the given transport.
 */
export function pollingTransport(transport: Transport): Transport {
  yieldCpu ??= nodeCpuYield();
  if (yieldCpu === undefined) return transport;
  return polledBy(new Poller(nodeClock(), yieldCpu), transport);
}
