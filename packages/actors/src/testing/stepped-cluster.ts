/**
 * Several stepped systems as the nodes of one cluster, in one virtual time. Links are lists here:
 * frames arrive in order when the nodes are stepped. A node may fall silent, come back, or be gone.
 */
import type { Lease } from '@ganglion/distribution/contract';
import { virtualTime } from '@ganglion/runtime/testing';
import type { ClusterSeat, Neighbour, NodeReport, SeatHandler } from '../contract/cluster.js';
import type { SteppedEnd } from './end.js';
import { stallingTime } from './stalling-time.js';
import type { StallingTime } from './stalling-time.js';
import { SteppedLeases } from './stepped-leases.js';
import type { Claimant } from './stepped-leases.js';
import { steppedSystem } from './stepped.js';
import type { SteppedOptions, SteppedSystem } from './stepped.js';

interface Letter {
  readonly from: SteppedSeat;
  readonly frame: Uint8Array;
  readonly attachment: Uint8Array | undefined;
}

type Figures = Pick<NodeReport, 'gpus' | 'load'>;

const ROUNDS_MAX = 10_000;
const STALL_STEP_MS = 100;

class SteppedSeat implements ClusterSeat, Claimant {
  readonly id: string;
  readonly number: number;
  state: Neighbour['state'] = 'alive';
  figures: Figures = { gpus: [], load: undefined };
  handler: SeatHandler | undefined;
  readonly inbox: Letter[] = [];
  readonly #seats: readonly SteppedSeat[];
  readonly #leases: SteppedLeases;
  readonly #onLeave: () => void;

  constructor(
    id: string, seats: readonly SteppedSeat[], leases: SteppedLeases, onLeave: () => void,
  ) {
    this.#leases = leases;
    this.#onLeave = onLeave;
    this.id = id;
    this.number = seats.length + 1;
    this.#seats = seats;
  }

  get isAlive(): boolean {
    return this.state === 'alive';
  }

  take(handler: SeatHandler): void {
    this.handler = handler;
  }

  neighbours(): readonly Neighbour[] {
    return this.#seats.filter((seat) => seat !== this);
  }

  reports(): readonly NodeReport[] {
    return this.#seats.map(({ id, figures }) =>
      ({ id, address: id, lastHeartbeatMs: 0, phiScore: 0, ...figures }));
  }

  send(to: string, frame: Uint8Array, attachment?: Uint8Array): void {
    const { inbox } = this.#seats.find(({ id }) => id === to) ?? {};
    inbox?.push({ from: this, frame: new Uint8Array(frame), attachment });
  }

  /** Its attachment is copied, as on a link. Then the frame is spoilt, for whoever has kept it. */
  receive({ from, frame, attachment }: Letter): void {
    if (attachment === undefined) {
      this.handler?.receive(from.id, frame);
    } else {
      const berth = this.handler?.attachments.allocate(attachment.length);
      berth?.set(attachment);
      this.handler?.receive(from.id, frame, berth ?? attachment.slice());
      from.handler?.attachments.free(attachment);
    }
    frame.fill(0xff);
  }

  bufferedBytes(to: string): number {
    const inbox = this.#seats.find(({ id }) => id === to)?.inbox ?? [];
    return inbox.filter(({ from }) => from === this).reduce((bytes, { frame, attachment }) =>
      bytes + frame.length + (attachment?.length ?? 0), 0);
  }

  refuse(from: string): void {
    throw new RangeError(`${from} has sent a malformed frame to ${this.id}`);
  }

  lease(name: string): Promise<Lease> {
    return this.#leases.take(name, this);
  }

  async leave(): Promise<void> {
    if (!this.isAlive) throw new Error(`nobody can decide that node ${this.id} leaves`);
    this.#onLeave();
  }

  async close(): Promise<void> {
    this.handler = undefined;
  }
}

/** See the file's header. */
export interface SteppedCluster {
  system(node: string): SteppedSystem;
  /** All that can be stepped: the ends of the nodes, and each link, frame by frame. */
  readonly ends: readonly SteppedEnd[];
  /** One node more, which the others learn of. */
  join(node: string): SteppedSystem;
  /** Steps all nodes in turn until nothing moves. What is for a silent node waits. */
  settle(): Promise<void>;
  /**
   * Lets a node's process stand still for a while, in which the others go on. Then its workers are
   * the first to wake.
   */
  stall(node: string, ms: number): Promise<void>;
  /** What all know of a node's devices and load from now on. */
  report(node: string, figures: Figures): void;
  /** Tells all others that a node's state has changed. */
  change(node: string, state: Neighbour['state']): void;
  /**
   * The node that holds a lease loses it, which nobody tells it. Leases are called
   * `singleton/NAME`, `tree/NAME`, `name/NAME` and `shards/TYPE/NUMBER`.
   */
  expire(lease: string): void;
}

