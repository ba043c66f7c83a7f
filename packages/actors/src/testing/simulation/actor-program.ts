/**
 * Actor systems on the machines of a simulated cluster, each in the place that its node gives it,
 * and what their actors do: they send to each other, introduce third ones, start actors on other
 * nodes, ask, end, and share one singleton.
 */
import type { Random } from '@ganglion/runtime/contract';
import type {
  ClusterProgram, SimulatedMember, SimulationScene,
} from '@ganglion/distribution/testing';
import type { ActorRef } from '../../contract/ref.js';
import { ActorsError } from '../../errors.js';
import { AskLedger } from './ask-ledger.js';
import { Holder } from './holder.js';
import { anyOf, ASK_MS_MAX, STALL_MS_MAX } from './member-systems.js';
import type { MemberSystems } from './member-systems.js';
import { PairLedger } from './pair-ledger.js';
import { SingletonTurns } from './singleton-turns.js';
import { Talker } from './talker.js';
import { addWitness, removeWitness } from './witness.js';
import type { WokenSystem } from './woken-system.js';

const TALKERS = ['t0', 't1', 't2'] as const;
/** Between two things that a system's main thread does, at most. */
const PAUSE_MS_MAX = 1_000;
const PROBE_MS = 500;
const TIMES_MAX = 30;

interface Process {
  readonly id: string;
  /** Node and start. */
  readonly name: string;
  readonly isSpared: boolean;
  readonly random: Random;
  readonly woken: WokenSystem;
  readonly singleton: ActorRef<typeof Holder>;
  readonly talkers: Map<string, ActorRef<typeof Talker>>;
  /** Talkers by node and name, since each look for one takes a place until that has ended. */
  readonly found: Map<string, ActorRef<typeof Talker>>;
  /** When it last saw, with all healed, that everybody answers. */
  provenMs: number;
}

/** See the file's header. */
export class ActorProgram implements ClusterProgram {
  readonly #scene: SimulationScene;
  readonly #systems: MemberSystems;
  readonly #pairs: PairLedger;
  readonly #turns: SingletonTurns;
  readonly #asks: AskLedger;
  readonly #witness: number;
  readonly #processes = new Map<string, Process>();
  #nodes = 0;
  #lastNumber = 0;

  constructor(scene: SimulationScene, systems: MemberSystems) {
    this.#scene = scene;
    this.#systems = systems;
    this.#pairs = new PairLedger(scene);
    this.#turns = new SingletonTurns(scene.violate);
    this.#asks = new AskLedger(scene, ASK_MS_MAX);
    this.#witness = addWitness({ pairs: this.#pairs, turns: this.#turns });
  }

