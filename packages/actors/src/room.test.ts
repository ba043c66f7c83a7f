import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { MAILBOX_CAPACITY } from './limits.js';
import { steppedSystem } from './testing/index.js';

const Sink = actor(import.meta.url, 'Sink', {
  state: {},
  messages: { drop: {} },
  receive: { drop: () => undefined },
});

/** Tells as many as there is room for, and sees that one more is refused. */
function fill(sink: ActorRef<typeof Sink>): number {
  const { room } = sink;
  for (let left = room; left > 0; left--) {
    expect(sink.room).toBe(left);
    sink.tell.drop();
  }
  expect(sink.room).toBe(0);
  expect(() => sink.tell.drop()).toThrow(expect.objectContaining({ code: 'ACTORS_MAILBOX_FULL' }));
  return room;
}

test.each([[0, 1], [1, 0]])('ACTORS-O4: room is what tell takes (worker %d, %d)', (...order) => {
  const system = steppedSystem({ behaviours: [Sink] });
  const sink = system.spawn(0, Sink);
  const taken = order.map((worker) => fill(system.on(worker, sink)));
  expect(taken[0]).toBeGreaterThanOrEqual(MAILBOX_CAPACITY / 2);
  expect(taken[0] + taken[1]).toBe(MAILBOX_CAPACITY);
  expect(system.step(0)).toBe(MAILBOX_CAPACITY);
  expect(fill(system.on(0, sink))).toBe(MAILBOX_CAPACITY);
});

test('an actor that has ended has no room', async () => {
  const system = steppedSystem({ behaviours: [Sink] });
  const sink = system.spawn(0, Sink);
  system.exit(sink, 'killed');
  await system.settle();
  expect([sink.room, system.spawn(0, Sink).room > 0]).toEqual([0, true]);
});
