import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { near, settled, Total } from '../fixtures/near-node.js';
import type { ActorRefObject } from '../ref-object.js';
import { encodeFrame, FrameKind } from './frame.js';
import { reportRefusals } from './refusal-reports.js';

test.each([
  ['cut short', encodeFrame(FrameKind.watch, {}).subarray(0, 20), '20 bytes are no whole frame'],
  ['of no kind', encodeFrame(99, {}), 'no frame with a head has the kind 99'],
])('RECEPTION-2: a frame %s closes its connection, and harms no other', async (_, wrong, text) => {
  const { link, system } = near();
  const total = system.spawn(0, Total);
  const { low } = total as ActorRef as ActorRefObject;
  const payload = Uint8Array.of(1, 0, 0, 0);
  const add = encodeFrame(FrameKind.tell, { low, high: 1 << 16, payload });
  for (const frames of [add, Buffer.concat([add, wrong]), add])
    link.handler?.receive('far', frames);
  expect(await settled(system, total.ask.get())).toBe(3);
  expect(link.refused).toEqual(['far']);
  expect(system.events).toContainEqual({ kind: 'nodeRefused', node: 'far', text });
});

test('RECEPTION-3: a flood of malformed frames is one event a second', async () => {
  const time = virtualTime();
  const { link, system } = near({ time });
  for (const ms of [999, 1, 1_000, 0]) {
    for (let n = 0; n < 100; n++) link.receive(99, {});
    time.advance(ms);
  }
  await system.settle();
  const text = 'no frame with a head has the kind 99';
  expect(system.events.filter(({ kind }) => kind === 'nodeRefused')).toEqual(
    ['', ' (199 earlier refusals were not told)', ' (99 earlier refusals were not told)']
      .map((more) => ({ kind: 'nodeRefused', node: 'far', text: text + more })));
  expect(link.refused).toHaveLength(400);
});

test('counts are told when they have risen, once a second, until that is cancelled', async () => {
  const time = virtualTime();
  const counts = { credential: 0, malformed: 0 };
  const tallies = () => ({
    credential: [[counts.credential, 'x']], malformed: [[2, 'y'], [counts.malformed, 'z']],
  } as const);
  const told: unknown[] = [];
  const reports = reportRefusals(time.timers, tallies, (...each) => void told.push(each));
  for (const credential of [5, 5, 7]) {
    counts.credential = credential;
    await time.run(1_000);
  }
  counts.malformed = 1;
  await time.run(1_000);
  reports.cancel();
  counts.malformed = 2;
  await time.run(5_000);
  expect(told).toEqual([
    ['credential', 5, 'x'], ['malformed', 2, 'y'], ['credential', 7, 'x'], ['malformed', 3, 'z'],
  ]);
});
