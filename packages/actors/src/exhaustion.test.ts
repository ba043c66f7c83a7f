/** The test that ACTORS-O5 prescribes: signals and replies need nothing that can run out. */
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import type { ActorsError } from './errors.js';
import { reply, u32 } from './kinds.js';
import { child, supervisor } from './supervisor-spec.js';
import { steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';

const CAPACITY = 8;
const SLOTS = 1_024;
const news: string[] = [];

/** Monitors and links those that it is given. */
const Member = actor(import.meta.url, 'Member', {
  init: (self, others: readonly ActorRef[]) => {
    for (const other of others) {
      self.monitor(other);
      self.link(other);
    }
  },
  messages: { incarnation: reply(u32), hang: reply(u32), note: {} },
  receive: {
    incarnation: (self, message) => message.reply(self.ref.incarnation),
    hang: () => new Promise<void>(() => undefined),
    note: () => undefined,
  },
  down: (_self, { ref, reason }) => void news.push(`down ${ref.id.index} ${reason}`),
  exited: (_self, { ref, reason }) => void news.push(`exited ${ref.id.index} ${reason}`),
});

/** A list that gets the result or the code of each ask when it ends. */
function endsOf(asks: readonly Promise<number>[]): readonly unknown[] {
  const ends: unknown[] = [];
  for (const asked of asks)
    asked.then((result) => ends.push(result), ({ code }: ActorsError) => ends.push(code));
  return ends;
}

/** Fills a mailbox with asks: half from the main thread, half from the actor's own. */
function fill(
  system: SteppedSystem, worker: number, far: ActorRef<typeof Member>,
): readonly unknown[] {
  const refs = [far, system.on(worker, far)];
  const asks = refs.flatMap((ref) =>
    Array.from({ length: CAPACITY / 2 }, () => ref.ask.incarnation()));
  for (const ref of refs) expect(() => ref.tell.note()).toThrow('is full');
  return endsOf(asks);
}

/** Settles with no slot free before any step. No time passes, so no ask ends by its deadline. */
async function settleWithoutSlots(system: SteppedSystem): Promise<void> {
  const threads = [system.main, ...system.workers.map(({ thread }) => thread)];
  const slots = Array.from({ length: SLOTS }, (_, n) => n + 1);
  while (system.ends.some(({ hasWork }) => hasWork)) {
    for (const end of system.ends) {
      for (const { mail } of threads) while (mail.slots.take() !== 0);
      expect(slots.filter((slot) => !system.memory.slots.isTaken(slot))).toEqual([]);
      end.step();
      await system.time.run(0);
    }
  }
}

test.each([
  { restart: 'permanent', restarts: ['T/a', 'T/b', 'T/c'], inHand: 'ACTORS_RESTARTED', queued: 2 },
  { restart: 'temporary', restarts: [], inHand: 'ACTORS_EXITED', queued: 'ACTORS_EXITED' },
] as const)(
  'ACTORS-O5: all slots and mailboxes full: restarts, downs and asks of $restart children end',
  async ({ restart, restarts, inHand, queued }) => {
    news.length = 0;
    const system = steppedSystem({ behaviours: [Member], slots: SLOTS, mailboxCapacity: CAPACITY });
    const ids = ['a', 'b', 'c'];
    const children = ids.map((id, n) => child(id, Member, [], { restart, worker: n % 2 }));
    const [tree] =
      await Promise.all([system.supervise('T', supervisor({ children })), system.settle()]);
    const victims = ids.map((id) => tree.ref(id, Member));
    const watcher = system.spawn(1, Member, victims);
    // The first has no message in hand, so its exit frees no slot.
    const hanging = endsOf(victims.slice(1).map((victim) => victim.ask.hang()));
    await system.settle();
    const waiting = [...victims, watcher].map((ref, n) => fill(system, n % 2, ref));
    while (system.main.mail.slots.take() !== 0);
    for (const victim of victims) system.exit(victim, 'killed');
    await settleWithoutSlots(system);
    const restarted = system.events.filter((event) => event.kind === 'restart');
    expect(restarted.map((event) => event.child).toSorted()).toEqual(restarts);
    expect(news.toSorted()).toEqual(['down', 'exited'].flatMap((kind) =>
      victims.map(({ id }) => `${kind} ${id.index} killed`)));
    expect(hanging).toEqual([inHand, inHand]);
    expect(waiting).toEqual([queued, queued, queued, 1].map((end) => Array(CAPACITY).fill(end)));
  },
);
