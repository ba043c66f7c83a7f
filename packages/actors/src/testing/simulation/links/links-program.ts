/**
 * Actor systems on the machines of a simulated cluster in which actors begin and end all the time,
 * amid mail, monitors and links (keeper.ts): so that each of those meets each other in its midst.
 * One on each is a child that is restarted (phoenix.ts).
 *
 * LINKS-1: unless a node is lost, each message is handled or comes back, also if its actor ends
 *   (PAIRS-2); and when all is quiet nothing of the ended stays (LEAKS-1).
 */
import type {
  ClusterProgram, SimulatedMember, SimulationScene,
} from '@ganglion/distribution/testing';
import type { ActorRef } from '../../../contract/ref.js';
import type { SteppedSystem } from '../../stepped.js';
import { AskLedger } from '../ask-ledger.js';
import { leakOf } from '../leaks.js';
import { anyOf, ASK_MS_MAX } from '../member-systems.js';
import type { MemberSystems } from '../member-systems.js';
import { PairLedger } from '../pair-ledger.js';
import { Keeper, KEEPERS } from './keeper.js';
import { LifeLedger } from './life-ledger.js';
import { Mayfly } from './mayfly.js';
import { Follower, NEST, Phoenix, phoenixOf } from './phoenix.js';
import { RestartLedger } from './restart-ledger.js';
import { watches } from './watch.js';

/** So that nothing runs out: what happens then has tests of its own. */
const SIZES = { maxActors: 4_000, slots: 16_384, relations: 16_384, timers: 512, names: 512 };
/** So that actors are stolen: short turns, and workers that stall, leave several runnable. */
const OPTIONS = { ...SIZES, stealThreshold: 2, reductions: 2 };
const STALL_MS_MAX = 100;
const BEHAVIOURS = [Keeper, Mayfly, Follower, Phoenix];
const PAUSE_MS_MAX = 100;
const MOVES_MAX = 12;

interface Process {
  /** Node and start. */
  readonly name: string;
  readonly system: SteppedSystem;
  readonly phoenix: ActorRef;
}

/** See the file's header. */
export class LinksProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #systems: MemberSystems;
  readonly #lives: LifeLedger;
  readonly #restarts: RestartLedger;
  readonly #pairs: PairLedger;
  readonly #asks: AskLedger;
  readonly #processes = new Map<string, Process>();
  #nodes = 0;
  #window = 0;

  constructor(scene: SimulationScene, systems: MemberSystems) {
    this.#scene = scene;
    this.#systems = systems;
    this.#lives = new LifeLedger(scene);
    this.#restarts = new RestartLedger(scene);
    this.#pairs = new PairLedger(scene);
    this.#asks = new AskLedger(scene, ASK_MS_MAX);
  }

  async run(member: SimulatedMember): Promise<void> {
    const { id, start, parts: { clock, timers } } = member;
    const name = `${id}.${start}`;
    watches.add(clock, {
      node: id, process: name, lives: this.#lives, pairs: this.#pairs, asks: this.#asks,
      restarts: this.#restarts,
      nodes: () => [...this.#processes.keys()],
      processOn: (node) => this.#processes.get(node)?.name ?? '',
      openPair: (text) => this.#openPair(name, text),
    });
    const { woken, random } = await this.#systems.start(member, BEHAVIOURS, OPTIONS);
    const { system } = woken;
    const phoenix = (await system.supervise('Nest', NEST)).ref('phoenix');
    system.main.names.register(phoenixOf(name), phoenix);
    this.#nodes = member.nodes;
    this.#asks.begin(name, member.awakeMs);
    this.#processes.set(id, { name, system, phoenix });
    const keepers = KEEPERS.map((_name, worker) => system.spawn(worker, Keeper));
    for (const [n, keeper] of keepers.entries()) system.main.names.register(KEEPERS[n], keeper);
    const players = [...keepers, system.spawn(0, Follower)];
    for (;;) {
      await timers.sleep(random.below(PAUSE_MS_MAX));
      const times = 1 + random.below(MOVES_MAX);
      if (this.#scene.isHealed) continue;
      if (random.below(2) === 0) woken.stall(random.below(STALL_MS_MAX));
      woken.act(() => {
        const player = anyOf(players, random);
        if (player.room > 0) player.tell.play({ times });
      });
    }
  }

  crashed(id: string): void {
    const name = this.#processes.get(id)?.name ?? '';
    this.#processes.delete(id);
    for (const ledger of [this.#lives, this.#restarts, this.#pairs, this.#asks])
      ledger.ended(name);
  }

  missing(): string | undefined {
    const { size } = this.#processes;
    if (size < this.#nodes) return `actors run on ${size} nodes`;
    return this.#asks.missing(Infinity) ?? this.#lives.missing() ?? this.#pairs.missing() ??
      this.#restarts.missing((holder) => this.#incarnationIn(holder)) ?? this.#leak();
  }

  checkWindow(): void {
    this.#window += 1;
    this.#pairs.settle();
    this.#lives.settle();
  }

  finish(): Readonly<Record<string, number>> {
    const counts = { ...this.#lives.counts, ...this.#restarts.counts };
    return { ...counts, asks: this.#asks.count, ...this.#systems.counts };
  }

  #incarnationIn(process: string): number {
    return this.#processes.values().find(({ name }) => name === process)?.phoenix.incarnation ?? 0;
  }

  #openPair(process: string, text: string): number {
    const window = this.#window;
    const isOwed = (): boolean => window === this.#window && !this.#lives.hasLostNode;
    return this.#pairs.open(process, text, isOwed);
  }

  #leak(): string | undefined {
    // Its own; of each keeper a stand-in as a sender, and one for each that has looked for it.
    const keepers = KEEPERS.length * (1 + this.#nodes * (1 + KEEPERS.length));
    const actorsMax = { Keeper: keepers, Follower: 1 + this.#nodes, Phoenix: this.#nodes };
    for (const { name, system } of this.#processes.values()) {
      const leak = leakOf(system, actorsMax, this.#nodes);
      if (leak !== undefined) return `${name} keeps ${leak}`;
    }
    return undefined;
  }
}
