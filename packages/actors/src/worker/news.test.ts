/** An actor that has more news than a pass takes. */
import { expect, test, vi } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { value } from '../kinds.js';
import { RelationSurvey } from '../relation-survey.js';
import { steppedSystem } from '../testing/index.js';

const REDUCTIONS = 10;
const COUNT = 5 * REDUCTIONS;

const heard: number[] = [];
let monitors: number[] = [];

const Idle = actor(import.meta.url, 'Idle', { state: {}, messages: {}, receive: {} });

const Watcher = actor(import.meta.url, 'Watcher', {
  state: {},
  messages: { watch: value<readonly ActorRef[]>(), forget: {} },
  receive: {
    watch: (self, message) => void (monitors = message.value.map((one) => self.monitor(one))),
    forget: (self) => monitors.forEach((monitor) => self.demonitor(monitor)),
  },
  down: (_self, { monitor }) => void heard.push(monitor),
});

/** All that it watches have ended but the last, and it has had one pass. */
async function behind() {
  heard.length = 0;
  const system = steppedSystem({ behaviours: [Idle, Watcher], reductions: REDUCTIONS });
  const watcher = system.spawn(0, Watcher);
  const others = Array.from({ length: COUNT + 1 }, () => system.spawn(1, Idle));
  watcher.tell.watch(others);
  await system.settle();
  const [last] = others.splice(-1);
  for (const other of others) system.exit(other, 'killed');
  system.step(1);
  const { thread } = system.workers[0];
  const walked = vi.spyOn(thread.relations, 'nextNews');
  system.step(0);
  expect(heard).toHaveLength(REDUCTIONS);
  return { system, watcher, last, thread, walked };
}

test('NEWS-3: a pass walks no news but those that it handles', async () => {
  const { system, walked } = await behind();
  await system.settle();
  expect(heard).toHaveLength(COUNT);
  expect(walked).toHaveBeenCalledTimes(COUNT);
});

test('NEWS-3: news that come meanwhile are handled after those that were kept', async () => {
  const { system, last } = await behind();
  system.exit(last, 'killed');
  system.step(1);
  await system.settle();
  expect(heard).toEqual(monitors);
});

test('RELATIONS-4: an actor that ends leaves no record of the news that it has kept', async () => {
  const { system, watcher, last, thread } = await behind();
  system.exit(watcher, 'killed');
  system.exit(last, 'killed');
  await system.settle();
  expect(heard).toHaveLength(REDUCTIONS);
  expect(thread.relations.records.used).toBe(0);
});

test('RELATIONS-4: nor does one that has nothing else left', async () => {
  const { system, watcher, thread } = await behind();
  watcher.tell.forget();
  system.step(0);
  system.step(0);
  expect(thread.relations.hasNews(watcher.id.index)).toBe(true);
  system.exit(watcher, 'killed');
  await system.settle();
  expect(thread.relations.records.used).toBe(0);
});

test('RELATION-SURVEY-1: news that were kept are not taken for lost', async () => {
  const { system, watcher, thread } = await behind();
  const survey =
    new RelationSurvey(thread.relations.records, thread.index, () => [watcher.id.index]);
  survey.begin();
  survey.end();
  await system.settle();
  expect(heard).toEqual(monitors.slice(0, COUNT));
});