  async run(member: SimulatedMember): Promise<void> {
    this.#nodes = member.nodes;
    const process = await this.#begin(member);
    this.#processes.set(member.id, process);
    const { timers } = member.parts;
    for (;;) {
      const { isHealed } = this.#scene;
      await timers.sleep(process.random.below(isHealed ? PROBE_MS : PAUSE_MS_MAX));
      if (!this.#scene.isHealed) process.woken.act(() => this.#act(process));
      else if (process.provenMs === 0) await this.#prove(process);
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
    const ask = this.#asks.missing(sinceMs);
    if (ask !== undefined) return ask;
    for (const { name, provenMs } of this.#processes.values())
      if (provenMs < sinceMs) return `${name} does not reach all actors`;
    const pair = this.#pairs.missing();
    if (pair !== undefined) return pair;
    this.#pairs.settle();
    for (const process of this.#processes.values()) process.provenMs = 0;
    return undefined;
  }

  finish(): Readonly<Record<string, number>> {
    removeWitness(this.#witness);
    const { holders } = this.#turns;
    return { pairs: this.#pairs.count, asks: this.#asks.count, holders, ...this.#systems.counts };
  }

  async #begin(member: SimulatedMember): Promise<Process> {
    const { id, start, isSpared } = member;
    const { woken, random } = await this.#systems.start(member, [Talker, Holder]);
    const name = `${id}.${start}`;
    this.#asks.begin(name, member.awakeMs);
    const { singleton } = woken.system;
    const process: Process = {
      id, name, isSpared, random, woken, talkers: new Map(), found: new Map(), provenMs: 0,
      singleton: singleton('holder', Holder, { witness: this.#witness, process: name }),
    };
    for (const talker of TALKERS) this.#startTalker(process, talker);
    return process;
  }

  #startTalker({ name: process, woken: { system }, random, talkers }: Process, name: string): void {
    const worker = random.below(system.workers.length);
    const talker = system.spawn(worker, Talker, { witness: this.#witness, process, name });
    system.main.names.register(name, talker);
    talkers.set(name, talker);
  }

  /** One thing that a program does. It may find mailboxes full and actors ended. */
  #act(process: Process): void {
    try {
      this.#choose(process);
    } catch (error) {
      if (!(error instanceof ActorsError)) throw error;
      this.#scene.note(`${process.name}: ${error.code}`);
    }
  }

  #choose(process: Process): void {
    const { random, woken, singleton, talkers } = process;
    const [node, name] = [this.#anyNode(random), anyOf(TALKERS, random)];
    const talker = talkers.get(anyOf(TALKERS, random)) as ActorRef<typeof Talker>; // each has one
    const times = 1 + random.below(TIMES_MAX);
    switch (random.below(12)) {
      case 0:
        this.#visit(process, node);
        return;
      case 1:
        talker.tell.meet({ other: this.#find(process, node, name), times });
        return;
      case 2:
      case 3:
        void this.#ask(process, this.#find(process, node, name), node, name);
        return;
      case 4:
        void this.#asks.follow(process.name, 'the singleton', () => singleton.ask.epoch());
        return;
      case 5:
      case 6:
        singleton.tell.work();
        return;
      case 7:
        if (random.below(4) === 0) this.#replace(process, name);
        if (random.below(8) === 0 && !process.isSpared) woken.stall(random.below(STALL_MS_MAX));
        return;
      default:
        talker.tell.call({ node, name, times });
    }
  }

  #find({ woken, found }: Process, node: string, name: string): ActorRef<typeof Talker> {
    const key = `${node} ${name}`;
    const known = found.get(key);
    if (known?.alive === true) return known;
    const talker = woken.system.actorOn(node, name, Talker);
    found.set(key, talker);
    return talker;
  }

  /** Starts an actor elsewhere, which ends soon. */
  #visit(process: Process, node: string): void {
    const { name, woken: { system }, talkers } = process;
    const given = { witness: this.#witness, process: name, name: 'guest' };
    const guest = system.spawnOn(node, Talker, given);
    talkers.get('t0')?.tell.meet({ other: guest, times: 3 });
    void this.#ask(process, guest, node, 'guest').then(() => {
      if (guest.alive) guest.tell.quit();
    });
  }

  /** Ends an actor that has a name; another takes its place. */
  #replace(process: Process, name: string): void {
    const { names } = process.woken.system.main;
    process.talkers.get(name)?.tell.quit();
    names.unregister(name);
    this.#startTalker(process, name);
  }

  async #ask(
    process: Process,
    talker: ActorRef<typeof Talker>,
    node: string,
    name: string,
  ): Promise<boolean> {
    const [text, number] = [`${node} ${name}`, this.#lastNumber += 1];
    const isSpared = process.isSpared && this.#processes.get(node)?.isSpared === true;
    const ask = (): Promise<number> => talker.ask.echo({ number });
    const answer = await this.#asks.follow(process.name, text, ask, isSpared);
    if (answer !== undefined && answer !== number)
      this.#scene.violate(`${text} answered ${answer} to ${number}`);
    return answer === number;
  }

  /** Everybody can be reached, and the singleton is one. */
  async #prove(process: Process): Promise<void> {
    const { name, singleton } = process;
    const sinceMs = this.#scene.clock.monotonicMs();
    const others = [...this.#processes.keys()].map((node) =>
      this.#ask(process, this.#find(process, node, 't1'), node, 't1'));
    const epoch = await this.#asks.follow(name, 'the singleton', () => singleton.ask.epoch());
    const areReached = (await Promise.all(others)).every((isReached) => isReached);
    if (areReached && epoch === this.#turns.epoch) process.provenMs = sinceMs;
  }

  #anyNode(random: Random): string {
    return anyOf([...this.#processes.keys()], random);
  }
}
