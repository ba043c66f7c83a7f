/** A burst of requests, which the control thread takes a part at a time. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { textOf } from '../errors.js';
import { far, near, standIn, Total } from '../fixtures/near-node.js';
import type { Near } from '../fixtures/near-node.js';
import { ref, reply, u32 } from '../kinds.js';
import { ActorBlock } from '../layouts.js';
import { FIRST_WORKER_THREAD, Signal } from '../phases.js';
import { Relations } from '../relations.js';
import { imageOf, placeActor } from '../spawn.js';
import { FrameKind } from './frame.js';
import { LOOKS_MAX, ReadyBlocks } from './ready-blocks.js';

const Linker = actor(import.meta.url, 'Linker', {
  state: { friend: ref() },
  messages: { greet: { other: ref() }, confirm: reply(u32), part: {} },
  receive: {
    confirm: (self, message) => {
      if (self.state.friend) self.link(self.state.friend);
      message.reply(1);
    },
    part: (self) => {
      if (self.state.friend) self.unlink(self.state.friend);
      throw new Error('after the unlink');
    },
    greet: (self, { other }) => {
      self.link(other);
      other.as(Total).tell.add({ by: 1 });
    },
  },
});

/** Its start is a signal to its worker. */
const Heir = actor(import.meta.url, 'Heir', {
  init: () => 1,
  messages: { get: reply(u32) },
  receive: { get: (self, message) => message.reply(self.state) },
});

const node = (): Near => near({ behaviours: [Total, Linker, Heir], maxActors: 4 * LOOKS_MAX });

/** Of another behaviour than `standIn` has, whose mail would wait its turn (MAIL-ORDER-1). */
function burst({ system }: Near, count: number): readonly ActorRef[] {
  return Array.from({ length: count }, (_, n) => system.actorOn('far', `t${n}`, Heir));
}

/** One step of the control thread. */
function stepControl({ system }: Near): void {
  const [control] = system.ends.filter((end) =>
    end.hasWork && !system.workers.some((worker) => worker === end));
  control?.step();
}

function kindsOf({ link }: Near, ...kinds: readonly number[]): readonly number[] {
  return link.sent.map(({ kind }) => kind).filter((kind) => kinds.includes(kind));
}

test('a mark is passed when those before it have been looked at, whoever came after', async () => {
  const here = node();
  await here.system.settle();
  const step = vi.spyOn(ReadyBlocks.prototype, 'step');
  burst(here, 2 * LOOKS_MAX);
  stepControl(here);
  const isPassed = (step.mock.contexts[0] as ReadyBlocks).mark();
  step.mockRestore();
  burst(here, 2 * LOOKS_MAX);
  expect(isPassed()).toBe(false);
  stepControl(here);
  expect([isPassed(), kindsOf(here, FrameKind.find).length]).toEqual([true, 2 * LOOKS_MAX]);
});

test('READY-1: a step sends a part of a burst, and the rest follows in order', async () => {
  const here = node();
  const names = burst(here, 3 * LOOKS_MAX).map((_, n) => `t${n}`);
  stepControl(here);
  expect(kindsOf(here, FrameKind.find)).toHaveLength(LOOKS_MAX);
  await here.system.settle();
  const asked = here.link.sent.filter(({ kind }) => kind === FrameKind.find);
  expect(asked.map(({ payload }) => new TextDecoder().decode(payload))).toEqual(names);
});

test('BORDER-6: a reference that overtakes its request is taken care of first', async () => {
  const here = node();
  const known = await standIn(here, 7);
  known.tell.add({ by: 1 });
  const who = burst(here, 3 * LOOKS_MAX)[2 * LOOKS_MAX] as ActorRef; // there are more
  known.tell.friend({ who });
  stepControl(here);
  const { find, unresolved, tell } = FrameKind;
  expect(kindsOf(here, find)).toHaveLength(2 * LOOKS_MAX + 1);
  expect(kindsOf(here, find, unresolved, tell).slice(-3)).toEqual([find, unresolved, tell]);
});

test('OUTGOING-3: a link leaves before the mail after it, also behind a burst', async () => {
  const here = node();
  const { system, link } = here;
  const other = await standIn(here, 7);
  const linker = system.spawn(0, Linker);
  link.receive(FrameKind.pause, far(7));
  other.tell.add({ by: 1 });
  await system.settle();
  link.receive(FrameKind.resume, far(7));
  burst(here, 2 * LOOKS_MAX);
  linker.tell.greet({ other });
  system.step(0);
  await system.settle();
  expect(kindsOf(here, FrameKind.link, FrameKind.tell).at(-1)).toBe(FrameKind.tell);
});

