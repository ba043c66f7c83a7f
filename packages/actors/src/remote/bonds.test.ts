/** Links and watches between nodes where the exit is early, or a node is full. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { countDeadLetters } from '../dead-letters.js';
import { pass, settled } from '../fixtures/stepping.js';
import { ref, reply, u32, value } from '../kinds.js';
import { Notices } from '../notices.js';
import { Signal } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { RelationRecords } from '../relation-records.js';
import { Relations } from '../relations.js';
import { imageOf, placeActor } from '../spawn.js';
import { child, supervisor } from '../supervisor-spec.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedOptions } from '../testing/stepped.js';

const Other = { other: ref() };

/** Ends as it is told, at once after a link if it is given another. */
export const Brief = actor(import.meta.url, 'Brief', {
  state: { count: u32 },
  messages: {
    link: Other, linkAndFail: Other, linkAndStop: Other, hold: { ...Other, times: u32 },
    fail: {}, stop: {}, add: {}, get: reply(u32), greet: Other,
  },
  receive: {
    link: (self, { other }) => self.link(other),
    linkAndFail: (self, { other }) => {
      self.link(other);
      throw new Error('as told');
    },
    linkAndStop: (self, { other }) => {
      self.link(other);
      self.stop();
    },
    hold: (self, { other, times }) => {
      for (let n = 0; n < times; n += 1) self.monitor(other);
    },
    fail: () => { throw new Error('as told'); },
    stop: (self) => self.stop(),
    add: (self) => void (self.state.count += 1),
    get: (self, message) => message.reply(self.state.count),
    greet: () => undefined,
  },
  down: () => undefined,
});

/** Outlives its links, and keeps the reasons. */
export const Witness = actor(import.meta.url, 'Witness', {
  init: (): string[] => [],
  messages: {
    link: Other, unlink: Other, monitor: Other, poke: { other: ref<typeof Brief>() },
    heard: reply(value<string[]>()),
  },
  receive: {
    link: (self, { other }) => self.link(other),
    unlink: (self, { other }) => void self.unlink(other),
    monitor: (self, { other }) => void self.monitor(other),
    poke: (_self, { other }) => other.tell.add(),
    heard: (self, message) => message.reply(self.state),
  },
  exited: (self, { reason }) => void self.state.push(`exited ${reason}`),
  down: (self, { reason }) => void self.state.push(`down ${reason}`),
  returned: (self) => void self.state.push('returned'),
});

const RELATIONS = 8;
const SUPERVISED = supervisor({ children: [child('x', Brief)] });

function cluster(sizes: Partial<SteppedOptions> = {}) {
  const options = { behaviours: [Brief, Witness], workers: 1, ...sizes };
  const nodes = steppedCluster(['a', 'b', 'c'], options);
  return { nodes, a: nodes.system('a'), b: nodes.system('b') };
}

/** An actor of b that has all relations of its node. */
async function hoarder(nodes: SteppedCluster) {
  const b = nodes.system('b');
  const holder = b.spawn(0, Brief);
  holder.tell.hold({ other: b.spawn(0, Brief), times: RELATIONS });
  await nodes.settle();
  return holder;
}

test.each([
  ['linkAndFail', 'started', 'exited crashed'],
  ['linkAndFail', 'asked for', 'exited crashed'],
  ['linkAndStop', 'started', 'exited normal'],
] as const)('BOND-2: %s with an actor that was %s', async (message, when, heard) => {
  const { nodes, a } = cluster();
  const other = a.spawnOn('b', Witness);
  if (when === 'started') await nodes.settle();
  a.spawn(0, Brief).tell[message]({ other });
  await nodes.settle();
  expect(await settled(nodes, other.ask.heard())).toEqual([heard]);
});

test.each(['stop', 'fail'] as const)('BOND-2: %s before the watch has come', async (message) => {
  const { nodes, a } = cluster();
  const other = a.spawnOn('b', Witness);
  const tree = await settled(nodes, a.supervise('T', SUPERVISED));
  const brief = message === 'stop' ? a.spawn(0, Brief) : tree.ref('x');
  brief.tell.link({ other });
  await a.settle();
  brief.tell[message]();
  await a.settle().then(() => a.time.run(200)).then(() => a.settle());
  await nodes.settle();
  const reason = message === 'stop' ? 'normal' : 'crashed';
  expect(await settled(nodes, other.ask.heard())).toEqual([`exited ${reason}`]);
});

