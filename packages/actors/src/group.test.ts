import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { group } from './group.js';
import type { ActorGroup } from './group.js';
import { ref, reply, u32, value } from './kinds.js';
import { exitSignal } from './phases.js';
import type { ActorRefObject } from './ref-object.js';
import { ENDED } from './remote/border.js';
import { steppedCluster, steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';

const Counter = actor('file:///counter.js', 'Counter', {
  state: { count: u32 },
  messages: { add: { by: u32 }, get: reply(u32) },
  receive: {
    add: (self, message) => {
      self.state.count += message.by;
    },
    get: (self, message) => message.reply(self.state.count),
  },
});

const absorb = reply(value<string>(), u32);
/** Its text shows the order in which parts came together. */
export const Part = actor(import.meta.url, 'Part', {
  init: (_self, text: string) => text,
  messages: {
    absorb, pass: reply({ to: ref<{ absorb: typeof absorb }>() }, u32), get: reply(value<string>()),
  },
  receive: {
    absorb: (self, message) => {
      self.state = `(${self.state}${message.value})`;
      message.reply(0);
    },
    pass: async (self, message) => message.reply(await message.to.ask.absorb(self.state)),
    get: (self, message) => message.reply(self.state),
  },
});

function parts(texts: string) {
  const system = steppedSystem({ behaviours: [Part] });
  return { system, all: group([...texts].map((text, n) => system.spawn(n % 2, Part, text))) };
}

function counters(count: number): {
  readonly system: SteppedSystem;
  readonly all: ActorGroup<typeof Counter>;
} {
  const system = steppedSystem({ behaviours: [Counter] });
  const refs = Array.from({ length: count }, (_, n) => system.spawn(n % 2, Counter, { count: n }));
  return { system, all: group(refs) };
}

async function settled<T>(system: SteppedSystem, result: Promise<T>): Promise<T> {
  for (let round = 0; round < 10; round++) await system.settle();
  return result;
}

test('GROUP-1: a broadcast reaches every member, a gather answers by rank', async () => {
  const { system, all } = counters(5);
  expect(all.broadcast((member, rank) => member.tell.add({ by: 10 * rank }))).toEqual([]);
  expect(await settled(system, all.gather((member) => member.ask.get()))).toEqual(
    [0, 11, 22, 33, 44],
  );
  const part = all.slice(1, -1);
  const text = part.reduce((member) => member.ask.get(), (sum, count, rank) =>
    `${sum} ${rank}:${count}`, '');
  expect(await settled(system, text)).toBe(' 0:11 1:22 2:33');
});

test('GROUP-2: at most `atOnce` asks wait', async () => {
  const { system, all } = counters(5);
  let [most, waiting] = [0, 0];
  const asked = all.gather(async (member) => {
    waiting += 1;
    most = Math.max(most, waiting);
    const count = await member.ask.get();
    waiting -= 1;
    return count;
  }, { atOnce: 2 });
  expect([await settled(system, asked), most]).toEqual([[0, 1, 2, 3, 4], 2]);
});

test('a member that has ended keeps no other from a broadcast, and fails a gather', async () => {
  const { system, all } = counters(3);
  const { low, high } = all.members[1] as object as ActorRefObject;
  system.main.mail.notices.signal(low, high, exitSignal('killed'));
  await system.settle();
  const failures = all.broadcast((member) => member.tell.add({ by: 1 }));
  expect(failures.map(({ rank, error }) => [rank, error.code])).toEqual([[1, 'ACTORS_EXITED']]);
  const failed = all.gather((member) => member.ask.get()).catch((error: unknown) => error);
  expect(await settled(system, failed)).toEqual(expect.objectContaining({ code: 'ACTORS_EXITED' }));
  expect(await settled(system, all.slice(2).gather((member) => member.ask.get()))).toEqual([3]);
});

test('GROUP-2: an `ask` that throws fails a gather after the others have settled', async () => {
  const { system, all } = counters(4);
  let done = 0;
  const failed = all.gather((member, rank) => {
    if (rank === 0) throw new RangeError('no rank 0');
    return member.ask.get().then(() => { done += 1; });
  }).catch((error: unknown) => [error, done]);
  expect(await settled(system, failed)).toEqual([new RangeError('no rank 0'), 3]);
});

const refused: readonly (readonly [text: string, options: object])[] = [
  ['atOnce is 0; it must be an integer from 1 to 65536', { atOnce: 0 }],
  ['a gather has no option limit', { limit: 1 }],
  ['the options of a gather are null, must be an object', null as never],
];
test.each(refused)('ACTORS_OPTION_INVALID: %s', async (text, options) => {
  const { all } = counters(1);
  await expect(all.gather((member) => member.ask.get(), options)).rejects.toEqual(
    expect.objectContaining({ code: 'ACTORS_OPTION_INVALID', message: text }),
  );
});

test.each([
  ['a', 'a'],
  ['ab', '(ab)'],
  ['abcde', '(((ab)(cd))e)'],
  ['abcdefg', '(((ab)(cd))((ef)g))'],
])('GROUP-3: the members %s reduce among themselves to %s', async (texts, expected) => {
  for (const atOnce of [1, 256]) {
    const { system, all } = parts(texts);
    const reduced = all.treeReduce((into, from) => from.ask.pass({ to: into }), { atOnce });
    const root = await settled(system, reduced);
    expect(all.members.indexOf(root)).toBe(0);
    expect(await settled(system, root.ask.get())).toBe(expected);
  }
});

test('GROUP-3: no round follows one that has failed; none and doubles are refused', async () => {
  const { system, all } = parts('abcd');
  const reduced = all.treeReduce((into, from) =>
    (into === all.members[0] ? Promise.reject(new Error('no')) : from.ask.pass({ to: into })));
  await Promise.all([expect(reduced).rejects.toThrow('no'), settled(system, Promise.resolve())]);
  const texts = await settled(system, all.gather((member) => member.ask.get()));
  expect(texts).toEqual(['a', 'b', '(cd)', 'd']);
  await expect(all.slice(0, 0).treeReduce(Promise.resolve)).rejects.toThrow('needs members');
  const doubled = group([...all.members, system.on(1, all.members[2])]);
  await expect(doubled.treeReduce(Promise.resolve)).rejects.toThrow('each of them once');
});

test('GROUP-3: two references that are found to be of one actor fail a reduction', async () => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Part], workers: 1 });
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  b.main.names.register('x', b.spawn(0, Part, 'x'));
  const all = group([...'ab'].flatMap((text) =>
    [a.spawn(0, Part, text), a.actorOn('b', 'x', Part)]));
  const reduced = all.treeReduce((into, from) => from.ask.pass({ to: into }));
  await Promise.all([expect(reduced).rejects.toThrow('each of them once'), nodes.settle()]);
});

test('GROUP-3: members that came as ended fail a reduction as ended, not as one', async () => {
  const system = steppedSystem({ behaviours: [Part], workers: 1 });
  const ended = (): ActorRef<typeof Part> => system.main.makeRef(ENDED.low, ENDED.high) as never;
  await expect(group([ended(), ended()]).treeReduce((into, from) => from.ask.pass({ to: into })))
    .rejects.toMatchObject({ code: 'ACTORS_EXITED' });
});

test('a broadcast refuses what it would not wait for', () => {
  const { all } = counters(2);
  expect(() => all.broadcast((member) => member.ask.get())).toThrow('goes with gather');
});

test.each([[undefined], ['ab'], [[undefined]], [[{}]], [Array(2)]])('%j is no group', (refs) => {
  expect(() => group(refs as never)).toThrow('a group needs a list of references to actors');
});