test('READY-1: a block that has ended while it waited is left to its next owner', async () => {
  const here = node();
  const { system, link } = here;
  const ended = await standIn(here, 7);
  burst(here, 2 * LOOKS_MAX);
  ended.tell.add({ by: 1 });
  stepControl(here);
  link.receive(FrameKind.end, far(7));
  let heir = system.spawn(0, Heir);
  while (heir.id.index !== ended.id.index) heir = system.spawn(0, Heir);
  stepControl(here);
  stepControl(here);
  const answer = heir.ask.get();
  await system.settle();
  expect(await answer).toBe(1);
});

test('DRAIN-1: a node does not leave before it has looked at mail behind a burst', async () => {
  const here = node();
  const { system, link } = here;
  const known = await standIn(here, 7);
  burst(here, 3 * LOOKS_MAX);
  known.tell.add({ by: 1 });
  let told: readonly number[] | undefined;
  link.leave = async () => void (told = kindsOf(here, FrameKind.tell));
  void system.leave();
  for (let steps = 0; steps < 10; steps++) {
    stepControl(here);
    await system.time.run(10);
  }
  expect(told).toEqual([FrameKind.tell]);
});

test('READY-3: a link leaves before the answer that was given after it', async () => {
  const here = node();
  const { system, link } = here;
  const linker = system.spawn(0, Linker, { friend: await standIn(here, 7) });
  await system.settle();
  const own = { low: linker.id.index, high: link.number << 16 };
  burst(here, 3 * LOOKS_MAX);
  link.receive(FrameKind.ask, { ...own, number: 1, detail: 1, fromLow: 1_000 });
  system.step(0);
  await system.settle();
  expect(kindsOf(here, FrameKind.link, FrameKind.reply)).toEqual([FrameKind.link, FrameKind.reply]);
});

test('READY-3: an unlink leaves before the end of its actor, which would break it', async () => {
  const here = node();
  const { system, link } = here;
  const linker = system.spawn(0, Linker, { friend: await standIn(here, 7) });
  const earlier = system.spawn(0, Total);
  for (const { id } of [linker, earlier])
    link.receive(FrameKind.watch, { low: id.index, high: link.number << 16 });
  void linker.ask.confirm();
  await system.settle();
  // Its end makes the deputy ready before the stand-in.
  system.exit(earlier, 'killed');
  system.step(0);
  linker.tell.part();
  system.step(0);
  await system.settle();
  expect(kindsOf(here, FrameKind.unlink, FrameKind.end).at(-1)).toBe(FrameKind.end);
  expect(kindsOf(here, FrameKind.unlink)).toHaveLength(1);
});

test('WATCH-3: a step ends though actors exit as fast as it reads of them', async () => {
  const here = node();
  const { system, link } = here;
  const living = Array.from({ length: 20 }, () => system.spawn(0, Total));
  for (const { id } of living)
    link.receive(FrameKind.watch, { low: id.index, high: link.number << 16 });
  await system.settle();
  const killNext = (): void => {
    for (const next of living.splice(0, 1)) system.exit(next, 'killed');
    system.step(0);
  };
  killNext();
  const reading = vi.spyOn(Relations.prototype, 'nextNews');
  reading.mockImplementation((end) => {
    killNext();
    return system.main.relations.records.news.next(end);
  });
  stepControl(here);
  const first = kindsOf(here, FrameKind.end).length;
  await system.settle();
  reading.mockRestore();
  expect([first, kindsOf(here, FrameKind.end).length]).toEqual([1, 20]);
});

test('an actor of another node gets no name here, also behind a burst', async () => {
  const here = node();
  const { system } = here;
  burst(here, 2 * LOOKS_MAX);
  const refusal = system.registerInCluster('x', system.spawnOn('far', Total)).catch(textOf);
  await system.settle();
  await system.time.run(6_000);
  await system.settle();
  expect(await refusal).toContain('may lead to another node');
});

test('TENANCY-2: a singleton behind a burst does not start on a node that leaves', async () => {
  const here = node();
  const { system, link } = here;
  const take = vi.fn<typeof link.lease>(async () => ({
    name: '', epoch: 1, isHeld: () => true, validForMs: () => 60_000,
    release: async () => undefined,
  }));
  link.lease = take;
  burst(here, 2 * LOOKS_MAX);
  system.singleton('single', Total);
  const left = system.leave();
  await system.settle();
  await system.time.run(10);
  await system.settle();
  await left;
  expect(take).not.toHaveBeenCalled();
});

