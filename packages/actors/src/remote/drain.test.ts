import { virtualTime } from '@ganglion/runtime/testing';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ClusterSeat, Neighbour } from '../contract/cluster.js';
import type { ActorRef } from '../contract/ref.js';
import { exitEvent } from '../exit-event.js';
import { settled } from '../fixtures/stepping.js';
import { ref, reply, u32 } from '../kinds.js';
import { reasonNumber } from '../phases.js';
import { child, supervisor } from '../supervisor-spec.js';
import type { SteppedEnd } from '../testing/end.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedSystem } from '../testing/stepped.js';
import { drain, drainAtStop } from './drain.js';
import { FrameKind } from './frame.js';
import type { Peer } from './peer.js';
import { Peers } from './peers.js';

/** A node a, whose frames for b arrive so long after they were sent, or after each other. */
function scene(state: Neighbour['state'], delayMs = Infinity, isNarrow = false) {
  const { clock, timers, run } = virtualTime();
  let [buffered, parcels] = [0, 0];
  const send: ClusterSeat['send'] = (_to, { length }) => {
    buffered += length;
    const ms = isNarrow ? delayMs * (parcels += 1) : delayMs;
    if (ms < Infinity) timers.after(ms, () => void (buffered -= length));
  };
  const seat = { id: 'a', number: 1, send, bufferedBytes: (_to: string) => buffered };
  const peers = new Peers(seat as ClusterSeat, timers, () => undefined);
  return {
    peers,
    b: peers.meet({ id: 'b', number: 2, state }) as Peer,
    time: { clock, timers, askTimeoutMs: 5_000 },
    isAfter: (ms: number) => () => clock.monotonicMs() >= ms,
    endOf: async (wait: Promise<void>): Promise<number> => {
      const ended = wait.then(() => clock.monotonicMs());
      await run(6_000);
      return ended;
    },
  };
}

const no = (): boolean => false;

test('DRAIN-2: a leave waits for a suspect node, and a stop does not', async () => {
  const { time, peers, endOf } = scene('suspect');
  const { askTimeoutMs: limitMs } = time;
  const waits =
    [drain(time, limitMs, peers, () => true), drainAtStop(time, peers, () => true, no)];
  expect(await Promise.all(waits.map(endOf))).toEqual([5_000, 0]);
});

const PLAIN = { low: 1, high: 0, detail: 0, words: new Int32Array(1), word: 0, bytes: 4 };

test.for<[string, (peer: Peer) => void]>([
  ['a plain tell', (b) => b.sendPlainTell(PLAIN)],
  ['repeats', (b) => b.repeat(PLAIN, 1)],
  ['an answer', (b) => b.send(FrameKind.reply, {})],
  ['an end', (b) => b.send(FrameKind.end, { detail: reasonNumber('normal') })],
  ['an unlink', (b) => b.send(FrameKind.unlink, {})],
  ['a broken link', (b) => b.send(FrameKind.unlink, { detail: exitEvent('crashed', true, 1) })],
])('DRAIN-1: a leave waits for %s, and for nothing needless after it', async ([, send]) => {
  const { time, peers, b, endOf } = scene('alive', 100);
  send(b);
  const left = time.timers.sleep(50).then(() => {
    b.send(FrameKind.departing, {});
    return drain(time, time.askTimeoutMs, peers, no);
  });
  expect(await endOf(left)).toBe(100);
});

test.for([
  ['bounce', 180], ['letter', 180], ['tell', 100],
] as const)('DRAIN-3: with a %s meanwhile a node leaves after %i ms', async ([kind, ms]) => {
  const { time, peers, b, endOf } = scene('alive', 100);
  b.send(FrameKind.tell, {});
  time.timers.after(80, () => b.send(FrameKind[kind], {}));
  expect(await endOf(drain(time, time.askTimeoutMs, peers, no))).toBe(ms);
});

test.for([
  { kind: 'bounce', bytes: 0, state: 'alive', ms: 100 },
  { kind: 'letter', bytes: 5_000, state: 'alive', ms: 100 },
  { kind: 'bounce', bytes: 0, state: 'suspect', ms: 0 },
] as const)('DRAIN-3: a stop waits $ms ms for a $kind to a node that is $state', async (given) => {
  const { time, peers, b, endOf } = scene(given.state, 100);
  b.send(FrameKind[given.kind], { payload: new Uint8Array(given.bytes) });
  expect(await endOf(drainAtStop(time, peers, no, no))).toBe(given.ms);
});

