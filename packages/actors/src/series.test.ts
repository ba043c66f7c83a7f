import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { countDeadLetters } from './dead-letters.js';
import { DyingWorker, NEAR } from './fixtures/dying-worker.js';
import {
  AWAITS, BEHAVIOURS, Careful, next, seen, Sender, STOPS, Taker, takes, THROWS, upTo, usage, YIELDS,
} from './fixtures/series.js';
import type { Task } from './fixtures/series.js';
import { u32 } from './kinds.js';
import { MessageSlot } from './layouts.js';
import { steppedSystem } from './testing/index.js';

/** After one turn of a sender. */
function sent(sends: Task, behaviour = Sender) {
  const system = steppedSystem({ behaviours: BEHAVIOURS, workers: 1 });
  const to = system.spawn(0, Taker);
  const sender = system.spawn(0, behaviour);
  seen.length = 0;
  next.task = sends;
  sender.tell.run({ to });
  system.step(0, 1);
  return { system, to, sender, used: () => usage(system.memory, to) };
}

test('SERIES-1: tells in a row share slots, and keep their fields, order and ids', () => {
  const { system, used } = sent((to) => {
    takes(upTo(65))(to);
    for (const n of upTo(17)) to.tell.wide({ x: n / 3, y: n });
    for (const name of ['bare', 'bare', 'read', 'read'] as const) to.tell[name]();
  });
  expect(used()).toEqual([2 + 2 + 1 + 2, 86]);
  const sequence = MessageSlot.plain.idSequenceLow - MessageSlot.offset.timestamp / 4;
  expect(system.workers[0].thread.mail.stamp.own[sequence]).toBe(86);
  system.step(0);
  expect(seen).toEqual([...upTo(65), ...upTo(17).map((n) => [n / 3, n]), 'bare', 'bare']);
  expect(used()).toEqual([0, 0]);
});

test('SERIES-1, ACTORS-O2: no tell joins past mail of another thread, or after the turn', () => {
  const { system, to, sender, used } = sent(() => undefined);
  next.task = (near) => {
    near.tell.take({ n: 0 });
    to.tell.take({ n: 1 });
    near.tell.take({ n: 2 });
  };
  sender.tell.run({ to });
  system.step(0, 1);
  system.on(0, to).tell.take({ n: 3 });
  expect(used()).toEqual([4, 4]);
  system.step(0);
  expect(seen).toEqual(upTo(4));
});

test('ACTORS-O4, -S3: bound and reductions count messages, not slots', () => {
  const { system, used } = sent(takes(upTo(257)));
  expect(system.exits).toMatchObject([{ text: expect.stringContaining('is full') }]);
  system.workers[0].scheduler.turns.reductions = 3;
  expect([system.step(0, 1), used()[1]]).toEqual([3, 253]);
  system.step(0);
  expect(seen).toEqual(upTo(256));
});

test('SERIES-2, ACTORS-O8: the rest of a series waits for a handler that goes on', async () => {
  const numbers = [AWAITS, 1, YIELDS, AWAITS, AWAITS];
  const { system, used } = sent(takes(numbers));
  await system.settle();
  expect([seen, used()]).toEqual([numbers, [0, 0]]);
});

test.each([
  [THROWS, [1], 1], [STOPS, [1, STOPS], 0],
])('ACTORS-W4: each message behind an end (%d) is a dead letter', (end, handled, inHand) => {
  const { system, used } = sent(takes([1, end, 2, 3, 4]));
  system.step(0);
  expect([seen, used()]).toEqual([handled, [0, 0]]);
  expect(countDeadLetters(system.memory)).toMatchObject({ inHand, waiting: 3 });
});

test('SERIES-3: who takes letters back gets each', async () => {
  await sent(takes([STOPS, 1, 2]), Careful).system.settle();
  expect(seen).toEqual([STOPS, { n: 1 }, { n: 2 }]);
});

test.each([
  [THROWS, 1], [STOPS, 0],
])('ACTORS-W4: a death in terminate (%d) costs no message of a series', async (end, inHand) => {
  const Fatal = actor(import.meta.url, 'Fatal', {
    init: () => 0,
    messages: { take: { n: u32 }, begin: {} },
    receive: {
      begin: (self) => {
        for (const n of [1, end, 2, 3]) self.ref.tell.take({ n });
      },
      take: (self, { n }) => {
        if (n === THROWS) throw new Error('it fails');
        if (n === STOPS) self.stop();
        else seen.push(n);
      },
    },
    terminate: (): void => stage.die(),
  });
  const stage: DyingWorker = new DyingWorker([Fatal], []);
  const to = stage.spawnOf(Fatal, NEAR, undefined);
  seen.length = 0;
  to.tell.begin();
  await stage.settle();
  expect([stage.deaths, seen, usage(stage.memory, to)]).toEqual([1, [1, 2, 3], [0, 0]]);
  expect(countDeadLetters(stage.memory)).toMatchObject({ inHand });
});

test('SERIES-2: a message that waits for an import keeps its place and its credit', async () => {
  const system = steppedSystem({ behaviours: [Sender] });
  const [sender, relay] = [system.spawn(0, Sender), system.spawn(0, Sender)];
  const known = sender as never; // no task tells it anything
  const named = [known, system.spawn(1, Taker), known];
  seen.length = 0;
  next.task = () => {
    next.task = ({ id }) => void seen.push(id.index);
    for (const to of named) system.on(0, relay).tell.run({ to });
  };
  sender.tell.run({ to: known });
  system.step(0);
  expect(usage(system.memory, relay)).toEqual([1, 2]);
  await expect.poll(() => system.settle().then(() => seen), { timeout: 30_000 })
    .toEqual(named.map(({ id }) => id.index));
  expect(usage(system.memory, relay)).toEqual([0, 0]);
});