test('BOND-2: each start that links and fails is heard of once', async () => {
  const { nodes, a } = cluster();
  const other = a.spawnOn('b', Witness);
  const brief = (await settled(nodes, a.supervise('T', SUPERVISED))).ref('x');
  for (const isAtOnce of [true, false, true, false]) {
    brief.tell[isAtOnce ? 'linkAndFail' : 'link']({ other });
    await nodes.settle();
    if (!isAtOnce) brief.tell.fail();
    await pass(nodes, 1_000, 100);
  }
  expect(await settled(nodes, other.ask.heard())).toEqual(Array(4).fill('exited crashed'));
});

test('WATCH-1: each exit that came before the control thread looked is told', async () => {
  const { nodes, a, b } = cluster();
  const placement = { thread: b.workers[0].thread.index, isPinned: false };
  const { low, high } =
    placeActor(b.main, imageOf(b.main, Brief, undefined), { placement, restartType: 1, parent: 0 });
  b.main.names.register('x', b.main.makeRef(low, high));
  const [witness, other] = [a.spawn(0, Witness), a.actorOn('b', 'x', Brief)];
  witness.tell.monitor({ other });
  await nodes.settle();
  for (const bits of [Signal.killed, Signal.start, Signal.shutdown, Signal.end]) {
    b.main.mail.notices.signal(low, high, bits);
    b.step(0);
  }
  await nodes.settle();
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down killed', 'down shutdown']);
  expect(other.alive).toBe(false);
});

test('BOND-2: an exit breaks no link that was made after it', async () => {
  const { nodes, a, b } = cluster({ relations: RELATIONS });
  b.main.names.register('x', (await settled(nodes, b.supervise('T', SUPERVISED))).ref('x'));
  const holder = await hoarder(nodes);
  const [witness, other] = [a.spawn(0, Witness), a.actorOn('b', 'x', Brief)];
  await nodes.settle();
  holder.tell.stop();
  other.tell.fail();
  await nodes.settle();
  witness.tell.link({ other });
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual([]);
  other.tell.fail();
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['exited crashed']);
});

test('BOND-3: refused links give their records back, and crash who has no handler', async () => {
  const { nodes, a } = cluster({ relations: RELATIONS });
  await hoarder(nodes);
  const [witness, other] = [a.spawn(0, Witness), a.spawnOn('b', Brief)];
  for (let n = 0; n < 3 * RELATIONS; n += 1) {
    witness.tell.link({ other });
    await nodes.settle();
  }
  const brief = a.spawn(0, Brief);
  witness.tell.monitor({ other: brief });
  brief.tell.link({ other });
  await nodes.settle();
  expect(await settled(nodes, witness.ask.heard()))
    .toEqual([...Array<string>(3 * RELATIONS).fill('exited linkRefused'), 'down crashed']);
});

test('BOND-1: of links through two references to one actor, one stays', async () => {
  const { nodes, a, b } = cluster();
  b.main.names.register('x', (await settled(nodes, b.supervise('T', SUPERVISED))).ref('x'));
  const witness = a.spawn(0, Witness);
  const [first, second] = [a.actorOn('b', 'x', Brief), a.actorOn('b', 'x', Brief)];
  for (const other of [first, second]) witness.tell.link({ other });
  await nodes.settle();
  witness.tell.unlink({ other: first });
  await nodes.settle();
  second.tell.fail();
  await nodes.settle();
  expect(await settled(nodes, witness.ask.heard())).toEqual(['exited crashed']);
});

test('BOND-2: an exit through one reference ends no later link through another', async () => {
  const { nodes, a, b } = cluster();
  const witness = b.spawn(0, Witness);
  b.main.names.register('w', witness);
  const brief = (await settled(nodes, a.supervise('T', SUPERVISED))).ref('x');
  const [first, second] = [a.actorOn('b', 'w', Witness), a.actorOn('b', 'w', Witness)];
  brief.tell.link({ other: first });
  await nodes.settle();
  // The second stand-in is looked at first, and only when the next incarnation has linked.
  const held = vi.spyOn(Notices.prototype, 'takeReady').mockReturnValue(0);
  second.tell.heard();
  brief.tell.fail();
  for (const each of [brief, a.spawn(0, Brief)]) each.tell.link({ other: second });
  for (let round = 0; round < 4; round++) {
    for (const end of a.ends) end.step();
    await a.time.run(100);
  }
  held.mockRestore();
  await nodes.settle();
  brief.tell.fail();
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(Array(2).fill('exited crashed'));
});

