import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { ref, u32, value } from '../kinds.js';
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

const Reader = actor(import.meta.url, 'Reader', {
  state: {},
  messages: { read: value<Uint8Array>() },
  receive: { read: () => undefined },
});

test.each([
  [20_479, 100], [20_480, 96], [101_376, 20],
])('ACTORS-S3: at 1 + %i bytes ÷ 1,024 a message, a turn has %i', (payloadBytes, count) => {
  const system = steppedSystem({ behaviours: [Reader], workers: 1 });
  const reader = system.spawn(0, Reader);
  const headBytes = system.main.codec.encode(new Uint8Array(payloadBytes)).length - payloadBytes;
  for (let n = 0; n < count + 5; n++) reader.tell.read(new Uint8Array(payloadBytes - headBytes));
  expect([system.step(0, 1), system.step(0, 1)]).toEqual([count, 5]);
});
