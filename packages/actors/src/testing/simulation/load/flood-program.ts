/**
 * Processes that send to a slow actor more than it takes, also while all heals, until mailboxes,
 * queues, links and heaps are full. Others send large messages to an idle actor beside it.
 *
 * FLOOD-1: after a window, while the flood goes on, all are served at once: the slow actor handles
 *   mail of each that floods it, and the idle one answers each ask behind a large message.
 * FLOOD-2: when the flood ends after that, every message is accounted for (PAIRS-2), and nothing of
 *   it stays (LEAKS-1).
 */
import type {
  ClusterProgram, SimulatedMember, SimulationScene,
} from '@ganglion/distribution/testing';
import type { ActorRef } from '../../../contract/ref.js';
import type { SteppedSystem } from '../../stepped.js';
import { AskLedger } from '../ask-ledger.js';
import { BUFFER_BYTES_MIN, leakOf } from '../leaks.js';
import { anyOf, ASK_MS_MAX } from '../member-systems.js';
import type { MemberSystems } from '../member-systems.js';
import { PairLedger } from '../pair-ledger.js';
import { Pump } from './pump.js';
import { Sink } from './sink.js';
import type { SinkName } from './sink.js';
import { watches } from './watch.js';

/** Other nodes have half of a mailbox; of the largest messages, that is the whole heap. */
const SIZES = { heapMiB: 16, mailboxCapacity: 64 };
const WORK_MS = 40;
/** The nodes that are members first; others only have sinks. */
const SENDERS_MAX = 5;
/** At worst each has one large message in a whole mailbox, in turns (BACKLOG-1, INCOMING-7). */
const SERVED_MS_MAX = SENDERS_MAX * (SIZES.mailboxCapacity / 2) * WORK_MS;
const CALM_MS = 2 * SERVED_MS_MAX;

/** What a process sends in a window: so many messages of a size, after each pause of up to. */
interface Role {
  readonly sink: SinkName;
  readonly bytes: number;
  readonly times: number;
  readonly pauseMsMax: number;
}

const PROBE: Role = { sink: 'idle', bytes: 900_000, times: 1, pauseMsMax: 1_000 };
const ROLES: readonly Role[] = [
  PROBE,
  ...[0, BUFFER_BYTES_MIN, 40_000, 300_000].map((bytes): Role =>
    ({ sink: 'slow', bytes, times: 10, pauseMsMax: 200 })),
];

interface Line {
  readonly to: ActorRef<typeof Sink>;
  readonly pair: number;
}

interface Process {
  readonly id: string;
  /** Node and start. */
  readonly name: string;
  readonly system: SteppedSystem;
  readonly pump: ActorRef<typeof Pump>;
  /** By node and sink. */
  readonly lines: Map<string, Line>;
  role: Role;
  /** The pair of that role. */
  pair: number | undefined;
  servedMs: number;
  /** Since when it is served often enough. */
  calmMs: number;
}

