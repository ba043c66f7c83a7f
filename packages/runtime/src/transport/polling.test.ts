import { expect, onTestFinished, test, vi } from 'vitest';
import type { Connection, ConnectionHandler, Transport } from '../contract.js';
import { Poller } from '../poller.js';
import { polledBy, pollingTransport } from './polling.js';

declare const WebAssembly: { Memory: new () => object };

const FRAME = new Uint8Array(1);
const PASSES = 10;
const DEAF: ConnectionHandler = { onFrame: () => undefined, onClose: () => undefined };

/** A transport without connections, which gives out the handlers that it was given. */
function bare(): { readonly transport: Transport; readonly handlers: ConnectionHandler[] } {
  const handlers: ConnectionHandler[] = [];
  const keep = async <Unused>(handler: ConnectionHandler): Promise<Unused> => {
    handlers.push(handler);
    return {} as Unused;
  };
  const transport: Transport = {
    name: 'bare',
    frameBytesMax: FRAME.length,
    listen: (_, accept) => keep(accept({} as Connection)),
    connect: (_, handler) => keep(handler),
  };
  return { transport, handlers };
}

/** One end that listens and one that has connected, with a poller that looks so often in a wait. */
async function scene(looks: number): Promise<{ ends: ConnectionHandler[]; seen: string[] }> {
  const seen: string[] = [];
  let left = 0;
  const found = (): void => void (left = looks);
  const wait = (): boolean => seen.push('look') > 0 && (left -= 1) > 0;
  const { transport, handlers } = bare();
  const polled = polledBy({ wait, found }, transport);
  const handler = { ...DEAF, onFrame: () => void seen.push('frame') };
  await polled.listen('', () => handler);
  await polled.connect('', handler);
  return { ends: handlers, seen };
}

async function pass(times: number): Promise<void> {
  for (let each = 0; each < times; each += 1) await new Promise((go) => setImmediate(go));
}

test('POLLING-1: nothing is looked for before a frame has come', async () => {
  const { ends, seen } = await scene(3);
  ends[0]?.onProgress?.();
  ends[1]?.onClose(undefined);
  await pass(PASSES);
  expect(seen).toEqual([]);
});

test.each([0, 1])('POLLING-1: each frame at end %d begins a wait, which ends', async (end) => {
  const { ends, seen } = await scene(2);
  for (let frames = 0; frames < 2; frames += 1) {
    ends[end]?.onFrame(FRAME);
    await pass(PASSES);
  }
  expect(seen.join(' ')).toBe('frame look look frame look look');
});

test('POLLING-1: a pass has one look, however many frames come, and they prolong it', async () => {
  const { ends, seen } = await scene(3);
  for (const end of ends) end.onFrame(FRAME);
  await pass(2);
  ends[0]?.onFrame(FRAME);
  await pass(PASSES);
  expect(seen.join(' ')).toBe('frame frame look look frame look look look');
});

test('the memory that a handler gives for a frame reaches the transport', async () => {
  const { transport, handlers } = bare();
  const polled = polledBy({ wait: () => false, found: () => undefined }, transport);
  await polled.connect('', { ...DEAF, allocate: (length) => new Uint8Array(length) });
  await polled.connect('', DEAF);
  expect(handlers.map((handler) => handler.allocate?.(3)?.length)).toEqual([3, undefined]);
});

test('pollingTransport needs one memory of WebAssembly, and does nothing without', () => {
  const { transport } = bare();
  const made = vi.spyOn(WebAssembly, 'Memory').mockImplementationOnce(function refuse() {
    throw new RangeError('no addresses');
  });
  onTestFinished(() => made.mockRestore());
  const arePlain = [1, 2, 3].map(() => pollingTransport(transport) === transport);
  expect([arePlain, made.mock.calls.length]).toEqual([[true, false, false], 2]);
});

test('pollingTransport keeps its thread awake after a frame, and then lets it sleep', async () => {
  const { transport, handlers } = bare();
  const wait = vi.spyOn(Poller.prototype, 'wait');
  onTestFinished(() => wait.mockRestore());
  await pollingTransport(transport).connect('', DEAF);
  // On a busy machine a wait may end with its first yield.
  await expect.poll(() => {
    handlers[0]?.onFrame(FRAME);
    return wait.mock.results.some(({ value }) => value === true);
  }).toBe(true);
  await expect.poll(() => wait.mock.results.at(-1)?.value).toBe(false);
});
