/** The order of one sender's mail for one actor, through several references (OUTGOING-4). */
import { seededRandom } from '@ganglion/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { idLow, indexOfId } from '../actor-id.js';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { MortalWorkers } from '../fixtures/mortal-workers.js';
import { FAR, far, near, settled, standIn, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { pass } from '../fixtures/stepping.js';
import { ref, u32 } from '../kinds.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { NewBlocks } from '../new-blocks.js';
import { CONTROL_THREAD, reasonNumber } from '../phases.js';
import { pusherOf } from '../ready-mark.js';
import type { ActorRefObject } from '../ref-object.js';
import { Serials, serialWord } from '../serial.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { workerThread } from '../worker-threads.js';
import { FrameKind } from './frame.js';
import { Lookups } from './lookups.js';
import type { StandIn } from './peer.js';
import { requestActor } from './request.js';
import { StandIns } from './stand-ins.js';
import { Twins } from './twins.js';

type TotalRef = ActorRef<typeof Total>;

const got: number[][] = [];

export const Diary = actor(import.meta.url, 'Diary', {
  state: {},
  messages: { note: { sender: u32, n: u32 } },
  receive: { note: (_self, { sender, n }) => void (got[sender] ??= []).push(n) },
});

/** Shared state, so that it moves between workers. */
export const Writer = actor(import.meta.url, 'Writer', {
  state: { sender: u32, sent: u32 },
  messages: { write: { through: ref<typeof Diary>() }, lookUp: {} },
  receive: {
    write: ({ state }, { through }) => through.tell.note({ sender: state.sender, n: state.sent++ }),
    lookUp: (self) => {
      const { state } = self;
      self.actorOn('b', 'diary', Diary).tell.note({ sender: state.sender, n: state.sent++ });
    },
  },
});

export const Room = actor(import.meta.url, 'Room', {
  init: (_self, key: string) => key,
  messages: { knock: {} },
  receive: { knock: () => undefined },
});

export const Seeker = actor(import.meta.url, 'Seeker', {
  state: {},
  messages: { seek: {} },
  receive: { seek: (self) => void self.actorOn('far', 'total', Total) },
});

const sums = ({ link }: Near): readonly number[] =>
  link.sent.filter(({ kind }) => kind === FrameKind.tell).map(({ payload }) => payload[0]);

const lookups = ({ link }: Near): readonly number[] =>
  link.sent.filter(({ kind }) => kind === FrameKind.find).map(({ number }) => number);

async function answer(node: Near, number: number, low = 1): Promise<void> {
  node.link.receive(FrameKind.found, { ...far(low), number });
  await node.system.settle();
}

/** References to actor 1 of the other node, each with a mailbox. */
async function twins(node: Near, count: number): Promise<readonly TotalRef[]> {
  const all = Array.from({ length: count }, () => node.system.actorOn('far', 'total', Total));
  await node.system.settle();
  for (const number of lookups(node)) node.link.receive(FrameKind.found, { ...far(1), number });
  await node.system.settle();
  node.link.sent.length = 0;
  return all;
}

/** Lets the main thread go on when the control thread is about to send its next message. */
function duringBatch(send: () => void): void {
  const late = vi.spyOn(Twins.prototype, 'next').mockImplementationOnce(function (this: Twins, of) {
    send();
    return this.next(of);
  });
  onTestFinished(() => late.mockRestore());
}

/** A reference that is in use, and a lookup whose mail lies between two of its messages. */
async function behindLookup(node = near()) {
  const known = await standIn(node, 1);
  known.tell.add({ by: 1 });
  node.system.actorOn('far', 'total', Total).tell.add({ by: 2 });
  known.tell.add({ by: 3 });
  await node.system.settle();
  return { node, known, number: lookups(node)[0] };
}

test.each([
  ['', 0], [', while serials pass 2^31', 2 ** 31 - 4], [', while they pass 2^32', -4],
])('TWINS-1, SERIAL-2: mail through twins leaves as it was sent%s', async (_name, serial) => {
  const node = near();
  const all = await twins(node, 3);
  const { mail } = node.system.main;
  mail.words[serialWord(mail)] = serial;
  for (const [by, n] of [0, 0, 1, 0, 2, 2, 1, 0].entries()) all[n].tell.add({ by });
  await node.system.settle();
  expect(sums(node)).toEqual([0, 1, 2, 3, 4, 5, 6, 7]);
});

test('SERIAL-1: asks and values have their place in that order', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  one.tell.add({ by: 1 });
  other.tell.note('two');
  void one.ask.get().catch(() => undefined);
  other.tell.add({ by: 4 });
  await node.system.settle();
  const [ADD, GET, NOTE] = [0, 1, 2];
  expect(node.link.sent.map(({ detail }) => detail)).toEqual([ADD, NOTE, GET, ADD]);
});

