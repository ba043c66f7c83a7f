/**
 * Processes that keep a lease each, and call the cluster's log without a rest, also as all heals.
 * A pause would mend what is stuck only as long as calls follow each other.
 *
 * STEADY-1: after a window each process has CALM_MS in which no call fails or takes longer than
 *   CALL_MS_MAX, and its lease is held.
 * STEADY-2: a read knows of each command that was acknowledged before it began.
 */
import type { Consensus, Lease } from '../contract.js';
import { topic } from '../cluster/topic.js';
import { DistributionError } from '../errors.js';
import type { ClusterProgram, SimulatedMember, SimulationScene } from './cluster-program.js';

/** More than a lease lasts that is not renewed. */
const CALM_MS = 12_000;
const CALL_MS_MAX = 2_000;
/** Between two calls: less than any time after which a node asks again. */
const PAUSE_MS_MAX = 100;
const LOOK_MS = 100;
const KINDS = ['read', 'propose'] as const;
/** One of so many commands is so long that a notice goes before it. */
const LONG_SHARE = 256;
const COMMAND_BYTES = { short: 8, long: 12_000 } as const;
const EXPECTED: readonly string[] =
  ['DISTRIBUTION_NO_QUORUM', 'DISTRIBUTION_OUTCOME_UNKNOWN', 'DISTRIBUTION_STOPPED'];

type Kind = (typeof KINDS)[number];

interface Process {
  readonly member: SimulatedMember;
  readonly consensus: Consensus;
  /** What it calls in this window: a call of one kind may help the other along. */
  kinds: readonly Kind[];
  /** When the calls began that have not ended. */
  readonly calls: Map<Kind, number>;
  lease: Lease | undefined;
  /** The last thing that was not calm. */
  trouble: { readonly text: string; readonly atMs: number };
}

class SteadyProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #processes = new Map<string, Process>();
  readonly #counts = { reads: 0, proposals: 0 };
  #acknowledged = 0;
  #nodes = 0;

  constructor(scene: SimulationScene) {
    this.#scene = scene;
  }

  async run(member: SimulatedMember): Promise<void> {
    const process: Process = {
      member, consensus: topic(member.cluster.consensus, 'steady'), kinds: this.#drawKinds(),
      calls: new Map(), lease: undefined, trouble: this.#troubleNow('has just begun'),
    };
    this.#nodes = member.nodes;
    this.#processes.set(member.id, process);
    const loops = KINDS.map((kind) => this.#keepCalling(process, kind));
    await Promise.all([...loops, this.#keepLease(process)]);
  }

  crashed(id: string): void {
    this.#processes.delete(id);
  }

  missing(sinceMs: number): string | undefined {
    const { size } = this.#processes;
    if (size < this.#nodes) return `steady calls run on ${size} nodes`;
    const nowMs = this.#scene.clock.monotonicMs();
    for (const process of this.#processes.values()) this.#look(process, nowMs);
    for (const [id, { trouble }] of this.#processes)
      if (nowMs - Math.max(sinceMs, trouble.atMs) < CALM_MS) return `${id} ${trouble.text}`;
    return undefined;
  }

  checkWindow(): void {
    for (const process of this.#processes.values()) process.kinds = this.#drawKinds();
  }

  finish(): Readonly<Record<string, number>> {
    return this.#counts;
  }

  #look(process: Process, nowMs: number): void {
    if (process.lease?.isHeld() !== true) process.trouble = this.#troubleNow('lacks its lease');
    for (const [kind, calledMs] of process.calls)
      if (nowMs - calledMs > CALL_MS_MAX) process.trouble = this.#troubleNow(`waits to ${kind}`);
  }

  async #keepCalling(process: Process, kind: Kind): Promise<never> {
    const { id, parts } = process.member;
    const random = parts.random.fork(`steady ${kind}`);
    for (;;) {
      await parts.timers.sleep(random.below(PAUSE_MS_MAX));
      if (!process.kinds.includes(kind)) continue;
      process.calls.set(kind, this.#scene.clock.monotonicMs());
      try {
        if (kind === 'read') await this.#read(process);
        else await this.#propose(process, random.below(LONG_SHARE) === 0 ? 'long' : 'short');
      } catch (error) {
        const code = expectedCode(error);
        const text = `fails to ${kind} with ${code}`;
        this.#scene.note(`${id} ${text}`);
        // It is committed. Logs here keep so short a trail that sound observers get snapshots.
        if (code !== 'DISTRIBUTION_OUTCOME_UNKNOWN') process.trouble = this.#troubleNow(text);
      }
      process.calls.delete(kind);
    }
  }

  async #read({ member, consensus }: Process): Promise<void> {
    const before = this.#acknowledged;
    await consensus.read();
    this.#counts.reads += 1;
    const { committedIndex } = consensus.status();
    if (committedIndex < before)
      this.#scene.violate(`a stale read: ${member.id} knows ${committedIndex} of ${before}`);
  }

  async #propose({ member, consensus }: Process, size: keyof typeof COMMAND_BYTES): Promise<void> {
    const index = await consensus.propose(new Uint8Array(COMMAND_BYTES[size]));
    this.#counts.proposals += 1;
    this.#acknowledged = Math.max(this.#acknowledged, index);
    this.#scene.note(`${member.id} has proposed ${index}`);
  }

  async #keepLease(process: Process): Promise<never> {
    const { member: { id, parts }, consensus } = process;
    for (;;) {
      await parts.timers.sleep(LOOK_MS);
      if (process.lease?.isHeld() === true) continue;
      process.trouble = this.#troubleNow('lacks its lease');
      try {
        await process.lease?.release();
        process.lease = await consensus.lease(id);
      } catch (error) {
        this.#scene.note(`${id} gets no lease: ${expectedCode(error)}`);
      }
    }
  }

  #drawKinds(): readonly Kind[] {
    return KINDS.filter(() => this.#scene.random.below(2) === 0);
  }

  #troubleNow(text: string): Process['trouble'] {
    return { text, atMs: this.#scene.clock.monotonicMs() };
  }
}

/** @throws the error, unless faults explain it */
function expectedCode(error: unknown): string {
  if (error instanceof DistributionError && EXPECTED.includes(error.code)) return error.code;
  throw error;
}

/** See the file's header. */
export function steadyProgram(scene: SimulationScene): ClusterProgram {
  return new SteadyProgram(scene);
}
