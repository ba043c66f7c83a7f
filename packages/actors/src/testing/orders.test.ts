/** Scenarios under many orders: what the kit finds, and that it finds it again. */
import { describe, expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { i32, ref, reply, u32 } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { tracer } from '../tracer.js';
import { exploreOrders, OrderError, steppedSystem } from './index.js';
import type { OrderOptions, OrderScenario } from './index.js';

const Shop = actor(import.meta.url, 'Shop', {
  state: { stock: i32 },
  messages: { stock: reply(i32), take: {}, takeIfAny: reply(u32) },
  receive: {
    stock: (self, message) => message.reply(self.state.stock),
    take: (self) => void (self.state.stock -= 1),
    takeIfAny: (self, message) => {
      const took = self.state.stock > 0 ? 1 : 0;
      self.state.stock -= took;
      message.reply(took);
    },
  },
});

/** Has a bug: between its look and its purchase another may buy. */
const Hasty = actor(import.meta.url, 'Hasty', {
  init: (_self, shop: ActorRef<typeof Shop>) => shop,
  messages: { buy: reply(u32) },
  receive: {
    buy: async (self, message) => {
      const stock = await self.state.ask.stock();
      if (stock > 0) self.state.tell.take();
      message.reply(stock > 0 ? 1 : 0);
    },
  },
});

const Careful = actor(import.meta.url, 'Careful', {
  init: (_self, shop: ActorRef<typeof Shop>) => shop,
  messages: { buy: reply(u32) },
  receive: {
    buy: async (self, message) => message.reply(await self.state.ask.takeIfAny()),
  },
});

/** Two buyers and one thing to buy. */
const market =
  (Buyer: typeof Hasty | typeof Careful): OrderScenario =>
  async (system) => {
    const shop = system.spawn(0, Shop, { stock: 1 });
    const buyers = [0, 1].map((worker) => system.spawn(worker, Buyer, shop));
    const bought = await Promise.all(buyers.map((buyer) => buyer.ask.buy()));
    expect([bought.toSorted(), await shop.ask.stock()]).toEqual([[0, 1], 0]);
  };

const shops: OrderOptions = { behaviours: [Shop, Hasty, Careful], seeds: 30 };

async function failureOf(options: OrderOptions, scenario: OrderScenario): Promise<OrderError> {
  try {
    await exploreOrders(options, scenario);
  } catch (error) {
    if (error instanceof OrderError) return error;
    throw error;
  }
  throw new Error('every order went well');
}

/** Has a bug: the buyer may be at the shop before the last thing is taken. */
const Rash = actor(import.meta.url, 'Rash', {
  state: { shop: ref<typeof Shop>(), buyer: ref<typeof Careful>() },
  messages: { serve: reply(u32) },
  receive: {
    serve: async ({ state }, message) => {
      const bought = state.buyer?.ask.buy();
      state.shop?.tell.take();
      message.reply((await bought) ?? 0);
    },
  },
});

test('ORDERS-4: a bug between two sends of one turn is found within turns alone', async () => {
  const options = { behaviours: [Shop, Careful, Rash], seeds: 30 };
  const scenario: OrderScenario = async (system) => {
    const shop = system.spawn(0, Shop, { stock: 1 });
    const buyer = system.spawn(1, Careful, shop);
    expect(await system.spawn(0, Rash, { shop, buyer }).ask.serve()).toBe(0);
  };
  await exploreOrders(options, scenario);
  const { seed, order } = await failureOf({ ...options, withinTurns: true }, scenario);
  expect(order).toContain('worker 1 meanwhile');
  const again = await failureOf({ ...options, withinTurns: true, seeds: [seed] }, scenario);
  expect(again.order).toEqual(order);
});

describe('a bug that only some orders show', () => {
  test('is found, and its mend holds under every order', async () => {
    const failure = await failureOf(shops, market(Hasty));
    expect(failure.message).toContain(`Run it again with seeds: [${failure.seed}]`);
    const { runs, steps } = await exploreOrders(shops, market(Careful));
    expect([runs, steps > 30 * 5]).toEqual([30, true]);
  });

  test('ORDERS-1: is found again by its seed, step for step', async () => {
    const failure = await failureOf(shops, market(Hasty));
    const again = await failureOf({ ...shops, seeds: [failure.seed] }, market(Hasty));
    expect(again.order).toEqual(failure.order);
    expect(again.message).toBe(failure.message);
    expect(new Set(failure.order)).toEqual(new Set(['worker 0', 'worker 1', 'main']));
  });

  test('is not shown by others', async () => {
    const well: number[] = [];
    for (let seed = 1; seed <= 30; seed++) {
      const run = exploreOrders({ ...shops, seeds: [seed] }, market(Hasty));
      await run.then(() => well.push(seed), () => undefined);
    }
    expect(well.length).toBeGreaterThan(0);
    expect(well.length).toBeLessThan(30);
  });
});

const NEXT = ['next0', 'next1', 'next2', 'next3'] as const;

/** Counts what comes out of order from any of its sources. */
const Sequence = actor(import.meta.url, 'Sequence', {
  state: { next0: u32, next1: u32, next2: u32, next3: u32, disorder: u32, workers: u32 },
  messages: { add: { from: u32, n: u32 }, disorder: reply(u32), workers: reply(u32) },
  receive: {
    add: ({ state, worker }, { from, n }) => {
      const next = NEXT[from] ?? 'next0';
      state.workers |= 1 << worker;
      if (n !== state[next]) state.disorder += 1;
      state[next] = n + 1;
    },
    disorder: (self, message) => message.reply(self.state.disorder),
    workers: (self, message) => message.reply(self.state.workers),
  },
});

/** All that four send fit into a mailbox. */
const UNTIL = 60;

const Feeder = actor(import.meta.url, 'Feeder', {
  state: { to: ref<typeof Sequence>(), from: u32, n: u32, workers: u32 },
  messages: { feed: {}, fed: reply(u32), workers: reply(u32) },
  receive: {
    feed: (self) => {
      const { state } = self;
      const { from } = state;
      state.workers |= 1 << self.worker;
      state.to?.tell.add({ from, n: state.n });
      state.n += 1;
      if (state.n < UNTIL) self.ref.tell.feed();
    },
    fed: (self, message) => message.reply(self.state.n),
    workers: (self, message) => message.reply(self.state.workers),
  },
});

test('ACTORS-O1, -O2, -S2, ORDERS-2: actors move, and each pair keeps its order', async () => {
  const moved = { feeder: 0, sequence: 0 };
  await exploreOrders({ behaviours: [Sequence, Feeder], seeds: 15 }, async (system) => {
    const to = system.spawn(1, Sequence);
    const feeders = NEXT.map((_, from) => system.spawn(0, Feeder, { to, from }));
    for (const feeder of feeders) feeder.tell.feed();
    for (const feeder of feeders) while ((await feeder.ask.fed()) < UNTIL);
    expect(await to.ask.disorder()).toBe(0);
    if ((await to.ask.workers()) === 3) moved.sequence += 1;
    for (const feeder of feeders) if ((await feeder.ask.workers()) === 3) moved.feeder += 1;
  });
  expect([moved.feeder > 0, moved.sequence > 0]).toEqual([true, true]);
});

const Mute = actor(import.meta.url, 'Mute', {
  init: () => ({}),
  messages: { ask: reply(u32), never: reply(u32) },
  receive: { ask: (_self, message) => message.reply(1), never: () => new Promise(() => undefined) },
});

const none = async (): Promise<void> => undefined;

describe('a scenario that does not end', () => {
  test('ORDERS-3: time goes on when nothing else can, so an ask ends by its deadline', async () => {
    const late = await failureOf({ behaviours: [Mute], seeds: 3 }, async (system) => {
      await system.spawn(0, Mute).ask.never();
    });
    expect(late.cause).toMatchObject({ code: 'ACTORS_ASK_TIMEOUT' });
    expect(late.order.at(-1)).toMatch(/^time to \d{4}/);
  });

  test('fails when nothing moves any more, and when it takes too many steps', async () => {
    const waits = await failureOf({ behaviours: [Mute] }, () => new Promise(() => undefined));
    expect(waits.message).toContain('seed 1, after 0 steps: nothing moves any more');
    const long = await failureOf({ behaviours: [Mute], stepsMax: 50 }, async (system) => {
      const mute = system.spawn(0, Mute);
      for (;;) await mute.ask.ask();
    });
    expect(long.message).toContain('seed 1, after 50 steps: the scenario still runs');
  });

  test('refuses options that mean nothing', async () => {
    await expect(exploreOrders({ behaviours: [], seeds: 0 }, none)).rejects.toThrow(
      'seeds must name at least one seed',
    );
    await expect(exploreOrders({ behaviours: [], stepsMax: 0 }, none)).rejects.toThrow(
      'stepsMax is 0, must be over 0',
    );
    await expect(exploreOrders({ behaviours: [], driftMs: -1 }, none)).rejects.toThrow(
      'driftMs is -1, must be 0 or more',
    );
    const traced = { behaviours: [], tracer: tracer(import.meta.url, 'None', () => ({})) };
    await expect(exploreOrders({ ...traced, withinTurns: true }, none)).rejects.toThrow(
      'withinTurns takes the place of a tracer',
    );
  });
});

let added = 0;
const Fragile = actor(import.meta.url, 'Fragile', {
  state: { count: u32 },
  messages: { add: {}, crash: {}, count: reply(u32) },
  receive: {
    add: (self) => {
      added += 1;
      self.state.count += 1;
    },
    crash: () => {
      throw new Error('as told');
    },
    count: (self, message) => message.reply(self.state.count),
  },
});

describe('supervision', () => {
  const pair = supervisor({
    strategy: 'oneForAll',
    children: [child('left', Fragile), child('right', Fragile)],
  });

  test('ACTORS-I1: a stepped system restarts a group, with its mail and ids', async () => {
    const system = steppedSystem({ behaviours: [Fragile] });
    const started = system.supervise('Pair', pair);
    await system.settle();
    const tree = await started;
    const left = tree.ref('left');
    left.tell.crash();
    left.tell.add();
    const count = left.ask.count();
    await system.settle();
    expect(await count).toBe(1);
    expect([left.incarnation, tree.ref('right').incarnation]).toEqual([2, 2]);
    expect(system.events.map(({ kind }) => kind)).toEqual(['deadLetter', 'restart']);
    const children = tree.whichChildren();
    await system.settle();
    expect((await children).map(({ id, state }) => [id, state])).toEqual([
      ['left', 'running'], ['right', 'running'],
    ]);
  });

  test('ACTORS-V1, -I1: restarts with back-off lose no mail under any order', async () => {
    await exploreOrders({ behaviours: [Fragile], seeds: 20 }, async (system) => {
      added = 0;
      const tree = await system.supervise('Pair', pair);
      const left = tree.ref('left');
      const right = tree.ref('right');
      left.tell.crash();
      right.tell.crash();
      for (const one of [left, right]) one.tell.add();
      while (left.incarnation < 2 || right.incarnation < 2) await left.ask.count();
      expect([await left.ask.count(), await right.ask.count(), added]).toEqual([
        expect.toBeOneOf([0, 1]), expect.toBeOneOf([0, 1]), 2,
      ]);
      const kinds = system.events.flatMap((event) =>
        (event.kind === 'deadLetter' && event.message === 'crash' ? [] : [event.kind]));
      expect([kinds.length <= 2, new Set(kinds)]).toEqual([true, new Set(['restart'])]);
    });
  });
});

test('a turn of one message: the actor behind gets the next', () => {
  const system = steppedSystem({ behaviours: [Sequence], workers: 1 });
  const [first, second] = [system.spawn(0, Sequence), system.spawn(0, Sequence)];
  for (const n of [0, 1]) for (const one of [first, second]) one.tell.add({ from: 0, n });
  const depths: number[] = [];
  for (let step = 0; step < 5; step++) depths.push(system.stepMessage(0));
  expect(depths).toEqual([1, 1, 1, 1, 0]);
  expect(system.step(0)).toBe(0);
});

test.each([
  [{ wrokers: 3 }, 'a stepped system has no option wrokers'],
  [{ workers: 0 }, 'workers is 0; it must be an integer from 1 to 1024'],
  [{ mailboxCapacity: 1_000 }, 'mailboxCapacity is 1000; it must be an integer from 2 to 256'],
])('a stepped system refuses %o', (options, text) => {
  expect(() => steppedSystem({ behaviours: [], ...options })).toThrow(text);
});

test('the refusal of an ended actor does not name the one that has its place', async () => {
  const system = steppedSystem({ behaviours: [Shop, Hasty], workers: 1, maxActors: 1 });
  const shop = system.spawn(0, Shop);
  system.exit(shop, 'killed');
  await system.settle();
  expect(() => shop.tell.take()).toThrow('Shop#1 has ended');
  system.spawn(0, Hasty, shop);
  expect(() => shop.tell.take()).toThrow('an earlier actor #1 has ended');
});
