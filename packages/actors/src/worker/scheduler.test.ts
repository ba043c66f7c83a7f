import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import { Watchdog } from '../control/watchdog.js';
import { f64, ref, u32 } from '../kinds.js';
import { steppedSystem } from '../testing/index.js';

let onHop: (n: number) => void;
const ignore = (): void => undefined;

/** `long` is too long for a hand-off. */
const hops = { short: { n: u32 }, long: { n: u32, filler: f64 } };
const Hopper = actor(import.meta.url, 'Hopper', {
  state: { next: ref<typeof hops>() },
  messages: { ...hops, link: { next: ref<typeof hops>() } },
  receive: {
    link: (self, { next }) => void (self.state.next = next),
    short: (self, { n }) => {
      onHop(n);
      self.state.next?.tell.short({ n: n + 1 });
    },
    long: (self, { n }) => {
      onHop(n);
      self.state.next?.tell.long({ n: n + 1, filler: 0 });
    },
  },
});

test.each(['short', 'long'] as const)(
  'PACE-2: turns of %s messages that become slow end their step when the watchdog has looked',
  async (kind) => {
    const system = steppedSystem({ behaviours: [Hopper] });
    const [one, other] = [system.spawn(0, Hopper), system.spawn(0, Hopper)];
    one.tell.link({ next: other });
    other.tell.link({ next: one });
    await system.settle();
    const [{ thread, scheduler }] = system.workers;
    const watchdog = new Watchdog({
      ...system.time, words: thread.words, threads: thread.mail.threadBlock, workers: 1,
      turnReportMs: 20, turnLimitMs: 100, turns: { seen: ignore, spent: ignore },
      onLongTurn: ignore, onStuck: ignore, wake: ignore,
    });
    let last = 0;
    onHop = (n) => {
      last = n;
      if (n === 1_010) system.time.advance(10);
      if (n === 600 || n === 1_010) watchdog.sample();
    };
    one.tell[kind]({ n: 1, filler: 0 } as never); // `short` reads `n` alone
    scheduler.clock.look();
    scheduler.clock.setDue(1);
    scheduler.step(10_000, true);
    expect(last).toBe(1_010);
  },
);
