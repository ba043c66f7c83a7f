/**
 * Actors across nodes, on the control thread: frames of other nodes in, mail and news for them out.
 * Every other thread knows blocks of this system only; which of them stand for actors elsewhere is
 * known here.
 *
 * EXCHANGE-1 (CLUSTER-C5): a silent node fails the asks to its actors, new ones too, and keeps its
 *   other mail waiting. Only when it is gone have its actors ended, with the reason `nodeLost`.
 * EXCHANGE-2 (CLUSTER-C8): what comes back from a link is undone: an ask fails, an actor that was
 *   to be started or found is missing, a message is a dead letter.
 * EXCHANGE-3: a malformed frame closes its connection. The frames around it count.
 */
import { indexOfId } from '../actor-id.js';
import type { Neighbour } from '../contract/cluster.js';
import { settleDoubt } from '../doubt.js';
import { ActorBlock } from '../layouts.js';
import { EXITS, Signal } from '../phases.js';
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
import { Destinations } from './destinations.js';
import { drain } from './drain.js';
import type { ExchangeParts } from './exchange-parts.js';
import { FrameKind, isRequest } from './frame.js';
import type { Frame, FrameReader } from './frame.js';
import { IncomingMail } from './incoming.js';
import { Letters } from './letters.js';
import { Looks } from './looks.js';
import { OutgoingMail } from './outgoing.js';
import type { Peer, StandIn } from './peer.js';
import { unpack } from './pack.js';
import type { Parcel } from './pack.js';
import { Peers } from './peers.js';
import type { ActorRequest } from './request.js';
import { Requests } from './requests.js';
import { keyOf } from './shard-routes.js';
import { Shapes } from './shapes.js';
import { Stalls } from './stalls.js';
import { StandIns } from './stand-ins.js';
import { exitOf, missing } from './told-exit.js';
import type { ToldExit } from './told-exit.js';
import { Watches } from './watches.js';

const { word, plain } = ActorBlock;
const NOBODY: IdWords = Object.freeze({ low: 0, high: 0 });

/** See the file's header. */
export class Exchange {
  readonly #parts: ExchangeParts;
  readonly #thread: ActorThread;
  readonly #peers: Peers;
  readonly #standIns: StandIns;
  readonly #shapes: Shapes;
  readonly clusterActors: ClusterActors;
  readonly #border: Border;
  readonly #letters: Letters;
  readonly #attachments: Attachments;
  readonly #outgoing: OutgoingMail;
  readonly #incoming: IncomingMail;
  readonly #requests: Requests;
  readonly #watches: Watches;
  readonly #bonds: Bonds;
  readonly #destinations: Destinations;
  readonly #looks: Looks;
  readonly #stalls: Stalls;

