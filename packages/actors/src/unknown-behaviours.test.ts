import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { textOf } from './errors.js';
import { absent } from './fixtures/absent.js';
import { ref, reply, value } from './kinds.js';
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
