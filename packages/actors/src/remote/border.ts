/**
 * References on their way from one node to another. In this system's memory a reference names a
 * block here, an actor's or a stand-in's; between nodes it names the actor. Behaviours go by the
 * path of their module below the program's root.
 *
 * BORDER-1: a node is told of a behaviour before the first reference that needs it, on the same
 *   link. When a frame came back, everything is told again.
 * BORDER-2: another version of a behaviour, whose shape differs, is another behaviour. A thread
 *   that would run it has only its own, and refuses it.
 * BORDER-3: no code travels. A module that another node names is a file of this machine; a URL of
 *   another kind may hold its own source.
 * BORDER-4: what a node is told about a block that it has addressed or asked for names that block
 *   (`idHere`), also if it is a stand-in. The node finds its own stand-in by that id alone.
 * BORDER-5: a reference in a payload stays one. If its actor has ended before it crosses, it is of
 *   an actor that has ended, with the index 0.
 * BORDER-6: a stand-in that a thread has made is taken care of before a reference to it crosses.
 */
import { msgpackCodec } from '@ganglion/runtime';
import type { Codec } from '@ganglion/runtime/contract';
import { idKey, idLow, indexOfId } from '../actor-id.js';
import { packShape, unpackShape } from '../behaviour-shape.js';
import type { MessageShape, ResultShape } from '../behaviour-shape.js';
import { ActorsError, textOf } from '../errors.js';
import { HOLDS_REFS } from '../phases.js';
import type { IdWords } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { decodeUtf8, encodeUtf8 } from '../utf8.js';
import { valueCodec } from '../value-codec.js';
import { FrameKind } from './frame.js';
import type { Frame } from './frame.js';
import type { Peer, StandIn } from './peer.js';
import type { ReadyBlocks } from './ready-blocks.js';

/** What references need of the rest. */
export interface BorderParts {
  readonly thread: ActorThread;
  /** Number of this node. */
  readonly node: number;
  /** URL of a folder; modules are named relative to it. */
  readonly root: string;
  readonly ready: Pick<ReadyBlocks, 'isNew' | 'adopt'>;
  standInAt(low: number): StandIn | undefined;
  /** The stand-in of an actor, made if there is none. @param of its node, which may be this one */
  standInFor(actor: IdWords, behaviour: number, of?: Peer): IdWords;
  /** Whom a stand-in follows from actor to actor (SHARD-6, WHEREABOUTS-4), if it does. */
  keyOf(standIn: StandIn): Key | undefined;
  /** As `HandOns.give`. */
  handOn(peer: Peer, standIn: StandIn): void;
}

/** Of a sharded actor, or the name of one that the cluster has once. */
export interface Key {
  readonly text: string;
  readonly isName: boolean;
}

/** A payload with its references changed, and the behaviours of those in fields. */
export interface Crossing {
  readonly payload: Uint8Array;
  readonly rest: Uint8Array;
}

const NODE_SHIFT = 16;
/** Values without references. */
const PLAIN = msgpackCodec();
const NOTHING = new Uint8Array(0);
/** Bytes that cross as they are. */
export const NO_REFS: Carried = Object.freeze({ isValue: false, refs: [] });
const ONE_REF: Carried = Object.freeze({ isValue: false, refs: [0] });
/** Of a reference that names no actor. */
const NO_ACTOR: IdWords = Object.freeze({ low: 0, high: 0 });
/** Not zeros: those are an unset field, and the id in block 0, which would take mail. */
export const ENDED: IdWords = Object.freeze({ low: idLow(0, 1), high: 0 });

/** See the file's header. */
export class Border {
  readonly #parts: BorderParts;
  readonly #codec: Codec;
  /** The node whose references are being written or read. */
  #peer: Peer | undefined;
  /** Blocks that the references being written name too early (BORDER-6). */
  readonly #early: number[] = [];