/** See the file's header. */
export class FloodProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #systems: MemberSystems;
  readonly #pairs: PairLedger;
  readonly #asks: AskLedger;
  readonly #processes = new Map<string, Process>();
  readonly #senders = new Set<string>();
  readonly #counts = { sent: 0, refused: 0, probes: 0 };
  /** The node that is flooded in this window. */
  #target: string | undefined;
  #isEbbing = false;
  #nodes = 0;

  constructor(scene: SimulationScene, systems: MemberSystems) {
    this.#scene = scene;
    this.#systems = systems;
    this.#pairs = new PairLedger(scene);
    this.#asks = new AskLedger(scene, ASK_MS_MAX);
  }

  async run(member: SimulatedMember): Promise<void> {
    const { id, start, parts: { clock, timers } } = member;
    const name = `${id}.${start}`;
    const work = (pair: number): Promise<void> | undefined => {
      for (const each of this.#processes.values()) if (each.pair === pair) this.#serve(each);
      return this.#isEbbing ? undefined : timers.sleep(WORK_MS);
    };
    watches.add(clock, { process: name, pairs: this.#pairs, violate: this.#scene.violate, work });
    const { woken: { system }, random } = await this.#systems.start(member, [Pump, Sink], SIZES);
    for (const sink of ['slow', 'idle'] as const)
      system.main.names.register(sink, system.spawn(0, Sink, sink));
    this.#target ??= id;
    const process: Process = {
      id, name, system, pump: system.spawn(1, Pump), lines: new Map(), role: this.#roleOf(id),
      pair: undefined, servedMs: -Infinity, calmMs: Infinity,
    };
    this.#nodes = member.nodes;
    this.#asks.begin(name, member.awakeMs);
    this.#processes.set(id, process);
    if (this.#senders.size < SENDERS_MAX) this.#senders.add(id);
    if (!this.#senders.has(id)) return;
    for (;;) {
      await timers.sleep(random.below(process.role.pauseMsMax));
      if (!this.#isEbbing) await this.#send(process);
    }
  }

  crashed(id: string): void {
    const process = this.#processes.get(id);
    if (process === undefined) return;
    this.#processes.delete(id);
    this.#pairs.ended(process.name);
    this.#asks.ended(process.name);
  }

  missing(sinceMs: number): string | undefined {
    const { size } = this.#processes;
    if (size < this.#nodes) return `actors run on ${size} nodes`;
    const starved = this.#isEbbing ? undefined : this.#starved(sinceMs);
    if (starved !== undefined) return starved;
    this.#isEbbing = true;
    return this.#asks.missing(Infinity) ?? this.#pairs.missing() ?? this.#leak();
  }

  checkWindow(): void {
    this.#pairs.settle();
    this.#isEbbing = false;
    this.#target = anyOf([...this.#senders], this.#scene.random);
    for (const process of this.#processes.values()) process.role = this.#roleOf(process.id);
  }

  finish(): Readonly<Record<string, number>> {
    return { ...this.#counts, ...this.#systems.counts };
  }

  /** What a node sends to itself fills its heap by no fault of others. */
  #roleOf(id: string): Role {
    return id === this.#target ? PROBE : anyOf(ROLES, this.#scene.random);
  }

  async #send(process: Process): Promise<void> {
    const { name, pump, role } = process;
    const { to, pair } = this.#lineOf(process);
    process.pair = pair;
    const { times, bytes } = role;
    const taken =
      await this.#asks.follow(name, 'its pump', () => pump.ask.send({ to, pair, times, bytes }));
    this.#counts.sent += taken ?? 0;
    this.#counts.refused += times - (taken ?? 0);
    if (role !== PROBE || taken !== times) return;
    if (await this.#asks.follow(name, 'the idle sink', () => to.ask.answer()) === undefined) return;
    this.#counts.probes += 1;
    this.#serve(process);
  }

  #lineOf({ name, system, lines, role: { sink } }: Process): Line {
    const node = this.#target as string; // there is one since a process runs
    const key = `${node} ${sink}`;
    const known = lines.get(key);
    if (known?.to.alive === true) return known;
    const to = system.actorOn(node, sink, Sink);
    const line = { to, pair: this.#pairs.open(name, `${name} to ${key}`, () => to.alive) };
    lines.set(key, line);
    return line;
  }

  #serve(process: Process): void {
    const nowMs = this.#scene.clock.monotonicMs();
    if (nowMs - process.servedMs > SERVED_MS_MAX) process.calmMs = nowMs;
    process.servedMs = nowMs;
  }

  /** See FLOOD-1. */
  #starved(sinceMs: number): string | undefined {
    const nowMs = this.#scene.clock.monotonicMs();
    for (const { id, name, role, servedMs, calmMs } of this.#processes.values()) {
      if (!this.#senders.has(id)) continue;
      if (nowMs - servedMs > SERVED_MS_MAX || nowMs - Math.max(sinceMs, calmMs) < CALM_MS)
        return `${name} starves with ${role.bytes} bytes for the ${role.sink} sink`;
    }
    return undefined;
  }

  #leak(): string | undefined {
    // Its own, and stand-ins for those of the others.
    const actorsMax = { Pump: this.#nodes, Sink: 2 * this.#nodes };
    for (const { name, system } of this.#processes.values()) {
      const leak = leakOf(system, actorsMax, this.#nodes);
      if (leak !== undefined) return `${name} keeps ${leak}`;
    }
    return undefined;
  }
}
