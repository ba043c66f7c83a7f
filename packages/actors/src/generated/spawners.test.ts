import { expect, test } from 'vitest';
import { actorId, idHigh, idLow } from '../actor-id.js';
import { actor } from '../behaviour.js';
import { u32 } from '../kinds.js';
import { ActorBlock } from '../layouts.js';
import { TOP_ENTRIES } from '../private-block.js';
import { RunQueue } from '../run-queue.js';
import { steppedSystem } from '../testing/stepped.js';

/** The numbers of the actors, in the order of their turns. */
let turns: number[] = [];
let numbered = 0;

/** Spawns `fan` children until `depth` is 0; or has `again` more turns. */
const Branch = actor(import.meta.url, 'Branch', {
  state: { number: u32, depth: u32, fan: u32, again: u32 },
  messages: { run: {}, end: {} },
  receive: {
    run: (self) => {
      const { number, depth, fan, again } = self.state;
      turns.push(number);
      for (let n = 0; n < (depth > 0 ? fan : 0); n++)
        self.spawn(Branch, { number: ++numbered, depth: depth - 1, fan }).tell.run();
      self.state.again = again - 1;
      if (again > 0) self.ref.tell.run();
      else self.stop();
    },
    end: (self) => self.stop(),
  },
});

interface Branching {
  readonly depth: number;
  readonly fan: number;
  again: number;
}

/** The turns as the queue's own functions order them. */
function modelled(first: readonly Branching[]): number[] {
  const queue = new RunQueue(2 ** 16);
  const actors = first.map((one) => ({ ...one }));
  for (const n of actors.keys()) queue.pushFirst(n + 1);
  const order: number[] = [];
  for (let number = queue.pop(); number !== 0; number = queue.pop()) {
    const one = actors[number - 1] as Branching;
    order.push(number);
    for (let n = 0; one.depth > 0 && n < one.fan; n++)
      queue.pushFirst(actors.push({ depth: one.depth - 1, fan: one.fan, again: 0 }));
    if (one.again-- > 0) queue.push(number);
  }
  return order;
}

test.each([[6, 3, 0], [1, 2 * TOP_ENTRIES + 9, 0], [1, 2, 20]])(
  'RUN-QUEUE-3: posts and turns keep the order of the queue (depth %i, fan %i, again %i)',
  (depth, fan, again) => {
    const system = steppedSystem({ behaviours: [Branch], workers: 1, maxActors: 2_000 });
    const repeater = { depth: 0, fan: 0, again: 40 };
    const first = [{ depth, fan, again }, repeater, repeater];
    [turns, numbered] = [[], first.length];
    const [{ thread, scheduler }] = system.workers;
    for (const [n, state] of first.entries())
      thread.spawn(Branch, { ...state, number: n + 1 }, thread.here).as(Branch).tell.run();
    scheduler.step(1_000_000);
    expect(turns).toEqual(modelled(first));
  },
);

test.each([0, 4_094, 4_095, 2 ** 20 - 1])(
  'ACTORS-I1: after generation %i an index has the next, on its node',
  async (generation) => {
    const system = steppedSystem({ behaviours: [Branch], workers: 1, maxActors: 1 });
    const { words } = system.main;
    const block = system.main.blockOf(1);
    words[block + ActorBlock.word.idLow] = idLow(1, generation);
    words[block + ActorBlock.word.idHigh] = idHigh(generation, 0x8001);
    system.spawn(0, Branch).tell.end();
    await system.settle();
    const { here } = system.workers[0].thread;
    const next = system.main.spawn(Branch, {}, here);
    expect(actorId(next.low, next.high))
      .toEqual({ node: 0x8001, index: 1, generation: generation + 1 });
    system.exit(next, 'killed');
    await system.settle();
    expect(next.alive).toBe(false);
  },
);

test('STATE-WRITER-1: a getter of a state may spawn', () => {
  const system = steppedSystem({ behaviours: [Branch], workers: 1 });
  let inner: unknown;
  const outer = system.spawn(0, Branch, {
    get number() {
      inner = system.spawn(0, Branch).id.index;
      return 1;
    },
  });
  expect([inner, outer.id.index]).toEqual([1, 2]);
});
