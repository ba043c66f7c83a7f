/**
 * What the faults of a minority may not do to the other machines, which work well and reach each
 * other. Each of their processes keeps a lease, and calls the log twice a second.
 *
 * SPARED-1: their processes go on: none of them is removed.
 * SPARED-2: none of them is suspect to another.
 * SPARED-3: they keep their leases, and have a call of each kind succeed within OUTAGE_MS_MAX of
 *   the last.
 * SPARED-4: but a leader of Raft behind a narrow line may cost them their leases, and NARROW_MS_MAX
 *   without a call: voters take half a lease to doubt it (decision 0076).
 */
import type { Timer } from '@ganglion/runtime/contract';
import { topic } from '../cluster/topic.js';
import type { Consensus } from '../contract.js';
import type { ClusterProgram, SimulatedMember, SimulationScene } from './cluster-program.js';
import { expectedCode } from './expected-code.js';

const LOOK_MS = 100;
const PAUSE_MS = 500;
/**
 * Three seconds more than what is waited out: half a lease for a slow leader; or the turn of a slow
 * writer, and then a request to a member of etcd that is silent.
 */
const OUTAGE_MS_MAX = { raft: 8_000, etcd: 13_000 } as const;
const NARROW_MS_MAX = 20_000;
const COMMAND = new Uint8Array(8);

type Decider = keyof typeof OUTAGE_MS_MAX;
type Call<T> = () => Promise<T>;

/** See the file's header. */
export class SparedProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #decider: Decider;
  /** The latest process of each machine. */
  readonly #members = new Map<string, SimulatedMember>();
  readonly #counts = { sparedCalls: 0, excusedLapses: 0 };
  /** When a spared process has last followed a leader as in SPARED-4. */
  #narrowMs = -Infinity;

  constructor(scene: SimulationScene, decider: Decider) {
    this.#scene = scene;
    this.#decider = decider;
  }

  async run(member: SimulatedMember): Promise<void> {
    this.#members.set(member.id, member);
    if (!member.isSpared) return;
    member.cluster.onChange(({ kind, id }) => {
      if (kind === 'suspect' && this.#isSpared(id)) this.#violate(`${member.id} suspects ${id}`);
    });
    const log = topic(member.cluster.consensus, 'spared');
    await Promise.all([
      this.#keepLease(member, log),
      this.#keepCalling(member, 'read', () => log.read()),
      this.#keepCalling(member, 'propose', () => log.propose(COMMAND)),
      this.#watchLeader(member, log),
    ]);
  }

  crashed(id: string): void {
    if (this.#isSpared(id)) this.#violate(`${id} ends`);
  }

  missing(): undefined {
    return undefined;
  }

  finish(): Readonly<Record<string, number>> {
    return this.#counts;
  }

  async #watchLeader({ parts: { timers } }: SimulatedMember, log: Consensus): Promise<never> {
    for (;;) {
      await timers.sleep(LOOK_MS);
      const leader = this.#members.get(log.status().leader ?? '');
      if (this.#decider === 'raft' && leader?.isNarrow() === true) this.#narrowMs = this.#nowMs;
    }
  }

  async #keepLease(member: SimulatedMember, log: Consensus): Promise<never> {
    const { id, parts: { timers } } = member;
    for (;;) {
      const lease = await this.#insist(member, 'get a lease', () => log.lease(id));
      while (lease.isHeld()) await timers.sleep(LOOK_MS);
      if (this.#nowMs - this.#narrowMs < NARROW_MS_MAX) this.#counts.excusedLapses += 1;
      else this.#violate(`${id} loses its lease`);
      await lease.release().catch(expectedCode);
    }
  }

  async #keepCalling(member: SimulatedMember, verb: string, call: Call<unknown>): Promise<never> {
    for (;;) await this.#insist(member, verb, call);
  }

  /** Calls after a pause each, until that succeeds. */
  async #insist<T>({ id, parts }: SimulatedMember, verb: string, call: Call<T>): Promise<T> {
    const limit = this.#limit(`${id} cannot ${verb}`);
    for (;;) {
      await parts.timers.sleep(PAUSE_MS);
      try {
        const result = await call();
        limit.cancel();
        this.#counts.sparedCalls += 1;
        return result;
      } catch (error) {
        expectedCode(error);
      }
    }
  }

  /** Tells of an outage that begins now, unless it is cancelled in time. */
  #limit(outage: string): Timer {
    const { timers } = this.#scene;
    const [sinceMs, msMax] = [this.#nowMs, OUTAGE_MS_MAX[this.#decider]];
    const tell = (ms: number): void => this.#violate(`for ${ms} ms ${outage}`);
    let timer = timers.after(msMax, () => {
      if (this.#narrowMs < sinceMs) tell(msMax);
      else timer = timers.after(NARROW_MS_MAX - msMax, () => tell(NARROW_MS_MAX));
    });
    return { cancel: () => timer.cancel() };
  }

  get #nowMs(): number {
    return this.#scene.clock.monotonicMs();
  }

  #isSpared(id: string): boolean {
    return this.#members.get(id)?.isSpared === true;
  }

  #violate(what: string): void {
    this.#scene.violate(`the spared go on: ${what}, at ${Math.round(this.#nowMs)} ms`);
  }
}
