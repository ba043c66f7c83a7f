/**
 * Actor systems on the machines of a simulated cluster, with all that moves between nodes: sharded
 * actors, a tree, a name; and links, buffers and references to actors that have ended (mover.ts).
 * Systems leave, too. When all has healed one more does, amid traffic, where nothing may be lost.
 *
 * MOVES-1: after each healing every node reaches the same actor in each place; at a key or a path
 *   the last that began there.
 */
import { DistributionError } from '@ganglion/distribution';
import type {
  ClusterProgram, SimulatedMember, SimulationScene,
} from '@ganglion/distribution/testing';
import { textOf } from '../../../errors.js';
import { AskLedger } from '../ask-ledger.js';
import { anyOf, ASK_MS_MAX, STALL_MS_MAX } from '../member-systems.js';
import type { MemberSystems } from '../member-systems.js';
import { BondLedger } from './bond-ledger.js';
import { Courier } from './courier.js';
import { MailLedger } from './mail-ledger.js';
import { Mover, PLACES } from './mover.js';
import { Partner } from './partner.js';
import { NAME, PlaceTurns } from './place-turns.js';
import { Resident } from './resident.js';
import { watches } from './watch.js';
import type { Ledgers } from './watch.js';

/** Between two things that a main thread does, at most: amid faults, and around a sound leave. */
const PAUSE_MS_MAX = Object.freeze({ faulty: 1_000, sound: 40 });
/**
 * Mail waits while a node is silent and comes back all at once, but not without a slot (LETTER-3).
 * A partner that gets no timer or link ends untold.
 */
const SIZES = { slots: 16_384, heapMiB: 16, timers: 512, relations: 4_096 };
const SOUND_MS = 1_000;
/** Among so many things that it does there is one leave, and one stall of its workers. */
const RARE = 150;

interface Process {
  readonly name: string;
  readonly mover: Mover;
  readonly isSpared: boolean;
  readonly leave: () => void;
  hasLeft: boolean;
  /** When its last survey began, and who answered. */
  surveyMs: number;
  lives: readonly (number | undefined)[];
}

