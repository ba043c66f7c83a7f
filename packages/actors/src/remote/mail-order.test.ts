/** The order of one sender's mail for one actor, through several references (OUTGOING-4). */
import { seededRandom } from '@ganglion/runtime';
import { expect, onTestFinished, test, vi } from 'vitest';
import { idLow, indexOfId } from '../actor-id.js';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { countDeadLetters } from '../dead-letters.js';
import { MortalWorkers } from '../fixtures/mortal-workers.js';
import { FAR, far, near, settled, standIn, stepControl, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { pass } from '../fixtures/stepping.js';
import { ref, u32 } from '../kinds.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { CONTROL_THREAD, reasonNumber } from '../phases.js';
import { pusherOf } from '../ready-mark.js';
import type { ActorRefObject } from '../ref-object.js';
import { Serials, serialWord } from '../serial.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { decodeUtf8 } from '../utf8.js';
import { workerThread } from '../worker-threads.js';
import { FrameKind } from './frame.js';
import { HeldMail } from './held-mail.js';
import { Lookups } from './lookups.js';
import { MailOrder } from './mail-order.js';
import { Peer } from './peer.js';
import type { StandIn } from './peer.js';
import { LOOKS_MAX, ReadyBlocks } from './ready-blocks.js';
import { SWEEP_MS } from './remote-asks.js';
import { requestActor } from './request.js';
import { StandIns } from './stand-ins.js';
import { Twins } from './twins.js';

type TotalRef = ActorRef<typeof Total>;

const WORKER = workerThread(0, 1);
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
  const late = vi.spyOn(MailOrder.prototype, 'isFree');
  late.mockImplementationOnce(function (this: MailOrder, one) {
    send();
    return this.isFree(one);
  });
  onTestFinished(() => late.mockRestore());
}

async function goOn({ system }: Near, ms = 200): Promise<void> {
  for (let passed = 0; passed < ms; passed += 10) {
    await system.settle();
    await system.time.run(10);
  }
}

const indexOf = (one: ActorRef): number => indexOfId((one as ActorRefObject).low);

const readyWord = ({ system }: Near, index: number): number =>
  system.main.blockOf(index) + ActorBlock.word.ready;

/** Marks a block as if the worker had pushed it to the stack of a thread. */
function mark(node: Near, index: number, stack: number): void {
  node.system.main.words[readyWord(node, index)] = pusherOf(WORKER, 0) + stack;
}

const suspect = ({ link }: Near): void =>
  link.handler?.changed({ id: 'far', number: FAR, state: 'suspect' });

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

test('REPEAT-1: tells through a twin are packed together, as far as is heard', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  const repeats = vi.spyOn(Peer.prototype, 'repeat');
  const spans = vi.spyOn(MailOrder.prototype, 'spanOf');
  onTestFinished(() => void vi.restoreAllMocks());
  spans.mockImplementationOnce(function (this: MailOrder, next) {
    other.tell.add({ by: 4 });
    one.tell.add({ by: 5 });
    node.system.main.mail.refill(node.system.main.blockOf(next.index));
    return this.spanOf(next);
  });
  for (const by of [1, 2, 3]) one.tell.add({ by });
  await node.system.settle();
  expect(sums(node)).toEqual([1, 2, 3, 4, 5]);
  expect(repeats.mock.calls.map(([, count]) => count)).toEqual([2]);
});

