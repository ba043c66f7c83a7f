/** The stop of a node whose worker does nothing, and to which the test plays another. */
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ActorRef } from '../contract/ref.js';
import { countDeadLetters } from '../dead-letters.js';
import { FAR, far, fillHeap, Link, Total } from '../fixtures/near-node.js';
import { CONTROL_THREAD, reasonNumber } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { drainInbox, failedOutcome } from '../reply.js';
import { SteppedControl } from '../testing/stepped-control.js';
import { steppedSystem } from '../testing/stepped.js';
import type { SteppedOptions } from '../testing/stepped.js';
import { ActorThread } from '../thread.js';
import { encodeFrame, FrameKind } from './frame.js';
import { UNDONE_BYTES } from './reception.js';
import { RemoteAsks } from './remote-asks.js';
import { AHEAD_MAX } from './waiting-letters.js';

const [GET, NOTE, LINE] = [1, 2, 6];
const idOf = (actor: ActorRef) => ({ low: (actor as ActorRefObject).low, high: 1 << 16 });

function scene(sizes: Partial<SteppedOptions> = {}) {
  const system = steppedSystem({ behaviours: [Total], workers: 1, ...sizes });
  const { main, time } = system;
  const { memory, clock, timers, random, askTimeoutMs } = main;
  const link = new Link();
  const control = new SteppedControl({
    main,
    thread: new ActorThread({ memory, clock, timers, random, askTimeoutMs, index: CONTROL_THREAD }),
    takeWorker: () => 0, onEvent: () => undefined, onPost: () => undefined,
    place: { seat: link, root: import.meta.url },
  });
  const { low, high } = system.spawn(0, Total) as ActorRef as ActorRefObject;
  const bounces = (): number => link.sent.filter(({ kind }) => kind === FrameKind.bounce).length;
  const closes: number[] = [];
  link.close = async () => void closes.push(bounces());
  return {
    system, link, control, closes,
    tell: (to = low): void => link.receive(FrameKind.tell,
      { low: to, high: high | (link.number << 16), payload: new Uint8Array(4) }),
    pass: async (ms: number): Promise<void> => {
      for (let passed = 0; passed < ms; passed++) {
        for (const end of control.ends) if (end.hasWork) end.step();
        await time.run(1);
      }
    },
  };
}

/** The index of no actor. */
const NOBODY = 99;

test.for([
  'stop', 'leave',
] as const)('DRAIN-3: what found no room in a mailbox goes back in a %s', async (how) => {
  const { control, closes, tell, pass } = scene();
  for (let n = 0; n < 1_000; n++) tell();
  await pass(10);
  void control[how]();
  await pass(100);
  // A mailbox takes 160 from another thread.
  expect(closes).toEqual([840]);
});

test('DRAIN-3: so does what comes while the node waits for that', async () => {
  const { link, control, closes, tell, pass } = scene();
  link.bufferedBytes = () => 1_000;
  tell(NOBODY);
  control.stop();
  await pass(100);
  tell();
  await pass(1);
  link.bufferedBytes = () => 0;
  await pass(20);
  expect(closes).toEqual([2]);
});

test('DRAIN-3: asks that wait for room for their answers fail, and do not wait on', async () => {
  const { system, link, control, pass } = scene({ heapMiB: 64 });
  const send = link.send.bind(link);
  let onTheWay = 0;
  link.send = (to, frames, attachment) => {
    onTheWay += frames.length + (attachment?.length ?? 0);
    send(to, frames, attachment);
  };
  link.bufferedBytes = () => onTheWay;
  const payload = new Uint8Array(Uint32Array.of(500_000).buffer);
  const ask = async (times: number): Promise<void> => {
    const to = idOf(system.spawn(0, Total));
    for (let n = 0; n < times; n++)
      link.receive(FrameKind.ask, { ...to, detail: LINE, fromLow: 5_000, payload });
    await pass(5);
    system.step(0);
    await pass(5);
  };
  const replies = (): number => link.sent.filter(({ kind }) => kind === FrameKind.reply).length;
  await ask(20);
  await ask(2);
  await ask(3);
  expect(replies()).toBe(20);
  control.stop();
  await pass(100);
  expect(replies()).toBe(25);
  const [, ended] = failedOutcome('ACTORS_EXITED', 'has ended');
  expect(link.last(FrameKind.reply).payload).toEqual(ended);
});

