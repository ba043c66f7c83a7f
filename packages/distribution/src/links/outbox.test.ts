import { describe, expect, it } from 'vitest';
import { BATCH_BYTES_MAX, decodeBatch, LARGE_BYTES } from './link-frames.js';
import type { ReturnCause } from './outbox.js';
import { Outbox } from './outbox.js';

const SESSION = { boot: 1, number: 1 };
const FRAME_BYTES_MAX = 100_000;

function outboxScene() {
  const returned: [number, ReturnCause][] = [];
  const arrived: Uint8Array[] = [];
  const outbox = new Outbox({
    returned: (frame, cause) => void returned.push([frame[0] ?? -1, cause]),
    arrived: (attachment) => void arrived.push(attachment),
  });
  /** Frames of one byte. */
  const push = (...frames: number[]): void => {
    for (const frame of frames) outbox.push(Uint8Array.of(frame));
  };
  /** Numbers of the batches that the connection gets, with the first bytes of their frames. */
  const handOut = (): [number | undefined, number[] | undefined][] => {
    const batches: [number | undefined, number[] | undefined][] = [];
    for (let next = outbox.next(); next !== undefined; next = outbox.next()) {
      const [batch, ...large] = next;
      const { number, frames = [] } = decodeBatch(batch ?? new Uint8Array()) ?? {};
      batches.push([number, [...frames, ...large].map(([first = -1]) => first)]);
    }
    return batches;
  };
  const welcome = (received: number, session = SESSION): boolean =>
    outbox.welcome({ session, received, frameBytesMax: FRAME_BYTES_MAX });
  return { outbox, returned, arrived, push, handOut, welcome };
}

describe('CLUSTER-C8: an outbox', () => {
  it('hands out what waits together, in numbered batches', () => {
    const { outbox, push, handOut, welcome } = outboxScene();
    push(1, 2, 3);
    expect(welcome(0)).toBe(true);
    expect(handOut()).toEqual([[1, [1, 2, 3]]]);
    push(4);
    push(5);
    expect(handOut()).toEqual([[2, [4, 5]]]);
    expect(outbox).toMatchObject({ bytes: 5, count: 5, session: SESSION });
  });

  it('LINK-1: goes on after what arrived when the connection was replaced', () => {
    const { outbox, returned, push, handOut, welcome } = outboxScene();
    welcome(0);
    for (const frame of [1, 2, 3]) {
      push(frame);
      handOut();
    }
    expect(outbox.acknowledge(1)).toBe(true);
    push(4);
    expect(welcome(2)).toBe(true);
    expect(handOut()).toEqual([[3, [3]], [4, [4]]]);
    expect(outbox.acknowledge(4)).toBe(true);
    expect(outbox).toMatchObject({ bytes: 0, count: 0 });
    expect(returned).toEqual([]);
  });

  it('LINK-2: gives back what was for a session that is over, and begins anew', () => {
    const { returned, push, handOut, welcome } = outboxScene();
    welcome(0);
    push(1, 2);
    handOut();
    push(3);
    expect(welcome(0, { boot: 2, number: 1 })).toBe(true);
    expect(returned).toEqual([[1, 'unknown'], [2, 'unknown'], [3, 'notDelivered']]);
    push(4);
    expect(handOut()).toEqual([[1, [4]]]);
  });

  it('keeps for the first session what was sent before', () => {
    const { returned, push, handOut, welcome } = outboxScene();
    push(1);
    welcome(0);
    expect(returned).toEqual([]);
    expect(handOut()).toEqual([[1, [1]]]);
  });

  it('sends a large frame as it is, and gives one that is refused back in its turn', () => {
    const { outbox, returned, push, welcome, handOut } = outboxScene();
    welcome(0);
    const large = new Uint8Array(LARGE_BYTES).fill(2);
    push(1);
    outbox.push(large);
    push(3);
    outbox.push(new Uint8Array(FRAME_BYTES_MAX + 1).fill(4));
    push(5);
    expect(outbox.next()).toHaveLength(1);
    expect(outbox.isLending).toBe(false);
    expect(outbox.next()?.[1]).toBe(large);
    expect(outbox.isLending).toBe(true);
    expect(handOut()).toEqual([[3, [3]], [4, []], [5, [5]]]);
    expect(returned).toEqual([]);
    outbox.acknowledge(4);
    expect(returned).toEqual([[4, 'notDelivered']]);
    outbox.end();
    expect(returned.slice(1)).toEqual([[5, 'unknown']]);
  });

  it('sends an attachment as it is behind its frame, and says once that it arrived', () => {
    const { outbox, returned, arrived, push, welcome, handOut } = outboxScene();
    welcome(0);
    const attachments = [2, 4, 5].map((value) => Uint8Array.of(value));
    const [small = new Uint8Array(), , last] = attachments;
    push(0);
    outbox.push(Uint8Array.of(1), small);
    outbox.push(Uint8Array.of(3), new Uint8Array(FRAME_BYTES_MAX + 1));
    outbox.push(Uint8Array.of(4), last);
    push(6);
    expect(outbox).toMatchObject({ count: 5, bytes: 4 + FRAME_BYTES_MAX + 4 });
    expect(handOut()).toEqual([[1, [0]], [2, [1, 2]], [3, []], [4, [4, 5]], [5, [6]]]);
    outbox.acknowledge(3);
    expect([returned, arrived]).toEqual([[[3, 'notDelivered']], [small]]);
    outbox.end();
    expect(returned.slice(1)).toEqual([[4, 'unknown'], [6, 'unknown']]);
    expect([arrived.length, outbox.bytes, outbox.count]).toEqual([1, 0, 0]);
  });

  it('keeps a batch within the size that every transport carries', () => {
    const { outbox, welcome } = outboxScene();
    welcome(0);
    for (let count = 0; count < 100; count += 1) outbox.push(new Uint8Array(1_000));
    const sizes: number[] = [];
    for (let next = outbox.next(); next !== undefined; next = outbox.next()) {
      sizes.push(next[0]?.length ?? 0);
    }
    expect(sizes).toHaveLength(2);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(BATCH_BYTES_MAX);
  });

  it('hands out no more than a window that is not acknowledged', () => {
    const { outbox, push, handOut, welcome } = outboxScene();
    welcome(0);
    let batches = 0;
    for (; batches < 5_000; batches += 1) {
      push(1);
      if (handOut().length === 0) break;
    }
    expect(batches).toBe(1_024);
    outbox.acknowledge(1);
    expect(handOut()).toHaveLength(1);
  });

  it('refuses answers that cannot be true, and stays as it was', () => {
    const { outbox, push, handOut, welcome } = outboxScene();
    expect(welcome(1)).toBe(false);
    expect(outbox.welcome({ session: SESSION, received: 0, frameBytesMax: 1_000 })).toBe(false);
    welcome(0);
    push(1);
    expect(outbox.acknowledge(1)).toBe(false); // it was not handed out
    handOut();
    expect([2, 0.5, -1, NaN].map((number) => outbox.acknowledge(number))).not.toContain(true);
    expect(welcome(2)).toBe(false);
    expect(outbox.count).toBe(1);
  });

  it('takes frames while it gives others back', () => {
    const again: number[] = [];
    const outbox: Outbox = new Outbox({
      returned: (frame) => {
        if (again.push(frame[0] ?? -1) < 4) outbox.push(frame);
      },
      arrived: () => undefined,
    });
    for (const frame of [1, 2]) outbox.push(Uint8Array.of(frame));
    outbox.end();
    expect(outbox.count).toBe(2);
    outbox.end();
    expect(again).toEqual([1, 2, 1, 2]);
  });
});

