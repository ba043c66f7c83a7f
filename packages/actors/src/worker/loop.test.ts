import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref, reply, u32 } from '../kinds.js';
import { steppedSystem } from '../testing/index.js';
import { WorkerLoop } from './loop.js';

const ASKS = 20;
let onSum: (sum: number) => void;

const One = actor(import.meta.url, 'One', {
  state: {},
  messages: { get: reply(u32) },
  receive: { get: (_, message) => message.reply(1) },
});

async function within(depth: number, ask: () => Promise<number>): Promise<number> {
  return await (depth === 0 ? ask() : within(depth - 1, ask));
}

const Nested = actor(import.meta.url, 'Nested', {
  init: () => ({}),
  messages: { add: { one: ref<typeof One>() } },
  receive: {
    add: async (_, { one }) => {
      let sum = 0;
      for (let n = 0; n < ASKS; n++) sum += await within(5, () => one.ask.get());
      onSum(sum);
    },
  },
});

test('ACTORS-T2: a worker does not spin while a reply is on its way through awaits', async () => {
  const stepped = steppedSystem({ behaviours: [One, Nested] });
  const nested = stepped.spawn(0, Nested);
  await stepped.settle();
  nested.tell.add({ one: stepped.spawn(0, One) });
  const [{ thread, scheduler }] = stepped.workers;
  let spins = 0;
  const mayIdleSpin = (): boolean => {
    spins += 1;
    return false;
  };
  const loop = new WorkerLoop(thread, scheduler, { mayIdleSpin });
  const added = new Promise((resolve) => {
    onSum = (sum) => resolve({ sum, spins });
  });
  const running = loop.run();
  const outcome = await added;
  loop.stop();
  await running;
  expect(outcome).toEqual({ sum: ASKS, spins: 0 });
});
