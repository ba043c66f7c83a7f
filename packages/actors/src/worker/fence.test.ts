/** What workers run under a lease, by the time that the control thread tells them. */
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { value } from '../kinds.js';
import { SystemBlock } from '../layouts.js';
import { imageOf, placeActor } from '../spawn.js';
import { steppedSystem } from '../testing/stepped.js';
import type { SteppedSystem } from '../testing/stepped.js';

const done: string[] = [];
/** Called in a turn. */
let during: () => void = () => undefined;

export const Tenant = actor(import.meta.url, 'Tenant', {
  init: () => void done.push('init'),
  messages: { note: value<string>(), count: value<number>(), call: value<number>() },
  receive: {
    note: (_self, { value: text }) => void done.push(text),
    call: () => during(),
    *count(_self, { value: to }) {
      for (let n = 0; n < to; n++) {
        done.push(`step ${n}`);
        yield 2_000;
      }
    },
  },
});

interface Home {
  readonly system: SteppedSystem;
  /** How long from now the leases are held. */
  hold(ms: number): void;
  start(): ActorRef<typeof Tenant>;
}

function home(epoch = 7): Home {
  done.length = 0;
  const system = steppedSystem({ behaviours: [Tenant], workers: 1 });
  const { main, time, memory } = system;
  const at = memory.region.plan.sections.system.word + SystemBlock.word.fenceMs;
  const thread = system.workers[0]?.thread.index ?? 0;
  return {
    system,
    hold: (ms) => void Atomics.store(main.words, at, Math.floor(time.clock.monotonicMs() + ms)),
    start: () => {
      const place = { placement: { thread, isPinned: true }, restartType: 0, parent: 0, epoch };
      const { low, high } = placeActor(main, imageOf(main, Tenant, undefined), place);
      return main.makeRef(low, high).as(Tenant);
    },
  };
}

const reasons = ({ exits }: SteppedSystem): readonly string[] => exits.map(({ reason }) => reason);

test('FENCE-1: neither an init nor a message runs when the lease may have ended', async () => {
  const { system, hold, start } = home();
  hold(100);
  const tenant = start();
  system.step(0);
  tenant.tell.note('in time');
  system.step(0);
  tenant.tell.note('late');
  const late = start();
  await system.time.run(100);
  system.step(0);
  expect(done).toEqual(['init', 'in time']);
  expect(reasons(system)).toEqual(['killed', 'killed']);
  expect([tenant.alive, late.alive]).toEqual([false, false]);
});

test('EPOCH-1: an actor is fenced whose epoch has no bit in its low word', () => {
  const { system, hold, start } = home(2 ** 32);
  hold(0);
  start();
  system.step(0);
  expect(reasons(system)).toEqual(['killed']);
});

test('FENCE-1: a generator handler does not go on after the lease', async () => {
  const { system, hold, start } = home();
  hold(100);
  const tenant = start();
  system.step(0);
  tenant.tell.count(1_000);
  system.step(0, 3);
  const before = done.length;
  expect(before).toBeGreaterThan(1);
  await system.time.run(100);
  system.step(0);
  expect([done.length, reasons(system)]).toEqual([before, ['killed']]);
});

test('FENCE-2: who was evicted runs no turn, though the time was moved on for others', () => {
  const { system, hold, start } = home();
  hold(100);
  const other = system.spawn(0, Tenant);
  const tenant = start();
  // A new actor's first turn comes before the others'.
  for (const each of [other, tenant]) each.tell.note('');
  system.step(0);
  done.length = 0;
  other.tell.call(0);
  tenant.tell.note('evicted');
  // In the midst of a step of its worker, which has seen its mail and not its signal.
  during = () => {
    system.exit(tenant, 'killed');
    hold(10_000);
  };
  system.step(0);
  expect([done, reasons(system)]).toEqual([[], ['killed']]);
});