test('BOND-1: a link holds through a name that a node gave to an actor of another', async () => {
  const { nodes, a } = cluster();
  const named = a.spawnOn('b', Witness);
  await nodes.settle();
  a.main.names.register('x', named);
  const c = nodes.system('c');
  const brief = c.spawn(0, Brief);
  brief.tell.link({ other: c.actorOn('a', 'x', Witness) });
  await nodes.settle();
  brief.tell.fail();
  await nodes.settle();
  expect(await settled(nodes, named.ask.heard())).toEqual(['exited crashed']);
});

test('BOND-3: a node without relations refuses a link, and takes it when it has some', async () => {
  const { nodes, a } = cluster({ relations: RELATIONS });
  const holder = await hoarder(nodes);
  const [witness, other] = [a.spawn(0, Witness), a.spawnOn('b', Brief)];
  witness.tell.link({ other });
  await nodes.settle();
  expect(await settled(nodes, witness.ask.heard())).toEqual(['exited linkRefused']);
  expect(await settled(nodes, other.ask.get())).toBe(0);
  holder.tell.stop();
  await pass(nodes, 200, 100);
  witness.tell.link({ other });
  await nodes.settle();
  a.exit(witness, 'killed');
  await nodes.settle();
  expect(other.alive).toBe(false);
});

