/** Random programs whose threads go on within each other's turns (ORDERS-4). */
import type { Random } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { Self } from '../contract/behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { ActorsError } from '../errors.js';
import { systemStats } from '../inspect.js';
import { ref, reply, u32 } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { exploreOrders } from './index.js';
import type { OrderScenario, SteppedSystem } from './index.js';

const ROUNDS = 16;
const NOTES_MAX = 150;
const REFUSALS = ['ACTORS_EXITED', 'ACTORS_RESTARTED', 'ACTORS_MAILBOX_FULL'];

const messages = { note: { n: u32 }, question: reply({ n: u32 }, u32) };
type Player = ActorRef<typeof messages>;
type Playing = Omit<Self<unknown, typeof messages>, 'state'>;

/** What the actors of one run have done. */
class Book {
  readonly system: SteppedSystem;
  readonly players: Player[] = [];
  /** Sender and receiver of each message, by its number. */
  readonly pairs: string[] = [];
  readonly handled: number[] = [];
  readonly asks: Promise<void>[] = [];
  /** Exits as `index incarnation reason`: that `terminate` has seen, and a monitor. */
  readonly terminated: string[] = [];
  readonly downs: string[] = [];
  /** Exits as `index reason` that the program has asked for. */
  readonly causes = new Set<string>();
  readonly faults: unknown[] = [];
  refused = 0;
  isOver = false;

  constructor(system: SteppedSystem) {
    this.system = system;
  }

  /** Tells or asks somebody. @param worker undefined for the main thread */
  send(from: string, random: Random, worker?: number): void {
    if (this.isOver || this.pairs.length >= NOTES_MAX) return;
    const player = pick(random, this.players);
    const to = worker === undefined ? player : this.system.on(worker, player);
    const n = this.pairs.push(`${from} to ${to.id.index}`) - 1;
    try {
      if (random.below(3) > 0) to.tell.note({ n });
      else if (to.room > 0) this.#expect(to.ask.question({ n }), n);
      else this.refused += 1;
    } catch (error) {
      this.refused += 1;
      this.#excuse(error);
    }
  }

  #expect(answer: Promise<number>, n: number): void {
    const answered = (given: number): void => void (given === n || this.faults.push(given));
    this.asks.push(answer.then(answered, (error) => this.#excuse(error)));
  }

  #excuse(error: unknown): void {
    if (!(error instanceof ActorsError && REFUSALS.includes(error.code))) this.faults.push(error);
  }
}

let book: Book;

function pick<T>(random: Random, among: readonly T[]): T {
  return among[random.below(among.length)];
}

/** Notes a message, sends up to two, and may crash. */
function play(self: Playing, n: number): void {
  const { random, worker, ref: { id: { index } } } = self;
  book.handled.push(n);
  for (let left = random.below(3); left > 0; left--) book.send(`${index}`, random, worker);
  if (book.isOver || random.below(6) > 0) return;
  book.causes.add(`${index} crashed`);
  throw new Error('by chance');
}

const Actor = actor(import.meta.url, 'Actor', {
  init: (self) => ({ incarnation: self.ref.incarnation + 1 }),
  messages,
  receive: {
    note: (self, { n }) => play(self, n),
    question: (self, message) => {
      play(self, message.n);
      message.reply(message.n);
    },
  },
  snapshot: (state) => state,
  restore: (_self, state) => state,
  terminate: (self, reason) => {
    const own = self.ref;
    book.terminated.push(`${own.id.index} ${self.state.incarnation} ${reason}`);
    // As a socket does that it has closed (LIVES-4).
    book.system.time.timers.after(self.random.below(3), () => self.exit(own, 'normal'));
  },
});

const Witness = actor(import.meta.url, 'Witness', {
  state: {},
  messages: { watch: reply({ other: ref() }, u32) },
  receive: {
    watch: (self, message) => {
      self.monitor(message.other);
      message.reply(0);
    },
  },
  down: (_self, { ref: { id }, incarnation, reason, exits }) =>
    void book.downs.push(`${id.index} ${incarnation} ${exits === 1 ? reason : 'and others'}`),
});

function pass({ time }: SteppedSystem, ms: number): Promise<void> {
  return new Promise((resolve) => void time.timers.after(ms, resolve));
}

