/** Answers for a node that is the test's, and to which little arrives. */
import { expect, test } from 'vitest';
import type { MessageShape } from '../behaviour-shape.js';
import type { ActorRef } from '../contract/ref.js';
import { FAR, near, settled, standIn, Total } from '../fixtures/near-node.js';
import type { ActorRefObject } from '../ref-object.js';
import { encodeFrame, FrameKind } from './frame.js';
import { BYTES_MAX, OwedAnswers } from './owed-answers.js';
import { PAUSE } from './queue.js';

/** Their numbers among the messages of Total. */
const [GET, LINE] = [1, 6];
const ONE = new Uint8Array([1, 0, 0, 0]);
const LENGTH = 500_000;
const payload = new Uint8Array(Uint32Array.of(LENGTH).buffer);
const FITTING = Math.ceil(BYTES_MAX / 2 / LENGTH);

async function scene() {
  const node = near({ heapMiB: 64 });
  const { link, system } = node;
  const here = system.spawn(0, Total);
  const own = { low: (here as ActorRef as ActorRefObject).low, high: 1 << 16 };
  const there = await standIn(node, 7);
  const onTheWay: number[] = [];
  const send = link.send.bind(link);
  link.send = (to, frames, attachment) => {
    onTheWay.push(frames.length + (attachment?.length ?? 0));
    send(to, frames, attachment);
  };
  link.bufferedBytes = () => onTheWay.reduce((sum, bytes) => sum + bytes, 0);
  let asked = 0;
  /** The asks are numbered from 0 on. */
  const receive = (times: number, low = own.low): void => {
    const ask = { ...own, low, detail: LINE, fromLow: 5_000, payload };
    for (let n = 0; n < times; n++) link.receive(FrameKind.ask, { ...ask, number: asked++ });
  };
  const pass = async (): Promise<void> => {
    await system.time.run(100);
    await system.settle();
  };
  return {
    link, system, here, own, there, onTheWay, receive, pass,
    count: (kind: number) => link.sent.filter((frame) => frame.kind === kind).length,
    answered: () => link.sent
      .filter(({ kind }) => kind === FrameKind.reply)
      .map(({ number }) => number),
    /** Steps the control thread, and not the worker. */
    look: () => {
      for (const end of system.ends.slice(2)) end.step();
    },
    another: () => (system.spawn(0, Total) as ActorRef as ActorRefObject).low,
    ask: (times: number, low?: number) => {
      receive(times, low);
      return pass();
    },
  };
}

test('OWED-1: asks wait for room for their answers, and go as those arrive', async () => {
  const { onTheWay, pass, count, ask } = await scene();
  await ask(FITTING);
  await ask(60);
  expect(count(FrameKind.reply)).toBe(FITTING);
  onTheWay.splice(0, 5);
  await pass();
  expect(count(FrameKind.reply)).toBe(FITTING + 5);
});

test('OWED-1: so it is when the room comes right behind them', async () => {
  const { onTheWay, receive, pass, count, ask } = await scene();
  await ask(FITTING);
  receive(60);
  onTheWay.splice(0, 5);
  await pass();
  expect(count(FrameKind.reply)).toBe(FITTING + 5);
});

test('OWED-1: once none waits, the answers to come count no more', async () => {
  const { onTheWay, pass, count, ask } = await scene();
  await ask(FITTING);
  await ask(2);
  onTheWay.splice(0, 5);
  await pass();
  await ask(20);
  expect(count(FrameKind.reply)).toBe(FITTING + 22);
});

test('INCOMING-8: the oldest ask goes first, however many wait for its actor', async () => {
  const { onTheWay, receive, pass, answered, another, ask } = await scene();
  await ask(FITTING);
  await ask(3);
  await ask(1, another());
  await ask(1, another());
  await ask(1);
  for (let n = 0; n < 7; n++) {
    onTheWay.shift();
    if (n === 0) receive(1, another());
    await pass();
  }
  expect(answered().slice(FITTING)).toEqual([0, 1, 2, 3, 4, 5, 6].map((n) => FITTING + n));
});

test('INCOMING-8: an ask that had room for its answer waits only for its mailbox', async () => {
  const { link, own, onTheWay, look, pass, answered, another, ask } = await scene();
  link.handler?.changed({ id: 'third', number: FAR + 1, state: 'alive' });
  await ask(FITTING);
  await ask(1);
  await ask(5, another());
  const tell = encodeFrame(FrameKind.tell, { ...own, payload: ONE });
  for (let n = 0; n < 1_000; n++) link.handler?.receive('third', tell);
  onTheWay.shift();
  look();
  await pass();
  expect(answered().slice(FITTING).toSorted((a, b) => a - b)).toEqual([FITTING, FITTING + 1]);
});

