/**
 * A node leaves its cluster or stops: which mail it waits for (drain.ts), and in what order.
 *
 * SHUTDOWN-1: a node that leaves is a member until its actors have ended, for the others take
 *   nothing from one that is gone. So it hands over, stops, and asks for the decision last.
 * SHUTDOWN-2: there is no way back from that, so it begins only when a majority has answered.
 * SHUTDOWN-3: in a stop, mail and exit signals wait briefly for their actor to be found: this node
 *   may just have spawned it, or handed it over.
 * SHUTDOWN-4: nodes that it has sent to before hear at once that it goes, and choose it no more for
 *   its load. Nothing waits for that: one of them may just have died.
 * SHUTDOWN-5: they hear of a shutdown in the stop of a leave as of `nodeLost`. A supervisor would
 *   else take an actor that is linked to it for done.
 * SHUTDOWN-6: before a leave is decided the node takes no more frames, and gives up the mail that
 *   is stuck. What it returns then, and what has waited behind that mail (LOOKUP-1), has a moment
 *   to arrive while it is still a member.
 * SHUTDOWN-7: what is still here when the links have closed is refused, and so counted.
 * SHUTDOWN-8: a leave does not wait for room at an actor that ends with its node. Two nodes that
 *   leave have paused each other (DRAIN-3), and would both wait.
 */
import { indexOfId } from '../actor-id.js';
import type { ClusterSeat } from '../contract/cluster.js';
import { textOf } from '../errors.js';
import { MessageSlot } from '../layouts.js';
import { CONTROL_THREAD } from '../phases.js';
import type { LeaveNews } from '../protocol.js';
import { refuseRequest } from '../reply.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import type { ClusterActors } from './cluster-actors.js';
import { drain, drainAtStop } from './drain.js';
import { FrameKind } from './frame.js';
import type { HandOns } from './hand-ons.js';
import type { IncomingMail } from './incoming.js';
import type { Letters } from './letters.js';
import type { OutgoingMail } from './outgoing.js';
import type { StandIn } from './peer.js';
import type { Peers } from './peers.js';
import type { ReadyBlocks } from './ready-blocks.js';
import type { Reception } from './reception.js';
import type { Requests } from './requests.js';
import type { StandIns } from './stand-ins.js';
import { until } from './until.js';

/** For leases to go back while no other node answers; an etcd needs none. */
const ALONE_MS = 1_000;
/** That a stop gives a leave which is under way, to be confirmed and to hand over. */
const LEAVE_GRACE_MS = 3_000;
/** For the ends of keys and singletons to be told as `shutdown`, twice (SHUTDOWN-5). */
const ENDS_MS = 2_000;
/** See SHUTDOWN-3. */
const SEARCH_MS = 1_000;
/** The moment of SHUTDOWN-6, which is the end of an ask's time. */
const LAST_MS = 1_000;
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
  readonly requests: Requests;
  readonly handOns: HandOns;
  readonly clusterActors: ClusterActors;
}

/** See the file's header. */
export class Departure {
  /** The node has left, or was removed. */
  isOut = false;
  readonly #parts: DepartureParts;
  #handingOver = Promise.resolve();
  /** Of a leave that a majority has confirmed. */
  #onDecided: ((refusal: string | undefined) => void) | undefined;

  constructor(parts: DepartureParts) {
    this.#parts = parts;
  }

