/** More stand-ins have links to tell than a step takes (READY-4). */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { far, near, stepControl, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { reply, u32 } from '../kinds.js';
import { FrameKind } from './frame.js';
import { LINKS_MAX, LOOKS_MAX } from './ready-blocks.js';

const COUNT = 5 * LINKS_MAX;
const [LINK, UNLINK] = [0, 1];

let others: readonly ActorRef[] = [];

const Linker = actor(import.meta.url, 'Linker', {
  state: {},
  messages: { link: reply(u32), unlink: reply(u32), part: {} },
  receive: {
    link: (self, message) => {
      for (const other of others) self.link(other);
      message.reply(0);
    },
    unlink: (self, message) => {
      for (const other of others) self.unlink(other);
      message.reply(0);
    },
    part: (self) => {
      for (const other of others) self.unlink(other);
      self.stop();
    },
  },
});

async function scene() {
  const here = near({ behaviours: [Total, Linker], maxActors: 2 * COUNT, relations: 4 * COUNT });
  const { system, link } = here;
  const made = Array.from({ length: COUNT }, () => system.spawnOn('far', Total));
  await system.settle();
  for (const { kind, number } of link.sent.splice(0))
    if (kind === FrameKind.spawn) link.receive(FrameKind.found, { ...far(number), number });
  others = made.map((one) => system.on(0, one));
  const linker = system.spawn(0, Linker);
  await system.settle();
  const own = ({ id }: ActorRef) => ({ low: id.index, high: link.number << 16 });
  const askFromFar = (detail: number): void => {
    link.receive(FrameKind.ask, { ...own(linker), number: 1, detail, fromLow: 1_000 });
    system.step(0);
  };
  return { ...here, linker, own, askFromFar };
}

const stepsOf = (here: Near): readonly (readonly number[])[] =>
  Array.from({ length: 10 }, () => stepControl(here));

const longest = (steps: readonly (readonly number[])[]): number =>
  Math.max(...steps.map(({ length }) => length));

test('READY-4: an answer waits for the links before it, which take several steps', async () => {
  const here = await scene();
  here.askFromFar(LINK);
  const steps = stepsOf(here);
  expect(steps.flat().filter((kind) => kind !== FrameKind.behaviour))
    .toEqual([...Array.from({ length: COUNT }, () => FrameKind.link), FrameKind.reply]);
  expect(longest(steps)).toBeLessThanOrEqual(LINKS_MAX + LOOKS_MAX + 1);
});

test('READY-4: each burst is told in parts, however many came before', async () => {
  const here = await scene();
  for (const detail of [LINK, UNLINK, LINK, UNLINK]) {
    here.askFromFar(detail);
    const steps = stepsOf(here);
    expect(steps.flat().at(-1)).toBe(FrameKind.reply);
    expect(longest(steps)).toBeLessThanOrEqual(LINKS_MAX + LOOKS_MAX + 1);
  }
});

test('READY-4: an end waits for them too', async () => {
  const here = await scene();
  const { system, link, linker, own } = here;
  const earlier = system.spawn(0, Total);
  for (const one of [linker, earlier]) link.receive(FrameKind.watch, own(one));
  here.askFromFar(LINK);
  await system.settle();
  link.sent.length = 0;
  // Its end makes the deputy ready before the stand-ins.
  system.exit(earlier, 'killed');
  system.step(0);
  linker.tell.part();
  system.step(0);
  const steps = stepsOf(here);
  const { unlink, end } = FrameKind;
  expect(steps.flat()).toEqual([...Array.from({ length: COUNT }, () => unlink), end, end]);
  expect(longest(steps)).toBeLessThanOrEqual(2 * LINKS_MAX + LOOKS_MAX);
});

test('READY-4: an answer does not wait for ever, though links change without end', async () => {
  const here = await scene();
  let steps = 0;
  do here.askFromFar(steps % 2 === 0 ? LINK : UNLINK);
  while (!stepControl(here).includes(FrameKind.reply) && ++steps < 20);
  expect(steps).toBe((2 * COUNT) / LINKS_MAX);
});

test('READY-4: nor if in each step it finds many links, and an end then finds few', async () => {
  const here = await scene();
  const { system, link, own } = here;
  others = others.slice(0, LINKS_MAX + LOOKS_MAX / 2);
  let steps = 0;
  do {
    const mortal = system.spawn(0, Total);
    link.receive(FrameKind.watch, own(mortal));
    system.exit(mortal, 'killed');
    system.step(0);
    here.askFromFar(steps % 2 === 0 ? LINK : UNLINK);
  } while (!stepControl(here).includes(FrameKind.reply) && ++steps < 20);
  expect(steps).toBe(3);
});