  constructor(parts: BorderParts) {
    this.#parts = parts;
    this.#codec = valueCodec(
      ({ low, high }) => {
        const { id, behaviour } = this.#leaving(low, high);
        return [id.low, id.high, behaviour];
      },
      (payload) => {
        const [low = 0, high = 0, behaviour = -1] = payload as readonly number[];
        const id = this.#inPayload({ low, high }, behaviour);
        return parts.thread.makeRef(id.low, id.high);
      },
    );
  }

  /** True if a stand-in goes from actor to actor, with a name or a key. */
  follows(standIn: StandIn): boolean {
    return this.#parts.keyOf(standIn) !== undefined;
  }

  /** The actor that a block here is or stands for; as long as that is not known, the block. */
  actorOf(low: number, high: number): IdWords {
    const standIn = this.#parts.standInAt(low);
    if (standIn?.actor !== undefined && standIn.low === low && standIn.high === high)
      return standIn.actor;
    return this.idHere({ low, high });
  }

  /** A block of this node as the cluster names it. */
  idHere({ low, high }: IdWords): IdWords {
    return { low, high: (high & 0xffff) | (this.#parts.node << NODE_SHIFT) };
  }

  /** The id here of an actor of this node; undefined for one of another, and for what is none. */
  ownOf({ low, high }: IdWords): IdWords | undefined {
    const { node, thread } = this.#parts;
    const index = indexOfId(low);
    const isActor = index > 0 && index <= thread.memory.sizes.maxActors;
    return isActor && high >>> NODE_SHIFT === node ? { low, high: high & 0xffff } : undefined;
  }

  /** Fields or an encoded value for another node. What is given is not changed. */
  leave(peer: Peer, carried: Carried, given: Uint8Array): Crossing {
    if (carried.holdsRefs !== true && carried.refs.length === 0)
      return { payload: given, rest: NOTHING };
    const crossing = this.#cross(peer, carried, given);
    if (this.#early.length === 0) return crossing;
    // Not while it is written: their requests cross as well.
    const kept = given.slice();
    for (const index of this.#early.splice(0)) this.#parts.ready.adopt(index);
    return this.#cross(peer, carried, kept);
  }

  #cross(peer: Peer, { holdsRefs = false, refs }: Carried, given: Uint8Array): Crossing {
    this.#peer = peer;
    this.#early.length = 0;
    const payload = given.slice();
    if (holdsRefs) {
      const decoded = this.#parts.thread.codec.decode(payload);
      return { payload: this.#codec.encode(decoded), rest: NOTHING };
    }
    const words = new Int32Array(payload.buffer, payload.byteOffset, payload.length / 4);
    const behaviours = refs.map((at) => {
      if (words[at] === 0) return -1;
      const { id, behaviour } = this.#leaving(words[at] ?? 0, words[at + 1] ?? 0);
      words[at] = id.low;
      words[at + 1] = id.high;
      return behaviour;
    });
    return { payload, rest: new Uint8Array(Int32Array.from(behaviours).buffer) };
  }

  /**
   * The same from another node, or one's own that came back. @throws RuntimeError for a value that
   * no codec can have made; RangeError for fields that are not all there; ActorsError
   * ACTORS_ACTORS_EXHAUSTED
   */
  enter(peer: Peer | undefined, carried: Carried, { payload, rest }: Crossing): Uint8Array {
    const { isValue, holdsRefs = false, refs } = carried;
    this.#peer = peer;
    if (holdsRefs) return this.#parts.thread.codec.encode(this.#decode(payload));
    // Its receiver would fail by a value that cannot be read.
    if (isValue) PLAIN.check(payload);
    if (refs.length === 0) return payload;
    // Frames begin where they like; words do not.
    const entered = payload.slice();
    const words = new Int32Array(entered.buffer);
    const behaviours = new Int32Array(rest.slice().buffer);
    for (const [n, at] of refs.entries()) {
      if (words[at] === 0) continue;
      const id = { low: words[at] ?? 0, high: words[at + 1] ?? 0 };
      const here = this.#inPayload(id, behaviours[n] ?? -1);
      words[at] = here.low;
      words[at + 1] = here.high;
    }
    return entered;
  }

  /** An actor that another node names, or a frame that came back, as it is here. */
  enterRef(peer: Peer | undefined, actor: IdWords, behaviour: number): IdWords {
    this.#peer = peer;
    return this.#entering(actor, behaviour);
  }

  /** The stand-in of an actor of the node that names it, though that be this node. */
  standInOf(peer: Peer, actor: IdWords, number: number): IdWords {
    const behaviour = peer.behaviours.get(number);
    return behaviour === undefined ? NO_ACTOR : this.#parts.standInFor(actor, behaviour, peer);
  }

  /** The number by which a node knows a behaviour, which it is told if need be (BORDER-1). */
  tell(peer: Peer, behaviour: number): number {
    if (peer.told.has(behaviour)) return behaviour;
    const { directory } = this.#parts.thread;
    const { module, name } = directory.at(behaviour);
    const shape = directory.shapeAt(behaviour);
    const text = `${relativeTo(this.#parts.root, module)}\n${name}`;
    peer.told.add(behaviour);
    peer.send(FrameKind.behaviour, {
      number: behaviour,
      payload: encodeUtf8(text),
      rest: shape === undefined ? NOTHING : packShape(shape),
    });
    return behaviour;
  }

  /** Hears of a behaviour; what is wrong with it, if something is (BORDER-2). */
  learn(peer: Peer, { number, payload, rest }: Frame): string | undefined {
    const [path = '', name = ''] = decodeUtf8(payload).split('\n');
    const shape = unpackShape(rest);
    const { directory } = this.#parts.thread;
    peer.behaviours.set(number, undefined);
    if (shape === undefined) return `${name} is too large to be reached from other nodes`;
    try {
      const module = new URL(path, this.#parts.root).href;
      if (!/^file:\/\/\/[^/]/.test(module)) return `the module of ${name} is no file`;
      peer.behaviours.set(number, directory.indexOfVersion({ module, name }, shape));
      return undefined;
    } catch (error) {
      return textOf(error);
    }
  }

  /** The codec takes whatever an extension throws for a fault of the value. */
  #decode(payload: Uint8Array): unknown {
    try {
      return this.#codec.decode(payload);
    } catch (error) {
      throw error instanceof Error && error.cause instanceof ActorsError ? error.cause : error;
    }
  }

  #leaving(low: number, high: number): { readonly id: IdWords; readonly behaviour: number } {
    const { thread } = this.#parts;
    const behaviour = thread.behaviourOf(low, high);
    const peer = this.#peer as Peer;
    if (behaviour < 0) return { id: this.idHere({ low, high }), behaviour: -1 };
    const standIn = this.#parts.standInAt(low);
    if (standIn === undefined && this.#parts.ready.isNew(indexOfId(low)))
      this.#early.push(indexOfId(low));
    const key = standIn === undefined ? undefined : this.#parts.keyOf(standIn);
    const number = this.tell(peer, behaviour);
    if (standIn !== undefined && key !== undefined)
      return { id: this.#tellKey(peer, standIn, key), behaviour: number };
    if (standIn !== undefined && standIn.actor === undefined) this.#parts.handOn(peer, standIn);
    return { id: this.actorOf(low, high), behaviour: number };
  }

  /** Tells a node once whom a stand-in follows, and gives its id. */
  #tellKey(peer: Peer, standIn: StandIn, key: Key): IdWords {
    const own = this.idHere(standIn);
    if (peer.toldKeys.has(standIn)) return own;
    peer.toldKeys.add(standIn);
    peer.send(FrameKind.key, {
      ...own,
      number: this.tell(peer, standIn.behaviour),
      detail: Number(key.isName),
      payload: encodeUtf8(key.text),
    });
    return own;
  }

  /** BORDER-5. */
  #inPayload(actor: IdWords, number: number): IdWords {
    const here = this.#entering(actor, number);
    return here.low === 0 ? ENDED : here;
  }

  #entering(actor: IdWords, number: number): IdWords {
    const own = this.ownOf(actor);
    if (own !== undefined) return own;
    const isOfPeer = actor.high >>> NODE_SHIFT === this.#peer?.number;
    const keyed = isOfPeer ? keyedBy(this.#peer as Peer, idKey(actor.low, actor.high)) : undefined;
    if (keyed !== undefined) return keyed;
    const behaviour = this.#peer === undefined ? number : this.#peer.behaviours.get(number);
    return behaviour === undefined ? NO_ACTOR : this.#parts.standInFor(actor, behaviour);
  }
}

/** What a payload is: an encoded value, or fields with references at `refs`. */
export interface Carried extends Pick<MessageShape, 'isValue' | 'refs'> {
  readonly holdsRefs?: boolean;
  /** Only of a message's shape. */
  readonly hasBuffer?: boolean;
}

/** True for fields that cross as they are. */
export function isPlain({ isValue, hasBuffer, refs }: MessageShape): boolean {
  return !isValue && !hasBuffer && refs.length === 0;
}

/** What an answer carries; bit 0 of its word says that it is a failure's text. */
export function answerOf(result: ResultShape | undefined, detail: number): Carried {
  if ((detail & 1) !== 0) return NO_REFS;
  if (result === 'value') return valueOf(detail);
  return result === 'ref' ? ONE_REF : NO_REFS;
}

/** An encoded value, whose word in a slot is given. */
export function valueOf(detail: number): Carried {
  return { isValue: true, holdsRefs: (detail & HOLDS_REFS) !== 0, refs: [] };
}

/** @throws ActorsError ACTORS_ACTORS_EXHAUSTED */
function keyedBy({ keys, lateKeys }: Peer, key: number): StandIn | undefined {
  lateKeys.get(key)?.();
  lateKeys.delete(key);
  return keys.get(key);
}

function relativeTo(root: string, module: string): string {
  return module.startsWith(root) ? module.slice(root.length) : module;
}

