/** Workers die while a node is lost, in seeded orders of all threads and links. */
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { expect, test } from 'vitest';
import { actor } from '../behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import { MortalWorker, MortalWorkers } from '../fixtures/mortal-workers.js';
import { ref, reply, u32 } from '../kinds.js';
import { child, supervisor } from '../supervisor-spec.js';
import { leakOf } from '../testing/simulation/leaks.js';
import { steppedCluster } from '../testing/stepped-cluster.js';
import type { SteppedCluster } from '../testing/stepped-cluster.js';
import { SteppedWorker } from '../testing/stepped-worker.js';
import type { SteppedSystem } from '../testing/stepped.js';

/** The run in hand. */
let run: Run;

export const Dweller = actor(import.meta.url, 'Dweller', {
  init: (_self, place: string) => {
    run.mayDie();
    return { place, life: (run.lives += 1) };
  },
  messages: { who: reply(u32), note: {} },
  receive: {
    who: ({ state }, message) => {
      run.mayDie();
      message.reply(state.life);
      run.mayDie();
    },
    note: () => run.mayDie(),
  },
});

/** Has shared state, so that it outlives its worker unless it is in a turn. */
export const Watcher = actor(import.meta.url, 'Watcher', {
  state: { downs: u32 },
  messages: { watch: { whom: ref() }, poke: { whom: ref<typeof Dweller>() }, downs: reply(u32) },
  receive: {
    watch: (self, { whom }) => void self.monitor(whom),
    poke: (_self, { whom }) => {
      if (whom.alive) whom.tell.note();
      run.mayDie();
    },
    downs: ({ state }, message) => message.reply(state.downs),
  },
  down: ({ state }) => {
    run.mayDie();
    state.downs += 1;
  },
  returned: () => run.mayDie(),
});

export const Relay = actor(import.meta.url, 'Relay', {
  init: () => undefined,
  messages: { relay: reply({ to: ref<typeof Dweller>() }, u32) },
  receive: {
    relay: async (self, message) => {
      self.link(message.to);
      const asked = message.to.ask.who();
      run.mayDie();
      message.reply(await asked);
    },
  },
  exited: () => run.mayDie(),
});

const behaviours = [Dweller, Watcher, Relay];
const SIZES = { workers: 2, maxActors: 128, slots: 2_048, heapMiB: 8, relations: 256 };
const TREE = supervisor({ children: [child('a', Dweller, 'child')] });
const KEYS = ['k0', 'k1', 'k2'];
const ENDS = /^(\d+|ACTORS_EXITED|ACTORS_UNREACHABLE|ACTORS_RESTARTED)$/;
const EVENTS = ['workerLost', 'exit', 'restart', 'longTurn', 'deadLetter'];
const STEPS_MAX = 100_000;
const NODES = ['a', 'b', 'c'];

class Run {
  lives = 0;
  readonly random: Random;
  readonly nodes: SteppedCluster;
  /** Those that are not gone. */
  ids = NODES;
  /** A worker of that node dies at one of the next places where a handler may. */
  doomed: string | undefined;
  readonly #threads = new MortalWorkers({ behaviours, onWake: () => this.mayDie() });
  #inStep: { readonly id: string; readonly worker: MortalWorker } | undefined;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    const options = { behaviours, seed, threads: this.#threads, onWake: () => undefined };
    this.nodes = steppedCluster(NODES, { ...SIZES, ...options });
  }

  any<T>(all: readonly T[]): T {
    return all[this.random.below(all.length)];
  }

  mayDie(): void {
    if (this.#inStep === undefined || this.#inStep.id !== this.doomed) return;
    if (this.random.below(3) !== 0) return;
    this.doomed = undefined;
    this.#inStep.worker.dieNow();
  }

  kill(id: string): void {
    void this.any(this.#threads.of(this.nodes.system(id)))?.terminate();
  }

  /** So many steps, or until nothing moves. */
  async steps(count = STEPS_MAX): Promise<void> {
    const { time } = this.nodes.system('a');
    // `bury` would take back what promises of other threads write.
    await time.run(0);
    const others = this.nodes.ends.filter((end) => !(end instanceof SteppedWorker));
    for (let left = count; left > 0; left--) {
      const workers = this.ids.flatMap((id) =>
        this.#threads.of(this.nodes.system(id)).map((worker) => ({ id, worker })));
      const busy = [...others, ...workers.map(({ worker }) => worker)].filter((end) => end.hasWork);
      if (busy.length === 0) return;
      const end = this.any(busy);
      this.#inStep = workers.find(({ worker }) => worker === end);
      end.step();
      await time.run(0);
      this.#inStep = undefined;
      if (end instanceof MortalWorker) end.bury();
    }
    if (count === STEPS_MAX) throw new RangeError('the nodes do not come to rest');
  }

  async pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += 100) {
      await this.steps();
      await this.nodes.system('a').time.run(100);
    }
    await this.steps();
  }

  /** The answer or the error's code; `none` until there is one. */
  follow(ask: () => Promise<number>): { outcome: number | string } {
    const followed = { outcome: 'none' as number | string };
    (async () => ask())().then(
      (answer) => (followed.outcome = answer),
      (error: Error & { code?: string }) => (followed.outcome = error.code ?? error.message),
    );
    return followed;
  }
}

