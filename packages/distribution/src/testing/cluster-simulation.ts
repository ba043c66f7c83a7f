/**
 * Nodes that join a cluster in virtual time, the code that runs in production on simulated
 * machines: they crash, come back on other addresses, freeze, are cut off and leave, for windows of
 * time after which everything heals (CLUSTER-C9). Everything follows from the seed.
 *
 * Checked all the time: roll-checks.ts and raft-safety.ts. After each window: all nodes are members
 * and see the same. Programs that run in the same processes bring checks of their own.
 */
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import type { VirtualTime } from '@ganglion/runtime/testing';
import { clusterDefaults } from '../cluster/options.js';
import type { ClusterProgram, ProgramMaker } from './cluster-program.js';
import { Degradation } from './degradation.js';
import { disagreementOf } from './disagreement.js';
import { SimulatedEtcd } from './etcd/simulated-etcd.js';
import { Machine } from './machine.js';
import type { MachineWorld } from './machine.js';
import { RaftSafety } from './raft-safety.js';
import { RollChecks } from './roll-checks.js';
import { SparedProgram } from './spared-program.js';
import { Trace } from './trace.js';

export interface ClusterSimulationOptions {
  readonly seed: number;
  /** At least 3. */
  readonly nodes: number;
  /** How many windows of faults, each with its healing, or for how long another one begins. */
  readonly windows: number | { readonly minutes: number };
  /**
   * What goes wrong; each window draws some of them. Those of degradation.ts come beside them.
   * @default all kinds
   */
  readonly faults?: readonly Fault[];
  /**
   * How many machines they happen to, at least 1, from the first on. If these are fewer than
   * half of the voters, the others are checked to go on undisturbed (spared-program.ts).
   * @default all
   */
  readonly victims?: number;
  /**
   * As `ClusterOptions` has it.
   * @default 7
   */
  readonly votersMax?: number;
  /**
   * Who decides. With `etcd`, the code of `etcd()` calls a simulated one that has faults too.
   * @default 'raft'
   */
  readonly consensus?: 'raft' | 'etcd';
  /**
   * What else runs in each process.
   * @default nothing
   */
  readonly programs?: readonly ProgramMaker[];
}

export interface ClusterSimulationReport {
  /** Eight hexadecimal digits: equal for two runs of the same seed. */
  readonly trace: string;
  /** What did not hold, in sentences. */
  readonly violations: readonly string[];
  /** Numbers that were given, one for each start that became a member. */
  readonly starts: number;
  readonly removals: number;
  /** How long it took in virtual time. */
  readonly virtualMs: number;
  /** How much there was of what. */
  readonly counts: Readonly<Record<string, number>>;
}

interface Span {
  readonly min: number;
  readonly max: number;
}

/** A lease that is not renewed passes on after 15 s: some windows are long enough for that. */
const FAULTY_MS: Span = Object.freeze({ min: 10_000, max: 50_000 });
/** From one to the next, on average; each window has its own, and its own kinds. */
const FAULT_EVERY_MS: Span = Object.freeze({ min: 1_000, max: 8_000 });
const FAULTS = ['heal', 'cut', 'isolate', 'silence', 'freeze', 'leave', 'crash'] as const;

/** What happens to a machine, or `heal` to all links. */
export type Fault = (typeof FAULTS)[number];
const HEALED_MS_MAX = 90_000;
const LOOK_MS = 200;
/** A freeze takes up to one of them: about an election's time, a lease's, and a removal's. */
const FROZEN_MS_MAX = [1_500, 18_000, 45_000] as const;

