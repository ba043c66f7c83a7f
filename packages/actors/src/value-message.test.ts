/** Values that cannot be encoded: who gives one is told, nothing is kept, and the rest goes on. */
import { beforeEach, describe, expect, test } from 'vitest';
import { actor } from './behaviour.js';
import { reply, value } from './kinds.js';
import { waitingFor } from './mail-account.js';
import { child, supervisor } from './supervisor-spec.js';
import { steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';

const SLOTS = 512;
let system: SteppedSystem;
let bad: object;

const Box = actor(import.meta.url, 'Box', {
  init: (_self, first: number | object): unknown[] => [first],
  messages: {
    put: value<unknown>(),
    add: reply(value<unknown>(), value<unknown>()),
    replyBadly: reply(value<unknown>()),
    replyAgain: reply(value<unknown>()),
  },
  receive: {
    put: (self, message) => void self.state.push(message.value),
    add: (self, message) => message.reply([...self.state, message.value]),
    replyBadly: (_self, message) => message.reply(bad),
    replyAgain: (_self, message) => {
      try {
        message.reply(bad);
      } catch (error) {
        message.reply((error as { readonly code: string }).code);
      }
    },
  },
});

/** The result or the error. */
async function outcome(promise: Promise<unknown>): Promise<unknown> {
  const ended = promise.catch((error: unknown) => error);
  await system.settle();
  return ended;
}

const takenSlots = (): number[] =>
  Array.from({ length: SLOTS }, (_, n) => n + 1).filter((n) => system.memory.slots.isTaken(n));

function cycle(): unknown {
  const list: unknown[] = [];
  list.push(list);
  return list;
}

const stranger = (): unknown => steppedSystem({ behaviours: [Box] }).spawn(0, Box, 0);

describe.each<[string, string, () => unknown]>([
  ['a function', 'function', () => cycle],
  ['a symbol', 'symbol', () => Symbol('x')],
  ['an instance of a class', 'WeakMap', () => new WeakMap()],
  ['a cycle', 'deep', cycle],
  ['a ref of another system', 'a ref of another actor system', stranger],
])('ACTORS_VALUE_INVALID: %s inside', (_name, cause, make) => {
  const textFor = (subject: string): unknown =>
    expect.stringMatching(`^a value for ${subject} cannot be sent: .*${cause}`);
  const refusalFor = (subject: string): unknown =>
    expect.objectContaining({ code: 'ACTORS_VALUE_INVALID', message: textFor(subject) });

  beforeEach(() => {
    system = steppedSystem({ behaviours: [Box], slots: SLOTS, maxActors: 1 });
    bad = { before: 'x'.repeat(1_000), within: [make()] };
  });

  test('a tell or an ask takes neither slot nor credit (ACTORS-O4)', async () => {
    const box = system.spawn(0, Box, 1);
    for (const ref of [box, system.on(1, box)]) {
      expect(() => ref.tell.put(bad)).toThrow(refusalFor('Box#1'));
      expect(await outcome(ref.tellWait.put(bad))).toEqual(refusalFor('Box#1'));
      expect(await outcome(ref.ask.add(bad))).toEqual(refusalFor('Box#1'));
    }
    expect([takenSlots(), waitingFor(system.main, box.id.index)]).toEqual([[], 0]);
    box.tell.put(2);
    expect(await outcome(box.ask.add(3))).toEqual([1, 2, 3]);
  });

  test.each([0, 1])('a reply to worker %i throws, and its ask ends (REPLY-2)', async (worker) => {
    const box = system.on(worker, system.spawn(0, Box, 1));
    expect(await outcome(box.ask.replyAgain())).toBe('ACTORS_VALUE_INVALID');
    expect(await outcome(box.ask.replyBadly())).toMatchObject({ code: 'ACTORS_EXITED' });
    const text = textFor('the asker of replyBadly');
    expect([system.exits, takenSlots()]).toEqual([[{ index: 1, reason: 'crashed', text }], []]);
  });

  test('the arguments of a spawn or a child takes no actor (ACTORS-I3)', async () => {
    expect(() => system.spawn(0, Box, bad)).toThrow(refusalFor('init of Box'));
    const spec = supervisor({ children: [child('good', Box, 0), child('bad', Box, bad)] });
    expect(await outcome(system.supervise('T', spec))).toEqual(refusalFor('init of Box'));
    expect(await outcome(system.spawn(0, Box, 1).ask.add(2))).toEqual([1, 2]);
  });
});