  /** One call at a time; after `handedOver` it goes on in the stop. */
  leave(tell: (news: LeaveNews) => void): void {
    const { seat, clusterActors } = this.#parts;
    this.#handingOver = seat.confirm().then(async () => {
      this.#onDecided = (refusal) => tell({ kind: 'left', refusal });
      this.#announce();
      await clusterActors.leave();
      tell({ kind: 'handedOver' });
    }, (error: unknown) =>
      tell({ kind: 'left', refusal: `node ${seat.id} has not left: ${textOf(error)}` }));
  }

  /** Hands the shards over. A leave under way gets time first: it may have the only vote. */
  async beginStop(): Promise<void> {
    const { thread, peers, ready, clusterActors } = this.#parts;
    this.#announce();
    await new Promise<void>((resolve) => {
      const limit = thread.timers.after(LEAVE_GRACE_MS, resolve);
      void this.#handingOver.then(() => limit.cancel()).then(resolve);
    });
    await clusterActors.shards.leave();
    if (!this.#isLeaving) return;
    // The ends of what was handed over may not have been looked at. They may wait for its links,
    // and are behind the first mark then (READY-4).
    for (let marks = 0; marks < 2; marks++) await until(thread, ENDS_MS, ready.mark());
    peers.tellShutdownsAs('nodeLost');
  }

  /** Before the workers end: what they would not handle any more goes back (DRAIN-3). */
  refuseMail(): void {
    this.#parts.requests.close();
    this.#parts.incoming.close((own) => this.#isLeaving && this.#isPassedOn(own));
  }

  /** After the workers have ended. */
  async endStop(): Promise<void> {
    const { thread, peers, standIns, clusterActors } = this.#parts;
    await this.#giveLeasesBack();
    if (this.#onDecided !== undefined) this.#onDecided(await this.#decide());
    else await this.#awaitActors();
    clusterActors.close();
    await drainAtStop(thread, peers, () => {
      this.#refuse(standIns.stuck);
      return this.#hasMail();
    }, () => this.isOut);
  }

  /** See SHUTDOWN-7. */
  afterLinks(): void {
    const { peers, standIns, reception, letters } = this.#parts;
    for (const peer of peers.all)
      for (const parcel of peer.takeWaiting()) reception.returned(peer.id, parcel, 'notDelivered');
    letters.waiting.close();
    while (reception.isBusy || reception.waits) reception.step();
    this.#refuse(standIns.withMail);
  }

  get #isLeaving(): boolean {
    return this.#onDecided !== undefined;
  }

  /** See SHUTDOWN-4. */
  #announce(): void {
    const { peers } = this.#parts;
    if (peers.self.isDeparting) return;
    peers.self.isDeparting = true;
    peers.flush();
    for (const peer of peers.all)
      if (peer !== peers.self && peer.givenBytes > 0) peer.send(FrameKind.departing, {});
  }

  /** The actor of a name or a key is sought for mail, unless all nodes go. See also DRAIN-2. */
  get #isSearching(): boolean {
    const { peers, standIns, clusterActors } = this.#parts;
    return standIns.awaiting.some((one) => (clusterActors.keyOf(one) === undefined
      ? this.#isLeaving || one.peer.state === 'alive'
      : standIns.hasMail(one) && peers.all.some((peer) => !peer.isDeparting)));
  }

  /** See SHUTDOWN-8. */
  get #awaitsRoom(): boolean {
    const { outgoing, clusterActors } = this.#parts;
    return outgoing.held.awaitingActors.some((one) =>
      !one.peer.isDeparting || clusterActors.keyOf(one) !== undefined);
  }

  /** Resolves with the reason if the node has not left. */
  async #decide(): Promise<string | undefined> {
    const { thread, seat, peers, standIns, incoming, handOns } = this.#parts;
    const lastMs = Math.min(LAST_MS, thread.askTimeoutMs / 2);
    await drain(thread, thread.askTimeoutMs - lastMs, peers, () => this.#hasMail() ||
      this.#awaitsRoom || this.#isSearching || handOns.areOpen ||
      incoming.waitsFor((own) => this.#isPassedOn(own)));
    seat.stopReceiving?.();
    this.#refuse(standIns.stuck);
    await drain(thread, lastMs, peers, () => this.#hasMail());
    return seat.leave().then(() => void (this.isOut = true), (error: unknown) =>
      `node ${seat.id} has stopped, and the others may still count on it: ${textOf(error)}`);
  }

  /** See SHUTDOWN-3. Until mail has been looked at, its stand-in may still have the last actor. */
  #awaitActors(): Promise<void> {
    const { thread, outgoing } = this.#parts;
    const waits = (): boolean => outgoing.hasMail || this.#isSearching;
    return until(thread, SEARCH_MS, () => this.isOut || this.#isAlone || !waits());
  }

  /** The last node of a cluster that stops has no majority, and nobody who waits for them. */
  async #giveLeasesBack(): Promise<void> {
    const { thread, clusterActors } = this.#parts;
    const aloneMs = thread.clock.monotonicMs() + ALONE_MS;
    let isOver = false;
    const closed = clusterActors.leases.close().finally(() => (isOver = true));
    const isAlone = (): boolean => thread.clock.monotonicMs() >= aloneMs && this.#isAlone;
    await Promise.race([closed, until(thread, Infinity, () => isOver || isAlone())]);
  }

  get #isAlone(): boolean {
    const { peers } = this.#parts;
    return peers.all.every((peer) => peer === peers.self || peer.state !== 'alive');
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

  /** Empties their mailboxes. Other nodes may have sent through them (DRAIN-3). */
  #refuse(all: readonly StandIn[]): void {
    const { thread, seat, peers, standIns, ready, outgoing, incoming } = this.#parts;
    const text = `cannot be reached: node ${seat.id} has stopped`;
    for (const standIn of all) {
      standIns.takeMail(standIn, (slot) => {
        const isPassedOn = thread.words[thread.payloadWord(slot) + ASK_THREAD] === CONTROL_THREAD;
        const code = isPassedOn ? 'ACTORS_UNREACHABLE' : 'ACTORS_SYSTEM_STOPPED';
        refuseRequest(thread, slot, code, text, 'notDelivered');
      });
      outgoing.order.lookups.shortened(standIn.index);
    }
    // Now, for nothing waits for the step that would send the failures of asks.
    incoming.answers.sendAll(ready);
    peers.flush();
  }
}
