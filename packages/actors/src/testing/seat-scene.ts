/** Three seats of one cluster, and all that they have told: what the cases of their kit work on. */
import assert from 'node:assert/strict';
import type { ClusterSeat, Neighbour, SeatHandler } from '../contract/cluster.js';

/** Three nodes that know each other. No seat was taken. */
export interface SeatGroup {
  readonly seats: readonly [ClusterSeat, ClusterSeat, ClusterSeat];
  /** Lets the nodes work for so long, in real or in virtual time. */
  pass(ms: number): Promise<void>;
  /** Nothing comes to or from a node until the result is called. */
  isolate(id: string): () => void;
}

/** What the kit is given. */
export interface SeatSubject {
  /** The kit closes the seats. */
  open(): Promise<SeatGroup>;
  /** False for seats that throw at `refuse`, since no sender of theirs is a stranger. */
  readonly refuses: boolean;
  /** False for seats without `stopReceiving`. */
  readonly stopsReceiving: boolean;
}

/** A frame that arrived or came back. Bytes are copied but for attachments, which are memory. */
interface Letter {
  readonly node: string;
  readonly frame: Uint8Array;
  readonly attachment: Uint8Array | undefined;
}

const LOOK_MS = 50;
const WAIT_MS_MAX = 120_000;
/** For what comes twice, or late. */
const AFTER_MS = 2_000;

/** The system of one seat, which only takes notes. */
export class SeatNotes implements SeatHandler {
  readonly seat: ClusterSeat;
  readonly received: Letter[] = [];
  readonly returns: Letter[] = [];
  readonly changes: Neighbour[] = [];
  readonly allocated: Uint8Array[] = [];
  readonly freed: Uint8Array[] = [];
  /** Rules that were broken in a call, where nothing may throw. */
  readonly faults: string[] = [];
  hasRoom = true;
  #isTaken = false;

  readonly attachments: SeatHandler['attachments'] = {
    allocate: (length) => {
      if (!this.hasRoom) return undefined;
      this.allocated.push(new Uint8Array(length));
      return this.allocated.at(-1);
    },
    free: (attachment) => void this.freed.push(attachment),
  };

  constructor(seat: ClusterSeat) {
    this.seat = seat;
  }

  take(): void {
    this.seat.take(this);
    this.#isTaken = true;
  }

  receive(from: string, frame: Uint8Array, attachment?: Uint8Array): void {
    const isKnown = [...this.seat.neighbours(), ...this.changes].some(({ id }) => id === from);
    if (!isKnown) this.faults.push(`SEAT-4: a frame of ${from}, which is not known`);
    if (!this.#isTaken) this.faults.push('a frame before take has returned');
    this.received.push({ node: from, frame: Uint8Array.from(frame), attachment });
  }

  returned(to: string, frame: Uint8Array, _cause: string, attachment?: Uint8Array): void {
    this.returns.push({ node: to, frame: Uint8Array.from(frame), attachment });
  }

  changed({ id, number, state }: Neighbour): void {
    if (this.knowsGone(number)) this.faults.push(`SEAT-3: ${id} is ${state} after it was gone`);
    this.changes.push({ id, number, state });
  }

  ended(reason: string): void {
    this.faults.push(`${this.seat.id} has ended: ${reason}`);
  }

  knowsGone(number: number): boolean {
    return this.changes.some((change) => change.number === number && change.state === 'gone');
  }

  framesOf({ seat }: SeatNotes): readonly Uint8Array[] {
    return this.received.filter(({ node }) => node === seat.id).map(({ frame }) => frame);
  }
}

/** See the file's header. */
export class SeatScene {
  readonly group: SeatGroup;
  readonly nodes: readonly [SeatNotes, SeatNotes, SeatNotes];

  constructor(group: SeatGroup) {
    const [a, b, c] = group.seats;
    this.group = group;
    this.nodes = [new SeatNotes(a), new SeatNotes(b), new SeatNotes(c)];
  }

  /** Lets time pass until it holds, and a while longer. */
  async until(what: string, holds: () => boolean): Promise<void> {
    for (let passedMs = 0; !holds(); passedMs += LOOK_MS) {
      if (passedMs >= WAIT_MS_MAX) assert.fail(`not after ${WAIT_MS_MAX} ms: ${what}`);
      await this.group.pass(LOOK_MS);
    }
    await this.group.pass(AFTER_MS);
  }

  /** What a promise gives, for which time must pass. */
  async result<T>(what: string, promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = (): void => void (isSettled = true);
    promise.then(settle, settle);
    await this.until(what, () => isSettled);
    return promise;
  }

  async close(): Promise<void> {
    await this.result('the seats close', Promise.all(this.nodes.map(({ seat }) => seat.close())));
    assert.deepEqual(this.nodes.flatMap(({ faults }) => faults), []);
  }
}
