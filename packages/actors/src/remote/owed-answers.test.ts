/** Answers for a node that is the test's, and to which little arrives. */
import { expect, test } from 'vitest';
import type { MessageShape } from '../behaviour-shape.js';
import type { ActorRef } from '../contract/ref.js';
import { FAR, near, settled, standIn, Total } from '../fixtures/near-node.js';
import type { ActorRefObject } from '../ref-object.js';
import { FrameKind } from './frame.js';
import { BYTES_MAX, OwedAnswers } from './owed-answers.js';

/** Their numbers among the messages of Total. */
const [GET, LINE] = [1, 6];
const LENGTH = 500_000;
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
  const payload = new Uint8Array(Uint32Array.of(LENGTH).buffer);
  const pass = async (): Promise<void> => {
    await system.time.run(100);
    await system.settle();
  };
  return {
    link, system, here, own, there, onTheWay, pass,
    count: (kind: number) => link.sent.filter((frame) => frame.kind === kind).length,
    ask: (times: number) => {
      const ask = { ...own, detail: LINE, fromLow: 5_000, payload };
      for (let number = 0; number < times; number++)
        link.receive(FrameKind.ask, { ...ask, number });
      return pass();
    },
  };
}

test('OWED-1: asks wait for room for their answers, and go as those arrive', async () => {
  const { onTheWay, pass, count, ask } = await scene();
  await ask(1);
  await ask(60);
  expect(count(FrameKind.reply)).toBe(FITTING);
  onTheWay.splice(0, 5);
  await pass();
  expect(count(FrameKind.reply)).toBe(FITTING + 5);
});

test('OWED-1, INCOMING-4: those of a node that is gone hold up no mail behind them', async () => {
  const { link, system, here, own, pass, ask } = await scene();
  await ask(1);
  await ask(60);
  link.receive(FrameKind.tell, { ...own, payload: new Uint8Array([1, 0, 0, 0]) });
  expect(await settled(system, here.ask.get())).toBe(0);
  link.handler?.changed({ id: 'far', number: FAR, state: 'gone' });
  await pass();
  expect(await settled(system, here.ask.get())).toBe(1);
});

test('OWED-1: the asks of another message go on meanwhile', async () => {
  const { link, system, pass, count, ask } = await scene();
  await ask(1);
  await ask(60);
  const { low } = system.spawn(0, Total) as ActorRef as ActorRefObject;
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
  /** @returns how many asks were admitted, each answered at once */
  const answer = (message: MessageShape, bytes: number, timesMax = Infinity): number => {
    let times = 0;
    for (; times < timesMax && owed.admits(message); times++)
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
    for (; times < 100 && owed.admits(message); times++) owed.expect(message);
    return times;
  };
  return { link, owed, one, other, answer, burst, admitted };
}

test('OWED-1: a second message with large answers gets half of what is left', () => {
  const { one, other, answer } = accounts();
  expect([answer(one, BYTES_MAX / 16), answer(other, BYTES_MAX / 16)]).toEqual([8, 4]);
});

test('OWED-1: answers to come hold up their own message, while one of it is on its way', () => {
  const { link, owed, one, other, answer, admitted } = accounts();
  answer(one, LENGTH, 1);
  expect([admitted(one), answer(other, LENGTH, 5)]).toEqual([FITTING - 1, 5]);
  link.arrived = link.given - LENGTH;
  expect([admitted(one), owed.bytes]).toEqual([100, LENGTH]);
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
  answer(one, LENGTH / 10, 1);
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

test('OWED-1: small answers lower what is expected, and alone are not counted', () => {
  const { owed, one, other, answer } = accounts();
  answer(one, LENGTH, 1);
  answer(one, 10, 99);
  answer(other, 10, 99);
  for (let n = 0; n < 1_000; n++) owed.expect(one);
  expect([owed.admits(one), owed.bytes]).toEqual([true, LENGTH + 990]);
});

test('OWED-2: mail leaves although answers alone would fill the link', async () => {
  const { link, there, pass, count, ask } = await scene();
  await ask(40);
  expect(link.bufferedBytes()).toBeGreaterThan(2 ** 24);
  there.tell.add({ by: 1 });
  await pass();
  expect(count(FrameKind.tell)).toBe(1);
});
