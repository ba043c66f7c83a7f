/** An actor that stops and leaves one thing behind, which the short way must not pass over. */
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { inspectActor } from './inspect.js';
import { f64, ref } from './kinds.js';
import { ActorBlock } from './layouts.js';
import type { ActorRefObject } from './ref-object.js';
import { steppedSystem } from './testing/stepped.js';

const Leaver = actor(import.meta.url, 'Leaver', {
  state: {},
  messages: { request: {}, end: {}, timed: {}, named: {}, watch: { other: ref() } },
  receive: {
    // No name is kept from the messages of timers.
    request: () => undefined,
    end: (self) => self.stop(),
    timed: (self) => {
      self.after(1_000, self.ref).end();
      self.stop();
    },
    named: (self) => {
      self.register('leaver', self.ref);
      self.stop();
    },
    watch: (self, { other }) => void self.monitor(other),
  },
  down: () => undefined,
});

const Wide = actor(import.meta.url, 'Wide', {
  state: { a: f64, b: f64, c: f64, d: f64, e: f64, f: f64, g: f64, h: f64, last: f64 },
  messages: { end: {} },
  receive: {
    end: (self) => {
      states.push(self.state.a + self.state.last);
      self.stop();
    },
  },
});
const states: number[] = [];

/** Mail of the worker's own thread takes no credit that an end would have to return. */
function oneWorker(maxActors = 1) {
  const system = steppedSystem({ behaviours: [Leaver, Wide], workers: 1, maxActors });
  const [{ thread }] = system.workers;
  const leaver = () => thread.spawn(Leaver, {}, thread.here).as(Leaver);
  return { system, thread, leaver };
}

test('a state larger than an actor\'s own heap is freed', async () => {
  const { system, thread } = oneWorker();
  const blocks = new Set<number>();
  for (const last of [1, 2, 3]) {
    const wide = thread.spawn(Wide, { last }, thread.here);
    blocks.add(thread.words[thread.blockOf(wide.low) + ActorBlock.plain.heapBlock]);
    wide.as(Wide).tell.end();
    await system.settle();
  }
  expect([states, blocks.size, blocks.has(0)]).toEqual([[1, 2, 3], 1, false]);
});

test('a timer ends', async () => {
  const { system, thread, leaver } = oneWorker();
  leaver().tell.timed();
  await system.settle();
  expect(thread.words[system.memory.region.plan.sections.timerHeads.word + 1]).toBe(0);
});

test('a name is dropped', async () => {
  const { system, thread, leaver } = oneWorker();
  leaver().tell.named();
  await system.settle();
  expect(thread.words[system.memory.region.plan.sections.nameHints.word + 1]).toBe(0);
});

test('MAILBOX-3: credits of other threads come back', async () => {
  const { system } = oneWorker();
  const first = system.spawn(0, Leaver);
  const { room } = first;
  first.tell.end();
  await system.settle();
  expect(system.spawn(0, Leaver).room).toBe(room);
});

test('MAILBOX-5: mail behind the last message is refused', async () => {
  const { system, thread, leaver } = oneWorker();
  const { tell } = leaver();
  tell.end();
  tell.timed();
  await system.settle();
  expect(thread.mail.hasMail(thread.blockOf(leaver().id.index))).toBe(false);
});

test('RELATIONS-4: an actor that is watched leaves no record', async () => {
  const { system, thread, leaver } = oneWorker(2);
  const [watcher, other] = [leaver(), leaver()];
  watcher.tell.watch({ other });
  await system.settle();
  other.tell.end();
  await system.settle();
  watcher.tell.end();
  await system.settle();
  expect(thread.relations.records.used).toBe(0);
});

test('an actor that has ended is inspected without what the next of its block does', async () => {
  const { system, thread, leaver } = oneWorker();
  const gone = leaver() as ActorRef as ActorRefObject;
  system.exit(gone, 'killed');
  await system.settle();
  const next = thread.spawn(Wide, {}, thread.here);
  const block = thread.blockOf(next.low);
  thread.words[block + ActorBlock.word.incarnation] = 4;
  thread.words[block + ActorBlock.word.exitReason] = 1;
  expect(inspectActor(thread, gone.low, gone.high))
    .toMatchObject({ id: 'an ended actor#1', state: 'exited', restarts: 0, lastExit: undefined });
});
