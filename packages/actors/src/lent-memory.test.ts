import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { lentValue, value } from './kinds.js';
import { LentMemory } from './lent-memory.js';
import { steppedSystem } from './testing/stepped.js';

const LARGE = 10_000;

test('LENT-1: what is kept has no bytes when its message is given back', () => {
  const memory = new LentMemory();
  const first = memory.copy(1, new Uint8Array(LARGE).fill(1));
  const other = memory.copy(2, new Uint8Array(LARGE).fill(2));
  const part = first.subarray(5);
  expect(first).toEqual(new Uint8Array(LARGE).fill(1));
  memory.end(1);
  expect([first.length, part.length, other.length]).toEqual([0, 0, LARGE]);
  const next = memory.copy(3, new Uint8Array(LARGE).fill(3));
  expect([next.length, first.length, part.length]).toEqual([LARGE, 0, 0]);
  memory.end(2);
  memory.end(2);
  memory.end(3);
  expect(memory.isLending).toBe(false);
});

const kept: Uint8Array[] = [];

export const Keeper = actor(import.meta.url, 'Keeper', {
  init: () => ({}),
  messages: { keep: value<Uint8Array>() },
  receive: { keep: (_, message) => void kept.push(message.value) },
});

export const Reader = actor(import.meta.url, 'Reader', {
  init: (self) => ({ keeper: self.spawn(Keeper) }),
  messages: { read: lentValue<Uint8Array>(), await: lentValue<Uint8Array>() },
  receive: {
    read: ({ state }, message) => {
      kept.push(message.value, message.value.slice());
      state.keeper.tell.keep(message.value);
    },
    await: async (_, message) => {
      const bytes = message.value;
      await Promise.resolve();
      kept.push(bytes.slice());
    },
  },
});

test('LENT-2: what a handler copies or passes on lasts, and what it awaits with', async () => {
  kept.length = 0;
  const system = steppedSystem({ behaviours: [Reader, Keeper], workers: 1 });
  const reader = system.spawn(0, Reader);
  await system.settle();
  for (const byte of [1, 2]) reader.tell.read(new Uint8Array(LARGE).fill(byte));
  reader.tell.await(new Uint8Array(LARGE).fill(3));
  await system.settle();
  expect(kept.map(({ length, 0: first }) => [length, first]).toSorted()).toEqual([
    [0, undefined], [0, undefined],
    [LARGE, 1], [LARGE, 1], [LARGE, 2], [LARGE, 2], [LARGE, 3],
  ]);
});

export const Thrower = actor(import.meta.url, 'Thrower', {
  init: () => ({}),
  messages: { pass: value<ActorRef>(), fail: lentValue<Uint8Array>() },
  receive: {
    pass: (_, message): void => message.value.as(Thrower).tell.fail(new Uint8Array(LARGE)),
    fail: () => {
      throw new Error('with lent memory');
    },
  },
  returned: () => undefined,
});

test('LENT-1: memory is back when its message goes back to another worker', async () => {
  const system = steppedSystem({ behaviours: [Thrower] });
  system.spawn(0, Thrower).tell.pass(system.spawn(1, Thrower));
  await system.settle();
  expect(system.exits).toMatchObject([{ text: 'with lent memory' }]);
  expect(system.workers[1]?.thread.references.lent.isLending).toBe(false);
});

export const Filler = actor(import.meta.url, 'Filler', {
  init: (self) => ({ keeper: self.spawn(Keeper) }),
  messages: { scratch: {}, buffer: {} },
  receive: {
    scratch: (self) => {
      for (const byte of [1, 2])
        self.scratch(1, (bytes) => self.state.keeper.tell.keep(bytes.fill(byte)));
    },
    buffer: (self) => {
      for (const byte of [1, 2]) {
        const buffer = self.allocate(1);
        buffer.write((bytes) => bytes.fill(byte));
        buffer.read((bytes) => self.state.keeper.tell.keep(bytes));
        buffer.free();
      }
    },
  },
});

test.each([
  ['scratch', 'development'], ['scratch', 'off'], ['buffer', 'development'], ['buffer', 'off'],
] as const)('LENT-2: bytes of a %s are passed on as a copy, checks %s', async (way, checks) => {
  kept.length = 0;
  const system = steppedSystem({ behaviours: [Filler, Keeper], workers: 1, checks });
  system.spawn(0, Filler).tell[way]();
  await system.settle();
  expect(kept).toEqual([Uint8Array.of(1), Uint8Array.of(2)]);
  expect(system.workers[0]?.thread.references.lent.isLending).toBe(false);
});

export const Ticker = actor(import.meta.url, 'Ticker', {
  init: () => ({}),
  messages: { begin: {}, tick: lentValue<Uint8Array>() },
  receive: {
    begin: (self): void => void self.every(10, self.ref).tick(new Uint8Array(LARGE).fill(1)),
    tick: (_, message) => void kept.push(message.value.slice()),
  },
});

test('LENT-2: memory is back after each message of an interval, whose slot stays', async () => {
  kept.length = 0;
  const system = steppedSystem({ behaviours: [Ticker], workers: 1 });
  system.spawn(0, Ticker).tell.begin();
  await system.settle();
  for (const ticks of [1, 2]) {
    await system.time.run(10);
    await system.settle();
    expect(kept.map((bytes) => bytes[LARGE - 1])).toEqual(Array(ticks).fill(1));
    expect(system.workers[0]?.thread.references.lent.isLending).toBe(false);
  }
});