/** @param nodes their ids */
export function steppedCluster(nodes: readonly string[], options: SteppedOptions): SteppedCluster {
  return new SteppedNodes(nodes, options);
}

interface Node {
  readonly seat: SteppedSeat;
  readonly time: StallingTime;
  readonly system: SteppedSystem;
}

class SteppedNodes implements SteppedCluster {
  readonly #options: SteppedOptions;
  readonly #root: string;
  readonly #time = virtualTime();
  readonly #leases = new SteppedLeases(this.#time);
  readonly #seats: SteppedSeat[] = [];
  readonly #nodes: Node[] = [];
  readonly #stalled = new Set<Node>();

  constructor(nodes: readonly string[], options: SteppedOptions) {
    this.#options = options;
    this.#root = new URL('.', options.behaviours[0]?.module).href;
    for (const id of nodes) this.#sit(id);
    for (const seat of this.#seats) this.#start(seat);
  }

  get ends(): readonly SteppedEnd[] {
    const links = this.#seats.flatMap((from) => this.#seats.map((to) => linkOf(from, to)));
    return [...this.#nodes.flatMap(({ system }) => system.ends), ...links];
  }

  system(node: string): SteppedSystem {
    return this.#nodeOf(node).system;
  }

  async settle(): Promise<void> {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      for (const node of this.#nodes) if (!this.#stalled.has(node)) await node.system.settle();
      if (!deliver(this.#seats)) return;
    }
    throw new RangeError(`the nodes have not come to rest in ${ROUNDS_MAX} rounds`);
  }

  async stall(id: string, ms: number): Promise<void> {
    const node = this.#nodeOf(id);
    const { system, time } = node;
    this.change(id, 'suspect');
    this.#stalled.add(node);
    time.stall();
    for (let passedMs = 0; passedMs < ms; passedMs += STALL_STEP_MS) {
      await this.settle();
      await this.#time.run(Math.min(STALL_STEP_MS, ms - passedMs));
    }
    this.#stalled.delete(node);
    for (const worker of system.workers.keys()) system.step(worker);
    time.resume();
    this.change(id, 'alive');
  }

  report(id: string, figures: Figures): void {
    this.#nodeOf(id).seat.figures = figures;
  }

  expire(lease: string): void {
    this.#leases.expire(lease);
  }

  join(id: string): SteppedSystem {
    const { system } = this.#start(this.#sit(id));
    this.change(id, 'alive');
    return system;
  }

  change(id: string, state: Neighbour['state']): void {
    const { seat } = this.#nodeOf(id);
    seat.state = state;
    if (state === 'gone') this.#leases.gone(seat);
    else this.#leases.heard(seat);
    for (const { handler } of this.#seats.filter((other) => other !== seat))
      handler?.changed({ id, number: seat.number, state });
    if (state !== 'gone') return;
    for (const { from, frame, attachment } of seat.inbox.splice(0))
      from.handler?.returned(id, frame, 'notDelivered', attachment);
  }

  #nodeOf(id: string): Node {
    const node = this.#nodes.find(({ seat }) => seat.id === id);
    if (node === undefined) throw new RangeError(`a stepped cluster has no node ${id}`);
    return node;
  }

  #sit(id: string): SteppedSeat {
    const seat = new SteppedSeat(id, this.#seats, this.#leases, () => this.change(id, 'gone'));
    this.#seats.push(seat);
    return seat;
  }

  #start(seat: SteppedSeat): Node {
    const time = stallingTime(this.#time);
    const place = { seat, root: this.#root };
    const node = { seat, time, system: steppedSystem({ ...this.#options, time, place }) };
    this.#nodes.push(node);
    return node;
  }
}

/** What goes from one node to another, a frame at a step. */
function linkOf(from: SteppedSeat, to: SteppedSeat): SteppedEnd {
  return {
    name: `link ${from.id} to ${to.id}`,
    get hasWork() {
      return from.isAlive && to.isAlive && to.inbox.some((letter) => letter.from === from);
    },
    step: () => {
      const [letter] = to.inbox.splice(to.inbox.findIndex((each) => each.from === from), 1);
      if (letter !== undefined) to.receive(letter);
    },
  };
}

/** Delivers what was sent to nodes that can be reached. False if that was nothing. */
function deliver(seats: readonly SteppedSeat[]): boolean {
  let has = false;
  for (const seat of seats) {
    const { state, inbox } = seat;
    if (state !== 'alive') continue;
    for (const letter of inbox.splice(0)) {
      const { from } = letter;
      if (from.state === 'suspect') inbox.push(letter);
      if (from.state !== 'alive') continue;
      has = true;
      seat.receive(letter);
    }
  }
  return has;
}
