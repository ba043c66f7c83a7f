/**
 * Actors across nodes, on the control thread: frames of other nodes in, mail and news for them out.
 * Every other thread knows blocks of this system only; which of them stand for actors elsewhere is
 * known here.
 *
 * EXCHANGE-1 (CLUSTER-C5): a silent node fails the asks to its actors, new ones too, and keeps its
 *   other mail waiting. Only when it is gone have its actors ended, with the reason `nodeLost`.
 */
import type { ReturnCause } from '@ganglion/distribution';
import { indexOfId } from '../actor-id.js';
import type { Neighbour } from '../contract/cluster.js';
import { settleDoubt } from '../doubt.js';
import { ActorBlock } from '../layouts.js';
import { EXITS, RELATED, Signal } from '../phases.js';
import type { Doubt, ReplyInDoubt } from '../protocol.js';
import { isUnsent } from '../reply-in-doubt.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { Attachments } from './attachments.js';
import { Bonds } from './bonds.js';
import { Border } from './border.js';
import { Cargo } from './cargo.js';
import { ClusterActors } from './cluster-actors.js';
import { shipCorked } from './cork.js';
import { Departure } from './departure.js';
import { Destinations } from './destinations.js';
import type { ExchangeParts } from './exchange-parts.js';
import { FrameKind } from './frame.js';
import { HandOns } from './hand-ons.js';
import { IncomingMail } from './incoming.js';
import { Letters } from './letters.js';
import { Looks } from './looks.js';
import { Losses, lossOf } from './losses.js';
import { NewStandIns } from './new-stand-ins.js';
import { OutgoingMail } from './outgoing.js';
import type { Peer, StandIn } from './peer.js';
import type { Parcel } from './pack.js';
import { Peers } from './peers.js';
import { ReadyBlocks } from './ready-blocks.js';
import { Reception } from './reception.js';
import { Requests } from './requests.js';
import { keyOf } from './shard-routes.js';
import { Shapes } from './shapes.js';
import { Stalls } from './stalls.js';
import { StandIns } from './stand-ins.js';
import { Strangers } from './strangers.js';
import { Tethers } from './tethers.js';
import { missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';
import { WaitingAsks } from './waiting-asks.js';
import { Watches } from './watches.js';

const { plain } = ActorBlock;
const NOBODY: IdWords = Object.freeze({ low: 0, high: 0 });

/** A system's place in a cluster. One that has none does not import `Exchange` (decision 0046). */
export interface ClusterPlace extends Pick<ExchangeParts, 'seat' | 'root'> {
  readonly Exchange: typeof Exchange;
}

/** See the file's header. */
export class Exchange {
  readonly #parts: ExchangeParts;
  readonly #thread: ActorThread;
  readonly #peers: Peers;
  readonly #standIns: StandIns;
  readonly #newStandIns: NewStandIns;
  readonly clusterActors: ClusterActors;
  readonly departure: Departure;
  readonly #border: Border;
  readonly #outgoing: OutgoingMail;
  readonly #incoming: IncomingMail;
  readonly #requests: Requests;
  readonly #watches: Watches;
  readonly #bonds: Bonds;
  readonly #tethers: Tethers;
  readonly #strangers: Strangers;
  readonly #handOns: HandOns;
  readonly #reception: Reception;
  readonly #destinations: Destinations;
  readonly #ready: ReadyBlocks;
  readonly #looks: Looks;
  readonly #losses: Losses;
  readonly #stalls: Stalls;
  readonly #waitingAsks: WaitingAsks;
  /** Stand-ins that other nodes watch: an end that repeats the last exit is no news for those. */
  readonly #ended: IdWords[] = [];

  constructor(parts: ExchangeParts) {
    const { thread, seat, blocks } = parts;
    this.#parts = parts;
    this.#thread = thread;
    this.#looks = new Looks(thread.timers, parts.wake);
    this.#stalls = new Stalls(parts);
    const peers = (this.#peers = new Peers(seat, thread.timers, () => this.#looks.request()));
    const standIns = (this.#standIns = new StandIns(thread, (one) => this.#bonds.look(one)));
    const look = (index: number): void => this.#look(index);
    const ready = (this.#ready = new ReadyBlocks(thread, standIns, look));
    const border = (this.#border = this.#makeBorder());
    this.#waitingAsks = new WaitingAsks(thread, standIns, border, (at) => this.#shortened(at));
    const shapes = new Shapes(thread.directory);
    const attachments = new Attachments(thread);
    const cargo = new Cargo(thread, border, attachments);
    const mail = { thread, border, shapes, attachments, cargo };
    const letters = new Letters(mail);
    const outgoing = (this.#outgoing = new OutgoingMail(mail, { letters, standIns, ready, look }));
    const incoming = (this.#incoming = new IncomingMail(mail, (own) => this.#put(own)));
    const watches = (this.#watches = new Watches(thread, border, blocks, ready));
    const bonds = (this.#bonds = new Bonds({ thread, border, standIns }));
    const tethers = (this.#tethers = new Tethers({ thread, border, bonds }));
    const lives = {
      found: (standIn: StandIn, actor: IdWords) => this.#found(standIn, actor),
      end: (standIn: StandIn, exit: ToldExit) => this.#end(standIn, exit),
    };
    this.#losses = new Losses(standIns, lives.end);
    const strangers = (this.#strangers = new Strangers({ thread, peers, standIns, ...lives }));
    const handOns = (this.#handOns = new HandOns({ border, peers, standIns, strangers, ...lives }));
    const requests = (this.#requests = new Requests({
      ...parts, border, shapes, tethers, watches,
      open: (peer, text, behaviour) =>
        this.clusterActors.shards.open(peer, ...keyOf(text), behaviour),
    }));
    const destinations = (this.#destinations = new Destinations({
      thread, seat, peers,
      found: (standIn, request) => this.#newStandIns.request(standIn, request),
      look: () => this.#looks.request(),
      missed: (standIn, text) => this.#end(standIn, missing('noActor', text)),
    }));
    const clusterActors = (this.clusterActors = this.#makeClusterActors());
    this.#newStandIns = new NewStandIns({
      thread, self: peers.self, standIns, shapes, requests, destinations, clusterActors, ...lives,
    });
    const reception = (this.#reception = new Reception({
      ...parts, ...lives, peers, border, standIns, attachments, letters, outgoing, incoming,
      watches, bonds, tethers, handOns, requests, clusterActors,
    }));
    this.departure = new Departure({
      thread, seat, peers, standIns, ready, outgoing, incoming, handOns, clusterActors,
      reception, letters, requests,
    });
    for (const neighbour of seat.neighbours()) this.#changed(neighbour);
    seat.take({
      changed: (neighbour) => this.#changed(neighbour),
      ended: (reason) => {
        this.departure.isOut = true;
        parts.fail(`the system is in its cluster no more: ${reason}`);
      },
      receive: (from, frames, attachment) => this.#receive(from, { frames, attachment }),
      returned: (to, frames, cause, attachment) =>
        this.#returned(to, { frames, attachment }, cause),
      isFull: (from) => peers.get(from)?.isFlooding === true,
      attachments,
    });
  }

  #makeBorder(): Border {
    const { thread, seat, root } = this.#parts;
    return new Border({
      thread, root, node: seat.number, ready: this.#ready,
      standInAt: (low) => this.#standIns.at(indexOfId(low)),
      standInFor: (...which) => this.#standInFor(...which),
      keyOf: (standIn) => this.clusterActors.keyOf(standIn),
      handOn: (peer, standIn) => this.#handOns.give(peer, standIn),
    });
  }

  #makeClusterActors(): ClusterActors {
    return new ClusterActors({
      ...this.#parts,
      border: this.#border,
      standIns: this.#standIns,
      ready: this.#ready,
      requests: this.#requests,
      self: this.#peers.self,
      lease: (name, signal) => this.#parts.seat.lease(name, signal),
      peers: () => this.#peers.all,
      awaited: () => this.#incoming.waiting(),
      watch: (actor: IdWords, by: Peer = this.#peers.self) => this.#watches.begin(by, actor),
      unbind: (standIn, exit) => {
        this.#bonds.leave(standIn);
        this.#outgoing.held.delete(standIn);
        const { peer } = standIn;
        this.#standIns.unbind(standIn, peer.state === 'gone' ? lossOf(peer) : exit); // LOSS-2
        this.#waitingAsks.watch(standIn);
      },
      end: (standIn, exit) => {
        this.#bonds.leave(standIn);
        this.#end(standIn, exit);
      },
    });
  }

  /** Does what waits. */
  step(): void {
    const { mail } = this.#thread;
    for (const peer of this.#peers.all) peer.flush();
    for (const parcel of this.#peers.takeLooped()) this.#receive(this.#peers.self.id, parcel);
    this.#losses.step();
    this.#reception.step();
    const { answers } = this.#incoming;
    answers.step(this.#ready);
    for (let id = this.#ended.pop(); id !== undefined; id = this.#ended.pop()) this.released(id);
    this.#stalls.retry(this.#incoming);
    const shipping = { ship: () => this.#ship(), hasMail: () => mail.notices.hasReady };
    if (!answers.isBehind) shipCorked(shipping, this.#parts.poller);
    this.#peers.flush();
    this.#parts.seat.flush?.();
    this.#looks.done(this.#waits());
  }

  #ship(): boolean {
    this.#ready.step();
    return this.#outgoing.step(this.#standIns) && this.#peers.isPacking;
  }

  /** True while something waits for room. */
  #waits(): boolean {
    const waits = this.#incoming.waits || this.#reception.waits || !this.#outgoing.held.isEmpty;
    return waits || this.#peers.all.some((peer) => peer.waits);
  }

  /** True if there is something to do that no other thread will announce. */
  get isBusy(): boolean {
    const { isLooped } = this.#peers;
    if (isLooped || this.#looks.isDue || this.#thread.mail.runQueue.size > 0) return true;
    if (this.#ready.waits || this.#losses.waits || this.#reception.isBusy) return true;
    if (this.#incoming.answers.isBehind || this.#ended.length > 0) return true;
    return (this.#incoming.waits && this.#stalls.isShort) || this.#outgoing.held.isDue;
  }

  /** A supervisor starts an actor no more. */
  released(id: IdWords): void {
    if (this.#watches.has(id)) this.#incoming.answers.sendAll(this.#ready);
    this.#watches.released(id);
    this.clusterActors.once.ended(id);
  }

  /** A worker died while it answered an ask of another node (DOUBT-3). */
  settleInDoubt(reply: ReplyInDoubt): void {
    this.#incoming.answers.sendAll(this.#ready);
    this.step();
    if (isUnsent(this.#thread, reply)) this.#incoming.answers.send(reply.slot);
  }

  /** A worker died while it sent to a stand-in (WORKERS-2). False if the doubt stays. */
  lookAfter(doubt: Doubt): boolean {
    this.#incoming.answers.sendAll(this.#ready);
    this.step();
    // An ask that was sent on is in its mailbox no more, and not lost.
    const isSent = this.#outgoing.asks.has(doubt.slot);
    const isSettled = settleDoubt(this.#thread, isSent ? { ...doubt, slot: 0 } : doubt);
    this.#look(doubt.actor);
    return isSettled;
  }

  /** So that the successor of a worker finds all its key places (LEFT-1). */
  catchUp(): void {
    this.#incoming.answers.sendAll(this.#ready);
    this.#ready.catchUp();
    this.#outgoing.order.beforeSuccession();
    this.#looks.request();
  }

  /** After the workers have ended. */
  async close(): Promise<void> {
    await this.departure.endStop();
    this.#looks.close();
    await this.#parts.seat.close();
    this.departure.afterLinks();
    this.#outgoing.asks.close();
    this.#waitingAsks.close();
  }

  #changed(neighbour: Neighbour): void {
    const { id, state } = neighbour;
    const peer = this.#peers.meet(neighbour);
    if (peer === undefined) return;
    if (state === 'alive') this.#destinations.met(peer);
    this.#strangers.met(peer);
    this.#parts.meet({ id, number: peer.number, state });
    if (state !== 'alive') this.#outgoing.asks.failAll(peer);
    if (state === 'suspect') this.#outgoing.held.resumeDelayed(peer);
    this.clusterActors.changed(peer);
    if (state === 'gone') this.#forget(peer);
    this.#looks.request();
  }

  #forget(peer: Peer): void {
    this.#peers.leave(peer, this.#thread.clock.monotonicMs());
    for (const parcel of peer.takeWaiting()) this.#returned(peer.id, parcel, 'notDelivered');
    this.#incoming.forget(peer);
    this.#watches.forget(peer);
    this.#requests.forgetNode(peer);
    this.#tethers.forget(peer);
    this.#losses.add(peer);
  }

  /** Handles signals and mail of a block that became ready. */
  #look(index: number): void {
    const { words, mail } = this.#thread;
    const block = this.#thread.blockOf(index);
    const bits = mail.notices.takeSignals(block);
    mail.notices.handledSignals();
    if (this.#watches.look(index)) return;
    const standIn = this.#standIns.at(index) ??
      ((bits & Signal.start) === 0 ? undefined : this.#newStandIns.begin(block));
    if (standIn === undefined) return;
    if ((bits & Signal.end) !== 0 && this.clusterActors.routes.givenBack(standIn)) return;
    if ((bits & RELATED) !== 0) {
      this.#bonds.look(standIn, bits);
      this.#tethers.look(standIn, bits);
    }
    if ((bits & EXITS) !== 0) this.#standIns.signal(standIn, bits & EXITS);
    if (words[block + plain.scheduled] === 0 && mail.hasMail(block)) mail.schedule(index, block);
    this.#outgoing.order.announced(standIn);
    this.#seekActor(standIn);
  }

  /** Mail of another node was put into a mailbox. If that is a stand-in's, nobody announces it. */
  #put({ low }: IdWords): void {
    const passing = this.#standIns.at(indexOfId(low));
    if (passing === undefined) return;
    this.#seekActor(passing);
    if (this.#outgoing.held.isDelayed(passing)) this.#ready.postpone(passing.index); // MAIL-ORDER-3
  }

  /** For a stand-in that may have mail and no actor. */
  #seekActor(standIn: StandIn): void {
    if (standIn.actor !== undefined) return;
    this.clusterActors.look(standIn);
    this.#waitingAsks.watch(standIn);
  }

  /** A timer has taken the first message of a stand-in. */
  #shortened(index: number): void {
    this.#outgoing.order.lookups.shortened(index);
    this.#looks.request();
  }

  #standInFor(actor: IdWords, behaviour: number, of?: Peer): IdWords {
    const node = actor.high >>> 16;
    const peer = of ?? this.#peers.numbered(node);
    if (peer === undefined) {
      const isNobody = node === 0 || node === this.#peers.self.number || this.#peers.isGone(node);
      return isNobody ? NOBODY : this.#strangers.standInFor(actor, behaviour);
    }
    // One that follows a name or a key stands for this actor only for now.
    const known = peer.firstOf(actor, (one) => !this.#border.follows(one));
    if (known !== undefined) return known;
    const made = this.#standIns.make(peer, actor, behaviour);
    peer.send(FrameKind.watch, actor);
    return made;
  }

  #end(standIn: StandIn, exit: ToldExit): void {
    this.#outgoing.held.delete(standIn);
    this.#bonds.broken(standIn);
    if (this.clusterActors.lost(standIn, exit)) return;
    this.#destinations.forget(standIn);
    this.#requests.forget(standIn);
    this.#outgoing.order.lookups.end(standIn.index);
    this.#tethers.answered(standIn);
    this.#handOns.ended(standIn, exit);
    this.#ready.forget(standIn.index);
    this.#standIns.ended(standIn, exit);
    if (this.#watches.has(standIn)) this.#ended.push(standIn);
  }

  #found(standIn: StandIn, actor: IdWords): void {
    this.#standIns.found(standIn, actor);
    this.#outgoing.order.found(standIn);
    this.#handOns.found(standIn, actor);
    this.#bonds.look(standIn);
    this.#tethers.answered(standIn);
  }

  #receive(from: string, parcel: Parcel): void {
    this.#reception.receive(from, parcel);
    this.#peers.flush();
    this.#parts.received();
    if (this.isBusy || this.#waits()) this.#looks.request();
  }

  #returned(to: string, parcel: Parcel, cause: ReturnCause): void {
    this.#reception.returned(to, parcel, cause);
    this.#looks.request();
  }
}
