/**
 * Actors that a node starts or looks up on another one. request.ts has made the
 * stand-in; its mail waits until the answer has come.
 *
 * REQUEST-1: every request ends: with its actor, or with the end of its stand-in or of its node.
 * REQUEST-2: an actor that was started for a stand-in which has ended meanwhile is killed.
 * REQUEST-3: an actor is watched before it can start, so that no exit is too early for its reason.
 * REQUEST-4: a node that has shut its actors down starts none for others. It would take no mail,
 *   and might never get its `terminate`.
 */
import type { ExitReason } from '../contract/behaviour.js';
import { ActorsError, textOf } from '../errors.js';
import { ActorBlock } from '../layouts.js';
import { reasonNumber, Signal } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { placeActor } from '../spawn.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { decodeUtf8, encodeUtf8 } from '../utf8.js';
import type { Placement } from '../worker-threads.js';
import type { Border, Carried } from './border.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import { otherBehaviour } from './other-behaviour.js';
import type { Peer, StandIn } from './peer.js';
import type { ActorRequest } from './request.js';
import type { Shapes } from './shapes.js';
import type { Tethers } from './tethers.js';
import type { Watches } from './watches.js';

const { argsBlock, argsBytes } = ActorBlock.plain;

export interface RequestsParts {
  readonly thread: ActorThread;
  readonly border: Border;
  readonly shapes: Shapes;
  readonly tethers: Tethers;
  readonly watches: Watches;
  /** Where the next actor of another node starts. */
  readonly place: () => Placement;
  /** As `ShardHolder.open`, of what `keyText` has made. */
  readonly open: (asker: Peer, text: string, behaviour: number) => IdWords | undefined;
}

/** See the file's header. */
export class Requests {
  readonly #parts: RequestsParts;
  readonly #pending = new Map<number, StandIn>();
  /** The same the other way round: a stand-in waits for one answer at a time. */
  readonly #numbers = new Map<StandIn, number>();
  #last = 0;
  #isClosed = false;

  constructor(parts: RequestsParts) {
    this.#parts = parts;
  }

  /** The request in a new stand-in's block. */
  read(block: number): ActorRequest {
    const { words, heap, codec } = this.#parts.thread;
    const bytes = heap.load(words[block + argsBlock], words[block + argsBytes]);
    return codec.decode(bytes) as ActorRequest; // `requestActor` has encoded it
  }

  /** Asks the node. @returns why it cannot be asked, if it cannot */
  send(standIn: StandIn, { name, bytes, holdsRefs }: ActorRequest): string | undefined {
    const { border, shapes } = this.#parts;
    const { peer, behaviour } = standIn;
    const shape = shapes.of(behaviour);
    if (shape === undefined) return 'its behaviour is too large to be reached on other nodes';
    if (name !== undefined) {
      this.ask(standIn, FrameKind.find, name);
      return undefined;
    }
    const carried = shape.state === undefined
      ? { isValue: true, holdsRefs, refs: [] }
      : { isValue: false, refs: shape.state.refs };
    const { payload, rest } = border.leave(peer, carried, bytes);
    const { number, detail } = this.#begin(standIn);
    peer.send(FrameKind.spawn, { number, detail, low: holdsRefs ? 1 : 0, payload, rest });
    this.#parts.tethers.asked(standIn, number);
    return undefined;
  }

  /** Asks the node for the actor that a text names, as a frame's kind says. */
  ask(standIn: StandIn, kind: number, text: string): void {
    const payload = encodeUtf8(text);
    const { number, detail } = this.#begin(standIn);
    standIn.peer.send(kind, { number, detail, payload });
  }

  #begin(standIn: StandIn): Pick<Frame, 'number' | 'detail'> {
    this.#last = (this.#last + 1) | 0;
    this.forget(standIn);
    this.#pending.set(this.#last, standIn);
    this.#numbers.set(standIn, this.#last);
    const { peer, behaviour } = standIn;
    return { number: this.#last, detail: this.#parts.border.tell(peer, behaviour) };
  }

