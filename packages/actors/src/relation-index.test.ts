/** The links of an actor that has many, on the shipped Relations without a scheduler. */
import { expect, test, vi } from 'vitest';
import { idLow, indexOfId } from './actor-id.js';
import { exitEvent } from './exit-event.js';
import { ActorBlock } from './layouts.js';
import { SystemMemory } from './memory.js';
import { Notices } from './notices.js';
import { FIRST_WORKER_THREAD } from './phases.js';
import { Relations } from './relations.js';

const SPOKES = 1_000;
const KILLED = exitEvent('killed', true, 1);
const [hub, late, ...spokes] = Array.from({ length: SPOKES + 2 }, (_, n) =>
  ({ low: idLow(n + 1, 0), high: 0 }));

/** The ends of two workers; the first has linked the hub with all spokes. */
function linked(): readonly Relations[] {
  const memory = new SystemMemory({
    workers: 2, maxActors: 2 * SPOKES, slots: 64, heapMiB: 1, mailboxCapacity: 8, node: 0,
    names: 1, timers: 1, relations: 4 * SPOKES, generations: 100,
  });
  const { words, plan } = memory.region;
  for (const { low } of [hub, late, ...spokes]) {
    const block = plan.sections.actors.word + (indexOfId(low) * ActorBlock.size) / 4;
    words[block + ActorBlock.word.idLow] = low;
  }
  const workers = [FIRST_WORKER_THREAD, FIRST_WORKER_THREAD + 1].map((thread) =>
    new Relations({ words, plan, thread }, new Notices(memory, thread, 0)));
  for (const spoke of spokes) workers[0].make(hub, spoke, true);
  expect(workers[0].isLinked(hub, late)).toBe(false);
  return workers;
}

test('RELATION-INDEX-1: a link and an unlink look at a few ends, however many there are', () => {
  const [own, far] = linked();
  const stateOf = vi.spyOn(own.records, 'stateOf');
  for (let round = 0; round < 20; round++) {
    far.make(late, hub, true);
    expect([own.unlink(hub, late), own.isLinked(hub, late)]).toEqual([true, false]);
    expect(own.unlink(hub, spokes[round])).toBe(true);
  }
  expect(stateOf.mock.calls.length).toBeLessThan(20 * 10);
});

test.each<readonly [string, (relations: Relations) => void]>([
  ['a sweep', (relations) => relations.sweep(hub)],
  ['an exit', ({ exits }) => exits.exited(hub, KILLED)],
  ['an exit for monitors', ({ exits }) => exits.exitedForMonitors(hub, KILLED)],
])('RELATION-INDEX-2: a link is found that came during %s on another thread', (_, take) => {
  const [own, far] = linked();
  // The newest end stays listed, and is put back above the one that comes meanwhile.
  own.make(spokes[0], hub, false);
  own.unlink(hub, spokes[1]);
  const stateOf = far.records.stateOf.bind(far.records);
  vi.spyOn(far.records, 'stateOf').mockImplementationOnce((record) => {
    own.make(late, hub, true);
    return stateOf(record);
  });
  take(far);
  expect(own.isLinked(hub, late)).toBe(true);
});

test('BOND-5: links are new once, and again after a sweep, which may free the last seen', () => {
  const [own, far] = linked();
  expect(own.newlyLinkedTo(hub)).toHaveLength(SPOKES);
  far.make(late, hub, true);
  expect([own.newlyLinkedTo(hub), own.newlyLinkedTo(hub)]).toEqual([[late], []]);
  own.unlink(hub, spokes[0]);
  own.sweep(hub);
  expect(own.newlyLinkedTo(hub)).toHaveLength(SPOKES);
});
