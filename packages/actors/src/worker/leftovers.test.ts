/** What a handler leaves running, and references that are not what they are taken for. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { ref, reply, u32 } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';

/** What the last handler would still do. */
let later: () => void = () => undefined;

const Cell = actor(import.meta.url, 'Cell', {
  state: { n: u32 },
  messages: {
    leave: { fails: u32 }, get: reply(u32), watch: { other: ref() }, end: { other: ref() },
  },
  receive: {
    leave: async (self, { fails }) => {
      later = () => void (self.state.n = 666);
      self.stop();
      await (fails === 1 ? Promise.reject(new Error('as told')) : Promise.resolve());
    },
    get: (self, message) => message.reply(self.state.n),
    watch: async (self, { other }) => {
      later = () => self.link(other);
      await new Promise(() => undefined);
    },
    end: (self, { other }) => {
      const exit = (target: unknown, reason: string): string => {
        try {
          self.exit(target as ActorRef, reason as 'killed');
          return 'sent';
        } catch (error) {
          return (error as Error).message;
        }
      };
      told.push(exit(foreign, 'killed'), exit(other, 'kill'), exit(other, 'killed'));
    },
  },
});

const told: string[] = [];
let foreign: ActorRef | undefined;

test.each([
  { fails: 0, reason: 'normal', text: '' },
  { fails: 1, reason: 'crashed', text: 'as told' },
])('LIVES-4: a handler that is over writes no state ($reason)', async ({ fails, ...exit }) => {
  const system = steppedSystem({ behaviours: [Cell], workers: 1, maxActors: 1 });
  system.spawn(0, Cell).tell.leave({ fails });
  await system.settle();
  const stranger = system.spawn(0, Cell, { n: 5 });
  expect(system.exits).toEqual([{ index: stranger.id.index, ...exit }]);
  await system.settle();
  later();
  const asked = stranger.ask.get();
  await system.settle();
  expect(await asked).toBe(5);
});

test('LIVES-4: a handler of a killed incarnation does not link the next', async () => {
  const system = steppedSystem({ behaviours: [Cell], workers: 1 });
  const started = system.supervise('T', supervisor({ children: [child('cell', Cell)] }));
  await system.settle();
  const cell = (await started).ref('cell');
  cell.tell.watch({ other: system.spawn(0, Cell) });
  await system.settle();
  system.exit(cell, 'killed');
  await system.settle();
  expect(cell.incarnation).toBe(2);
  expect(later).toThrow('an actor that ends takes no links');
});

test.each([
  'runs', 'is to start',
])('LIVES-4: a callback that ends its own actor spares the next incarnation, which %s', async (
  when,
) => {
  const onClose: (() => void)[] = [];
  const Listener = actor(import.meta.url, 'Listener', {
    init: (self) => void onClose.push(() => self.exit(self.ref, 'normal')),
    messages: {},
    receive: {},
  });
  const system = steppedSystem({ behaviours: [Listener], workers: 1 });
  const started = system.supervise('T', supervisor({ children: [child('one', Listener)] }));
  await system.settle();
  const listener = (await started).ref('one');
  system.exit(listener, 'shutdown');
  system.step(0);
  system.ends.find(({ name }) => name === 'control')?.step();
  if (when === 'runs') await system.settle();
  onClose[0]();
  await system.settle();
  const restarts = system.events.filter(({ kind }) => kind === 'restart');
  expect([restarts.length, listener.incarnation, listener.running]).toEqual([1, 2, true]);
});

test('exit refuses a reference of another system, and a reason that is none', async () => {
  const [system, another] = [0, 1].map(() => steppedSystem({ behaviours: [Cell], workers: 1 }));
  const [innocent, other, ender] = [0, 1, 2].map(() => system?.spawn(0, Cell));
  foreign = another?.spawn(0, Cell);
  ender?.tell.end({ other: other as ActorRef });
  await system?.settle();
  expect(told).toEqual([
    'exit takes a reference of this actor system',
    'an exit is normal, shutdown or killed, not kill',
    'sent',
  ]);
  expect([innocent?.alive, other?.alive]).toEqual([true, false]);
});

test('an actor that has ended may be taken for its behaviour', async () => {
  const system = steppedSystem({ behaviours: [Cell], workers: 1 });
  const cell = system.spawn(0, Cell);
  system.exit(cell, 'killed');
  await system.settle();
  const { low, high } = cell as unknown as { low: number; high: number }; // its id's words
  await expect(system.main.makeRef(low, high).as(Cell).ask.get())
    .rejects.toMatchObject({ code: 'ACTORS_EXITED' });
});