  /** The stand-in that an answer is for, which is over then. */
  take(peer: Peer, number: number): StandIn | undefined {
    const standIn = this.#pending.get(number);
    if (standIn?.peer !== peer) return undefined;
    this.forget(standIn);
    return standIn;
  }

  /** A stand-in has ended, so that its answer is of no use. */
  forget(standIn: StandIn): void {
    const number = this.#numbers.get(standIn);
    if (number !== undefined) this.#pending.delete(number);
    this.#numbers.delete(standIn);
  }

  /** A node is gone, and answers no more. Stand-ins of keys outlive it. */
  forgetNode(peer: Peer): void {
    for (const standIn of this.#pending.values()) if (standIn.peer === peer) this.forget(standIn);
  }

  /** See REQUEST-4. */
  close(): void {
    this.#isClosed = true;
  }

  /** Starts or finds an actor for another node, and answers. @returns the actor */
  serve(peer: Peer, frame: Frame): IdWords | undefined {
    const behaviour = peer.behaviours.get(frame.detail);
    if (behaviour === undefined) {
      this.#miss(peer, frame, 'behaviourUnknown', 'the node has another version of its behaviour');
      return undefined;
    }
    if (this.#isClosed && frame.kind === FrameKind.spawn) {
      this.#miss(peer, frame, peer.reasonFor('shutdown'), 'its node stops');
      return undefined;
    }
    try {
      const found = frame.kind === FrameKind.spawn
        ? this.#start(peer, frame, behaviour)
        : this.#find(peer, frame, behaviour);
      if (found === undefined) this.#miss(peer, frame, 'noActor', 'no actor has the name');
      else {
        const { low, high } = this.#parts.border.idHere(found);
        const detail = frame.kind === FrameKind.spawn ? 1 : 0;
        peer.send(FrameKind.found, { low, high, number: frame.number, detail });
      }
      return found;
    } catch (error) {
      const isOther = error instanceof ActorsError && error.code === 'ACTORS_BEHAVIOUR_UNKNOWN';
      this.#miss(peer, frame, isOther ? 'behaviourUnknown' : 'startFailed', textOf(error));
      return undefined;
    }
  }

  /** See REQUEST-2. */
  disown(peer: Peer, actor: IdWords): void {
    const { low, high } = actor;
    peer.send(FrameKind.signal, { low, high, detail: Signal.killed });
  }

  #start(peer: Peer, frame: Frame, behaviour: number): IdWords {
    const { thread, border, shapes, place, tethers, watches } = this.#parts;
    const state = shapes.of(behaviour)?.state;
    const carried: Carried = state === undefined
      ? { isValue: true, holdsRefs: frame.low === 1, refs: [] }
      : { isValue: false, refs: state.refs };
    const bytes = border.enter(peer, carried, frame);
    if (state !== undefined && bytes.length !== state.bytes) {
      const text = `its state has ${bytes.length} bytes, must have ${state.bytes}`;
      throw new ActorsError('ACTORS_VALUE_INVALID', text);
    }
    const image = { behaviour, stateBytes: state?.bytes ?? 0, bytes };
    const beforeStart = (own: IdWords): void => {
      watches.begin(peer, own);
      tethers.started(peer, frame.number, own);
    };
    return placeActor(thread, image,
      { placement: place(), restartType: 0, parent: 0, beforeStart });
  }

  #find(peer: Peer, { kind, payload }: Frame, behaviour: number): IdWords | undefined {
    const { thread, open } = this.#parts;
    const text = decodeUtf8(payload);
    if (kind === FrameKind.open) return open(peer, text, behaviour);
    const ref = thread.names.whereis(text);
    if (ref === undefined) return undefined;
    const { low, high } = ref as ActorRefObject;
    const found = thread.behaviourOf(low, high);
    if (found === behaviour) return { low, high };
    if (found < 0) return undefined;
    const what = otherBehaviour(thread, found, behaviour);
    throw new ActorsError('ACTORS_BEHAVIOUR_UNKNOWN', `the actor of the name behaves as ${what}`);
  }

  #miss(peer: Peer, { number }: Frame, reason: ExitReason, text: string): void {
    const payload = encodeUtf8(text);
    peer.send(FrameKind.missing, { number, detail: reasonNumber(reason), payload });
  }
}