test('DRAIN-3: the other node is told once to keep the rest, and not to go on', async () => {
  const { link, control, tell, pass } = scene();
  const told = (): readonly number[] =>
    link.sent.map(({ kind }) => kind).filter((kind) => kind !== FrameKind.bounce);
  for (let n = 0; n < 2_000; n++) tell();
  await pass(1);
  expect(told()).toEqual([FrameKind.pause]);
  control.stop();
  await pass(100);
  expect(told()).toEqual([FrameKind.pause, FrameKind.departing, FrameKind.pause]);
});

test.for([
  ['leave', 4_000], ['stop', 0],
] as const)('DRAIN-3: mail that is paused holds up a %s for %i ms', async ([how, ms]) => {
  const { system, link, control, closes, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  link.receive(FrameKind.pause, far(7));
  total.tell.add({ by: 1 });
  void control[how]();
  await pass(ms);
  expect(closes).toEqual([]);
  await pass(20);
  expect(closes).toEqual([0]);
});

test.for(['not found', 'paused'])('DRAIN-3: asks fail whose actor is %s', async (state) => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  if (state === 'paused') {
    link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
    link.receive(FrameKind.pause, far(7));
  }
  link.receive(FrameKind.ask, { ...idOf(total), detail: GET, fromLow: 5_000 });
  const own = total.ask.get().catch((error: unknown) => error);
  await pass(5);
  const closes: number[] = [];
  link.close = async () => void closes.push(link.last(FrameKind.reply).payload[0]);
  control.stop();
  await pass(state === 'paused' ? 100 : 1_100);
  expect(closes).toEqual([failedOutcome('ACTORS_UNREACHABLE', '')[1][0]]);
  drainInbox(system.main);
  expect(await own).toMatchObject({ code: 'ACTORS_SYSTEM_STOPPED' });
});

test('DRAIN-3: mail that waits for a silent node is refused, not left behind', async () => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  link.handler?.changed({ id: 'far', number: far(7).high >>> 16, state: 'suspect' });
  link.handler?.changed({ id: 'third', number: 9, state: 'alive' });
  link.isFull = true;
  total.tell.add({ by: 0 });
  await pass(1);
  for (const by of [1, 2, 3]) total.tell.add({ by });
  await pass(5);
  control.stop();
  await pass(100);
  expect(countDeadLetters(system.memory).notDelivered).toBe(4);
});

test.for(['stop', 'leave'] as const)('SHUTDOWN-7: a %s counts what no link took', async (how) => {
  const { system, link, control, closes, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  link.isFull = true;
  total.tell.add({ by: 0 });
  await pass(1);
  for (const by of [1, 2, 3]) total.tell.add({ by });
  void control[how]();
  await pass(6_200);
  expect([closes, countDeadLetters(system.memory).notDelivered]).toEqual([[0], 4]);
});

test('SHUTDOWN-6: a leave returns what it cannot pass on, while it is a member', async () => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.ask, { ...idOf(total), detail: GET, fromLow: 60_000 });
  const leaves: number[] = [];
  link.leave = async () => void leaves.push(link.last(FrameKind.reply).payload[0]);
  void control.leave();
  await pass(5_200);
  expect(leaves).toEqual([failedOutcome('ACTORS_UNREACHABLE', '')[1][0]]);
});

test.for([
  ['stays', []], ['goes', [1]],
] as const)('SHUTDOWN-8: a leave with paused mail for a node that %s', async ([what, counted]) => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  link.receive(FrameKind.pause, far(7));
  if (what === 'goes') link.receive(FrameKind.departing, {});
  total.tell.add({ by: 1 });
  const counts: number[] = [];
  link.leave = async () => void counts.push(countDeadLetters(system.memory).notDelivered);
  void control.leave();
  await pass(100);
  expect(counts).toEqual(counted);
});

