import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { MessageShape } from '../behaviour-shape.js';
import type { ActorRef } from '../contract/ref.js';
import type { TracedMessage } from '../contract/tracing.js';
import { countDeadLetters } from '../dead-letters.js';
import { near, settled, Total } from '../fixtures/near-node.js';
import { settled as settledIn } from '../fixtures/stepping.js';
import { systemStats } from '../inspect.js';
import { f64, reply, u32, value } from '../kinds.js';
import { ActorBlock } from '../layouts.js';
import type { ActorRefObject } from '../ref-object.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedOptions } from '../testing/stepped.js';
import { tracer } from '../tracer.js';
import { Bursts } from './bursts.js';
import { encodeFrame, FrameKind, FrameReader } from './frame.js';

const ADD: MessageShape = { isValue: false, hasBuffer: false, bytes: 4, refs: [], result: 'none' };

/** An actor, and a tell for it with the repeats 1 to 200. */
async function scene(options: Partial<SteppedOptions> = {}) {
  const { system } = near(options);
  const total = system.spawn(0, Total);
  await system.settle();
  const repeats = Array.from({ length: 200 }, (_, n) => [FrameKind.repeat, n + 1]).flat();
  const frame = new FrameReader(Buffer.concat([
    encodeFrame(FrameKind.tell, { payload: new Uint8Array(4) }),
    new Uint8Array(Int32Array.from(repeats).buffer),
  ]));
  frame.next();
  const { main } = system;
  const own = total as ActorRef as ActorRefObject;
  const put = (shape = ADD): object => {
    new Bursts(main).put(own, shape, frame);
    const credits = main.words[main.blockOf(own.low) + ActorBlock.word.remoteDebt];
    return { read: frame.payload[0], credits, slots: systemStats(main).slots.used };
  };
  return { system, total, put };
}

test('BURST-1: a burst takes the credits that there are', async () => {
  const { system, total, put } = await scene();
  expect(put()).toEqual({ read: 160, credits: 160, slots: 3 });
  await system.settle();
  expect(await settled(system, total.ask.get())).toBe((160 * 161) / 2);
});

test.each([0, 2])('BURST-1: with %i slots it gives the other credits back', async (count) => {
  const { system, put } = await scene();
  const { slots } = system.main.mail;
  const left = Array.from({ length: count }, () => slots.take());
  vi.spyOn(slots, 'take').mockImplementation(() => left.pop() ?? 0);
  expect(put()).toEqual({ read: 64 * count, credits: 64 * count, slots: count });
});

test('BURST-1: it leaves nothing at an actor that has ended', async () => {
  const { system, total, put } = await scene();
  system.exit(total, 'normal');
  await system.settle();
  expect(put()).toEqual({ read: 0, credits: 0, slots: 0 });
});

test('BURST-3: what can be answered has a slot each', async () => {
  const { put } = await scene();
  expect(put({ ...ADD, result: 'number' })).toEqual({ read: 160, credits: 160, slots: 160 });
});

test('BURST-3, ACTORS-I2: a tracer sees each message with an id of its own', async () => {
  const sequences: number[] = [];
  const began = ({ id }: TracedMessage): void => void sequences.push(Number(id.split('.')[3]));
  const { system, put } = await scene({ tracer: tracer(import.meta.url, 'T', () => ({ began })) });
  put();
  await system.settle();
  expect(sequences).toEqual(Array.from({ length: 160 }, (_, n) => sequences[0] + n));
});

test('SERIES-4: a burst that reaches the next actor of its block is refused whole', async () => {
  const { system, total, put } = await scene({ maxActors: 1 });
  system.exit(total, 'normal');
  await system.settle();
  const next = system.spawn(0, Total);
  const { room } = next;
  expect(put()).toMatchObject({ read: 160 });
  await system.settle();
  expect(countDeadLetters(system.memory).waiting).toBe(160);
  expect([next.room, systemStats(system.main).slots.used]).toEqual([room, 0]);
  expect(await settled(system, next.ask.get())).toBe(0);
});

/** Keeps what it is told. */
const Recorder = actor(import.meta.url, 'Recorder', {
  init: (): number[] => [],
  messages: { note: { share: f64, number: u32 }, tick: {}, notes: reply(value<number[]>()) },
  receive: {
    note: async ({ state }, { share, number }) => {
      if (number % 7 === 0) await Promise.resolve();
      state.push(share + number);
    },
    tick: ({ state }) => void state.push(-1),
    notes: ({ state }, message) => message.reply(state),
  },
});

test.each(['b', 'c'])('BURST-3: fields and order are kept, for an actor on %s', async (node) => {
  const nodes = steppedCluster(['a', 'b', 'c'], { behaviours: [Recorder], workers: 1 });
  const b = nodes.system('b');
  const named = node === 'b' ? b.spawn(0, Recorder) : b.spawnOn(node, Recorder);
  await nodes.settle();
  b.main.names.register('x', named);
  const recorder = nodes.system('a').actorOn('b', 'x', Recorder);
  await nodes.settle();
  const numbers = Array.from({ length: 70 }, (_, number) => number);
  for (const number of numbers) recorder.tell.note({ share: 0.5, number });
  for (const _ of numbers) recorder.tell.tick();
  expect(await settledIn(nodes, recorder.ask.notes()))
    .toEqual([...numbers.map((number) => number + 0.5), ...numbers.map(() => -1)]);
});
