import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { DyingWorker, FAR, NEAR } from '../fixtures/dying-worker.js';
import { f64, reply, u32, value } from '../kinds.js';
import { ThreadBlock } from '../layouts.js';
import type { Scheduler } from './scheduler.js';
import { SlotSurvey } from './slot-survey.js';

const Sleeper = actor(import.meta.url, 'Sleeper', {
  state: { timer: f64, rings: u32 },
  messages: { arm: {}, disarm: {}, ring: {}, rings: reply(u32) },
  receive: {
    arm: (self) => void (self.state.timer = self.after(5, self.ref).ring()),
    disarm: (self) => void self.cancel(self.state.timer),
    ring: (self) => void (self.state.rings += 1),
    rings: (self, message) => message.reply(self.state.rings),
  },
});

function handleOne(scheduler: Scheduler): void {
  scheduler.turns.reductions = 1;
  scheduler.step(1);
}

test.each([
  'before', 'after',
])('TIMERS-6: a message that is cancelled %s a move outlives the first worker', async (when) => {
  const stage = new DyingWorker([Sleeper], []);
  const sleeper = stage.spawnOf(Sleeper, NEAR, {});
  sleeper.tell.arm();
  await stage.step();
  sleeper.tell.disarm();
  stage.time.advance(5);
  await stage.step(({ scheduler, thread }) => {
    if (when === 'before') handleOne(scheduler);
    else scheduler.drainReady();
    scheduler.stealing.hand(thread.mail.runQueue.pop(), FAR);
  });
  if (when === 'after') handleOne(stage.far.scheduler);
  stage.die();
  await stage.step();
  const rings = sleeper.ask.rings();
  await stage.settle();
  expect([stage.deaths, await rings, sleeper.incarnation]).toEqual([1, 0, 1]);
  const { slots } = stage.memory;
  for (let slot = 1; slot <= slots.count; slot++) expect(slots.isTaken(slot)).toBe(false);
});

const Reader = actor(import.meta.url, 'Reader', {
  state: {},
  messages: { note: {}, text: value<string>(), ask: reply(u32), fail: {} },
  receive: {
    note: () => undefined,
    text: () => undefined,
    ask: (_self, message) => message.reply(1),
    fail: () => expect.fail('on request'),
  },
});

test('SURVEY-4: what a living worker is giving back is not lost with its sender', async () => {
  const stage = new DyingWorker([Reader], []);
  const { tell, ask } = stage.on(stage.far, stage.spawnOf(Reader, NEAR, {}, 0), Reader);
  void ask.ask();
  tell.note();
  tell.text('x'.repeat(1_000));
  tell.fail();
  tell.note();
  const passes = stage.near.thread.mail.threadBlock + ThreadBlock.word.sendPasses;
  const lost = new Set<number>();
  stage.beforeWrite = () => {
    // A successor waits for the end of a send.
    if ((stage.main.words[passes] & 1) !== 0) return;
    const survey = new SlotSurvey(stage.far.thread);
    survey.begin();
    for (const slot of survey.end().empty) lost.add(slot);
  };
  await stage.step();
  expect([...lost]).toEqual([]);
});