test('SHUTDOWN-6: what the last frame has sent back arrives before the decision', async () => {
  const { link, control, tell, pass } = scene();
  const leave = vi.spyOn(link, 'leave');
  link.stopReceiving = () => {
    link.bufferedBytes = () => 1_000;
    tell(NOBODY);
  };
  void control.leave();
  await pass(500);
  expect(leave).not.toHaveBeenCalled();
  link.bufferedBytes = () => 0;
  await pass(10);
  expect(leave).toHaveBeenCalledOnce();
});

test('SHUTDOWN-7: letters for an actor whose worker has ended are all counted', async () => {
  const { system, link, control, pass } = scene();
  const sender = system.spawn(0, Total);
  system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  const { low: fromLow, high: fromHigh } = idOf(sender);
  const number = 1 + link.last(FrameKind.behaviour).number;
  const fields = { ...far(7), number, fromLow, fromHigh, payload: new Uint8Array(4) };
  const count = 4 * AHEAD_MAX;
  link.close = async () => {
    for (let n = 0; n < count; n++) link.receive(FrameKind.bounce, fields);
  };
  // The last thing that the exchange does: a real control thread takes no step after it.
  const counts: number[] = [];
  const last = vi.spyOn(RemoteAsks.prototype, 'close')
    .mockImplementationOnce(() => void counts.push(countDeadLetters(system.memory).waiting));
  onTestFinished(() => last.mockRestore());
  control.stop();
  await pass(100);
  expect(counts).toEqual([count]);
});

test('DRAIN-1: mail that waits for room in a stand-in holds up a leave', async () => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  const blocks = fillHeap(system);
  const note = system.main.codec.encode('x'.repeat(5_000));
  link.receive(FrameKind.tell, { ...idOf(total), detail: NOTE, payload: note });
  const left = vi.spyOn(link, 'leave');
  void control.leave();
  await pass(100);
  expect(left).not.toHaveBeenCalled();
  for (const block of blocks) system.main.heap.free(block);
  await pass(100);
  expect([left.mock.calls.length, link.last(FrameKind.tell).low]).toEqual([1, 7]);
});