test('READY-2: a new stand-in has not the place of the one before it in its block', async () => {
  const here = node();
  const { system, link } = here;
  const ended = await standIn(here, 7);
  ended.tell.add({ by: 1 });
  link.receive(FrameKind.end, far(7));
  const names: string[] = [];
  do names.push(`t${names.length}`);
  while (system.actorOn('far', names.at(-1) ?? '', Total).id.index !== ended.id.index);
  await system.settle();
  const asked = link.sent.filter(({ kind }) => kind === FrameKind.find);
  expect(names.length).toBeGreaterThan(1);
  expect(asked.map(({ payload }) => new TextDecoder().decode(payload))).toEqual(names);
});

test('BORDER-6: also a stand-in whose block is still in the stack of a worker', async () => {
  const here = node();
  const { system, link } = here;
  const { words, mail } = system.main;
  const known = await standIn(here, 7);
  const next = system.spawn(0, Total).id.index + 1;
  const mark = system.main.blockOf(next) + ActorBlock.word.ready;
  words[mark] = mail.notices.pusher + FIRST_WORKER_THREAD;
  const who = system.actorOn('far', 'late', Total);
  expect(who.id.index).toBe(next);
  known.tell.friend({ who });
  await system.settle();
  const { find, unresolved, tell } = FrameKind;
  expect(link.sent.slice(-3).map(({ kind }) => kind)).toEqual([find, unresolved, tell]);
});

/** A watched actor that may start again. Returns what signals it, unseen by the control thread. */
function restartable({ system, link }: Near): (...signals: readonly number[]) => void {
  const { main, workers } = system;
  const placement = { thread: workers[0].thread.index, isPinned: false };
  const { low, high } =
    placeActor(main, imageOf(main, Total, undefined), { placement, restartType: 1, parent: 0 });
  link.receive(FrameKind.watch, { low, high: link.number << 16 });
  return (...signals) => {
    for (const bits of signals) {
      main.mail.notices.signal(low, high, bits);
      system.step(0);
    }
  };
}

/** A watched actor with a link to the other node. */
async function linked(here: Near): Promise<ActorRef<typeof Linker>> {
  const { system, link } = here;
  const linker = system.spawn(0, Linker, { friend: await standIn(here, 7) });
  void linker.ask.confirm();
  await system.settle();
  link.receive(FrameKind.watch, { low: linker.id.index, high: link.number << 16 });
  return linker;
}

test('WATCH-3: a look tells all exits that it finds of one actor', async () => {
  const here = node();
  const [twice, once] = [restartable(here), restartable(here)];
  await here.system.settle();
  twice(Signal.killed, Signal.start, Signal.killed);
  once(Signal.killed);
  stepControl(here);
  expect(kindsOf(here, FrameKind.exit)).toHaveLength(3);
});

test('WATCH-1: an exit is not told as the end that comes while links are told', async () => {
  const here = node();
  const [early, late] = [restartable(here), restartable(here)];
  await here.system.settle();
  early(Signal.killed, Signal.end);
  late(Signal.killed, Signal.start);
  const telling = vi.spyOn(ReadyBlocks.prototype, 'tellLinks');
  telling.mockImplementationOnce(() => late(Signal.shutdown, Signal.end));
  await here.system.settle();
  telling.mockRestore();
  const { exit, end } = FrameKind;
  expect(kindsOf(here, exit, end)).toEqual([end, exit, end]);
});

test('READY-3: an unlink leaves before an end that is found with a mere exit', async () => {
  const here = node();
  const signal = restartable(here);
  const linker = await linked(here);
  signal(Signal.killed);
  linker.tell.part();
  here.system.step(0);
  await here.system.settle();
  expect(kindsOf(here, FrameKind.unlink, FrameKind.end)).toEqual([FrameKind.unlink, FrameKind.end]);
});

test('READY-3, WATCH-2: and before one that is found without a monitor', async () => {
  const here = near({ behaviours: [Total, Linker], relations: 1 });
  (await linked(here)).tell.part();
  here.system.step(0);
  here.system.time.advance(100);
  await here.system.settle();
  expect(kindsOf(here, FrameKind.unlink, FrameKind.end)).toEqual([FrameKind.unlink, FrameKind.end]);
});