test('OWED-1: asks behind mail that waited for its mailbox are held too', async () => {
  const { link, own, count, ask } = await scene();
  await ask(FITTING);
  for (let n = 0; n < 300; n++) link.receive(FrameKind.tell, { ...own, payload: ONE });
  await ask(5);
  expect(count(FrameKind.reply)).toBe(FITTING);
});

test('INCOMING-8: one look hands out all the room, to any number of queues', async () => {
  const { system, onTheWay, look, another, ask } = await scene();
  await ask(FITTING);
  const lows = Array.from({ length: 6 }, another);
  for (const low of lows) await ask(1, low);
  onTheWay.splice(0, 4);
  look();
  expect(system.step(0)).toBe(4);
});

test('INCOMING-1: a trickle of mail behind a held ask pauses nobody', async () => {
  const { link, own, count, ask } = await scene();
  await ask(FITTING);
  await ask(1);
  for (let n = 1; n < PAUSE.frames - 1; n++) link.receive(FrameKind.tell, { ...own, payload: ONE });
  await ask(0);
  expect(count(FrameKind.pause)).toBe(0);
  await ask(1);
  expect(count(FrameKind.pause)).toBe(1);
});

test('INCOMING-2: the first held ask is answered when its actor ends, or its time', async () => {
  const { system, here, pass, answered, another, ask } = await scene();
  await ask(FITTING);
  await ask(1);
  await ask(1, another());
  system.exit(here, 'killed');
  await pass();
  await pass();
  expect(answered().slice(FITTING)).toEqual([FITTING]);
  await system.time.run(5_000);
  await pass();
  expect(answered().slice(FITTING)).toEqual([FITTING, FITTING + 1]);
});

test('INCOMING-9: so is one behind others, and the mail behind it goes on', async () => {
  const { link, system, here, own, pass, answered, count, another, ask } = await scene();
  await ask(FITTING);
  await ask(1, another());
  await ask(1);
  const low = another();
  link.receive(FrameKind.ask, { ...own, low, number: 99, detail: LINE, fromLow: 300, payload });
  link.receive(FrameKind.tell, { ...own, payload: ONE });
  system.exit(here, 'killed');
  await pass();
  await pass();
  expect([answered().slice(FITTING), count(FrameKind.bounce)]).toEqual([[FITTING + 1], 1]);
  await pass();
  await pass();
  expect(answered().slice(FITTING)).toEqual([FITTING + 1, 99]);
});

test('OWED-1, INCOMING-4: those of a node that is gone hold up no mail behind them', async () => {
  const { link, system, here, own, pass, ask } = await scene();
  await ask(FITTING);
  await ask(60);
  link.receive(FrameKind.tell, { ...own, payload: ONE });
  expect(await settled(system, here.ask.get())).toBe(0);
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  await pass();
  expect(await settled(system, here.ask.get())).toBe(1);
});

test('OWED-1: the asks of another message go on meanwhile', async () => {
  const { link, pass, count, another, ask } = await scene();
  await ask(FITTING);
  await ask(60);
  const low = another();
  for (let number = 100; number < 200; number++)
    link.receive(FrameKind.ask, { low, high: 1 << 16, number, detail: GET, fromLow: 5_000 });
  await pass();
  expect(count(FrameKind.reply)).toBe(FITTING + 100);
});

/** Two messages, and a node to which nothing arrives until it is said. */
function accounts() {
  const link = { arrived: 0, given: 0 };
  const owed = new OwedAnswers(() => link.arrived);
  const [one, other] = [{}, {}] as [MessageShape, MessageShape]; // only told apart
  /** As of an ask in a queue, which from its first refusal on never gets empty. */
  const admits = (message: MessageShape): boolean => {
    const holder = owed.holderOf(message, true);
    if (holder !== undefined) holder.holds = 1;
    return holder === undefined;
  };
  /** @returns how many asks were admitted, each answered at once */
  const answer = (message: MessageShape, bytes: number, timesMax = Infinity): number => {
    let times = 0;
    for (; times < timesMax && admits(message); times++)
      owed.add(owed.expect(message), link.given += bytes, bytes);
    return times;
  };
  /** Of asks that were all admitted before the first answer. */
  const burst = (message: MessageShape, times: number): void => {
    for (let n = 0; n < times; n++) owed.add(owed.expect(message), link.given += LENGTH, LENGTH);
  };
  /** @returns how many of 100 asks were admitted, none answered */
  const admitted = (message: MessageShape): number => {
    let times = 0;
    for (; times < 100 && admits(message); times++) owed.expect(message);
    return times;
  };
  return { link, owed, one, other, answer, burst, admitted };
}

