/**
 * Frames that come from other nodes, and those that a link gives back: which part has each.
 *
 * RECEPTION-1 (CLUSTER-C8): what comes back from a link is undone: an ask fails, an actor that was
 *   to be started or found is missing, a message is a dead letter.
 * RECEPTION-2: a malformed frame closes its connection. The frames around it count.
 * RECEPTION-3: what cannot be handled is told once a second at most, so that it floods no log.
 * RECEPTION-4 (ACTORS-T1): a link gives back all that it has at once. From one step to the next
 *   about UNDONE_BYTES of that are undone, in order.
 */
import type { ReturnCause } from '@ganglion/distribution';
import { idKey } from '../actor-id.js';
import { EXITS } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { Attachments } from './attachments.js';
import type { Bonds } from './bonds.js';
import type { Border } from './border.js';
import type { ClusterActors } from './cluster-actors.js';
import type { ExchangeParts } from './exchange-parts.js';
import { encodeFrame, FrameKind, isRequest, readFrame } from './frame.js';
import type { Frame, FrameReader } from './frame.js';
import type { HandOns } from './hand-ons.js';
import type { IncomingMail } from './incoming.js';
import type { Letters } from './letters.js';
import type { OutgoingMail } from './outgoing.js';
import { unpack } from './pack.js';
import type { Parcel } from './pack.js';
import type { Peer } from './peer.js';
import { REPORT_MS } from './refusal-reports.js';
import type { Requests } from './requests.js';
import { ifRoom } from './stand-ins.js';
import type { StrangersParts } from './strangers.js';
import type { Tethers } from './tethers.js';
import { exitOf, missing } from './told-exit.js';
import type { Watches } from './watches.js';

/** Some milliseconds, if the frames are the smallest. */
export const UNDONE_BYTES = 32_768;

interface Returned {
  readonly to: string;
  readonly parcel: Parcel;
  readonly cause: ReturnCause;
}

export interface ReceptionParts extends Pick<ExchangeParts, 'thread' | 'seat' | 'emit'>,
  Omit<StrangersParts, 'thread'> {
  readonly border: Border;
  readonly attachments: Attachments;
  readonly letters: Letters;
  readonly outgoing: OutgoingMail;
  readonly incoming: IncomingMail;
  readonly watches: Watches;
  readonly bonds: Bonds;
  readonly tethers: Tethers;
  readonly handOns: HandOns;
  readonly requests: Requests;
  readonly clusterActors: ClusterActors;
}

/** See the file's header. */
export class Reception {
  readonly #parts: ReceptionParts;
  /** See RECEPTION-4. */
  readonly #returned: Returned[] = [];
  #undoneBytes = 0;
  #toldMs = -Infinity;
  #untold = 0;

  constructor(parts: ReceptionParts) {
    this.#parts = parts;
  }

  receive(from: string, parcel: Parcel): void {
    const { thread, seat, peers, attachments } = this.#parts;
    const peer = peers.get(from);
    thread.mail.notices.wakeOnce(() => {
      if (peer !== undefined && !this.#each(parcel, from, (frame) => this.#handle(peer, frame)))
        seat.refuse(from);
    });
    attachments.free(parcel.attachment);
    if (peer !== undefined && peer.spentKeys.length > 0 && !this.#parts.incoming.waits)
      for (const key of peer.spentKeys.splice(0)) peer.lateKeys.delete(key);
  }

  /** See RECEPTION-1. */
  returned(to: string, parcel: Parcel, cause: ReturnCause): void {
    this.#returned.push({ to, parcel, cause });
    this.#undoSome();
  }

  /** True while there is something to undo. */
  get isBusy(): boolean {
    return this.#returned.length > 0;
  }

  /** True while letters wait for room. */
  get waits(): boolean {
    return this.#parts.letters.waiting.waits;
  }

  /** Goes on with both. */
  step(): void {
    this.#undoneBytes = 0;
    if (this.waits) this.#parts.letters.waiting.retry((node, text) => this.#tell(node, text));
    this.#undoSome();
  }

  #undoSome(): void {
    while (this.isBusy && this.#undoneBytes < UNDONE_BYTES) {
      const { to, parcel, cause } = this.#returned.shift() as Returned; // it is busy
      this.#undoneBytes += parcel.frames.length;
      this.#each(parcel, to, (frame) => this.#undo(to, frame, cause));
      this.#parts.attachments.free(parcel.attachment);
    }
  }

  #each(parcel: Parcel, node: string, handle: (frame: FrameReader) => void): boolean {
    return unpack(parcel, handle, (text) => this.#tell(node, text));
  }

  /** See RECEPTION-3. */
  #tell(node: string, text: string): void {
    const nowMs = this.#parts.thread.clock.monotonicMs();
    if (nowMs < this.#toldMs + REPORT_MS) {
      this.#untold += 1;
      return;
    }
    const more = this.#untold === 0 ? '' : ` (${this.#untold} earlier refusals were not told)`;
    this.#toldMs = nowMs;
    this.#untold = 0;
    this.#parts.emit({ kind: 'nodeRefused', node, text: text + more });
  }