/** See the file's header. */
export class MovesProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #systems: MemberSystems;
  readonly #ledgers: Ledgers;
  readonly #asks: AskLedger;
  readonly #processes = new Map<string, Process>();
  #nodes = 0;
  #leaves = 0;
  /** When the traffic around this healing's leave ends; undefined before it has begun. */
  #soundUntilMs: number | undefined;
  #rival: 'toCome' | 'trying' | 'over' = 'toCome';

  constructor(scene: SimulationScene, systems: MemberSystems) {
    const { violate } = scene;
    this.#scene = scene;
    this.#systems = systems;
    this.#asks = new AskLedger(scene, ASK_MS_MAX);
    this.#ledgers = {
      bonds: new BondLedger(scene), mail: new MailLedger(scene), turns: new PlaceTurns(violate),
      violate,
    };
  }

  async run(member: SimulatedMember): Promise<void> {
    const { id, start, parts, isSpared } = member;
    const { clock, note, violate } = this.#scene;
    const name = `${id}.${start}`;
    watches.add(parts.clock, { ...this.#ledgers, process: name, timers: parts.timers });
    const behaviours = [Courier, Partner, Resident];
    const { woken, random } = await this.#systems.start(member, behaviours, SIZES);
    const nodes = (): readonly string[] => [...this.#processes.keys()];
    const mover = new Mover({ name, woken, random, asks: this.#asks, nodes, note, violate });
    const leave = (): void => member.leave(() => this.#leave(process, woken.system.leave));
    const process: Process =
      { name, mover, isSpared, leave, hasLeft: false, surveyMs: 0, lives: [] };
    this.#nodes = member.nodes;
    this.#asks.begin(name, member.awakeMs);
    this.#processes.set(id, process);
    const isBusy = (): boolean => clock.monotonicMs() < (this.#soundUntilMs ?? 0);
    for (;;) {
      await parts.timers.sleep(random.below(PAUSE_MS_MAX[isBusy() ? 'sound' : 'faulty']));
      if (isBusy()) mover.act();
      else if (this.#scene.isHealed) await this.#survey(process);
      else {
        const chosen = random.below(RARE);
        if (chosen === 0) leave();
        else if (chosen === 1 && !isSpared) woken.stall(random.below(STALL_MS_MAX));
        else mover.act();
      }
    }
  }

  crashed(id: string): void {
    const process = this.#processes.get(id);
    if (process === undefined) return;
    const { name, hasLeft } = process;
    this.#processes.delete(id);
    this.#ledgers.mail.ended(name, hasLeft && this.#soundUntilMs !== undefined);
    this.#ledgers.bonds.ended(name);
    this.#asks.ended(name);
  }

  missing(sinceMs: number): string | undefined {
    const { size } = this.#processes;
    if (size < this.#nodes) return `actors run on ${size} nodes`;
    const { mail, bonds } = this.#ledgers;
    const quietMs = this.#soundUntilMs ?? sinceMs;
    const missing = this.#asks.missing(quietMs) ?? this.#disagreement(quietMs) ??
      mail.missing() ?? bonds.missing() ?? this.#leak();
    return missing ?? this.#leaveSound() ?? this.#contest();
  }

  checkWindow(): void {
    this.#soundUntilMs = undefined;
    this.#rival = 'toCome';
  }

  finish(): Readonly<Record<string, number>> {
    const { mail, bonds, turns: { moves } } = this.#ledgers;
    const leaves = this.#leaves;
    return { ...mail.counts, moves, bonds: bonds.count, leaves, ...this.#systems.counts };
  }

  /** Once in each healing. What is still to come of it, or undefined. */
  #leaveSound(): string | undefined {
    if (this.#soundUntilMs !== undefined) return undefined;
    const { clock, timers, random } = this.#scene;
    // Each main thread is in one of the longer pauses.
    const startMs = PAUSE_MS_MAX.faulty;
    this.#soundUntilMs = clock.monotonicMs() + startMs + SOUND_MS;
    const free = [...this.#processes.values()].filter(({ isSpared }) => !isSpared);
    timers.after(startMs, anyOf(free, random).leave);
    return 'no node has left the sound cluster';
  }

  /** The same of a rival for the name. */
  #contest(): string | undefined {
    if (this.#rival === 'over') return undefined;
    if (this.#rival === 'toCome') void this.#any().mover.rival().then(() => (this.#rival = 'over'));
    this.#rival = 'trying';
    return 'a rival for the name has no answer';
  }

  #any(): Process {
    return anyOf([...this.#processes.values()], this.#scene.random);
  }

  async #leave(process: Process, leave: () => Promise<void>): Promise<void> {
    await leave().catch((error: unknown) => {
      throw new DistributionError('DISTRIBUTION_NO_QUORUM', textOf(error));
    });
    process.hasLeft = true;
    this.#leaves += 1;
  }

  async #survey(process: Process): Promise<void> {
    const surveyMs = this.#scene.clock.monotonicMs();
    process.lives = await process.mover.survey();
    process.surveyMs = surveyMs;
  }

  /** See MOVES-1. */
  #disagreement(sinceMs: number): string | undefined {
    const [first] = this.#processes.values();
    for (const { name, surveyMs, lives } of this.#processes.values()) {
      const missed = PLACES.find((place, n) => surveyMs < sinceMs || lives[n] === undefined ||
        lives[n] !== (place === NAME ? first?.lives[n] : this.#ledgers.turns.latest(place)));
      if (missed !== undefined) return `${name} does not reach the one actor of ${missed}`;
    }
    return undefined;
  }

  #leak(): string | undefined {
    for (const { name, mover } of this.#processes.values()) {
      const leak = mover.leak();
      if (leak !== undefined) return `${name} keeps ${leak}`;
    }
    return undefined;
  }
}
