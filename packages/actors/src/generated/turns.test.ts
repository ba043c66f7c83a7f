/** Turns of one behaviour that follow each other without a return to the worker. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { u32 } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';

const seen: string[] = [];

const Member = actor(import.meta.url, 'Member', {
  state: { number: u32 },
  messages: { note: {}, crash: {}, leave: {}, later: { n: u32 }, stride: {} },
  receive: {
    note: (self) => void seen.push(`${self.state.number} on ${self.worker}`),
    crash: (self) => {
      self.stop();
      throw new Error('crash');
    },
    leave: (self) => self.stop(),
    later: async (self, message) => {
      await Promise.resolve();
      seen.push(`${self.state.number} got ${message.n}`);
    },
    *stride(self) {
      yield 2_000;
      seen.push(`${self.state.number} goes on`);
    },
  },
});

/** Three members that have had their first turn, and so run in the order of their mail. */
function members() {
  const system = steppedSystem({ behaviours: [Member] });
  const refs = [1, 2, 3].map((number) => system.spawn(0, Member, { number }));
  for (const ref of refs) ref.tell.note();
  system.step(0);
  seen.length = 0;
  return { system, refs };
}

test.each([['crash', 'crashed'], ['leave', 'normal']] as const)(
  'ACTORS-W4: a %s ends the actor whose turn it is, and no other',
  (message, reason) => {
    const { system, refs: [first, second, third] } = members();
    first.tell.note();
    second.tell[message]();
    third.tell.note();
    system.step(0);
    expect(seen).toEqual(['1 on 0', '3 on 0']);
    expect(system.exits).toMatchObject([{ index: second.id.index, reason }]);
  },
);

test('TURN-2: each handler that waits keeps its own self and message', async () => {
  const { system, refs } = members();
  for (const [n, ref] of refs.entries()) ref.tell.later({ n });
  await system.settle();
  expect(seen).toEqual(['1 got 0', '2 got 1', '3 got 2']);
});

test('STEPS-1: a generator goes on before the next message of its actor', () => {
  const { system, refs: [first, second] } = members();
  first.tell.stride();
  first.tell.note();
  second.tell.note();
  system.step(0);
  expect(seen).toEqual(['2 on 0', '1 goes on', '1 on 0']);
});

test('SCHEDULER-1: the entry of an actor that has moved does nothing', () => {
  const { system, refs } = members();
  const [giver, taker] = system.workers;
  for (const ref of refs) ref.tell.note();
  system.step(0, 0);
  giver.scheduler.stealing.hand(refs[1].id.index, taker.thread.index);
  system.step(0);
  system.step(1);
  expect(seen).toEqual(['1 on 0', '3 on 0', '2 on 1']);
});

test('SCHEDULER-1: nor does that of an actor that is down', async () => {
  const { system, refs: [first] } = members();
  const children = [child('down', Member, { number: 4 }, { worker: 0 })] as const;
  const tree = system.supervise('Tree', supervisor({ children }));
  await system.settle();
  const down = (await tree).ref('down', Member);
  down.tell.note();
  await system.settle();
  seen.length = 0;
  for (const ref of [first, down]) ref.tell.note();
  system.step(0, 0);
  system.exit(down, 'killed');
  system.step(0);
  expect(seen).toEqual(['1 on 0']);
});
