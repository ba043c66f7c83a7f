/**
 * A group of `raft()` members in virtual time, the code that runs in production on simulated
 * machines: crashes, restarts, cut links, slow disks and clocks that go unevenly, for windows of
 * time after which the group heals (CLUSTER-C9). Everything follows from the seed.
 *
 * Checked all the time: one holder of a lease, and one order of commands. After each window: all
 * members are up to date and have equal stores, and every call has ended. At the end: the clients'
 * history is linearizable, so no command that was acknowledged is lost.
 */
import { seededRandom } from '@ganglion/runtime';
import type { Random } from '@ganglion/runtime/contract';
import { SimulatedHost, SimulatedNetwork, virtualTime } from '@ganglion/runtime/testing';
import type { HostParts, VirtualTime } from '@ganglion/runtime/testing';
import type { Consensus, DistributionError, Lease } from '../contract.js';
import { raft } from '../raft/raft.js';
import { BurstClients, burstLimits } from './burst-clients.js';
import { StoreClients } from './store-clients.js';
import { Trace } from './trace.js';

export interface GroupSimulationOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Of virtual time. */
  readonly minutes: number;
  /**
   * The clients of a key-value store, or bursts of calls against tiny limits, also the transport's.
   * @default 'store'
   */
  readonly load?: 'store' | 'bursts';
}

export interface GroupSimulationReport {
  /** Eight hexadecimal digits: equal for two runs of the same seed. */
  readonly trace: string;
  /** What did not hold, in sentences. */
  readonly violations: readonly string[];
  readonly committed: number;
  readonly operations: number;
}

const STEP_MS = 20;
const FAULTY_MS = 15_000;
const HEALED_MS = 10_000;
const FAULT_EVERY_MS = 1_500;
const DOWN_MS_MAX = 4_000;
const THINK_MS_MAX = 1_500;
const LEASE_MS = 2_000;
/** Long enough for a lease to end while its holder believes in it. */
const HOLD_MS_MAX = 10 * LEASE_MS;
/** Less than a burst. */
const NARROW = Object.freeze({ frameBytesMax: 32_768, bufferedBytesMax: 65_536 });

interface Member {
  readonly id: string;
  readonly host: SimulatedHost;
  isUp: boolean;
  lease: Lease | undefined;
}

class GroupSimulation {
  readonly #time: VirtualTime = virtualTime();
  readonly #random: Random;
  readonly #network: SimulatedNetwork;
  readonly #members: readonly Member[];
  readonly #trace = new Trace();
  readonly #violations = new Set<string>();
  readonly #clients: StoreClients | BurstClients;
  #isHealed = false;

  constructor({ seed, nodes, load }: GroupSimulationOptions) {
    this.#random = seededRandom(seed);
    const { clock, timers } = this.#time;
    const watcher = {
      clock,
      note: (event: string) => this.#trace.note(event),
      violate: (sentence: string) => this.#violate(sentence),
    };
    this.#clients =
      load === 'bursts' ? new BurstClients(watcher) : new StoreClients(watcher, THINK_MS_MAX);
    this.#network = new SimulatedNetwork({ timers, random: this.#random.fork('network') });
    this.#members = Array.from({ length: nodes }, (_, n): Member => {
      const id = `n${n}`;
      const random = this.#random.fork(id);
      const clockRate = 0.9 + random.float() / 5;
      const host = new SimulatedHost({
        name: id, clock, timers, random, network: this.#network, clockRate,
      });
      return { id, host, isUp: false, lease: undefined };
    });
  }

  async run(minutes: number): Promise<GroupSimulationReport> {
    const store = this.#clients instanceof StoreClients ? this.#clients : undefined;
    for (const member of this.#members) this.#start(member);
    for (let window = 1; this.#time.clock.monotonicMs() < minutes * 60_000; window += 1) {
      this.#isHealed = false;
      await this.#pass(FAULTY_MS);
      this.#isHealed = true;
      this.#network.heal();
      for (const member of this.#members) if (!member.isUp) this.#start(member);
      const healedMs = this.#time.clock.monotonicMs();
      await this.#pass(HEALED_MS);
      const missing = this.#clients.missing(this.#members.length, healedMs);
      if (missing !== undefined) this.#violate(`after ${HEALED_MS} ms without faults ${missing}`);
      store?.checkWindow(window);
    }
    store?.checkHistory();
    const { committed, operations } = this.#clients;
    const violations = [...this.#violations];
    return { trace: this.#trace.hash, violations, committed, operations };
  }

  async #pass(ms: number): Promise<void> {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      await this.#time.run(STEP_MS);
      const holders = this.#members.filter(({ lease }) => lease?.isHeld() === true);
      if (holders.length > 1) {
        this.#violate(`one lease holder: ${holders.map(({ id }) => id).join(' and ')} at once`);
      }
      const isFault = !this.#isHealed && this.#random.below(FAULT_EVERY_MS / STEP_MS) === 0;
      if (isFault) await this.#fail();
    }
  }

  async #fail(): Promise<void> {
    const [member, other] = [this.#any(), this.#any()];
    const fault = this.#random.below(5);
    this.#trace.note(`fault ${fault} ${member.id} ${other.id}`);
    if (fault === 0) this.#network.heal();
    else if (fault === 1) this.#network.cut(member.id, other.id);
    else if (fault === 2) {
      for (const { id } of this.#members) {
        this.#network.cut(member.id, id);
        this.#network.cut(id, member.id);
      }
    } else if (member.isUp) {
      member.isUp = false;
      member.lease = undefined;
      this.#clients.forget(member.id);
      await member.host.crash();
      const downMs = this.#random.below(DOWN_MS_MAX);
      this.#time.timers.after(downMs, () => {
        if (!member.isUp) this.#start(member);
      });
    }
  }

  #start(member: Member): void {
    member.isUp = true;
    this.#runProgram(member).catch((error: unknown) => {
      this.#violate(`${member.id} ended: ${String(error)}`);
    });
  }

  /** What a machine does until it crashes; then none of its promises is settled any more. */
  async #runProgram(member: Member): Promise<void> {
    const parts = member.host.start();
    const consensus = await raft({
      ...parts,
      id: member.id,
      address: member.id,
      addressOf: (id) => id,
      founders: this.#members.map(({ id }) => id),
      leaseMs: LEASE_MS,
      snapshotBytes: 16_384,
      ...(this.#clients instanceof BurstClients &&
        { ...burstLimits, transport: this.#network.transport(member.id, NARROW) }),
    });
    await Promise.all([
      this.#clients.run(member.id, { ...parts, consensus }),
      this.#hold(member, consensus, parts),
    ]);
  }

  /** Contends for a lease, and gives it back after a while. */
  async #hold(
    member: Member, consensus: Consensus, { random, timers }: HostParts,
  ): Promise<never> {
    for (;;) {
      member.lease = await consensus.lease('singleton').catch((error: DistributionError) => {
        if (error.code !== 'DISTRIBUTION_PENDING_FULL') throw error;
        return undefined;
      });
      await timers.sleep(random.below(HOLD_MS_MAX));
      await member.lease?.release();
    }
  }

  #any(): Member {
    return this.#members[this.#random.below(this.#members.length)] as Member; // there are some
  }

  #violate(sentence: string): void {
    this.#violations.add(sentence);
  }
}

/** See the file's header. */
export async function simulateGroup(
  options: GroupSimulationOptions,
): Promise<GroupSimulationReport> {
  return new GroupSimulation(options).run(options.minutes);
}