test.each([
  [true, 'down crashed'], [false, 'down noActor'],
])('WATCH-2: an actor lives until its end, with room later: %s', async (hasRoom, heard) => {
  const { nodes, a } = cluster({ relations: RELATIONS });
  const holder = await hoarder(nodes);
  const [witness, other] = [a.spawn(0, Witness), a.spawnOn('b', Brief)];
  witness.tell.monitor({ other });
  await nodes.settle();
  if (hasRoom) holder.tell.stop();
  await pass(nodes, 300, 100);
  expect(await settled(nodes, other.ask.get())).toBe(0);
  other.tell.fail();
  await pass(nodes, 300, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual([heard]);
});

test('WATCH-2: a restart is told without a monitor', async () => {
  const { nodes, a, b } = cluster({ relations: RELATIONS });
  b.main.names.register('x', (await settled(nodes, b.supervise('T', SUPERVISED))).ref('x'));
  await hoarder(nodes);
  const [witness, other] = [a.spawn(0, Witness), a.actorOn('b', 'x', Brief)];
  witness.tell.monitor({ other });
  other.tell.fail();
  await pass(nodes, 1_000, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed']);
});

/** Starts when it is let. */
export const Slow = actor(import.meta.url, 'Slow', {
  init: () => starts.allowed,
  messages: { fail: {} },
  receive: { fail: () => { throw new Error('as told'); } },
});
const starts = { allowed: Promise.resolve() };

/** A supervised actor of b, which one of a monitors while b has no relation free. */
async function watchedWithoutMonitor() {
  const { nodes, a, b } = cluster({ relations: RELATIONS, behaviours: [Brief, Witness, Slow] });
  const tree = await settled(nodes, b.supervise('T', supervisor({ children: [child('x', Slow)] })));
  const watched = tree.ref('x');
  b.main.names.register('x', watched);
  const holder = await hoarder(nodes);
  const witness = a.spawn(0, Witness);
  witness.tell.monitor({ other: a.actorOn('b', 'x', Slow) });
  await pass(nodes, 200, 100);
  holder.tell.stop();
  await nodes.settle();
  return { nodes, b, watched, witness };
}

test('WATCH-2: an exit is told though a monitor comes free during the next start', async () => {
  const { nodes, b, watched, witness } = await watchedWithoutMonitor();
  starts.allowed = b.time.timers.sleep(500);
  watched.tell.fail();
  await pass(nodes, 800, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed']);
});

test('WATCH-2, LIVES-6: and though it comes free in the midst of the exit', async () => {
  const { nodes, b, watched, witness } = await watchedWithoutMonitor();
  const { exits } = b.workers[0].thread.relations;
  const exited = exits.exited.bind(exits);
  vi.spyOn(exits, 'exited').mockImplementationOnce((id, exit) => {
    exited(id, exit);
    b.time.advance(100);
  });
  watched.tell.fail();
  await pass(nodes, 500, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed']);
});

test('WATCH-2: and though the next start begins while the monitor is made', async () => {
  const { nodes, b, watched, witness } = await watchedWithoutMonitor();
  starts.allowed = b.time.timers.sleep(500);
  watched.tell.fail();
  b.step(0);
  b.ends.find(({ name }) => name === 'control')?.step();
  const making = vi.spyOn(Relations.prototype, 'make');
  making.mockImplementationOnce(function (this: Relations, ...given) {
    making.mockRestore();
    b.step(0);
    return this.make(...given);
  });
  b.time.advance(100);
  await pass(nodes, 800, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed']);
});

test('WATCH-2: a watch that begins during a start is not told the exit before it', async () => {
  const { nodes, a, b } = cluster({ relations: RELATIONS, behaviours: [Brief, Witness, Slow] });
  const tree = await settled(nodes, b.supervise('T', supervisor({ children: [child('x', Slow)] })));
  b.main.names.register('x', tree.ref('x'));
  await hoarder(nodes);
  starts.allowed = b.time.timers.sleep(200);
  b.exit(tree.ref('x'), 'killed');
  await pass(nodes, 100, 100);
  const witness = a.spawn(0, Witness);
  witness.tell.monitor({ other: a.actorOn('b', 'x', Slow) });
  await pass(nodes, 400, 100);
  tree.ref('x').tell.fail();
  await pass(nodes, 200, 100);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed']);
});

test('INCOMING-5, BOND-3: a node without blocks goes on with what needs none', async () => {
  const { nodes, a, b } = cluster({ maxActors: 8 });
  const other = a.spawnOn('b', Brief);
  await nodes.settle();
  for (let n = 1; n < 8; n += 1) b.spawn(0, Brief);
  const witness = a.spawn(0, Witness);
  other.tell.greet({ other: witness });
  witness.tell.poke({ other });
  witness.tell.link({ other });
  await nodes.settle();
  expect(await settled(nodes, other.ask.get())).toBe(1);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['exited linkRefused']);
  expect(countDeadLetters(a.memory).waiting).toBe(1);
});

/** Links, unlinks and fails as it is told, and outlives the exits of others. */
const Fickle = actor(import.meta.url, 'Fickle', {
  state: { heard: u32 },
  messages: { link: Other, unlink: Other, fail: Other, heard: reply(u32) },
  receive: {
    link: (self, { other }) => self.link(other),
    unlink: (self, { other }) => void self.unlink(other),
    fail: () => { throw new Error('as told'); },
    heard: (self, message) => message.reply(self.state.heard),
  },
  exited: (self) => void (self.state.heard += 1),
});

const DEEDS = [
  '', 'link', 'unlink', 'link unlink', 'unlink link', 'link fail', 'fail link',
  'unlink link unlink',
];

/** Whether each of two actors is linked to the other, after deeds whose frames have crossed. */
async function linksAfter(isLinked: boolean, deeds: readonly string[]): Promise<boolean[]> {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Fickle], workers: 1 });
  const systems = [nodes.system('a'), nodes.system('b')];
  const tree = supervisor({ children: [child('x', Fickle)] });
  const own: ActorRef<typeof Fickle>[] = [];
  for (const system of systems) {
    own.push((await settled(nodes, system.supervise('T', tree))).ref('x', Fickle));
    system.main.names.register('x', own.at(-1) as ActorRef<typeof Fickle>);
  }
  const others = systems.map((system, n) => system.actorOn(n === 0 ? 'b' : 'a', 'x', Fickle));
  await nodes.settle();
  if (isLinked) own[0].tell.link({ other: others[0] });
  await nodes.settle();
  for (const [n, system] of systems.entries()) {
    for (const deed of deeds[n].split(' ').filter((name) => name !== '')) {
      own[n].tell[deed as 'link' | 'unlink' | 'fail']({ other: others[n] });
      await system.settle().then(() => system.time.run(200)).then(() => system.settle());
    }
  }
  await pass(nodes, 200, 100);
  return systems.map(({ main }, n) =>
    main.relations.linkedTo(own[n] as ActorRef as ActorRefObject).length > 0);
}

test.each([false, true])('BOND-4: frames that cross leave both ends or none (%s)', async (was) => {
  const outcomes = new Set<boolean>();
  for (const [n, first] of DEEDS.entries()) {
    for (const second of DEEDS.slice(n)) {
      const [here, there] = await linksAfter(was, [first, second]);
      const isWanted = [first, second].every((deeds) => /\blink$/.test(deeds));
      expect([first, second, here, there]).toEqual([first, second, there, here || isWanted]);
      outcomes.add(here);
    }
  }
  expect(outcomes.size).toBe(2);
});

test('BOND-4: when its end was acknowledged, the other actor can link again', async () => {
  const { nodes, a, b } = cluster();
  const witness = a.spawn(0, Witness);
  const brief = b.spawn(0, Brief);
  a.main.names.register('witness', witness);
  b.main.names.register('brief', brief);
  const other = a.actorOn('b', 'brief', Brief);
  for (const deed of ['link', 'unlink'] as const) {
    witness.tell[deed]({ other });
    await nodes.settle();
  }
  brief.tell.linkAndFail({ other: b.actorOn('a', 'witness', Witness) });
  await nodes.settle();
  expect(await settled(nodes, witness.ask.heard())).toEqual(['exited crashed']);
});

/** An actor of b with so many links to actors of a, after the first sweep of its stand-in. */
async function hub(links: number) {
  const { nodes, a, b } = cluster({ relations: 4 * links });
  const own = b.spawn(0, Witness) as ActorRef as ActorRefObject;
  b.main.names.register('hub', own);
  const other = a.actorOn('b', 'hub', Witness);
  const linkAndStop = async (): Promise<void> => {
    const brief = a.spawn(0, Brief);
    brief.tell.link({ other });
    await nodes.settle();
    brief.tell.stop();
    await nodes.settle();
  };
  for (let n = 0; n < links; n += 1) a.spawn(0, Brief).tell.link({ other });
  await linkAndStop();
  return { nodes, a, other, linkAndStop, linksThere: () => b.main.relations.linkedTo(own).length };
}

test('BOND-5: a link and an exit read few of the links that a stand-in has', async () => {
  const { nodes, other, linkAndStop } = await hub(300);
  await linkAndStop();
  const reading = vi.spyOn(RelationRecords.prototype, 'stateOf');
  await linkAndStop();
  const reads = reading.mock.calls.length;
  reading.mockRestore();
  expect(reads).toBeLessThan(100);
  expect(await settled(nodes, other.ask.heard())).toEqual(Array(3).fill('exited normal'));
});

test('BOND-5: a link is told that was seen before the news of the exit before it', async () => {
  const { nodes, a, other, linksThere } = await hub(8);
  const brief = (await settled(nodes, a.supervise('T', SUPERVISED))).ref('x');
  brief.tell.link({ other });
  await nodes.settle();
  const taking = vi.spyOn(Relations.prototype, 'takeNews').mockReturnValue(0);
  brief.tell.fail();
  brief.tell.link({ other });
  await pass(nodes, 2);
  taking.mockRestore();
  a.spawn(0, Brief).tell.link({ other });
  await nodes.settle();
  expect(linksThere()).toBe(10);
});

test('BOND-5: the link of an actor in its first life asks no other stand-in for news', async () => {
  const { nodes, a, linksThere } = await hub(20);
  const others = Array.from({ length: 20 }, () => a.actorOn('b', 'hub', Witness));
  await nodes.settle();
  const asking = vi.spyOn(Relations.prototype, 'hasNews');
  for (const other of others) a.spawn(0, Brief).tell.link({ other });
  await nodes.settle();
  const asked = asking.mock.calls.length;
  asking.mockRestore();
  expect(asked).toBeLessThan(100);
  expect(linksThere()).toBe(40);
});

test.for([false, true])('WATCH-2: an end after a restart is heard; lost: %s', async (isLost) => {
  const { nodes, a, b } = cluster({ relations: RELATIONS });
  const c = nodes.system('c');
  const tree = await settled(nodes, c.supervise('T', SUPERVISED));
  await hoarder(nodes);
  c.main.names.register('x', tree.ref('x'));
  b.main.names.register('x', b.actorOn('c', 'x', Brief));
  const [witness, other] = [a.spawn(0, Witness), a.actorOn('b', 'x', Brief)];
  witness.tell.monitor({ other });
  await pass(nodes, 300, 50);
  other.tell.fail();
  await pass(nodes, 1_000, 50);
  if (isLost) nodes.change('c', 'gone');
  else void tree.stop();
  await pass(nodes, 1_000, 50);
  expect(await settled(nodes, witness.ask.heard())).toEqual(['down crashed', 'down noActor']);
});
