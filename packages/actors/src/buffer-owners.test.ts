/** Code that outlives the owner of a buffer reaches nobody else's. */
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { BufferKeeper, OwnedBuffer } from './contract/buffers.js';
import { settled } from './fixtures/near-node.js';
import { filled, inUse, Shelf } from './fixtures/porters.js';
import { buffer } from './kinds.js';
import { ThreadBlock } from './layouts.js';
import { child, supervisor } from './supervisor-spec.js';
import { steppedSystem } from './testing/stepped.js';
import { SlotSurvey } from './worker/slot-survey.js';

test.each(['development', 'off'] as const)('an ended message has none (%s)', async (checks) => {
  const messages: { readonly block: OwnedBuffer }[] = [];
  const Late = actor(import.meta.url, 'Late', {
    state: {},
    messages: { take: { block: buffer } },
    receive: { take: (_self, message) => void messages.push(message) },
  });
  const system = steppedSystem({ behaviours: [Late, Shelf], checks });
  const shelf = system.spawn(0, Shelf);
  system.spawn(0, Late).tell.take({ block: system.allocate(1) });
  await system.settle();
  shelf.tell.make({ sizeBytes: 10 });
  await system.settle();
  expect(() => messages[0]?.block.write((bytes) => bytes.fill(9))).toThrow(/its message/);
  expect(await settled(system, shelf.ask.sums())).toEqual([10]);
});

test('OWNED-3: a function that would go on later never has the bytes', async () => {
  const block = filled(steppedSystem({ behaviours: [] }), 1, 1);
  expect(() => block.write(async (bytes) => bytes.fill(await Promise.resolve(9))))
    .toThrow('synchronous function');
  expect(() => block.read(function* (bytes) { yield* bytes; })).toThrow('synchronous function');
  await Promise.resolve();
  expect(block.read(([byte]) => byte)).toBe(1);
});

test.each(['throws', 'rejects'])('LIVES-4: an init that %s gives the next nothing', async (how) => {
  const selves: BufferKeeper[] = [];
  const Shaky = actor(import.meta.url, 'Shaky', {
    init: (self) => {
      if (selves.push(self) !== 2) return 0;
      self.allocate(1);
      if (how === 'throws') throw new Error('not now');
      return Promise.reject<number>(new Error('not now'));
    },
    messages: {},
    receive: {},
  });
  const system = steppedSystem({ behaviours: [Shaky] });
  const spec = supervisor({ children: [child('shaky', Shaky)] });
  system.exit((await settled(system, system.supervise('top', spec))).ref('shaky'), 'killed');
  await system.settle();
  await system.time.run(100);
  await system.settle();
  expect(selves).toHaveLength(3);
  expect(() => selves[1]?.allocate(1)).toThrow('an actor that ends takes no buffers');
  expect(inUse(system.memory).slots).toBe(0);
});

test.each([
  ['a buffer', 2], ['reserved for a reply', 1],
])('SURVEY-3: the slot that a dead worker had in hand may be %s elsewhere', async (_, count) => {
  const found: unknown[] = [];
  let slot = 0;
  const Last = actor(import.meta.url, 'Last', {
    init: () => 0,
    messages: { stop: {} },
    receive: {
      stop: (self) => {
        slot = thread.words[inHand];
        self.stop();
      },
    },
    // Its first tell has the slot of `stop`, which the other worker takes again next.
    terminate: () => {
      for (const sizeBytes of [1, 2].slice(0, count)) system.on(0, shelf).tell.make({ sizeBytes });
      system.step(1);
      void system.on(1, shelf).ask.sums();
      // As if it had died just before this call, which has emptied its hand.
      thread.words[inHand] = slot;
      const survey = new SlotSurvey(thread);
      survey.begin();
      found.push(system.memory.slots.isTaken(slot), [...survey.end().empty]);
    },
  });
  const system = steppedSystem({ behaviours: [Shelf] });
  const shelf = system.spawn(1, Shelf);
  const [{ thread }] = system.workers;
  const inHand = thread.mail.threadBlock + ThreadBlock.word.inHand;
  thread.programFor(Last);
  system.spawn(0, Last).tell.stop();
  await system.settle();
  expect([found, inUse(system.memory).slots]).toEqual([[true, []], count]);
});
