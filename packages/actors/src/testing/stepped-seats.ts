/** The seats of a stepped cluster. Links are lists here: frames arrive when they are told to. */
import type { Lease } from '@ganglion/distribution/contract';
import type { VirtualTime } from '@ganglion/runtime/testing';
import type {
  ClusterSeat, Neighbour, NodeReport, SeatHandler, SeatStatus,
} from '../contract/cluster.js';
import { PlainEnd } from './end.js';
import type { SteppedEnd } from './end.js';
import { SteppedLeases } from './stepped-leases.js';
import type { Claimant } from './stepped-leases.js';

interface Letter {
  readonly from: SteppedSeat;
  readonly frame: Uint8Array;
  readonly attachment: Uint8Array | undefined;
}

export type Figures = Pick<NodeReport, 'gpus' | 'load'>;

export class SteppedSeat implements ClusterSeat, Claimant {
  readonly id: string;
  readonly number: number;
  state: Neighbour['state'] = 'alive';
  figures: Figures = { gpus: [], load: undefined };
  handler: SeatHandler | undefined;
  wasTaken = false;
  hasStoppedReceiving = false;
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
    this.wasTaken = true;
  }

  neighbours(): readonly Neighbour[] {
    return this.#seats.filter((seat) => seat !== this);
  }

  reports(): readonly NodeReport[] {
    return this.#seats.map(({ id, figures }) =>
      ({ id, address: id, lastHeartbeatMs: 0, phiScore: 0, ...figures }));
  }

  status(): SeatStatus {
    const members = this.#seats.filter(({ state }) => state !== 'gone');
    const leader = this.isAlive ? members.find(({ isAlive }) => isAlive)?.id : undefined;
    const role = leader === this.id ? 'leader' : 'follower';
    return { role, leader, lossesMax: members.length - 1 };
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

  async confirm(): Promise<void> {
    if (!this.isAlive) throw new Error(`no majority answers node ${this.id}`);
  }

  stopReceiving(): void {
    this.hasStoppedReceiving = true;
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
export class SteppedSeats {
  readonly leases: SteppedLeases;
  readonly #seats: SteppedSeat[] = [];

  constructor(time: VirtualTime) {
    this.leases = new SteppedLeases(time);
  }

  /** Each link, frame by frame. */
  get links(): readonly SteppedEnd[] {
    return this.#seats.flatMap((from) => this.#seats.map((to) => linkOf(from, to)));
  }

  /** One seat more, of which nobody is told. */
  sit(id: string): SteppedSeat {
    const seat = new SteppedSeat(id, this.#seats, this.leases, () => this.change(id, 'gone'));
    this.#seats.push(seat);
    return seat;
  }

  #of(id: string): SteppedSeat {
    const seat = this.#seats.find((each) => each.id === id);
    if (seat === undefined) throw new RangeError(`a stepped cluster has no node ${id}`);
    return seat;
  }

  change(id: string, state: Neighbour['state']): void {
    const seat = this.#of(id);
    seat.state = state;
    if (state === 'gone') this.leases.gone(seat);
    else this.leases.heard(seat);
    for (const { handler } of this.#seats.filter((other) => other !== seat))
      handler?.changed({ id, number: seat.number, state });
    if (state === 'gone') returnAll(seat);
  }

  /** Delivers what was sent to nodes that can be reached. False if that was nothing. */
  deliver(): boolean {
    let has = false;
    for (const seat of this.#seats) {
      const { state, inbox, wasTaken, hasStoppedReceiving } = seat;
      if (state === 'gone') has = returnAll(seat) || has;
      if (state !== 'alive' || !wasTaken || hasStoppedReceiving) continue;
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
}

/** Of a node that is gone (SEAT-2). False if nothing was for it. */
function returnAll({ id, inbox }: SteppedSeat): boolean {
  const letters = inbox.splice(0);
  for (const { from, frame, attachment } of letters)
    from.handler?.returned(id, frame, 'notDelivered', attachment);
  return letters.length > 0;
}

/** What goes from one node to another, a frame at a step. */
function linkOf(from: SteppedSeat, to: SteppedSeat): SteppedEnd {
  const hasWork = (): boolean => from.isAlive && to.isAlive && !to.hasStoppedReceiving &&
    to.inbox.some((letter) => letter.from === from);
  return new PlainEnd(`link ${from.id} to ${to.id}`, hasWork, () => {
    const [letter] = to.inbox.splice(to.inbox.findIndex((each) => each.from === from), 1);
    if (letter !== undefined) to.receive(letter);
  });
}
