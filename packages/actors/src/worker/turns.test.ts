import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref, u32 } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';

const handled: number[] = [];
let onThird: (() => void) | undefined;

const Slow = actor(import.meta.url, 'Slow', {
  state: {},
  messages: { work: { n: u32 } },
  receive: {
    work: (_self, { n }) => {
      if (handled.push(n) === 3) onThird?.();
    },
  },
});

const Sender = actor(import.meta.url, 'Sender', {
  state: {},
  messages: { send: { to: ref<typeof Slow>() } },
  receive: {
    send: (_self, { to }) => {
      for (let n = 0; n < 10; n += 1) to?.tell.work({ n });
    },
  },
});

test.each([
  { isSeries: false, isKilled: false }, { isSeries: false, isKilled: true },
  { isSeries: true, isKilled: false }, { isSeries: true, isKilled: true },
])('SCHEDULER-2: a turn ends where the watchdog finds it, %o', async ({ isSeries, isKilled }) => {
  const system = steppedSystem({ behaviours: [Slow, Sender], workers: 1 });
  const [slow, sender] = [system.spawn(0, Slow), system.spawn(0, Sender)];
  await system.settle();
  const { words, mail } = system.workers[0].thread;
  handled.length = 0;
  onThird = () => {
    words[mail.threadBlock + ThreadBlock.word.isLookDue] = 1;
    if (isKilled) system.exit(slow, 'killed');
  };
  if (isSeries) sender.tell.send({ to: slow });
  else for (let n = 0; n < 10; n += 1) slow.tell.work({ n });
  system.step(0, 2);
  expect(handled).toEqual([0, 1, 2]);
  await system.settle();
  expect(handled).toEqual([...Array(isKilled ? 3 : 10).keys()]);
});