/** Three supervised actors and two others pass messages on, crash and move. */
const randomProgram: OrderScenario = async (system, random) => {
  book = new Book(system);
  const tree = await system.supervise('Players', supervisor({
    strategy: pick(random, ['oneForOne', 'oneForAll', 'restForOne'] as const),
    maxRestarts: NOTES_MAX,
    backoff: 'none',
    children: ['a', 'b', 'c'].map((id) => child(id, Actor)),
  }));
  const supervised = (await tree.whichChildren()).map((each) => each.ref as Player);
  book.players.push(...supervised, system.spawn(0, Actor), system.spawn(0, Actor));
  const witness = system.spawn(1, Witness);
  for (const other of book.players) await witness.ask.watch({ other });
  for (let round = 0; round < ROUNDS; round++) {
    for (let left = 4; left > 0; left--) book.send('main', random);
    await pass(system, random.below(3));
  }
  book.isOver = true;
  await pass(system, 1_000);
  await Promise.all(book.asks);
  await tree.stop();
  for (const player of book.players) system.exit(player, 'shutdown');
  await pass(system, 1_000);
  system.exit(witness, 'shutdown');
  await pass(system, 1_000);
  check(system);
};

function check({ main, events }: SteppedSystem): void {
  const { pairs, handled, refused, terminated, downs, causes, faults } = book;
  const { actors, slots, deadLetters } = systemStats(main);
  expect(faults).toEqual([]);
  for (const pair of new Set(pairs)) {
    const ofPair = handled.filter((n) => pairs[n] === pair);
    const onceInOrder = [...new Set(ofPair)].toSorted((one, other) => one - other);
    expect(ofPair, `from ${pair}`).toEqual(onceInOrder);
  }
  expect(handled.length + deadLetters.waiting, 'the account').toBe(pairs.length - refused);
  // A supervisor may stop a start, which has no terminate and leaves its number to the next.
  const ran = downs.filter((down, n) => !down.endsWith('shutdown') ||
    !downs.slice(n + 1).some((later) => later.startsWith(down.replace('shutdown', ''))));
  expect(ran.toSorted(), 'each exit is told once').toEqual(terminated.toSorted());
  const unexplained = terminated.map((exit) => exit.replace(/ \d+ /, ' '))
    .filter((exit) => !exit.endsWith('shutdown') && !causes.has(exit));
  expect(unexplained, 'exits without a cause').toEqual([]);
  const others = events.filter((event) =>
    (event.kind === 'restart' ? event.reason !== 'crashed' : event.kind !== 'deadLetter'));
  expect(others, 'events but dead letters and the restarts after crashes').toEqual([]);
  expect([actors.used, slots.used, main.relations.records.used], 'left').toEqual([0, 0, 0]);
}

const explore = (from: number, count: number) => exploreOrders({
  behaviours: [Actor, Witness],
  workers: 3,
  maxActors: 16,
  stealThreshold: 2,
  withinTurns: true,
  seeds: Array.from({ length: count }, (_, n) => from + n),
}, randomProgram);

test('ACTORS-W4, ORDERS-4: mail comes once and in order, and each exit has its cause', async () =>
  expect((await explore(1, 25)).runs).toBe(25));

test('ACTORS-W4, ORDERS-4: so it is under more orders', { tags: ['long'] }, async () =>
  expect((await explore(26, 200)).runs).toBe(200));

const Mute = actor(import.meta.url, 'Mute', {
  state: {},
  messages: { fail: {} },
  receive: { fail: () => { throw new Error('as told'); } },
});

/** Counts the letters of what it has told after an `await`. */
const Late = actor(import.meta.url, 'Late', {
  state: { letters: u32 },
  messages: { tell: { to: ref<typeof Mute>() }, letters: reply(u32) },
  receive: {
    tell: async (self, { to }) => {
      self.spawn(Mute);
      await Promise.resolve();
      to.tell.fail();
    },
    letters: (self, message) => message.reply(self.state.letters),
  },
  returned: (self) => void (self.state.letters += 1),
});

test('CONTINUATION-1: a handler that pauses stays the sender after its await', async () => {
  const options = { behaviours: [Late, Mute], seeds: 20, withinTurns: true };
  await exploreOrders(options, async (system) => {
    const both = [0, 1].map((worker) => system.spawn(worker, Late));
    for (const late of both) late.tell.tell({ to: system.spawn(0, Mute) });
    await pass(system, 1_000);
    expect(await Promise.all(both.map((late) => late.ask.letters()))).toEqual([1, 1]);
  });
});