class ClusterSimulation {
  readonly #time: VirtualTime = virtualTime();
  readonly #random: Random;
  readonly #network: SimulatedNetwork;
  readonly #machines: Machine[] = [];
  readonly #violations = new Set<string>();
  readonly #trace = new Trace();
  readonly #safety = new RaftSafety((sentence) => this.#violate(sentence));
  readonly #rolls = new RollChecks({
    note: (event) => this.#note(event), violate: (sentence) => this.#violate(sentence),
  });
  readonly #degradation: Degradation;
  readonly #etcd: SimulatedEtcd | undefined;
  readonly #programs: readonly ClusterProgram[];
  readonly #faults: readonly Fault[];
  readonly #victims: readonly Machine[];
  readonly #sparesOthers: boolean;
  readonly #votersMax: number;
  #isHealed = false;

  constructor({
    seed, nodes, faults = FAULTS, victims = nodes, votersMax = clusterDefaults.votersMax,
    consensus = 'raft', programs = [],
  }: ClusterSimulationOptions) {
    this.#faults = faults;
    this.#votersMax = consensus === 'etcd' ? Infinity : votersMax;
    this.#random = seededRandom(seed);
    this.#degradation = new Degradation(this.#random.fork('degradation'));
    const { timers } = this.#time;
    const spared: ProgramMaker = (scene) => new SparedProgram(scene, consensus);
    this.#sparesOthers = 2 * victims < Math.min(nodes, this.#votersMax);
    const all = this.#sparesOthers ? [...programs, spared] : programs;
    this.#programs = all.map((make, n) => make(this.#sceneOf(n)));
    this.#network = new SimulatedNetwork({ timers, random: this.#random.fork('network') });
    const etcd = this.#etcd = consensus === 'etcd'
      ? new SimulatedEtcd(this.#time, this.#random.fork('etcd'), this.#network)
      : undefined;
    const world: MachineWorld = {
      time: this.#time,
      random: this.#random,
      network: this.#network,
      degradation: this.#degradation,
      rolls: this.#rolls,
      programs: this.#programs,
      machines: this.#machines,
      deciding: (id, parts) => (etcd === undefined
        ? { votersMax, witness: this.#safety.witness(id) }
        : { consensus: (group) => etcd.connect(group, parts) }),
      violate: (sentence) => this.#violate(sentence),
    };
    for (let n = 0; n < nodes; n += 1)
      this.#machines.push(new Machine(world, `n${n}`, this.#sparesOthers && n >= victims));
    this.#victims = this.#machines.slice(0, victims);
  }

  #sceneOf(program: number): Parameters<ProgramMaker>[0] {
    const isHealed = (): boolean => this.#isHealed;
    return {
      clock: this.#time.clock,
      timers: this.#time.timers,
      random: this.#random.fork(`program ${program}`),
      get isHealed() {
        return isHealed();
      },
      note: (event) => this.#note(event),
      violate: (sentence) => this.#violate(sentence),
    };
  }

  async run(windows: ClusterSimulationOptions['windows']): Promise<ClusterSimulationReport> {
    await this.#pass(windows).catch((error: unknown) => {
      this.#violate(`an uncaught error: ${error instanceof Error ? error.stack : String(error)}`);
    });
    const counts = this.#programs.map((program) => program.finish());
    counts.push(this.#etcd?.counts ?? this.#safety.counts, this.#degradation.counts);
    return {
      trace: this.#trace.hash,
      violations: [...this.#violations],
      ...this.#rolls.counts,
      virtualMs: this.#time.clock.monotonicMs(),
      counts: Object.assign({}, ...counts) as ClusterSimulationReport['counts'],
    };
  }

  async #pass(windows: ClusterSimulationOptions['windows']): Promise<void> {
    const isOver = (window: number): boolean => (typeof windows === 'number'
      ? window > windows
      : this.#time.clock.monotonicMs() >= windows.minutes * 60_000);
    for (const machine of this.#machines) machine.start();
    // A founding takes all, so the spared could not do without the victims.
    if (this.#sparesOthers) await this.#await('founding', () => this.#disagreement());
    for (let window = 1; !isOver(window); window += 1) {
      this.#isHealed = false;
      // An only voter takes the cluster with it.
      if (window > 1 && this.#votersMax > 1) await this.#any(this.#victims).loseDisk();
      for (const { host } of this.#victims) this.#degradation.begin(host);
      await this.#trouble();
      for (const { host } of this.#machines) {
        this.#degradation.end(host);
        host.thaw();
      }
      this.#network.heal();
      this.#etcd?.heal();
      this.#isHealed = true;
      const sinceMs = this.#time.clock.monotonicMs();
      await this.#await(`window ${window}`, () => this.#missing(sinceMs));
      for (const program of this.#programs) program.checkWindow?.(window);
    }
  }

  /** Faults at any times, so that they meet each step of whatever goes on. */
  async #trouble(): Promise<void> {
    const { clock } = this.#time;
    const between = ({ min, max }: Span): number => min + this.#random.below(max - min);
    const endMs = clock.monotonicMs() + between(FAULTY_MS);
    const everyMs = between(FAULT_EVERY_MS);
    const drawn = this.#faults.filter(() => this.#random.below(2) === 0);
    const kinds = drawn.length > 0 ? drawn : this.#faults;
    for (;;) {
      const leftMs = endMs - clock.monotonicMs();
      const quietMs = this.#random.float() * 2 * everyMs;
      await this.#time.run(Math.min(leftMs, quietMs));
      if (quietMs >= leftMs) return;
      if (kinds.length > 0) await this.#fail(kinds[this.#random.below(kinds.length)] as Fault);
      if (this.#etcd !== undefined && this.#random.below(2) === 0) this.#failEtcd(this.#etcd);
    }
  }

  /** Lets time pass until nothing is missing. */
  async #await(what: string, missing: () => string | undefined): Promise<void> {
    for (let passedMs = 0; passedMs < HEALED_MS_MAX; passedMs += LOOK_MS) {
      await this.#time.run(LOOK_MS);
      if (missing() === undefined) return;
    }
    this.#violate(`${what}: ${missing()} after ${HEALED_MS_MAX} ms`);
  }

  #disagreement(): string | undefined {
    const leaving = this.#machines.find(({ isLeaving }) => isLeaving);
    if (leaving !== undefined) return `${leaving.id} is leaving`;
    return disagreementOf(this.#machines, this.#votersMax);
  }

  #missing(sinceMs: number): string | undefined {
    const disagreement = this.#disagreement();
    if (disagreement !== undefined) return disagreement;
    for (const program of this.#programs) {
      const missing = program.missing(sinceMs);
      if (missing !== undefined) return missing;
    }
    return undefined;
  }

  async #fail(fault: Fault): Promise<void> {
    const machine = this.#any(this.#victims);
    this.#note(`${fault} ${machine.id}`);
    if (fault === 'heal') this.#network.heal();
    else if (fault === 'cut') this.#cut(machine, this.#any());
    else if (fault === 'silence') this.#network.silence(machine.id);
    else if (fault === 'freeze') this.#freeze(machine);
    else if (fault === 'leave') machine.leave();
    else if (fault === 'crash') await machine.crash();
    else this.#part(machine, this.#machines.map(({ id }) => id));
  }

  /** In etcd itself, or on a machine's way to some of its members. */
  #failEtcd(etcd: SimulatedEtcd): void {
    this.#note('a fault of etcd');
    if (this.#random.below(3) > 0) etcd.fail(this.#sparesOthers);
    else this.#part(this.#any(this.#victims), etcd.hosts.filter(() => this.#random.below(4) > 0));
  }

  #part({ id }: Machine, hosts: readonly string[]): void {
    for (const host of hosts) {
      this.#network.cut(id, host);
      this.#network.cut(host, id);
    }
  }

  /** One way. The way back from another victim is that one's fault. */
  #cut(machine: Machine, other: Machine): void {
    const isOutward = this.#victims.includes(other) || this.#random.below(2) === 0;
    if (isOutward) this.#network.cut(machine.id, other.id);
    else this.#network.cut(other.id, machine.id);
  }

  #freeze({ host }: Machine): void {
    const msMax = FROZEN_MS_MAX[this.#random.below(FROZEN_MS_MAX.length)] as number; // within it
    host.freeze();
    this.#time.timers.after(this.#random.below(msMax), () => host.thaw());
  }

  #any(machines: readonly Machine[] = this.#machines): Machine {
    return machines[this.#random.below(machines.length)] as Machine; // there are some
  }

  #note(event: string): void {
    this.#trace.note(`${this.#time.clock.monotonicMs()} ${event}`);
  }

  #violate(sentence: string): void {
    this.#violations.add(sentence);
  }
}

/** See the file's header. */
export async function simulateCluster(
  options: ClusterSimulationOptions,
): Promise<ClusterSimulationReport> {
  return new ClusterSimulation(options).run(options.windows);
}