test('TWINS-1: the order holds after a pause', async () => {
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

test.each([10, 2 ** 31 + 10])('SERIAL-1: what is passed on is older than serial %i', async (n) => {
  const node = near();
  const [one, other] = await twins(node, 2);
  const { mail } = node.system.main;
  const to = { low: (one as ActorRef as ActorRefObject).low, high: node.link.number << 16 };
  const passOn = (by: number): void =>
    node.link.receive(FrameKind.tell, { ...to, payload: Uint8Array.of(by, 0, 0, 0) });
  mail.words[serialWord(mail)] = n;
  passOn(1);
  other.tell.add({ by: 2 });
  duringBatch(() => {
    one.tell.add({ by: 3 });
    passOn(4);
  });
  await node.system.settle();
  other.tell.add({ by: 6 });
  passOn(5);
  await node.system.settle();
  expect(sums(node)).toEqual([1, 2, 3, 4, 5, 6]);
});

test('LOOKUP-1: an answer wakes only the twins whose own mail it lets go', async () => {
  const node = near();
  const all = await twins(node, 50);
  for (const twin of all) {
    node.system.actorOn('far', 'other', Total).tell.add({ by: 0 });
    twin.tell.add({ by: 1 });
  }
  await node.system.settle();
  const resumed = vi.spyOn(HeldMail.prototype, 'resume');
  onTestFinished(() => resumed.mockRestore());
  for (const [n, number] of lookups(node).entries()) await answer(node, number, 2 + n);
  expect(sums(node)).toHaveLength(100);
  expect(resumed.mock.calls.length).toBeLessThanOrEqual(100);
});

test('MAIL-ORDER-1: mail waits for a new lookup that another is yet to announce', async () => {
  const node = near();
  const known = await standIn(node, 1);
  mark(node, indexOf(known) + 1, CONTROL_THREAD);
  node.system.workers[0].thread.mail.notices.enter(indexOf(known) + 1);
  node.system.actorOn('far', 'total', Total).tell.add({ by: 1 });
  known.tell.add({ by: 2 });
  await node.system.settle();
  expect(sums(node)).toEqual([]);
});

test('MAIL-ORDER-1: mail comes first that another sender is yet to announce', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  mark(node, indexOf(one), CONTROL_THREAD);
  node.system.workers[0].thread.mail.notices.enter(indexOf(one));
  one.tell.add({ by: 1 });
  other.tell.add({ by: 2 });
  await node.system.settle();
  expect(sums(node)).toEqual([1, 2]);
});

test('MAIL-ORDER-2: and mail that a worker has died over announcing', async () => {
  const behaviours = [Total];
  const threads = new MortalWorkers({ behaviours, onWake: () => undefined });
  const node = near({ behaviours, threads, onWake: () => undefined });
  const { system } = node;
  const { words, mail } = system.main;
  const sendActor = mail.threads + WORKER * (ThreadBlock.size / 4) + ThreadBlock.word.sendActor;
  const [one, other] = await twins(node, 2);
  const [worker] = threads.of(system);
  for (let step = 0; step < 3; step++) await Promise.resolve(worker.step());
  mark(node, indexOf(one), CONTROL_THREAD);
  words[sendActor] = indexOf(one);
  await worker.terminate();
  worker.step();
  await system.settle();
  words[sendActor] = 0; // as its successor does
  one.tell.add({ by: 1 });
  other.tell.add({ by: 2 });
  await system.settle();
  expect(sums(node)).toEqual([1, 2]);
});

test.each([0, 1])('MAIL-ORDER-2: and that of twin %i in the stack of a worker', async (n) => {
  const node = near();
  const all = [await standIn(node, 1), node.system.actorOn('far', 'total', Total)];
  await node.system.settle();
  mark(node, indexOf(all[n]), WORKER);
  await answer(node, lookups(node)[0]);
  for (const by of [1, 3]) {
    all[n].tell.add({ by });
    all[1 - n].tell.add({ by: by + 1 });
    await node.system.settle();
  }
  expect(sums(node)).toEqual([1, 2, 3, 4]);
  node.system.main.words[readyWord(node, indexOf(all[n]))] = 0;
  const polls = vi.spyOn(ReadyBlocks.prototype, 'postpone');
  onTestFinished(() => polls.mockRestore());
  for (const by of [5, 6]) {
    all[n].tell.add({ by });
    await node.system.settle();
  }
  expect(polls).toHaveBeenCalledOnce();
});

test('MAIL-ORDER-2: and that of a lookup whose block is there', async () => {
  const node = near();
  const [, known] = await twins(node, 2);
  mark(node, indexOf(known) + 1, WORKER);
  duringBatch(() => {
    node.system.actorOn('far', 'total', Total).tell.add({ by: 1 });
    known.tell.add({ by: 2 });
  });
  known.tell.add({ by: 0 });
  await node.system.settle();
  await answer(node, lookups(node)[0]);
  expect(sums(node)).toEqual([0, 1, 2]);
});

test('MAIL-ORDER-1: mail comes first that is announced when a batch is under way', async () => {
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

test('MAIL-ORDER-1, READY-1: a step hears of a part of a burst of lookups', async () => {
  const node = near({ maxActors: 5 * LOOKS_MAX });
  const known = await standIn(node, 1);
  const heard = vi.spyOn(Lookups.prototype, 'announced');
  onTestFinished(() => heard.mockRestore());
  known.tell.add({ by: 1 });
  for (let n = 0; n < 4 * LOOKS_MAX; n++)
    node.system.actorOn('far', 'total', Total).tell.add({ by: 2 });
  stepControl(node);
  expect(heard).toHaveBeenCalledTimes(LOOKS_MAX);
  await node.system.settle();
  expect(sums(node)).toEqual([1]);
});

test('MAIL-ORDER-1: twins without mail cost nothing', async () => {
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

test('MAIL-ORDER-1: the signal to a twin leaves before later mail through another', async () => {
  const node = near();
  const [one, other] = await twins(node, 2);
  duringBatch(() => {
    node.system.exit(other, 'shutdown');
    one.tell.note('after');
  });
  one.tell.add({ by: 1 });
  await node.system.settle();
  const kinds = node.link.sent.map(({ kind }) => kind);
  expect(kinds.slice(kinds.indexOf(FrameKind.signal)).at(-1)).toBe(FrameKind.tell);
});

test('the reference to a key is no twin of its actor, and waits for no lookup', async () => {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Room], workers: 1 });
  const [a, b, c] = [nodes.system('a'), nodes.system('b'), nodes.system('c')];
  const joins = vi.spyOn(Twins.prototype, 'join');
  const delays = vi.spyOn(HeldMail.prototype, 'delay');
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
  after.tell.knock();
  await knock(c);
  expect([before, after, ...keys].map((one) => one.id)).toEqual([id, id, id, id]);
  expect([joins.mock.calls, delays.mock.calls]).toEqual([[], []]);
});

test('LOOKUP-2: mail waits for a lookup that is made when a batch is under way', async () => {
  const node = near();
  const known = await standIn(node, 1);
  duringBatch(() => {
    node.system.actorOn('far', 'total', Total).tell.add({ by: 2 });
    known.tell.add({ by: 3 });
  });
  known.tell.add({ by: 1 });
  await node.system.settle();
  expect(sums(node)).toEqual([1]);
});

test('LOOKUP-2: one ends that was not heard of yet', () => {
  const thread = near().system.main;
  const serials = new Serials(thread.mail);
  const all = new Lookups({ thread, serials, onNew: () => undefined, resume: () => undefined });
  const known = { peer: { id: 'far' }, behaviour: thread.programFor(Total) } as StandIn;
  const lookUp = (): number => indexOf(requestActor(thread, Total, { node: 'far', name: 'total' }));
  all.end(lookUp());
  expect(all.mayMatch(known)).toBe(false);
  lookUp();
  expect(all.mayMatch(known)).toBe(true);
});

test('LOOKUP-1: mail waits for older mail in a lookup, and for no other', async () => {
  const { node, number } = await behindLookup();
  expect(sums(node)).toEqual([1]);
  node.system.actorOn('far', 'total', Total).tell.add({ by: 4 });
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

test('LOOKUP-1: one that has ended while it waited gets no turn', async () => {
  const { node, number } = await behindLookup();
  node.link.receive(FrameKind.end, { ...far(1), detail: reasonNumber('normal') });
  const turns = vi.spyOn(HeldMail.prototype, 'hold');
  onTestFinished(() => turns.mockRestore());
  await answer(node, number, 2);
  expect(turns.mock.calls.map(([one]) => one.actor)).toEqual([far(2)]);
});

test('LOOKUP-1: none waits for an empty one, a spawn, another node or behaviour', async () => {
  const node = near({ behaviours: [Total, Diary] });
  const known = await standIn(node, 1);
  node.system.actorOn('far', 'total', Total);
  node.system.spawnOn('far', Total).tell.add({ by: 1 });
  node.system.actorOn('elsewhere', 'total', Total).tell.add({ by: 2 });
  node.system.actorOn('far', 'diary', Diary).tell.note({ sender: 0, n: 0 });
  known.tell.add({ by: 3 });
  await node.system.settle();
  expect(sums(node)).toEqual([3]);
});

test('LOOKUP-1: nor for an ask in it that has failed', async () => {
  const node = near();
  const known = await standIn(node, 1);
  suspect(node);
  const lookup = node.system.actorOn('far', 'total', Total);
  lookup.ask.get().catch(() => undefined);
  known.tell.add({ by: 1 });
  lookup.tell.add({ by: 2 });
  known.tell.add({ by: 3 });
  await goOn(node);
  expect(sums(node)).toEqual([]);
  await goOn(node, SWEEP_MS);
  expect(sums(node)).toEqual([1]);
});

test('MAIL-ORDER-3: asks behind a lookup and a tell fail while the node is silent', async () => {
  const { node, known, number } = await behindLookup();
  const { low, high } = known as ActorRef as ActorRefObject;
  const room = node.system.main.mail.roomOf(low, high);
  const failure = { code: 'ACTORS_UNREACHABLE' };
  const asked = known.ask.get();
  known.tell.add({ by: 4 });
  await node.system.settle();
  expect(node.link.sent.map(({ kind }) => kind)).not.toContain(FrameKind.ask);
  suspect(node);
  await expect(settled(node.system, asked)).rejects.toMatchObject(failure);
  const waiters = vi.spyOn(StandIns.prototype, 'callWaiter');
  onTestFinished(() => waiters.mockRestore());
  await expect(settled(node.system, known.ask.get())).rejects.toMatchObject(failure);
  expect(waiters).toHaveBeenCalledOnce();
  expect(node.system.main.mail.roomOf(low, high)).toBe(room - 1);
  known.tell.add({ by: 5 });
  await node.system.settle();
  await answer(node, number);
  expect(sums(node)).toEqual([1, 2, 3, 4, 5]);
});

test('MAIL-ORDER-3: so does one that is passed on for another node', async () => {
  const { node, known } = await behindLookup();
  suspect(node);
  await node.system.settle();
  const to = { low: (known as ActorRef as ActorRefObject).low, high: node.link.number << 16 };
  const GET = 1;
  node.link.receive(FrameKind.ask, { ...to, detail: GET, number: 7, fromLow: 5_000 });
  await node.system.settle();
  const { number, payload } = node.link.last(FrameKind.reply);
  expect([number, decodeUtf8(payload)]).toEqual([7, expect.stringContaining('which is suspect')]);
});

test('SHUTDOWN-3: a stop gives up the mail in a lookup, and sends what was behind it', async () => {
  const { node } = await behindLookup();
  const closes: (readonly number[])[] = [];
  node.link.close = async () => void closes.push(sums(node));
  node.system.stop();
  await goOn(node, 1_500);
  expect(closes).toEqual([[1, 3]]);
});

test('SHUTDOWN-6: so does a leave, a second before the time of an ask is over', async () => {
  const { node } = await behindLookup();
  const leaves: (readonly number[])[] = [];
  node.link.leave = async () => void leaves.push(sums(node));
  void node.system.leave();
  await goOn(node, 3_900);
  expect([leaves, sums(node)]).toEqual([[], [1]]);
  await goOn(node);
  expect([leaves, countDeadLetters(node.system.memory).notDelivered]).toEqual([[[1, 3]], 1]);
});

test.for([
  ['stop', 100], ['leave', 5_200],
] as const)('SHUTDOWN-7: such mail for a silent node is counted in a %s', async ([how, ms]) => {
  const { node } = await behindLookup();
  const close = vi.spyOn(node.link, 'close');
  suspect(node);
  void node.system[how]();
  await goOn(node, ms);
  const { notDelivered } = countDeadLetters(node.system.memory);
  expect([close.mock.calls.length, sums(node).length + notDelivered]).toEqual([1, 3]);
});

test('DRAIN-1: a node leaves after such mail, also if the other was silent', async () => {
  const { node, number } = await behindLookup();
  const leave = vi.spyOn(node.link, 'leave');
  suspect(node);
  void node.system.leave();
  await goOn(node, 500);
  node.link.handler?.changed({ id: 'far', number: FAR, state: 'alive' });
  await goOn(node);
  expect(leave).not.toHaveBeenCalled();
  await answer(node, number);
  await goOn(node);
  expect([sums(node), leave.mock.calls.length]).toEqual([[1, 2, 3], 1]);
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