test('TWINS-1: and so it does after a pause', async () => {
  const node = near();
  const all = await twins(node, 2);
  node.link.receive(FrameKind.pause, far(1));
  for (const [by, n] of [1, 0, 1, 0].entries()) {
    all[n].tell.add({ by });
    await node.system.settle();
  }
  expect(sums(node)).toEqual([]);
  node.link.receive(FrameKind.resume, far(1));
  await node.system.settle();
  expect(sums(node)).toEqual([0, 1, 2, 3]);
});

test('TWINS-2: mail comes first that another sender is yet to announce', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  const { words, mail } = node.system.main;
  const index = indexOfId((one as ActorRef as ActorRefObject).low);
  const ready = node.system.main.blockOf(index) + ActorBlock.word.ready;
  words[ready] = pusherOf(workerThread(0, 1), 0);
  node.system.workers[0].thread.mail.notices.enter(index);
  one.tell.add({ by: 1 });
  expect(mail.notices.hasReady).toBe(false);
  other.tell.add({ by: 2 });
  await node.system.settle();
  expect(sums(node)).toEqual([1, 2]);
});

test('TWINS-2: and mail that is announced when a batch is under way', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  duringBatch(() => {
    other.tell.add({ by: 2 });
    one.tell.add({ by: 3 });
  });
  one.tell.add({ by: 1 });
  await node.system.settle();
  expect(sums(node)).toEqual([1, 2, 3]);
});

test('TWINS-2: twins without mail cost nothing', async () => {
  const node = near();
  const [one] = await twins(node, 500);
  const looks = vi.spyOn(Twins.prototype, 'announced');
  onTestFinished(() => looks.mockRestore());
  one.tell.add({ by: 1 });
  await node.system.settle();
  expect(sums(node)).toEqual([1]);
  expect(looks.mock.calls.length).toBeLessThan(10);
});

test('TWINS-1: a twin whose mail another has sent has room again for who waits', async () => {
  const node = near({ mailboxCapacity: 8 });
  const [one, other] = await twins(node, 2);
  const { mail } = node.system.main;
  const { low, high } = other as ActorRef as ActorRefObject;
  const room = mail.roomOf(low, high);
  const calls = vi.spyOn(StandIns.prototype, 'callWaiter');
  onTestFinished(() => calls.mockRestore());
  duringBatch(() => {
    other.tell.add({ by: 2 });
    one.tell.add({ by: 3 });
  });
  one.tell.add({ by: 1 });
  await node.system.settle();
  expect(calls).toHaveBeenCalledWith(expect.objectContaining({ low }));
  expect(mail.roomOf(low, high)).toBe(room);
});

test('OUTGOING-3: the signal to a twin leaves before the mail that came after it', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  duringBatch(() => {
    node.system.exit(other, 'shutdown');
    other.tell.add({ by: 2 });
    one.tell.add({ by: 3 });
  });
  one.tell.add({ by: 1 });
  await node.system.settle();
  const { tell, signal } = FrameKind;
  expect(node.link.sent.map(({ kind }) => kind)).toEqual([tell, signal, tell, tell]);
});

