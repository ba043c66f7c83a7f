import { describe, expect, it } from 'vitest';
import { Inbox } from './inbox.js';
import { BATCH_BYTES_MAX, decodeRider, encodeBatch, encodeRider } from './link-frames.js';
import type { ReceivedRider } from './link-frames.js';

function inboxScene() {
  const inbox = new Inbox({ boot: 1, number: 1 }, 1);
  const arrived: number[][] = [];
  const take = (frame: Uint8Array) => inbox.take(frame, (one) => arrived.push([...one]));
  return { inbox, arrived, take };
}

function batchOf(number: number, ...texts: number[][]): Uint8Array {
  const frames = texts.map((text) => Uint8Array.from(text));
  return encodeBatch(number, { frames, bytes: texts.flat().length });
}

/** What goes before a large frame, or before an attachment of the frame. */
function headOf(number: number, length: number, ...frame: number[]): Uint8Array {
  const frames = frame.length === 0 ? [] : [Uint8Array.from(frame)];
  return encodeBatch(number, { frames, large: new Uint8Array(length), bytes: length });
}

describe('CLUSTER-C8: an inbox', () => {
  it('LINK-1: takes batches in order, and none that came before or leaves one out', () => {
    const { inbox, arrived, take } = inboxScene();
    expect(take(batchOf(1, [1], [], [2, 3]))).toBeUndefined();
    expect(take(batchOf(1, [1]))).toBe('replayed');
    expect(take(batchOf(3, [9]))).toBe('malformed');
    expect(take(batchOf(2, [4]))).toBeUndefined();
    expect(arrived).toEqual([[1], [], [2, 3], [4]]);
    expect(inbox.received).toBe(2);
  });

  it('takes nothing of a batch that is cut off anywhere, or of no batch at all', () => {
    const { inbox, arrived, take } = inboxScene();
    const whole = batchOf(1, [1], [2, 3]);
    const ends = Array.from({ length: whole.length }, (_, length) => length)
      // The head alone is an empty batch, and with the first frame it is one of that frame.
      .filter((length) => length !== 25 && length !== 30);
    for (const length of ends) expect(take(whole.subarray(0, length))).toBe('malformed');
    expect(take(Uint8Array.from([...whole, 0]))).toBe('malformed');
    expect(take(Uint8Array.from([7, ...whole.subarray(1)]))).toBe('malformed');
    expect(take(batchOf(NaN, [1]))).toBe('malformed');
    expect(take(batchOf(1, Array.from({ length: BATCH_BYTES_MAX }, () => 0)))).toBe('malformed');
    expect(arrived).toEqual([]);
    expect(take(whole)).toBeUndefined();
    expect(inbox.received).toBe(1);
  });

  it('takes a large frame as it is, and only whole', () => {
    const { inbox, arrived, take } = inboxScene();
    take(headOf(1, 3));
    expect(inbox.received).toBe(0);
    expect(take(Uint8Array.of(1, 2))).toBe('malformed');
    inbox.resume();
    expect(take(headOf(1, 3))).toBeUndefined();
    expect(take(Uint8Array.of(1, 2, 3))).toBeUndefined();
    expect(arrived).toEqual([[1, 2, 3]]);
    expect(inbox.received).toBe(1);
  });

  it('takes a frame when its attachment has come', () => {
    const { inbox } = inboxScene();
    const arrived: (Uint8Array | undefined)[][] = [];
    const take = (frame: Uint8Array) => inbox.take(frame, (...both) => arrived.push(both));
    expect(inbox.attachmentBytes).toBeUndefined();
    take(headOf(1, 3, 9));
    expect([inbox.attachmentBytes, arrived.length]).toEqual([3, 0]);
    const attachment = Uint8Array.of(1, 2, 3);
    expect(take(attachment)).toBeUndefined();
    expect(arrived).toEqual([[Uint8Array.of(9), attachment]]);
    expect(arrived[0]?.[1]).toBe(attachment);
    expect([inbox.attachmentBytes, inbox.received]).toEqual([undefined, 1]);
    expect(take(headOf(2, 3, ...Array.from({ length: 16_385 }, () => 1)))).toBe('malformed');
  });

  it('says once what arrived, and that it is urgent after 4 MiB or 256 batches', () => {
    const { inbox, take } = inboxScene();
    expect(inbox.acknowledge()).toBeUndefined();
    for (let number = 1; number < 256; number += 1) take(batchOf(number, [1]));
    expect(inbox.isUrgent).toBe(false);
    take(batchOf(256, [1]));
    expect(inbox.isUrgent).toBe(true);
    expect([inbox.acknowledge(), inbox.acknowledge()]).toEqual([256, undefined]);
    expect(inbox.isUrgent).toBe(false);
    for (let number = 257; number <= 260; number += 1) {
      expect(inbox.isUrgent).toBe(false);
      take(headOf(number, 1_048_576));
      inbox.take(new Uint8Array(1_048_576), () => undefined);
    }
    expect(inbox.isUrgent).toBe(true);
  });
});

it('tells the sender the same again once for a frame that has come in part', () => {
  const { inbox, take } = inboxScene();
  take(batchOf(1, [7]));
  inbox.acknowledge();
  inbox.progress();
  expect([inbox.acknowledge(), inbox.acknowledge()]).toEqual([1, undefined]);
});

it('passes over a rider that has come, and refuses one that no link sends', () => {
  const { inbox, arrived, take } = inboxScene();
  const riderOf = (batch: Uint8Array) => decodeRider(encodeRider(inbox.id, batch));
  const ride = (number: number) => inbox.takeRider(
    riderOf(batchOf(number, [9])) as ReceivedRider, (one) => arrived.push([...one]));
  expect(riderOf(headOf(1, 2))).toBeUndefined();
  expect([2, 0.5, NaN].map(ride)).toEqual(['malformed', 'malformed', 'malformed']);
  expect([1, 1].map(ride)).toEqual([undefined, undefined]);
  expect([take(headOf(2, 2)), ride(1), ride(2)]).toEqual([undefined, undefined, 'malformed']);
  take(Uint8Array.of(1, 2));
  expect([arrived, inbox.received]).toEqual([[[9], [1, 2]], 2]);
});