it.each([
  ['of its session', SESSION, 1, [[2, 'notDelivered']]],
  ['of no other session', { boot: 2, number: 1 }, 1, [[1, 'unknown'], [2, 'notDelivered']]],
  ['for nothing that it has kept', SESSION, 2, [[1, 'unknown'], [2, 'notDelivered']]],
])('LINK-3: an outbox believes a receipt %s', (_, session, received, expected) => {
  const { outbox, returned, push, handOut, welcome } = outboxScene();
  welcome(0);
  push(1);
  handOut();
  push(2);
  outbox.confirm({ session, received });
  outbox.end();
  expect(returned).toEqual(expected);
});

it('LINK-2: what waits comes back if the same start has forgotten the session', () => {
  const { returned, push, handOut, welcome } = outboxScene();
  welcome(0);
  push(1);
  handOut();
  welcome(0, { ...SESSION, number: 2 });
  expect([returned, handOut()]).toEqual([[[1, 'unknown']], []]);
});

it('LINK-3: a receipt that was overtaken takes nothing back', () => {
  const { outbox, returned, push, handOut, welcome } = outboxScene();
  welcome(0);
  for (const frame of [1, 2, 3]) {
    push(frame);
    handOut();
  }
  for (const received of [2, 1]) outbox.confirm({ session: SESSION, received });
  outbox.end();
  expect(returned).toEqual([[3, 'unknown']]);
});

it('counts no frame when all have arrived, together or as they are', () => {
  const { outbox, push, handOut, welcome } = outboxScene();
  welcome(0);
  push(1, 2, 3);
  outbox.push(new Uint8Array(LARGE_BYTES));
  outbox.acknowledge(handOut().length);
  expect([outbox.count, outbox.bytes]).toEqual([0, 0]);
});

it('hands out no more when 32 MiB are on their way', () => {
  const { outbox, handOut, welcome } = outboxScene();
  const large = new Uint8Array(65_536);
  welcome(0);
  for (let count = 0; count < 600; count += 1) outbox.push(large);
  expect(handOut()).toHaveLength(512);
  outbox.acknowledge(2);
  expect(handOut()).toHaveLength(2);
});