  constructor(parts: ExchangeParts) {
    const { thread, seat, root, blocks } = parts;
    this.#parts = parts;
    this.#thread = thread;
    this.#peers = new Peers(seat, () => this.#looks.request());
    this.#looks = new Looks(thread.timers, parts.wake);
    this.#stalls = new Stalls(parts);
    this.#standIns = new StandIns(thread);
    this.#border = new Border({
      thread,
      node: seat.number,
      root,
      standInAt: (low) => this.#standIns.at(indexOfId(low)),
      standInFor: (...which) => this.#standInFor(...which),
      keyOf: (standIn) => this.clusterActors.keyOf(standIn),
    });
    const shapes = (this.#shapes = new Shapes(thread.directory));
    this.#attachments = new Attachments(thread);
    const cargo = new Cargo(thread, this.#border, this.#attachments);
    const mail = { thread, border: this.#border, shapes, attachments: this.#attachments, cargo };
    this.#letters = new Letters(mail);
    this.#outgoing = new OutgoingMail(mail, this.#letters);
    this.#incoming = new IncomingMail(mail);
    this.#bonds = new Bonds(thread, this.#border);
    this.#watches = new Watches(thread, this.#border, blocks);
    this.#requests = new Requests({
      ...parts, border: this.#border, shapes,
      open: (text, behaviour) => this.clusterActors.shards.open(...keyOf(text), behaviour),
    });
    this.#destinations = new Destinations({
      thread, seat, peers: this.#peers,
      found: (standIn, request) => this.#request(standIn, request),
      look: () => this.#looks.request(),
      missed: (standIn, text) => this.#end(standIn, missing('noActor', text)),
    });
    this.clusterActors = new ClusterActors({
      ...parts,
      border: this.#border,
      standIns: this.#standIns,
      requests: this.#requests,
      self: this.#peers.self,
      lease: (name) => seat.lease(name),
      peers: () => this.#peers.all,
      isAwaited: (own) => this.#incoming.waitsFor(own),
      watch: (actor) => this.#watches.begin(this.#peers.self, actor),
      unbind: (standIn, exit) => {
        this.#bonds.broken(standIn);
        this.#standIns.unbind(standIn, exit);
      },
      end: (standIn, exit) => this.#end(standIn, exit),
    });
    for (const neighbour of seat.neighbours()) this.#changed(neighbour);
    seat.take({
      changed: (neighbour) => this.#changed(neighbour),
      ended: (reason) => parts.fail(`the system is in its cluster no more: ${reason}`),
      receive: (from, frames, attachment) => this.#receive(from, { frames, attachment }),
      returned: (to, frames, cause, attachment) =>
        this.#returned(to, { frames, attachment }, cause),
      attachments: this.#attachments,
    });
  }

  /** Does what waits. */
  step(): void {
    const { mail } = this.#thread;
    for (const peer of this.#peers.all) peer.flush();
    for (const parcel of this.#peers.takeLooped()) this.#receive(this.#peers.self.id, parcel);
    for (let slot = mail.takeInbox(); slot !== 0;) {
      const next = mail.nextSlot(slot);
      this.#incoming.answer(slot);
      slot = next;
    }
    if (!this.#incoming.waits || this.#incoming.retry()) this.#stalls.end();
    else this.#stalls.wait();
    const shipping = { ship: () => this.#ship(), hasMail: () => mail.notices.hasReady };
    shipCorked(shipping, this.#parts.poller);
    this.#peers.flush();
    this.#looks.done(this.#waits);
  }

  #ship(): boolean {
    const { mail } = this.#thread;
    for (let index = mail.notices.takeReady(); index !== 0;) {
      const next = mail.notices.nextReady(index);
      if (mail.notices.receive(index)) this.#look(index);
      index = next;
    }
    return this.#outgoing.step(this.#standIns) && this.#peers.isPacking;
  }

  /** True while something waits for room. */
  get #waits(): boolean {
    const waits = this.#incoming.waits || this.#outgoing.holds;
    return waits || this.#peers.all.some((peer) => peer.waits);
  }

  /** True if there is something to do that no other thread will announce. */
  get isBusy(): boolean {
    const { isLooped } = this.#peers;
    if (isLooped || this.#looks.isDue || this.#thread.mail.runQueue.size > 0) return true;
    return (this.#incoming.waits && this.#stalls.isShort) || this.#outgoing.isDue;
  }

  /** A supervisor here starts an actor no more. */
  released(id: IdWords): void {
    this.#watches.released(id);
    this.clusterActors.once.ended(id);
  }

  /** A worker died while it answered an ask of another node (DOUBT-3). */
  settleInDoubt(reply: ReplyInDoubt): void {
    this.step();
    if (isUnsent(this.#thread, reply)) this.#incoming.answer(reply.slot);
  }

  /** A worker died while it sent to a stand-in (WORKERS-2). False if the doubt stays. */
  lookAfter(doubt: Doubt): boolean {
    this.step();
    // An ask that was sent on is in its mailbox no more, and not lost.
    const isSent = this.#outgoing.asks.has(doubt.slot);
    const isSettled = settleDoubt(this.#thread, isSent ? { ...doubt, slot: 0 } : doubt);
    this.#look(doubt.actor);
    return isSettled;
  }

  /** @throws what the seat throws if nobody can decide it */
  leave(): Promise<void> {
    const hasMail = (): boolean => this.#outgoing.hasMail || this.#standIns.awaitWithMail;
    return this.clusterActors.leave(() =>
      drain(this.#thread, this.#peers, hasMail).then(() => this.#parts.seat.leave()));
  }

  async close(): Promise<void> {
    this.#looks.close();
    await this.clusterActors.close();
    await this.#parts.seat.close();
    this.#outgoing.asks.close();
  }

  #changed(neighbour: Neighbour): void {
    const { id, state } = neighbour;
    const peer = this.#peers.meet(neighbour);
    if (peer === undefined) return;
    if (state === 'alive') this.#destinations.met(peer);
    this.#parts.meet({ id, number: peer.number, state });
    if (state !== 'alive') this.#outgoing.asks.failAll(peer);
    this.clusterActors.changed(peer);
    if (state === 'gone') this.#forget(peer);
    this.#looks.request();
  }

  #forget(peer: Peer): void {
    this.#peers.leave(peer);
    for (const parcel of peer.takeWaiting()) this.#returned(peer.id, parcel, 'notDelivered');
    this.#incoming.forget(peer);
    this.#watches.forget(peer);
    const exit = missing('nodeLost', `node ${peer.id} is gone`);
    for (const standIn of this.#standIns.ofPeer(peer)) this.#end(standIn, exit);
  }

  /** Handles signals and mail of a block that became ready. */
  #look(index: number): void {
    const { words, mail } = this.#thread;
    const block = this.#thread.blockOf(index);
    const bits = mail.notices.takeSignals(block);
    mail.notices.handledSignals();
    if (this.#watches.look(index)) return;
    const standIn = this.#standIns.at(index) ?? this.#begin(index, bits);
    if (standIn === undefined) return;
    if ((bits & Signal.related) !== 0) this.#bonds.look(standIn);
    if ((bits & EXITS) !== 0) this.#standIns.signal(standIn, bits & EXITS);
    if (words[block + plain.scheduled] === 0 && mail.hasMail(block)) mail.schedule(index, block);
    if (standIn.actor === undefined) this.clusterActors.routes.look(standIn);
  }

  /** A thread has made a stand-in for an actor that is to be started or found elsewhere. */
  #begin(index: number, bits: number): StandIn | undefined {
    if ((bits & Signal.start) === 0) return undefined;
    const { words } = this.#thread;
    const block = this.#thread.blockOf(index);
    const id = { low: words[block + word.idLow], high: words[block + word.idHigh] };
    const request = this.#requests.read(block);
    if (request.node === '') return this.#wantOfCluster(id, request);
    const peer = this.#destinations.find(request);
    const standIn = this.#standIns.adopt(peer ?? this.#peers.self, id);
    if (peer !== undefined) return this.#request(standIn, request);
    this.#destinations.wait(standIn, request);
    return standIn;
  }

  #wantOfCluster(id: IdWords, request: ActorRequest): StandIn {
    const standIn = this.#standIns.adopt(this.#peers.self, id);
    const state = this.#shapes.of(standIn.behaviour)?.state;
    this.clusterActors.want(standIn, request, state?.bytes ?? 0);
    return standIn;
  }

  #request(standIn: StandIn, request: ActorRequest): StandIn | undefined {
    const refusal = this.#requests.send(standIn, request);
    if (refusal === undefined) return standIn;
    this.#end(standIn, missing('startFailed', refusal));
    return undefined;
  }

  #standInFor(actor: IdWords, behaviour: number, of?: Peer): IdWords {
    const peer = of ?? this.#peers.numbered(actor.high >>> 16);
    // A node that is gone, or not known yet: nobody that can be reached.
    if (peer === undefined) return NOBODY;
    // One that follows a name or a key stands for this actor only for now.
    const known = peer.standInsOf(actor).find((one) => this.clusterActors.keyOf(one) === undefined);
    if (known !== undefined) return known;
    peer.send(FrameKind.watch, actor);
    return this.#standIns.make(peer, actor, behaviour);
  }

  #end(standIn: StandIn, exit: ToldExit): void {
    this.#outgoing.forget(standIn);
    this.#bonds.broken(standIn);
    if (this.clusterActors.lost(standIn, exit)) return;
    this.#destinations.forget(standIn);
    this.#requests.forget(standIn);
    this.#standIns.ended(standIn, exit);
  }

  #receive(from: string, parcel: Parcel): void {
    const peer = this.#peers.get(from);
    this.#thread.mail.notices.wakeOnce(() => {
      if (peer !== undefined && !this.#each(parcel, from, (frame) => this.#handle(peer, frame)))
        this.#parts.seat.refuse(from);
    });
    this.#attachments.free(parcel.attachment);
    this.#peers.flush();
    this.#parts.poller?.found();
    if (this.isBusy || this.#waits) this.#looks.request();
  }

  #each(parcel: Parcel, node: string, handle: (frame: FrameReader) => void): boolean {
    return unpack(parcel, handle, (text) => this.#parts.emit({ kind: 'nodeRefused', node, text }));
  }

  #handle(peer: Peer, frame: FrameReader): void {
    const own = this.#border.ownOf(frame);
    switch (frame.kind) {
      case FrameKind.tell:
      case FrameKind.ask:
        this.#incoming.deliver(peer, own, frame);
        return;
      case FrameKind.letter:
        if (own !== undefined) this.#letters.receive(peer, own, frame);
        return;
      case FrameKind.bounce:
        this.#letters.returned(this.#peers.addressee(peer.id, frame) ?? peer, frame, 'waiting');
        return;
      case FrameKind.reply: this.#outgoing.answered(peer, frame); return;
      case FrameKind.behaviour: this.#border.learn(peer, frame); return;
      case FrameKind.watch:
        if (own !== undefined) this.#watches.begin(peer, own);
        return;
      case FrameKind.exit:
        for (const standIn of peer.standInsOf(frame)) {
          this.#bonds.broken(standIn);
          this.#standIns.exited(standIn, exitOf(frame));
        }
        return;
      case FrameKind.end:
        for (const standIn of peer.standInsOf(frame)) this.#end(standIn, exitOf(frame));
        if (own !== undefined) this.clusterActors.once.ended(own);
        return;
      case FrameKind.link:
      case FrameKind.unlink:
        if (own !== undefined) this.#bonds.changed(peer, own, frame);
        return;
      case FrameKind.signal:
        if (own !== undefined)
          this.#thread.mail.notices.signal(own.low, own.high, frame.detail & EXITS);
        return;
      case FrameKind.pause:
      case FrameKind.resume:
        for (const standIn of peer.standInsOf(frame))
          standIn.isPaused = frame.kind === FrameKind.pause;
        return;
      default: if (!this.clusterActors.receive(peer, frame)) this.#handleRequest(peer, frame);
    }
  }

  #handleRequest(peer: Peer, frame: Frame): void {
    if (isRequest(frame)) {
      const made = this.#requests.serve(peer, frame);
      if (made !== undefined) this.#watches.begin(peer, made);
      return;
    }
    const standIn = this.#requests.take(peer, frame.number);
    if (frame.kind === FrameKind.found) {
      if (standIn === undefined) {
        if (frame.detail === 1) this.#requests.disown(peer, frame);
      } else {
        this.#standIns.found(standIn, frame);
        this.#bonds.look(standIn);
      }
    } else if (frame.kind === FrameKind.missing && standIn !== undefined)
      this.#end(standIn, { ...exitOf(frame), incarnation: undefined });
  }

  /** See EXCHANGE-2. */
  #returned(to: string, parcel: Parcel, cause: 'notDelivered' | 'unknown'): void {
    this.#each(parcel, to, (frame) => this.#undo(to, frame, cause));
    this.#attachments.free(parcel.attachment);
    this.#looks.request();
  }

  #undo(to: string, frame: Frame, cause: 'notDelivered' | 'unknown'): void {
    const peer = this.#peers.addressee(to, frame);
    if (peer === undefined) return;
    peer.forgetTold();
    if (frame.kind === FrameKind.tell) this.#letters.returned(peer, frame, cause);
    if (frame.kind === FrameKind.ask) this.#outgoing.asks.returned(peer, frame.number);
    if (isRequest(frame)) {
      const standIn = this.#requests.take(peer, frame.number);
      const text = `node ${to} is out of reach`;
      if (standIn !== undefined) this.#end(standIn, missing('noActor', text));
    }
  }
}
