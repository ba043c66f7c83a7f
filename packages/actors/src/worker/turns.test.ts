import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref, u32 } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import { steppedSystem } from '../testing/index.js';

const handled: number[] = [];
let slowAt = 0;
let onSlow: (() => void) | undefined;

const Slow = actor(import.meta.url, 'Slow', {
  state: {},
  messages: { work: { n: u32 } },
  receive: {
    work: (_self, { n }) => {
      if (handled.push(n) === slowAt) onSlow?.();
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
  [3, false, false], [3, false, true], [3, true, false], [3, true, true], [9, true, false],
  [9, true, true],
])('SCHEDULER-2: the watchdog ends a turn at %i; series %s, kill %s', async (at, ...how) => {
  const [isSeries, isKilled] = how;
  slowAt = at;
  const system = steppedSystem({ behaviours: [Slow, Sender], workers: 1 });
  const [slow, sender] = [system.spawn(0, Slow), system.spawn(0, Sender)];
  await system.settle();
  const { words, mail } = system.workers[0].thread;
  handled.length = 0;
  onSlow = () => {
    words[mail.threadBlock + ThreadBlock.word.isLookDue] = 1;
    if (isKilled) system.exit(slow, 'killed');
  };
  if (isSeries) sender.tell.send({ to: slow });
  else for (let n = 0; n < 10; n += 1) slow.tell.work({ n });
  system.step(0, 2);
  expect(handled).toHaveLength(at);
  await system.settle();
  expect(handled).toEqual([...Array(isKilled ? at : 10).keys()]);
});