test('OWED-1: a second message with large answers gets half of what is left', () => {
  const { one, other, answer } = accounts();
  expect([answer(one, BYTES_MAX / 16), answer(other, BYTES_MAX / 16)]).toEqual([8, 4]);
});

test('OWED-1: answers to come hold up no message whose answers never filled their part', () => {
  const { one, other, answer, admitted } = accounts();
  answer(one, LENGTH, 1);
  answer(other, LENGTH, 5);
  expect(admitted(one)).toBe(100);
});

test('OWED-1: they hold up their own message while some of it wait', () => {
  const { link, one, other, answer, admitted } = accounts();
  answer(one, LENGTH);
  link.arrived = link.given - 4 * LENGTH;
  expect([admitted(one), answer(other, LENGTH, 5)]).toEqual([FITTING - 4, 5]);
});

test('OWED-3: none waits on an idle line, although a few of its answers are on their way', () => {
  const { link, owed, one, answer, admitted } = accounts();
  answer(one, LENGTH);
  link.arrived = link.given - 2 * LENGTH;
  expect([admitted(one), owed.bytes]).toEqual([100, 2 * LENGTH]);
});

test('OWED-3: asks that waited behind the answers to another message do not all go at once', () => {
  const { link, one, other, answer, burst } = accounts();
  answer(one, LENGTH);
  const own = link.given;
  burst(other, 100);
  link.arrived = own;
  expect(answer(one, LENGTH, 100)).toBe(0);
  link.arrived = link.given - BYTES_MAX / 2;
  expect(answer(one, LENGTH, 100)).toBe(9);
});

test('OWED-3: a small answer among large ones does not let them all go either', () => {
  const { link, one, other, answer, burst } = accounts();
  answer(one, LENGTH, 1);
  link.arrived = link.given;
  answer(one, 10, 1);
  burst(other, 100);
  expect(answer(one, LENGTH, 100)).toBe(0);
});

test('OWED-3: however many asks are unanswered, more go at the rate of a busy line', () => {
  const { link, owed, one, other, answer, burst, admitted } = accounts();
  answer(one, LENGTH / 10);
  link.arrived = link.given;
  for (let n = 0; n < 10_000; n++) owed.expect(one);
  burst(other, 4);
  const counts = Array.from({ length: 6 }, () => {
    link.arrived += LENGTH;
    burst(other, 1);
    return admitted(one);
  });
  expect(counts.slice(3)).toEqual([10, 10, 10]);
});

test('OWED-3: a message whose answers have become small waits no more', () => {
  const { link, one, other, answer, burst, admitted } = accounts();
  answer(one, LENGTH, 1);
  link.arrived = link.given;
  answer(one, 10, 100);
  burst(other, 100);
  expect(admitted(one)).toBe(100);
});

test('OWED-1: large answers are counted behind any number of small ones', () => {
  const { link, one, answer } = accounts();
  answer(one, 2 * LENGTH, 1);
  answer(one, 10, 3_000);
  link.arrived = 2 * LENGTH;
  expect(answer(one, LENGTH, 100)).toBe(FITTING);
});

test('OWED-1: and before them, although the average is small', () => {
  const { one, other, answer, burst, admitted } = accounts();
  answer(one, LENGTH, 1);
  answer(one, 10, 3_000);
  burst(other, 100);
  expect(admitted(one)).toBe(0);
});

test('OWED-1: small answers lower what is expected, and alone are not counted', () => {
  const { link, owed, one, other, answer, admitted } = accounts();
  answer(one, LENGTH);
  link.arrived = link.given - 3 * LENGTH;
  answer(one, 10, 297);
  answer(other, 10, 99);
  expect([admitted(one), owed.bytes]).toEqual([100, 3 * LENGTH + 2_970]);
});

test('OWED-2: mail leaves although answers alone would fill the link', async () => {
  const { link, there, pass, count, ask } = await scene();
  await ask(40);
  expect(link.bufferedBytes()).toBeGreaterThan(2 ** 24);
  there.tell.add({ by: 1 });
  await pass();
  expect(count(FrameKind.tell)).toBe(1);
});
