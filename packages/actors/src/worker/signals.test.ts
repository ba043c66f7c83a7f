import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedSystem } from '../testing/index.js';

const seen: string[] = [];

const Target = actor(import.meta.url, 'Target', {
  state: {},
  messages: { note: {}, watch: { other: ref() } },
  receive: {
    note: () => void seen.push('note'),
    watch: (self, { other }) => void self.monitor(other),
  },
  down: () => void seen.push('down'),
});

const aim = { target: ref<typeof Target>() };
const messages = { kill: aim, leave: aim };
const Killer = actor(import.meta.url, 'Killer', {
  state: { next: ref<typeof messages>() },
  messages,
  receive: {
    kill: (self, { target }) => {
      if (self.state.next !== undefined) return self.state.next.tell.kill({ target });
      self.exit(target, 'killed');
      target.tell.note();
    },
    leave: (self, { target }) => {
      target.tell.note();
      self.stop();
    },
  },
});

test.each([
  ['as a hand-off', 0, 0], ['as the second hand-off', 1, 0], ['through the run queue', 0, 1],
])('SCHEDULER-3: a message does not overtake a kill, %s', async (_how, between, others) => {
  const system = steppedSystem({ behaviours: [Target, Killer] });
  const last = system.spawn(0, Killer);
  const first = between === 0 ? last : system.spawn(0, Killer, { next: last });
  const other = system.spawn(0, Target);
  // First turns take no short way.
  for (let round = 0; round < 3; round++) {
    const target = system.spawn(0, Target);
    target.tell.note();
    await system.settle();
    seen.length = 0;
    first.tell.kill({ target });
    if (others === 1) other.tell.note();
    await system.settle();
    expect([seen.length, target.alive]).toEqual([others, false]);
  }
});

test('SCHEDULER-3: the message waits for the next incarnation of who is supervised', async () => {
  const system = steppedSystem({ behaviours: [Target, Killer], workers: 1 });
  const tree = system.supervise('T', supervisor({ children: [child('target', Target)] }));
  await system.settle();
  const target = (await tree).ref('target');
  seen.length = 0;
  system.spawn(0, Killer).tell.kill({ target });
  system.step(0);
  expect([seen, target.running]).toEqual([[], false]);
  await system.settle();
  expect([seen, target.incarnation]).toEqual([['note'], 2]);
});

test('SCHEDULER-3: who outlives a signal has its turn after it', async () => {
  const system = steppedSystem({ behaviours: [Target, Killer] });
  const [target, other] = [system.spawn(0, Target), system.spawn(0, Killer)];
  target.tell.watch({ other });
  await system.settle();
  seen.length = 0;
  other.tell.leave({ target });
  system.step(0);
  expect(seen).toEqual(['down', 'note']);
});

test('ACTORS-S3: the reductions of a turn are an option', async () => {
  const system = steppedSystem({ behaviours: [Target], reductions: 3 });
  const target = system.spawn(0, Target);
  await system.settle();
  for (let n = 0; n < 5; n++) target.tell.note();
  expect([system.step(0, 1), system.step(0, 1)]).toEqual([3, 2]);
});

test('ACTORS-S3: each down costs a reduction', async () => {
  const system = steppedSystem({ behaviours: [Target, Killer], reductions: 3 });
  const [target, elsewhere] = [system.spawn(0, Target), system.spawn(1, Target)];
  const others = Array.from({ length: 5 }, () => system.spawn(1, Killer));
  for (const other of others) target.tell.watch({ other });
  await system.settle();
  for (const other of others) other.tell.leave({ target: elsewhere });
  system.step(1);
  const downs = [0, 1].map(() => {
    seen.length = 0;
    system.step(0);
    return seen.length;
  });
  expect(downs).toEqual([3, 2]);
});