test('the reference to a key is no twin of its actor, and waits for no lookup', async () => {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Room], workers: 1 });
  const [a, b, c] = [nodes.system('a'), nodes.system('b'), nodes.system('c')];
  const joins = vi.spyOn(Twins.prototype, 'join');
  const delays = vi.spyOn(Lookups.prototype, 'delay');
  onTestFinished(() => void vi.restoreAllMocks());
  const knock = async (system: SteppedSystem): Promise<ActorRef> => {
    const room = system.sharded('rooms', Room, { hosts: system === b }).of('hall');
    room.tell.knock();
    await pass(nodes, 2_000, 50);
    return room;
  };
  const { id } = await knock(b);
  b.main.names.register('hall', b.main.makeRef(idLow(id.index, id.generation), 0));
  const before = a.actorOn('b', 'hall', Room);
  await nodes.settle();
  const keys = [await knock(a), await knock(c)];
  const after = c.actorOn('b', 'hall', Room);
  await knock(c);
  expect([before, after, ...keys].map((one) => one.id)).toEqual([id, id, id, id]);
  expect([joins.mock.calls, delays.mock.calls]).toEqual([[], []]);
});

test('LOOKUP-2: mail waits for a lookup that is made when a batch is under way', async () => {
  const node = near();
  const known = await standIn(node, 1);
  duringBatch(() => {
    node.system.actorOn('far', 'total', Total);
    known.tell.add({ by: 2 });
  });
  known.tell.add({ by: 1 });
  await node.system.settle();
  expect(sums(node)).toEqual([1]);
});

test('LOOKUP-3: one ends that was not heard of yet, and at a death only the abandoned', () => {
  const thread = near().system.main;
  const { words, mail } = thread;
  const all = new Lookups({ thread, serials: new Serials(mail), resume: () => undefined });
  const lookUp = () => indexOfId(requestActor(thread, Total, { node: 'far', name: 'total' }).low);
  const known = { peer: { id: 'far' }, behaviour: thread.programFor(Total) } as StandIn;
  all.end(lookUp());
  expect(all.barrierOf(known)).toBeUndefined();
  const owner = thread.blockOf(lookUp()) + ActorBlock.word.owner;
  const barriers = [[CONTROL_THREAD, 1], [0, 0], [0, 1]].map(([published, isDead]) => {
    words[owner] = published;
    words[mail.threadBlock + ThreadBlock.word.dead] = isDead;
    all.endAbandoned();
    return all.barrierOf(known);
  });
  expect(barriers).toEqual([1, 1, undefined]);
});

test('LOOKUP-1: mail waits for an older lookup, and not for a younger one', async () => {
  const { node, number } = await behindLookup();
  expect(sums(node)).toEqual([1]);
  node.system.actorOn('far', 'total', Total);
  await answer(node, number);
  expect(sums(node)).toEqual([1, 2, 3]);
});

test('LOOKUP-1: it waits for all older ones, whichever ends first', async () => {
  const { node, known, number } = await behindLookup();
  node.system.actorOn('far', 'total', Total).tell.add({ by: 4 });
  known.tell.add({ by: 5 });
  await node.system.settle();
  await answer(node, lookups(node)[1]);
  expect(sums(node)).toEqual([1]);
  await answer(node, number);
  expect(sums(node)).toEqual([1, 2, 3, 4, 5]);
});

test('LOOKUP-1: it goes on when the lookup finds nobody', async () => {
  const { node, number } = await behindLookup();
  node.link.receive(FrameKind.missing, { number, detail: reasonNumber('noActor') });
  await node.system.settle();
  expect(sums(node)).toEqual([1, 3]);
});

test('LOOKUP-1: it waits for no spawn, no other node and no other behaviour', async () => {
  const node = near({ behaviours: [Total, Diary] });
  const known = await standIn(node, 1);
  node.system.spawnOn('far', Total);
  node.system.actorOn('elsewhere', 'total', Total);
  node.system.actorOn('far', 'diary', Diary);
  known.tell.add({ by: 1 });
  await node.system.settle();
  expect(sums(node)).toEqual([1]);
});

test('LOOKUP-2: it waits for one that has not been announced as ready', async () => {
  const node = near();
  const known = await standIn(node, 1);
  const { notices } = node.system.main.mail;
  vi.spyOn(notices, 'announce').mockImplementationOnce(() => undefined);
  node.system.actorOn('far', 'total', Total);
  known.tell.add({ by: 1 });
  await node.system.settle();
  expect([lookups(node), sums(node)]).toEqual([[], []]);
});