test.for([
  { kind: 'tell', state: 'alive', delayMs: 100, ms: 100 },
  { kind: 'end', state: 'alive', delayMs: 100, ms: 100 },
  { kind: 'tell', state: 'alive', delayMs: Infinity, ms: 1_000 },
  { kind: 'tell', state: 'suspect', delayMs: 100, ms: 0 },
  { kind: 'pause', state: 'alive', delayMs: 100, ms: 0 },
] as const)('DRAIN-4: a $kind that takes $delayMs ms to a node that is $state', async (given) => {
  const { time, peers, b, endOf } = scene(given.state, given.delayMs);
  b.send(FrameKind[given.kind], {});
  expect(await endOf(drainAtStop(time, peers, no, no))).toBe(given.ms);
});

test.for([[3, 1_800], [20, 5_000]])(
  'DRAIN-4: %i parcels on a slow line are waited for %i ms',
  async ([count, ms]) => {
    const { time, peers, b, endOf } = scene('alive', 600, true);
    for (let parcel = 0; parcel < count; parcel++) {
      b.send(FrameKind.tell, {});
      peers.flush();
    }
    expect(await endOf(drainAtStop(time, peers, no, no))).toBe(ms);
  },
);

test('DRAIN-3, -4: a stop waits for ends that are told late, and for a letter after', async () => {
  const { time, peers, b, isAfter, endOf } = scene('alive', 100);
  time.timers.after(200, () => b.send(FrameKind.end, {}));
  time.timers.after(280, () => b.send(FrameKind.letter, {}));
  const hasMail = (): boolean => !isAfter(210)();
  expect(await endOf(drainAtStop(time, peers, hasMail, no))).toBe(380);
});

test('DRAIN-4: a stop waits neither for a node that goes too, nor for later mail', async () => {
  const [going, busy] = [scene('alive'), scene('alive', 100)];
  for (const { b } of [going, busy]) b.send(FrameKind.tell, {});
  going.time.timers.after(30, () => void (going.b.isDeparting = true));
  busy.time.timers.after(80, () => busy.b.send(FrameKind.reply, {}));
  const ends = [going, busy].map(({ time, peers, endOf }) =>
    endOf(drainAtStop(time, peers, no, no)));
  expect(await Promise.all(ends)).toEqual([30, 100]);
});

test.for([[1_000, 1_000], [Infinity, 5_000]])(
  'DRAIN-3: a node that is out after %d ms waits for its mail for %d ms',
  async ([outMs, ms]) => {
    const { time, peers, isAfter, endOf } = scene('alive');
    expect(await endOf(drainAtStop(time, peers, () => true, isAfter(outMs)))).toBe(ms);
  },
);

export const Desk = actor(import.meta.url, 'Desk', {
  state: {},
  messages: { file: {} },
  receive: { file: () => undefined },
});

/** Tells so often, and counts what comes back. */
export const Client = actor(import.meta.url, 'Client', {
  state: { back: u32 },
  messages: { send: { desk: ref<typeof Desk>(), count: u32 }, back: reply(u32) },
  receive: {
    send: (_self, { desk, count }) => {
      for (let n = 0; n < count; n++) desk.tell.file();
    },
    back: (self, message) => message.reply(self.state.back),
  },
  returned: (self) => void (self.state.back += 1),
});

type DeskOf = (system: SteppedSystem) => ActorRef<typeof Desk>;
const office = supervisor({ children: [child('desk', Desk)] });

test.for<[string, DeskOf]>([
  ['tree', (system) => system.singleton('Office', office).ref('desk')],
  ['singleton', (system) => system.singleton('desk', Desk)],
  ['plain actor', (system) => system.actorOn('b', 'desk', Desk)],
])('DRAIN-3: a node that leaves returns what a busy worker has for its %s', async ([, deskOf]) => {
  const nodes = steppedCluster(['a', 'b'], { behaviours: [Desk, Client], workers: 1 });
  const [a, b] = [nodes.system('a'), nodes.system('b')];
  b.main.names.register('desk', b.spawn(0, Desk));
  deskOf(b);
  await nodes.settle();
  const desk = deskOf(a);
  const client = a.spawn(0, Client);
  await nodes.settle();
  const others = nodes.ends.filter((end) => end !== (b.workers[0] as SteppedEnd));
  const passBusy = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed++) {
      for (let end; (end = others.find(({ hasWork }) => hasWork)) !== undefined;) end.step();
      await a.time.run(1);
    }
  };
  for (let round = 0; round < 3; round++) {
    client.tell.send({ desk, count: 100 });
    await passBusy(1);
  }
  let hasLeft = false;
  void b.leave().then(() => (hasLeft = true));
  await passBusy(1_015); // beyond HANDOVER-2
  b.step(0);
  await passBusy(100);
  expect([hasLeft, await settled(nodes, client.ask.back())]).toEqual([true, 300]);
});
