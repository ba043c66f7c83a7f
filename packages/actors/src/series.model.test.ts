/** Random bursts among actors that wait, fail and move, compared with a plain queue for each. */
import { isDeepStrictEqual } from 'node:util';
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import { actor } from './behaviour.js';
import type { ActorRef } from './contract/ref.js';
import { ActorsError } from './errors.js';
import { upTo, usage } from './fixtures/series.js';
import { f64, i32, ref, reply, u32, u8 } from './kinds.js';
import { ActorBlock, ThreadBlock } from './layouts.js';
import { waitingFor } from './mail-account.js';
import { Phase, Signal } from './phases.js';
import { steppedSystem } from './testing/index.js';
import type { SteppedSystem } from './testing/index.js';

const SEEDS = 8;
const ROUNDS = 150;
const DOUBLES = [NaN, -0, Infinity, 1 / 3];
const messages = {
  bare: {}, byte: { b: u8 }, pair: { u: u32, i: i32 }, odd: { x: f64, b: u8 },
  named: { who: ref() }, answered: reply({ u: u32 }, u32),
};
type Name = keyof typeof messages;
const NAMES = Object.keys(messages) as Name[];

interface Self {
  readonly ref: ActorRef;
  stop(): void;
}
type Outcome = undefined | Promise<void> | Generator<number, void>;
type Fields = Partial<Record<'b' | 'u' | 'i' | 'x', number> & { who: ActorRef }>;

const CONTENTS: Record<Name, (fields: Fields) => unknown[]> = {
  bare: () => [], byte: ({ b }) => [b], pair: ({ u, i }) => [u, i], odd: ({ x, b }) => [x, b],
  named: ({ who }) => [who?.id.index], answered: ({ u }) => [u],
};

let model: Model;
const receive = Object.fromEntries(NAMES.map((name) => [name, (self: Self, fields: Fields) =>
  model.handle(self, () => [name, ...CONTENTS[name](fields)]),
])) as Record<Name, (self: Self, fields: object) => Outcome>;
const Shared = actor(import.meta.url, 'Shared', { state: {}, messages, receive });
const Isolate = actor(import.meta.url, 'Isolate', { init: () => 0, messages, receive });

class Model {
  readonly system: SteppedSystem;
  readonly actors: ActorRef<typeof Shared>[];
  /** By actor: what was accepted and has not been taken. */
  readonly queues = new Map<number, unknown[]>();
  /** Kept, since what a handler throws only restarts its actor. */
  readonly faults: unknown[] = [];
  isSending = true;
  readonly #random: Random;
  #sent = 0;

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.system = steppedSystem({
      behaviours: [Shared, Isolate],
      checks: seed % 2 === 0 ? 'off' : 'development',
      mailboxCapacity: seed % 3 === 0 ? 16 : 256,
      slots: seed % 4 === 1 ? 256 : 4_096,
    });
    const { spawn, main } = this.system;
    this.actors = upTo(12).map((n) => (n < 9 ? spawn(0, Shared) : spawn(n % 2, Isolate)));
    for (const { id } of this.actors) {
      this.queues.set(id.index, []);
      main.words[main.blockOf(id.index) + ActorBlock.plain.restartType] = 1;
    }
  }

  handle(self: Self, read: () => unknown): Outcome {
    const { index } = self.ref.id;
    const expected = this.queues.get(index)?.shift();
    const { main, workers } = this.system;
    const owner = main.words[main.blockOf(index) + ActorBlock.word.owner];
    const act = (): void => {
      if (!isDeepStrictEqual(read(), expected)) this.faults.push([read(), expected]);
      if (this.#oneIn(12)) this.#burst(workers.findIndex(({ thread }) => thread.index === owner));
      if (this.#oneIn(80)) self.stop();
      if (this.#oneIn(80)) throw new Error('it fails');
    };
    if (this.#oneIn(30)) return Promise.resolve().then(act);
    return this.#oneIn(30) ? afterYield(1 + this.#random.below(60), act) : void act();
  }

  async round(): Promise<void> {
    const { main: { words, mail }, workers } = this.system;
    if (this.#oneIn(6)) this.#burst(undefined);
    for (const { id } of this.actors) {
      const block = this.system.main.blockOf(id.index);
      const { phase, idLow, idHigh } = ActorBlock.word;
      if (words[block + phase] === Phase.down)
        mail.notices.signal(words[block + idLow], words[block + idHigh], Signal.start);
    }
    const [{ thread, scheduler }, other] = this.#oneIn(2) ? workers : workers.toReversed();
    if (this.#oneIn(8))
      words[thread.mail.threadBlock + ThreadBlock.word.stealRequest] = other.thread.index;
    scheduler.turns.reductions = 1 + this.#random.below(80);
    scheduler.step(1 + this.#random.below(100));
    if (this.#oneIn(2)) await Promise.resolve();
  }

  #burst(worker: number | undefined): void {
    const far = this.#pick(this.actors);
    const near = worker === undefined ? far : this.system.on(worker, far);
    let name = this.#pick(NAMES);
    for (let left = this.#random.below(this.#oneIn(4) ? 140 : 6); left >= 0; left--) {
      if (this.#oneIn(40)) name = this.#pick(NAMES);
      if (!this.isSending || !this.#tell(this.#oneIn(60) ? far : near, name)) return;
    }
  }

  #tell(to: ActorRef<typeof Shared>, name: Name): boolean {
    const n = ++this.#sent;
    const fields =
      { b: n & 255, u: 2 ** 32 - n, i: -n, x: this.#pick(DOUBLES), who: this.#pick(this.actors) };
    try {
      to.tell[name](fields);
    } catch (error) {
      const isRefused = error instanceof ActorsError && /_(FULL|EXHAUSTED)$/.test(error.code);
      if (!isRefused) this.faults.push(error);
      return false;
    }
    this.queues.get(to.id.index)?.push([name, ...CONTENTS[name](fields)]);
    return true;
  }

  #oneIn(count: number): boolean {
    return this.#random.below(count) === 0;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)];
  }
}

function* afterYield(cost: number, act: () => void): Generator<number, void> {
  yield cost;
  act();
}

test.each(upTo(SEEDS))('ACTORS-O2, -O4: mailboxes with series are queues (%d)', async (seed) => {
  model = new Model(seed);
  const { actors, faults, queues, system: { main, memory } } = model;
  for (let round = 0; round < ROUNDS; round++) await model.round();
  expect(actors.map(({ id }) => waitingFor(main, id.index)))
    .toEqual([...queues.values()].map(({ length }) => length));
  model.isSending = false;
  for (let round = 0; round < 10 * ROUNDS; round++) await model.round();
  expect([faults, [...queues.values()].flat()]).toEqual([[], []]);
  expect(actors.map((to) => usage(memory, to))).toEqual(actors.map(() => [0, 0]));
});
