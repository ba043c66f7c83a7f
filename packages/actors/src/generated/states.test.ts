import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { settled } from '../fixtures/near-node.js';
import { f64, i32, ref, reply, u32, value } from '../kinds.js';
import { steppedSystem } from '../testing/stepped.js';

const Holder = actor(import.meta.url, 'Holder', {
  state: { count: u32, offset: i32, share: f64, other: ref() },
  messages: { read: reply(value<readonly unknown[]>()) },
  receive: {
    read: ({ state }, message) =>
      message.reply([state.count, state.offset, state.share, state.other?.behaviour ?? 'none']),
  },
});

test('STATE-WRITER-1: what is given is written, and the rest is zero', async () => {
  const system = steppedSystem({ behaviours: [Holder] });
  const given = { count: 2 ** 32 - 1, offset: -3, share: 0.5 };
  const other = system.spawn(0, Holder, given);
  const second = system.spawn(0, Holder, { other, share: undefined });
  expect(await settled(system, other.ask.read())).toEqual([...Object.values(given), 'none']);
  expect(await settled(system, second.ask.read())).toEqual([0, 0, 0, 'Holder']);
});

test.each([
  [{ count: 1, cuont: 2 }, 'Holder has no state field cuont'],
  [{ share: '1' }, 'Holder: state field share is string 1, must be a number'],
  [{ count: -1 }, 'state field count is number -1, must be an integer from 0 to 4294967295'],
  [{ offset: 0.5 }, 'state field offset is number 0.5, must be an integer from -2147483648'],
  [{ other: null }, 'Holder: state field other is null, must be an actor reference of this system'],
  [7, 'Holder: its state is number 7, must be an object with its fields'],
])('STATE-WRITER-1: %j is refused, and takes no actor', (given, text) => {
  const system = steppedSystem({ behaviours: [Holder], maxActors: 1 });
  expect(() => system.spawn(0, Holder, given as never)).toThrow(text);
  expect(system.spawn(0, Holder).alive).toBe(true);
});

const Parent = actor(import.meta.url, 'Parent', {
  state: { count: u32 },
  messages: { clone: reply(ref()) },
  receive: { clone: (self, message) => message.reply(self.spawn(Holder, self.state)) },
});

test('a view is a first state too', async () => {
  const system = steppedSystem({ behaviours: [Holder, Parent] });
  const made = await settled(system, system.spawn(0, Parent, { count: 7 }).ask.clone());
  expect(await settled(system, made.as(Holder).ask.read())).toEqual([7, 0, 0, 'none']);
});