/** What the cluster has once, as a node refers to it. */
function placesOn(system: SteppedSystem): readonly ActorRef<typeof Dweller>[] {
  const keys = system.sharded('keys', Dweller);
  return [
    system.singleton('one', Dweller, 'singleton'),
    system.singleton('Tree', TREE).ref('a', Dweller),
    ...KEYS.map((key) => keys.of(key)),
  ];
}

/** A node that stays, with actors that it has on the others and a watcher of each. */
function homeOn(id: string, places: readonly ActorRef<typeof Dweller>[]) {
  const system = run.nodes.system(id);
  const far = NODES.filter((other) => other !== id).map((on) => system.spawnOn(on, Dweller, on));
  const watchers = far.map((whom) => {
    const watcher = system.spawn(run.random.below(2), Watcher, { downs: 0 });
    watcher.tell.watch({ whom });
    return watcher;
  });
  return { system, far, watchers, places, relays: [] as ActorRef[], targets: [...far, ...places] };
}

type Home = ReturnType<typeof homeOn>;

/** Loses a node and workers amid mail. Every ask ends, and none by its time. */
async function lose(lost: string, homes: readonly Home[]): Promise<void> {
  const { nodes, random } = run;
  const asks: { outcome: number | string }[] = [];
  const lossAt = random.below(12);
  for (let n = 0; n < 16; n++) {
    if (n === lossAt - 2 && random.below(2) === 0) nodes.change(lost, 'suspect');
    // Longer than the leases of a silent node.
    if (n === lossAt - 1 && random.below(4) === 0) await run.pass(1_600);
    if (n === lossAt) nodes.change(lost, 'gone');
    if (n === lossAt) run.ids = NODES.filter((id) => id !== lost);
    if (Math.abs(n - lossAt) < 5 && random.below(2) === 0) {
      if (random.below(4) === 0) run.kill(run.any(run.ids));
      else run.doomed = run.any(run.ids);
    }
    const { system, targets, watchers, relays } = run.any(homes);
    const relay = system.spawn(random.below(2), Relay);
    relays.push(relay);
    asks.push(run.follow(() => run.any(targets).ask.who()));
    asks.push(run.follow(() => relay.ask.relay({ to: run.any(targets) })));
    const watcher = run.any(watchers);
    if (watcher.alive) watcher.tell.poke({ whom: run.any(targets) });
    await run.steps(random.below(25));
    if (random.below(4) === 0) await system.time.run(random.below(120));
  }
  run.doomed = undefined;
  await run.pass(1_500);
  expect(asks.filter(({ outcome }) => !ENDS.test(`${outcome}`)), 'asks').toEqual([]);
}

async function expectHealed(homes: readonly Home[]): Promise<void> {
  const lives = homes.map(({ places }) => places.map((one) => run.follow(() => one.ask.who())));
  const heard = homes.flatMap(({ far, watchers }) => watchers.flatMap((watcher, n) =>
    (watcher.alive ? [{ whom: far[n], downs: run.follow(() => watcher.ask.downs()) }] : [])));
  await run.pass(300);
  expect(lives[0].filter(({ outcome }) => typeof outcome !== 'number'), 'unreached').toEqual([]);
  expect(lives[1], 'one actor a place').toEqual(lives[0]);
  expect(heard.map(({ downs }) => downs.outcome), 'exits heard')
    .toEqual(heard.map(({ whom }) => (whom.alive ? 0 : 1)));
  for (const { system, watchers, relays } of homes)
    for (const one of [...relays, ...watchers]) system.exit(one, 'killed');
  await run.steps();
  for (const { system, places } of homes) {
    expect(leakOf(system, { Dweller: 2 * places.length + 2 }, homes.length)).toBeUndefined();
    expect(system.events.filter(({ kind }) => !EVENTS.includes(kind))).toEqual([]);
  }
}

/** @returns how many workers were lost on the nodes that stay */
async function runSeed(seed: number): Promise<number> {
  run = new Run(seed);
  await run.steps();
  const lost = run.any(NODES);
  const places = NODES.map((id) => placesOn(run.nodes.system(id)));
  await run.pass(200);
  const homes = NODES.flatMap((id, n) => (id === lost ? [] : [homeOn(id, places[n])]));
  await run.steps(run.random.below(200));
  await lose(lost, homes);
  await expectHealed(homes);
  const events = homes.flatMap(({ system }) => system.events);
  return events.filter(({ kind }) => kind === 'workerLost').length;
}

test.for([2, 3])('ACTORS-W1, CLUSTER-C5: workers die as a node goes, seed %d', async (seed) => {
  expect(await runSeed(seed)).toBeGreaterThan(0);
});

test('ACTORS-W1, CLUSTER-C5: so they do in 30 more orders', { tags: 'long' }, async () => {
  for (let seed = 4; seed < 34; seed++)
    await expect(runSeed(seed), `seed ${seed}`).resolves.toBeTypeOf('number');
});
