/**
 * Lookups (`actorOn`) that are not answered. Each may turn out to be a twin (twins.ts) of any
 * stand-in with its node and its behaviour, and may hold mail.
 *
 * LOOKUP-1: mail of those stand-ins that is younger than the lookup waits for the answer.
 * LOOKUP-2: a lookup is in a stack of its own before anybody has its reference. The stack of ready
 *   blocks would not do: the actor before it in its block may have left that in a worker's.
 * LOOKUP-3: its block is taken from there before it can be another actor's.
 */
import { ActorBlock, ThreadBlock } from '../layouts.js';
import type { Serials } from '../serial.js';
import type { ActorThread } from '../thread.js';
import { LookupStack } from './lookup-stack.js';
import type { StandIn } from './peer.js';
import { readRequest } from './request.js';

const { behaviour: BEHAVIOUR } = ActorBlock.plain;
const { owner: OWNER } = ActorBlock.word;

interface Lookup {
  readonly serial: number;
  readonly node: string;
  readonly behaviour: number;
  /** Index of the thread that has made it. */
  readonly maker: number;
  isOver: boolean;
  /** They wait for it and for all before it. */
  readonly delayed: Set<StandIn>;
  next: Lookup | undefined;
}

/** Of one node and behaviour, in order. The first is not over. */
interface Line {
  first: Lookup;
  last: Lookup;
}

export interface LookupsParts {
  readonly thread: ActorThread;
  readonly serials: Serials;
  /** A stand-in may try again. */
  readonly resume: (standIn: StandIn) => void;
}

/** See the file's header. */
export class Lookups {
  readonly #parts: LookupsParts;
  readonly #stack: LookupStack;
  readonly #byIndex = new Map<number, Lookup>();
  /** By node and behaviour. None is empty. */
  readonly #lines = new Map<string, Map<number, Line>>();

  constructor(parts: LookupsParts) {
    this.#parts = parts;
    this.#stack = new LookupStack(parts.thread);
  }

  /** Hears of all that have been made. */
  take(): void {
    if (!this.#stack.isEmpty) this.#stack.take((index, serial) => this.#add(index, serial));
  }

  /** Mail that a stand-in has now waits from this serial on (LOOKUP-1); undefined if none does. */
  barrierOf(standIn: StandIn): number | undefined {
    this.take();
    return this.#lines.size === 0 ? undefined : this.#lineOf(standIn)?.first.serial;
  }

  /** Resumes a stand-in with a barrier when those are over that there are now. */
  delay(standIn: StandIn): void {
    this.#lineOf(standIn)?.last.delayed.add(standIn);
  }

  /** A stand-in has its actor, or ends. */
  end(index: number): void {
    this.take();
    const lookup = this.#byIndex.get(index);
    if (lookup === undefined) return;
    this.#byIndex.delete(index);
    lookup.isOver = true;
    const lines = this.#lines.get(lookup.node) as Map<number, Line>; // it was not over
    const line = lines.get(lookup.behaviour) as Line;
    let first: Lookup | undefined = line.first;
    for (; first?.isOver === true; first = first.next)
      for (const standIn of first.delayed) this.#parts.resume(standIn);
    if (first !== undefined) line.first = first;
    else lines.delete(lookup.behaviour);
    if (lines.size === 0) this.#lines.delete(lookup.node);
  }

  /** Ends those whose maker has died before it had published them (SPAWN-1). */
  endAbandoned(): void {
    const { thread } = this.#parts;
    this.take();
    for (const [index, { maker }] of this.#byIndex) {
      const dead = thread.mail.threads + maker * (ThreadBlock.size / 4) + ThreadBlock.word.dead;
      const hasOwner = Atomics.load(thread.words, thread.blockOf(index) + OWNER) !== 0;
      if (!hasOwner && Atomics.load(thread.words, dead) !== 0) this.end(index);
    }
  }

  #add(index: number, serial: number): void {
    const { thread, serials } = this.#parts;
    const block = thread.blockOf(index);
    const { node, maker } = readRequest(thread, block);
    const behaviour = thread.words[block + BEHAVIOUR];
    const lookup: Lookup = {
      serial: serials.widen(serial),
      node, behaviour, maker, isOver: false, delayed: new Set(), next: undefined,
    };
    this.#byIndex.set(index, lookup);
    const lines = this.#lines.getOrInsertComputed(node, () => new Map());
    const line = lines.getOrInsert(behaviour, { first: lookup, last: lookup });
    if (line.last !== lookup) line.last.next = lookup;
    line.last = lookup;
  }

  #lineOf({ peer, behaviour }: StandIn): Line | undefined {
    return this.#lines.get(peer.id)?.get(behaviour);
  }
}