  #handle(peer: Peer, frame: FrameReader): void {
    const parts = this.#parts;
    const own = parts.border.ownOf(frame);
    switch (frame.kind) {
      case FrameKind.tell:
      case FrameKind.ask: parts.incoming.deliver(peer, own, frame); return;
      case FrameKind.key:
        this.#importRef(peer, frame, (key) => parts.clusterActors.receive(peer, key));
        return;
      case FrameKind.reply: parts.outgoing.answered(peer, frame); return;
      case FrameKind.bounce:
        parts.letters.returned(parts.peers.addressee(peer.id, frame) ?? peer, frame, 'waiting');
        return;
      case FrameKind.behaviour: parts.border.learn(peer, frame); return;
      case FrameKind.unresolved:
        this.#importRef(peer, frame, (unresolved) => parts.handOns.take(peer, unresolved));
        return;
      case FrameKind.resolved: this.#resolveRef(peer, frame); return;
      case FrameKind.departing: peer.isDeparting = true; return;
      case FrameKind.tether: parts.tethers.receive(peer, frame); return;
      case FrameKind.letter:
      case FrameKind.watch:
      case FrameKind.link:
      case FrameKind.unlink:
      case FrameKind.unlinked:
      case FrameKind.signal:
        if (own !== undefined) this.#handleOwn(peer, own, frame);
        return;
      case FrameKind.exit:
        for (const standIn of peer.standInsOf(frame)) parts.standIns.exited(standIn, exitOf(frame));
        return;
      case FrameKind.end:
        for (const standIn of peer.standInsOf(frame)) parts.end(standIn, exitOf(frame));
        if (own === undefined) return;
        if (peer === parts.peers.self) parts.watches.ended(own, exitOf(frame));
        parts.clusterActors.once.ended(own);
        return;
      case FrameKind.pause:
      case FrameKind.resume:
        for (const standIn of peer.standInsOf(frame)) {
          standIn.isPaused = frame.kind === FrameKind.pause;
          if (!standIn.isPaused) parts.outgoing.held.resume(standIn);
        }
        return;
      default: if (!parts.clusterActors.receive(peer, frame)) this.#handleRequest(peer, frame);
    }
  }

  /** It is told once: without room now, its stand-in is made for the first reference. */
  #importRef(peer: Peer, frame: Frame, make: (frame: Frame) => void): void {
    const isMade = ifRoom(() => {
      make(frame);
      return true;
    });
    if (isMade === true) return;
    const kept = copyOf(frame);
    peer.lateKeys.set(idKey(frame.low, frame.high), () => make(kept));
  }

  /** A message with a reference that has no stand-in yet may still wait for room. */
  #resolveRef(peer: Peer, frame: Frame): void {
    const { handOns } = this.#parts;
    const key = idKey(frame.low, frame.high);
    const make = peer.lateKeys.get(key);
    if (make === undefined) return handOns.resolved(peer, frame);
    const kept = copyOf(frame);
    peer.lateKeys.set(key, () => {
      make();
      handOns.resolved(peer, kept);
    });
    peer.spentKeys.push(key);
  }

  /** A frame about an actor of this node. */
  #handleOwn(peer: Peer, own: IdWords, frame: Frame): void {
    const { thread, letters, watches, bonds } = this.#parts;
    if (frame.kind === FrameKind.letter) letters.receive(peer, own, frame);
    else if (frame.kind === FrameKind.watch) watches.begin(peer, own);
    else if (frame.kind === FrameKind.signal)
      thread.mail.notices.signal(own.low, own.high, frame.detail & EXITS);
    else bonds.changed(peer, own, frame);
  }

  #handleRequest(peer: Peer, frame: Frame): void {
    const { requests, watches, found, end } = this.#parts;
    if (isRequest(frame)) {
      const made = requests.serve(peer, frame);
      if (made !== undefined) watches.begin(peer, made);
      return;
    }
    const standIn = requests.take(peer, frame.number);
    if (frame.kind === FrameKind.found) {
      if (standIn !== undefined) found(standIn, frame);
      else if (frame.detail === 1) requests.disown(peer, frame);
    } else if (frame.kind === FrameKind.missing && standIn !== undefined)
      end(standIn, { ...exitOf(frame), incarnation: undefined });
  }

  #undo(to: string, frame: Frame, cause: ReturnCause): void {
    const { thread, peers, letters, outgoing, requests, end } = this.#parts;
    // Its sender's node was to count it, and may have.
    if (frame.kind === FrameKind.bounce)
      thread.letters.count(cause === 'unknown' ? cause : 'waiting');
    const peer = peers.addressee(to, frame);
    if (peer === undefined) return;
    peer.forgetTold();
    if (frame.kind === FrameKind.tell) letters.returned(peer, frame, cause);
    if (frame.kind === FrameKind.ask) outgoing.asks.returned(peer, frame.number, cause);
    if (isRequest(frame)) {
      const standIn = requests.take(peer, frame.number);
      if (standIn !== undefined) end(standIn, missing('noActor', `node ${to} is out of reach`));
    }
  }
}

/** One that outlasts the bytes that it has come in. */
function copyOf(frame: Frame): Frame {
  return readFrame(encodeFrame(frame.kind, frame));
}
