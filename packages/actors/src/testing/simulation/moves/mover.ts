/**
 * What the main thread of one process does: it hosts keys, is ready to run the tree, contends for
 * the name, has mail sent to all of them, ends their actors, and makes bonds.
 *
 * MOVER-1 (CLUSTER-NAME-1): while nothing fails, no second actor gets a name that one has.
 */
import type { Random } from '@ganglion/runtime/contract';
import type { ActorRef } from '../../../contract/ref.js';
import { ActorsError } from '../../../errors.js';
import { shardOf } from '../../../remote/shard-map.js';
import { child, supervisor } from '../../../supervisor-spec.js';
import type { AskLedger } from '../ask-ledger.js';
import { anyOf } from '../member-systems.js';
import type { WokenSystem } from '../woken-system.js';
import { Courier } from './courier.js';
import { leakOf } from '../leaks.js';
import { Partner } from './partner.js';
import { NAME, TREE } from './place-turns.js';
import { Resident } from './resident.js';

const CANDIDATES = Array.from({ length: 1_000 }, (_, n) => `key ${n}`);
/** Two in each of four shards. */
const KEYS = CANDIDATES.slice(0, 4).flatMap((first) =>
  CANDIDATES.filter((key) => shardOf(key) === shardOf(first)).slice(0, 2));
export const PLACES = [...KEYS, `${TREE} a`, `${TREE} b`, NAME];
const SPEC = supervisor({
  maxRestarts: 1,
  children: [
    child('a', Resident, `${TREE} a`),
    child('below', supervisor({ children: [child('b', Resident, `${TREE} b`)] })),
  ],
});
const COURIER = 'courier';
const TIMES_MAX = 20;
const BOND_MS_MAX = 5_000;
const WORK_MS_MAX = 800;

export interface MoverParts {
  /** Node and start. */
  readonly name: string;
  readonly woken: WokenSystem;
  readonly random: Random;
  readonly asks: AskLedger;
  /** Those that run now. */
  readonly nodes: () => readonly string[];
  note(event: string): void;
  violate(sentence: string): void;
}

type ResidentRef = ActorRef<typeof Resident>;

/** See the file's header. */
export class Mover {
  readonly #parts: MoverParts;
  readonly #places: ReadonlyMap<string, ResidentRef>;
  readonly #courier: ActorRef<typeof Courier>;
  /** By node, since each look for one takes a place until that has ended. */
  readonly #couriers = new Map<string, ActorRef<typeof Courier>>();
  /** Its actor for the name. */
  #candidate: ResidentRef;
  /** The last partner that it started, which may have ended. */
  #shown: ActorRef;

  constructor(parts: MoverParts) {
    const { system } = parts.woken;
    const keys = system.sharded('keys', Resident);
    const tree = system.singleton('Tree', SPEC);
    this.#parts = parts;
    this.#places = new Map([
      ...KEYS.map((key) => [key, keys.of(key)] as const),
      [`${TREE} a`, tree.ref('a')],
      [`${TREE} b`, tree.ref('below/b')],
      [NAME, system.actorInCluster(NAME, Resident)],
    ]);
    this.#courier = system.spawn(0, Courier);
    system.main.names.register(COURIER, this.#courier);
    this.#candidate = system.spawn(1, Resident, NAME);
    this.#shown = this.#courier;
  }

  /** One thing that a program does. It may find mailboxes full and actors ended. */
  act(): void {
    this.#parts.woken.act(() => void this.#succeeds(() => this.#choose()));
  }

  /** Asks who is in each of PLACES: the numbers of their starts, undefined without an answer. */
  async survey(): Promise<readonly (number | undefined)[]> {
    const { name, asks } = this.#parts;
    await this.#succeeds(() => this.#register());
    return Promise.all([...this.#places].map(([place, resident]) =>
      asks.follow(name, place, () => resident.ask.who())));
  }

  /** Tries for the name, which another actor has and keeps (MOVER-1). */
  async rival(): Promise<void> {
    const { name, woken: { system }, violate } = this.#parts;
    const rival = system.spawn(0, Resident, NAME);
    if (await this.#succeeds(() => system.registerInCluster(NAME, rival)))
      violate(`one actor a name: ${name} has got it while another had it`);
    rival.tell.quit();
  }

  /** See LEAKS-1. */
  leak(): string | undefined {
    const { woken, nodes } = this.#parts;
    // A courier has a stand-in as a sender, and one where it was looked for.
    const couriers = 1 + 2 * nodes().length;
    const actorsMax = { Courier: couriers, Resident: PLACES.length + KEYS.length + 1 };
    return leakOf(woken.system, actorsMax, nodes().length);
  }

  async #choose(): Promise<void> {
    const { name, random, nodes, asks, woken: { system } } = this.#parts;
    const [place, to] = anyOf([...this.#places], random);
    const node = anyOf(nodes(), random);
    const errand = { place, to, of: name, times: 1 + random.below(TIMES_MAX), other: this.#shown };
    switch (random.below(12)) {
      case 0:
      case 1:
        this.#shown = system.spawn(1, Partner, { node, lifeMs: 1 + random.below(BOND_MS_MAX) });
        return;
      case 2:
        return this.#rename();
      case 3:
        return random.below(2) === 0 ? to.tell.quit() : to.tell.fail();
      case 4:
        return void await asks.follow(name, place, () => to.ask.who());
      case 5:
      case 6:
        return this.#courierOn(node).tell.send(errand);
      case 7:
        if (KEYS.includes(place)) to.tell.work({ ms: random.below(WORK_MS_MAX) });
        return this.#courier.tell.send(errand);
      default:
        return this.#courier.tell.send(errand);
    }
  }

  #rename(): Promise<void> {
    const { random, woken: { system } } = this.#parts;
    if (random.below(3) === 0) return system.unregisterInCluster(NAME);
    return this.#register();
  }

  #register(): Promise<void> {
    const { system } = this.#parts.woken;
    if (!this.#candidate.alive) this.#candidate = system.spawn(1, Resident, NAME);
    return system.registerInCluster(NAME, this.#candidate);
  }

  #courierOn(node: string): ActorRef<typeof Courier> {
    const known = this.#couriers.get(node);
    if (known?.alive === true) return known;
    const courier = this.#parts.woken.system.actorOn(node, COURIER, Courier);
    this.#couriers.set(node, courier);
    return courier;
  }

  async #succeeds(call: () => Promise<void>): Promise<boolean> {
    const { name, note, violate } = this.#parts;
    try {
      await call();
      return true;
    } catch (error) {
      if (error instanceof ActorsError) note(`${name}: ${error.code}`);
      else violate(`${name}: a call ended with ${String(error)}`);
      return false;
    }
  }
}