test('LOOKUP-3: it does not wait for one whose worker died before it was published', async () => {
  const behaviours = [Total, Seeker];
  const threads = new MortalWorkers({ behaviours, onWake: () => undefined });
  const node = near({ behaviours, threads, onWake: () => undefined });
  const { system } = node;
  const goOn = async (): Promise<void> => {
    for (let round = 0; round < 40; round++) {
      for (const end of [...threads.of(system), ...system.ends]) if (end.hasWork) end.step();
      threads.of(system);
      await system.time.run(10);
    }
  };
  const known = system.spawnOn('far', Total);
  const seeker = system.spawn(0, Seeker);
  await goOn();
  node.link.receive(FrameKind.found, { ...far(1), number: node.link.last(FrameKind.spawn).number });
  const [worker] = threads.of(system);
  const death = vi.spyOn(NewBlocks.prototype, 'publish').mockImplementationOnce(() => {
    worker.dieNow();
    return known as ActorRef as ActorRefObject;
  });
  onTestFinished(() => death.mockRestore());
  seeker.tell.seek();
  worker.step();
  worker.bury();
  known.tell.add({ by: 1 });
  for (const end of system.ends) if (end.hasWork) end.step();
  expect(sums(node)).toEqual([]);
  await goOn();
  expect(sums(node)).toEqual([1]);
});

test('OUTGOING-4: an ask behind a lookup fails when the node falls silent', async () => {
  const node = near();
  const known = await standIn(node, 1);
  node.system.actorOn('far', 'total', Total);
  const asked = known.ask.get();
  await node.system.settle();
  node.link.handler?.changed({ id: 'far', number: FAR, state: 'suspect' });
  await expect(settled(node.system, asked)).rejects.toMatchObject({ code: 'ACTORS_UNREACHABLE' });
});

test('a node stops only after the mail that a lookup has held back', async () => {
  const node = near();
  const known = await standIn(node, 1);
  const close = vi.spyOn(node.link, 'close');
  const goOn = async (): Promise<void> => {
    for (let round = 0; round < 20; round++) {
      await node.system.settle();
      await node.system.time.run(10);
    }
  };
  node.system.actorOn('far', 'total', Total);
  known.tell.add({ by: 1 });
  node.system.stop();
  await goOn();
  expect(close).not.toHaveBeenCalled();
  await answer(node, lookups(node)[0], 2);
  await goOn();
  expect([sums(node), close.mock.calls.length]).toEqual([[1], 1]);
});

test('OUTGOING-4: senders that move keep their order, whichever thread goes on', async () => {
  const [WRITERS, NOTES] = [4, 40];
  for (let seed = 1; seed <= 30; seed++) {
    got.length = 0;
    const random = seededRandom(seed);
    const pick = <T>(all: readonly T[]): T => all[random.below(all.length)];
    const nodes = steppedCluster(['a', 'b'], { behaviours: [Diary, Writer], workers: 2 });
    const [a, b] = [nodes.system('a'), nodes.system('b')];
    b.main.names.register('diary', b.spawn(0, Diary));
    const writers =
      Array.from({ length: WRITERS }, (_, sender) => a.spawn(0, Writer, { sender, sent: 0 }));
    const diaries = [a.actorOn('b', 'diary', Diary)];
    for (let note = 0; note < NOTES; note++) {
      if (random.below(10) === 0) diaries.push(a.actorOn('b', 'diary', Diary));
      for (const writer of writers) {
        if (random.below(10) === 0) writer.tell.lookUp();
        else writer.tell.write({ through: pick(diaries) });
      }
      for (let step = 0; step < 3; step++) {
        const end = pick(nodes.ends);
        if (end.hasWork || end.name.startsWith('worker')) end.step();
      }
      await a.time.run(1);
    }
    await nodes.settle();
    const inOrder = Array.from({ length: NOTES }, (_, n) => n);
    expect(got, `seed ${seed}`).toEqual(writers.map(() => inOrder));
  }
});
