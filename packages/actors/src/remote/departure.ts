/** A node leaves its cluster or stops: which mail it waits for (drain.ts), and in what order. */
import { indexOfId } from '../actor-id.js';
import type { ClusterSeat } from '../contract/cluster.js';
import { MessageSlot } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';
import { refuseRequest } from '../reply.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { ClusterActors } from './cluster-actors.js';
import { drain, drainReturns } from './drain.js';
import type { HandOns } from './hand-ons.js';
import type { IncomingMail } from './incoming.js';
import type { Letters } from './letters.js';
import type { OutgoingMail } from './outgoing.js';
import type { Peers } from './peers.js';
import type { ReadyBlocks } from './ready-blocks.js';
import type { Reception } from './reception.js';
import type { StandIns } from './stand-ins.js';
import { until } from './until.js';

/** For leases to go back while no other node answers; an etcd needs none. */
const ALONE_MS = 1_000;
const ASK_THREAD = MessageSlot.plain.askThread - MessageSlot.offset.inline / 4;

export interface DepartureParts {
  readonly thread: ActorThread;
  readonly seat: ClusterSeat;
  readonly peers: Peers;
  readonly standIns: StandIns;
  readonly ready: ReadyBlocks;
  readonly outgoing: OutgoingMail;
  readonly incoming: IncomingMail;
  readonly reception: Reception;
  readonly letters: Letters;
  readonly handOns: HandOns;
  readonly clusterActors: ClusterActors;
}

/** See the file's header. */
export class Departure {
  /** The node has left, or was removed. */
  isOut = false;
  readonly #parts: DepartureParts;

  constructor(parts: DepartureParts) {
    this.#parts = parts;
  }

  /** @throws what the seat throws if nobody can decide it */
  leave(): Promise<void> {
    const { thread, seat, peers, standIns, outgoing, incoming, handOns, clusterActors } =
      this.#parts;
    // The first before the second: a worker may return the last mail in between.
    const hasMail = (): boolean => clusterActors.once.hasLastMail || this.#hasMail() ||
      outgoing.held.awaitsActor || standIns.awaitWithMail || handOns.areOpen ||
      incoming.waitsFor((own) => this.#isPassedOn(own));
    return clusterActors.leave(async () => {
      await drain(thread, peers, hasMail, () => clusterActors.isStopping);
      await seat.leave();
      this.isOut = true;
    });
  }

  /** After the workers have ended. */
  async stop(): Promise<void> {
    const { thread, peers } = this.#parts;
    await this.#giveLeasesBack();
    await drainReturns(thread, peers, () => {
      this.#refuseStuck();
      return this.#hasMail();
    }, () => this.isOut);
  }

  /** The last node of a cluster that stops has no majority, and nobody who waits for them. */
  async #giveLeasesBack(): Promise<void> {
    const { thread, peers, clusterActors } = this.#parts;
    const aloneMs = thread.clock.monotonicMs() + ALONE_MS;
    let isOver = false;
    const closed = clusterActors.close().finally(() => (isOver = true));
    const isAlone = (): boolean => thread.clock.monotonicMs() >= aloneMs &&
      peers.all.every((peer) => peer === peers.self || peer.state !== 'alive');
    await Promise.race([closed, until(thread, Infinity, () => isOver || isAlone())]);
  }

  /** True while some waits here that is to be sent or returned to another node. */
  #hasMail(): boolean {
    const { ready, outgoing, incoming, reception, letters } = this.#parts;
    return ready.waits || outgoing.hasMail || incoming.hasDead || reception.isBusy ||
      incoming.answers.isBehind || letters.waiting.waitsFor((sender) => this.#isPassedOn(sender));
  }

  /** True if mail for a block goes on to a node that answers. */
  #isPassedOn({ low }: IdWords): boolean {
    return this.#parts.standIns.at(indexOfId(low))?.peer.state === 'alive';
  }

  /** A stop waits for no actor, and other nodes may have sent through its stand-in (DRAIN-3). */
  #refuseStuck(): void {
    const { thread, seat, standIns } = this.#parts;
    const text = `cannot be reached: node ${seat.id} has stopped`;
    for (const standIn of standIns.stuck) standIns.takeMail(standIn, (slot) => {
      const isPassedOn = thread.words[thread.payloadWord(slot) + ASK_THREAD] === CONTROL_THREAD;
      const code = isPassedOn ? 'ACTORS_UNREACHABLE' : 'ACTORS_SYSTEM_STOPPED';
      refuseRequest(thread, slot, code, text, 'notDelivered');
    });
  }
}
