import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { textOf } from './errors.js';
import { absent } from './fixtures/absent.js';
import { Counter } from './fixtures/counter.js';
import { gpuRef, ref, reply, value } from './kinds.js';
import type { ActorRef } from './contract/ref.js';
import { steppedSystem } from './testing/stepped.js';

function use(other: ActorRef): string {
  try {
    return typeof other.tell;
  } catch (error) {
    return textOf(error);
  }
}

const User = actor(import.meta.url, 'User', {
  state: {},
  messages: {
    field: reply({ other: ref() }, value<string>()),
    value: reply(value<ActorRef>(), value<string>()),
  },
  receive: {
    field: (_self, message) => message.reply(use(message.other)),
    value: (_self, message) => message.reply(use(message.value)),
  },
});

test.each(['field', 'value'])('UNKNOWN-1: such a ref in a %s fails its use alone', async (way) => {
  const system = steppedSystem({ behaviours: [User], workers: 2 });
  const [user, other] = [system.spawn(0, User), system.spawn(1, absent())];
  const told: string[] = [];
  const asked = way === 'field' ? user.ask.field({ other }) : user.ask.value(other);
  void asked.then((text) => told.push(text));
  // The other worker would end that actor.
  await expect.poll(() => {
    for (const end of system.ends) if (end !== system.workers[1]) end.step();
    return told;
  }).toEqual([expect.stringMatching(/exports no behaviour under the name Absent$/)]);
  expect(user.alive).toBe(true);
});

test('`as` makes a ref usable on a thread that has not met its behaviour', () => {
  const system = steppedSystem({ behaviours: [] });
  const other = system.on(1, system.spawn(0, User)).as(User);
  expect(use(other)).toBe('object');
});

const Owner = actor(import.meta.url, 'Owner', {
  state: { memory: gpuRef },
  messages: { use: reply(value<string>()) },
  receive: { use: ({ state }, message) => message.reply(use(state.memory?.device as ActorRef)) },
});

test('the device of the memory in a first state can be used at once', async () => {
  const system = steppedSystem({ behaviours: [Owner], workers: 2 });
  const memory = { device: system.spawn(1, Counter), generation: 1, pointer: 0, sizeBytes: 8 };
  const told: string[] = [];
  void system.spawn(0, Owner, { memory }).ask.use().then((text) => told.push(text));
  await expect.poll(() => system.settle().then(() => told.length), { interval: 1 }).toBe(1);
  expect(told).toEqual(['object']);
});