test('DRAIN-3: a stop returns the mail that waits for room in a stand-in', async () => {
  const { system, link, control, closes, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  fillHeap(system);
  const note = system.main.codec.encode('x'.repeat(5_000));
  link.receive(FrameKind.tell, { ...idOf(total), detail: NOTE, payload: note });
  control.stop();
  await pass(100);
  expect(closes).toEqual([1]);
});

test('SHUTDOWN-4: a node that has had nothing of this one hears nothing of its stop', async () => {
  const { link, control, closes, pass } = scene();
  control.stop();
  await pass(20);
  expect([closes, link.sent]).toEqual([[0], []]);
});

test('DRAIN-3: mail behind a full link, where letters may be, holds up a stop', async () => {
  const { system, link, control, closes, pass } = scene();
  const total = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  link.isFull = true;
  // The first waits for the link, the second in its mailbox.
  for (const by of [1, 2]) {
    total.tell.add({ by });
    await pass(1);
  }
  control.stop();
  await pass(100);
  expect(closes).toEqual([]);
  link.isFull = false;
  await pass(20);
  const tells = link.sent.filter(({ kind }) => kind === FrameKind.tell);
  expect([closes, tells.length]).toEqual([[0], 2]);
});

test('RECEPTION-4: what a link gives back before or as it closes is all undone', async () => {
  const { system, link, control, pass } = scene();
  const frame = encodeFrame(FrameKind.tell, { ...far(7), payload: new Uint8Array(UNDONE_BYTES) });
  const counted: number[] = [];
  const count = (): void => void counted.push(countDeadLetters(system.memory).unknown);
  const lastOfAll = vi.spyOn(RemoteAsks.prototype, 'close').mockImplementation(count);
  const giveBack = (): void => {
    count();
    for (let n = 0; n < 20; n++) link.handler?.returned('far', frame, 'unknown');
  };
  link.close = async () => giveBack();
  giveBack();
  control.stop();
  await pass(100);
  lastOfAll.mockRestore();
  expect(counted).toEqual([0, 20, 40]);
});

test('DRAIN-3: letters that wait for a sender of another node hold up a stop', async () => {
  const { system, link, control, pass } = scene();
  const passing = system.spawnOn('far', Total);
  await pass(5);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  const behaviour = link.last(FrameKind.behaviour);
  link.receive(FrameKind.behaviour, behaviour);
  link.receive(FrameKind.tell, {
    ...idOf(passing), number: 1 + behaviour.number, fromLow: 9, fromHigh: far(9).high,
    payload: new Uint8Array(4),
  });
  await pass(5);
  const count = 10 * AHEAD_MAX;
  const told = link.last(FrameKind.tell);
  for (let n = 0; n < count; n++) link.receive(FrameKind.bounce, told);
  let letters = 0;
  link.close = async () => {
    letters = link.sent.filter(({ kind }) => kind === FrameKind.letter).length;
  };
  control.stop();
  await pass(100);
  expect(letters).toBe(count);
});

test.for(['left', 'removed'])('DRAIN-3: who is out (%s) waits for nothing', async (how) => {
  const { link, control, closes, tell, pass } = scene();
  const getOut = async (): Promise<void> => {
    link.bufferedBytes = () => 1_000;
    tell(NOBODY);
  };
  if (how === 'left') {
    link.leave = getOut;
    void control.leave();
  } else {
    link.handler?.ended('removed');
    await getOut();
    control.stop();
  }
  await pass(20);
  expect(closes).toEqual([1]);
});

/** Half a second into a stop or a leave, with an exit signal for a spawn that is not answered. */
async function stopping(state: 'alive' | 'suspect', how: 'stop' | 'leave' = 'stop') {
  const made = scene();
  const { system, link, control, pass } = made;
  const total = system.spawnOn('far', Total);
  await pass(5);
  system.exit(total, 'shutdown');
  link.handler?.changed({ id: 'far', number: FAR, state });
  link.handler?.changed({ id: 'third', number: 9, state: 'alive' });
  void control[how]();
  await pass(500);
  return made;
}

test('SHUTDOWN-3: an exit signal waits for the answer to its spawn', async () => {
  const { link, closes, pass } = await stopping('alive');
  expect(closes).toEqual([]);
  link.receive(FrameKind.found, { ...far(7), number: link.last(FrameKind.spawn).number });
  await pass(20);
  expect([closes, link.last(FrameKind.signal)]).toMatchObject([[0], far(7)]);
});

test('DRAIN-2: for that of a suspect node only in a leave', async () => {
  expect((await stopping('suspect')).closes).toEqual([0]);
  expect((await stopping('suspect', 'leave')).closes).toEqual([]);
});

test.for([
  ['stop', 'shutdown'], ['leave', 'nodeLost'],
] as const)('REQUEST-4: a spawn that comes late in a %s ends as %s', async ([how, reason]) => {
  const { system, link, control, pass } = scene();
  const total = system.spawnOn('far', Total);
  total.tell.add({ by: 1 }); // which holds the node up
  await pass(5);
  link.receive(FrameKind.behaviour, link.last(FrameKind.behaviour));
  const spawn = link.last(FrameKind.spawn);
  void control[how]();
  await pass(100);
  link.receive(FrameKind.spawn, spawn);
  link.receive(FrameKind.find, { ...spawn, number: 77, payload: Buffer.from('name') });
  await pass(5);
  expect(link.sent.slice(-2)).toMatchObject([
    { kind: FrameKind.missing, number: spawn.number, detail: reasonNumber(reason) },
    { kind: FrameKind.missing, number: 77, detail: reasonNumber('noActor') },
  ]);
});
