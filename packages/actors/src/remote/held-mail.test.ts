import { expect, test } from 'vitest';
import { HeldMail } from './held-mail.js';
import type { StandIn } from './peer.js';

function scene(count: number, isPaused = false) {
  const [held, peer] = [new HeldMail(), { hasRoom: false, state: 'alive' }];
  const standIns = Array.from({ length: count }, (_, index) =>
    ({ index, peer, isPaused }) as StandIn); // all that it reads
  for (const standIn of standIns) held.hold(standIn);
  const released = (most: number, room = Infinity): number[] => {
    const indices: number[] = [];
    peer.hasRoom = true;
    for (const { index } of held.release(most)) peer.hasRoom = indices.push(index) < room;
    return indices;
  };
  return { held, peer, standIns, released };
}

test('HELD-2: those for whom the room is not enough keep their places', () => {
  const { held, released } = scene(6);
  expect([released(4, 1), held.isDue]).toEqual([[0], false]);
  expect([released(4), held.isDue]).toEqual([[1, 2, 3, 4], true]);
  expect([released(4), held.isEmpty]).toEqual([[5], true]);
});

test('HELD-1: mail for an actor without room waits for `resume`, and a leave for that mail', () => {
  const { held, peer, standIns, released } = scene(2, true);
  expect([released(4), held.isDue, held.isEmpty]).toEqual([[], false, false]);
  held.resume(standIns[1] as StandIn);
  expect([released(4), held.awaitingActors.length]).toEqual([[1], 1]);
  peer.state = 'suspect';
  expect(held.awaitingActors).toEqual([]);
});
