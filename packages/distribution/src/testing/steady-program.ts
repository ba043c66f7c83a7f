/**
 * Processes that keep a lease each, and most of which call the cluster's log without a rest, also
 * as all heals. A pause would mend what is stuck only as long as calls follow each other.
 *
 * STEADY-1: after a window each process has CALM_MS in which no call fails or takes longer than
 *   CALL_MS_MAX, and its lease is held. A command may end without its index, but not each for as
 *   long as that: logs here keep so short a trail that sound observers get snapshots.
 * STEADY-2: a read knows of each command that was acknowledged before it began.
 */
import type { Consensus, Lease } from '../contract.js';
import { topic } from '../cluster/topic.js';
import type { ClusterProgram, SimulatedMember, SimulationScene } from './cluster-program.js';
import { expectedCode } from './expected-code.js';

/** More than a lease lasts that is not renewed. */
const CALM_MS = 12_000;
const CALL_MS_MAX = 2_000;
const LOOK_MS = 100;
/** Small: a snapshot is taken every few KiB here, and has all commands so far. */
const COMMAND = new Uint8Array(8);

/** Calls of one kind, which do not wait for each other. */
interface Habit {
  readonly kind: 'read' | 'propose';
  readonly pauseMsMax: number;
  /** One process of so many has it in a window: a call of one kind may help another along. */
  readonly odds: number;
}

/** The rare one makes so many bytes that notices follow each other within a node's patience. */
const HABITS: readonly Habit[] = [
  { kind: 'read', pauseMsMax: 100, odds: 2 },
  { kind: 'read', pauseMsMax: 4, odds: 10 },
  { kind: 'propose', pauseMsMax: 100, odds: 2 },
];

interface Process {
  readonly member: SimulatedMember;
  readonly consensus: Consensus;
  habits: readonly Habit[];
  /** Those that have not ended, the oldest first. */
  readonly calls: Set<{ readonly kind: Habit['kind']; readonly sinceMs: number }>;
  lease: Lease | undefined;
  /** Since when all its commands have ended without their index. */
  unknownMs: number | undefined;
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
      member, consensus: topic(member.cluster.consensus, 'steady'), habits: this.#drawHabits(),
      calls: new Set(), lease: undefined, unknownMs: undefined,
      trouble: this.#troubleNow('has just begun'),
    };
    this.#nodes = member.nodes;
    this.#processes.set(member.id, process);
    const loops = HABITS.map((habit, n) => this.#keepCalling(process, habit, `habit ${n}`));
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
    for (const process of this.#processes.values()) process.habits = this.#drawHabits();
  }

  finish(): Readonly<Record<string, number>> {
    return this.#counts;
  }

  #look(process: Process, nowMs: number): void {
    if (process.lease?.isHeld() !== true) process.trouble = this.#troubleNow('lacks its lease');
    const [oldest] = process.calls;
    if (oldest !== undefined && nowMs - oldest.sinceMs > CALL_MS_MAX)
      process.trouble = this.#troubleNow(`waits to ${oldest.kind}`);
  }

  /** Rejects as soon as a call does. */
  #keepCalling(process: Process, habit: Habit, label: string): Promise<never> {
    const { timers, random } = process.member.parts;
    const pauses = random.fork(label);
    return new Promise((_resolve, reject) => {
      const next = (): void => {
        const isOn = process.habits.includes(habit);
        if (isOn) this.#call(process, habit).catch(reject);
        timers.after(isOn ? pauses.float() * habit.pauseMsMax : LOOK_MS, next);
      };
      next();
    });
  }

  async #call(process: Process, { kind }: Habit): Promise<void> {
    const call = { kind, sinceMs: this.#scene.clock.monotonicMs() };
    process.calls.add(call);
    try {
      await (kind === 'read' ? this.#read(process) : this.#propose(process));
    } catch (error) {
      const code = expectedCode(error);
      const text = `fails to ${kind} with ${code}`;
      this.#scene.note(`${process.member.id} ${text}`);
      const isExcused = kind === 'propose' && code === 'DISTRIBUTION_OUTCOME_UNKNOWN' &&
        call.sinceMs - (process.unknownMs ??= call.sinceMs) < CALL_MS_MAX;
      if (!isExcused) process.trouble = this.#troubleNow(text);
    }
    process.calls.delete(call);
  }

  async #read({ member, consensus }: Process): Promise<void> {
    const before = this.#acknowledged;
    await consensus.read();
    this.#counts.reads += 1;
    const { committedIndex } = consensus.status();
    if (committedIndex < before)
      this.#scene.violate(`a stale read: ${member.id} knows ${committedIndex} of ${before}`);
  }

  async #propose(process: Process): Promise<void> {
    const index = await process.consensus.propose(COMMAND);
    process.unknownMs = undefined;
    this.#counts.proposals += 1;
    this.#acknowledged = Math.max(this.#acknowledged, index);
    this.#scene.note(`${process.member.id} has proposed ${index}`);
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

  #drawHabits(): readonly Habit[] {
    return HABITS.filter(({ odds }) => this.#scene.random.below(odds) === 0);
  }

  #troubleNow(text: string): Process['trouble'] {
    return { text, atMs: this.#scene.clock.monotonicMs() };
  }
}

/** See the file's header. */
export function steadyProgram(scene: SimulationScene): ClusterProgram {
  return new SteadyProgram(scene);
}
