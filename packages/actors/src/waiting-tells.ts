/**
 * The tells of one thread that wait for room in a mailbox (`ref.tellWait`). Private to the thread
 * and lost with it.
 *
 * WAITING-1 (ACTORS-O4): the waiters for one receiver are served in the order of their calls, and
 *   each is settled once: sent, refused for another reason, at its deadline, or by `failAll`. A
 *   plain tell waits for nobody, so it may come before them.
 * WAITING-2: an actor tells no waiter that there is room, so that senders and receivers who never
 *   wait pay nothing. A worker looks before it runs turns; besides, a timer looks after 1 ms, then
 *   after twice as long up to 16 ms, and from 1 ms again when a message was sent. The stand-in of
 *   an actor elsewhere does tell one waiter: its mail goes faster than a timer looks.
 * WAITING-3: what waits is a copy: the caller may change its payload, and a view may end. A buffer
 *   is moved at once, and freed if its tell fails.
 *
 * A message goes to its receiver also when the actor that sent it has ended meanwhile.
 */
import type { Timer } from '@ganglion/runtime/contract';
import { indexOfId } from './actor-id.js';
import { fieldOf, THREAD_OWNER } from './buffers.js';
import type { OwnedBuffer } from './contract/buffers.js';
import type { TellWaitOptions } from './contract/messages.js';
import { ActorsError } from './errors.js';
import { checkedGpuRef } from './gpu-refs.js';
import { ActorBlock } from './layouts.js';
import { MAX_PENDING_ASKS } from './limits.js';
import { copyParts, isOverLimit } from './memory.js';
import { CONTROL_THREAD, HOLDS_REFS } from './phases.js';
import type { CompiledMessage } from './program.js';
import { Stretch } from './stretch.js';
import type { ActorThread } from './thread.js';
import { timeoutOf } from './timeouts.js';
import { encodeFor, writeEncoded } from './value-message.js';

/** Defaults of `ref.tellWait`. */
export const tellWaitDefaults: Required<TellWaitOptions> = Object.freeze({ timeoutMs: 5_000 });

const PAUSE_MIN_MS = 1;
const PAUSE_MAX_MS = 16;
const { plain, word } = ActorBlock;

interface Waiter {
  readonly message: CompiledMessage;
  /** Sends the copy. @throws what `ref.tell` throws */
  readonly send: () => void;
  /** Who sends, for the message's header. */
  readonly fromLow: number;
  readonly fromHigh: number;
  readonly timeoutMs: number;
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** A payload that waits. */
interface Prepared extends Pick<Waiter, 'send'> {
  readonly buffer?: OwnedBuffer;
}

/** Whom somebody waits for. */
interface Receiver {
  readonly low: number;
  readonly high: number;
  readonly key: string;
}

/** The waiters for one receiver, in order. */
interface Line extends Receiver {
  /** The word of a stand-in that has this thread's index until it has room; 0 if it is none. */
  call: number;
  readonly waiters: Set<Waiter>;
}

/** The methods of `ref.tellWait`, by message. */
type Target = Readonly<Record<string, (first: unknown, second: unknown) => Promise<void>>>;

/** See the file's header. */
export class WaitingTells {
  readonly #thread: ActorThread;
  readonly stretch: Stretch;
  readonly #lines = new Map<string, Line>();
  #size = 0;
  /** No deadline is earlier. */
  #earliestMs = Infinity;
  #timer: Timer | undefined;
  #pauseMs = PAUSE_MIN_MS;
  #stopped: (() => ActorsError) | undefined;
  /** Had the last copy that was sent, and has the next: fresh memory costs more than a copy. */
  #spare: Buffer | undefined;

  constructor(thread: ActorThread) {
    this.#thread = thread;
    this.stretch = new Stretch(thread);
  }

  /** How many wait. */
  get size(): number {
    return this.#size;
  }

  /** True if some wait for this receiver. */
  isFor(low: number, high: number): boolean {
    return this.#lines.has(keyOf(low, high));
  }

  /** The object behind `ref.tellWait`. @throws what `ref.tell` throws */
  target(low: number, high: number, behaviour: number): object {
    this.#thread.tellTarget(low, high, behaviour);
    const to = { low, high, key: keyOf(low, high) };
    const methods = (this.#thread.programs[behaviour]?.messages ?? []).map((message) => {
      const method: Target[string] = (first, second) =>
        message.bare
          ? this.#tell(to, message, undefined, first)
          : this.#tell(to, message, first, second);
      return [message.name, method] as const;
    });
    return Object.fromEntries(methods) satisfies Target;
  }

  /** Sends what has room now, in order. */
  retry(): void {
    for (const line of this.#lines.values()) {
      // A call that was heard would keep the thread awake while it waits for slots or the heap.
      line.call = 0;
      // Room that was made before the call is seen here; for what is made later the call is heard.
      while (this.#advance(line) === 'full' && this.#call(line) && this.#mayFit(line));
      if (line.waiters.size === 0) this.#lines.delete(line.key);
    }
  }

  /** True if a call was heard: there is room (WAITING-2). */
  get isCalled(): boolean {
    if (this.#size === 0) return false;
    const { words, index } = this.#thread;
    for (const { call } of this.#lines.values())
      if (call !== 0 && Atomics.load(words, call) !== index) return true;
    return false;
  }

  /** Sends to one receiver; says why it stopped if somebody still waits. */
  #advance(line: Line): 'full' | 'refused' | undefined {
    for (const waiter of line.waiters) {
      if (!this.#mayFit(line)) return 'full';
      if (!this.#attempt(waiter)) return 'refused';
      line.waiters.delete(waiter);
      this.#size -= 1;
    }
    return undefined;
  }

  /** Has a stand-in wake this thread when it has room. False if the receiver is none. */
  #call(line: Line): boolean {
    const { words, memory, index } = this.#thread;
    const owner = Atomics.load(words, this.#thread.blockOf(line.low) + word.owner);
    line.call = owner === CONTROL_THREAD ? memory.waiterWordOf(indexOfId(line.low)) : 0;
    if (line.call === 0) return false;
    Atomics.store(words, line.call, index);
    return true;
  }

  /** Rejects everything that waits, and whatever comes later. */
  failAll(error: () => ActorsError): void {
    this.#stopped = error;
    this.stretch.end();
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const { waiters } of this.#lines.values())
      for (const { reject } of waiters) reject(error());
    this.#lines.clear();
    this.#size = 0;
  }

  /** Not `async`: a tell that has room seldom makes a promise. */
  #tell(to: Receiver, message: CompiledMessage, payload: unknown, options: unknown): Promise<void> {
    try {
      if (this.#stopped !== undefined) throw this.#stopped();
      const timeoutMs = timeoutOf('tellWait', options, tellWaitDefaults.timeoutMs);
      const isFirst = this.#lines.size === 0 || !this.#lines.has(to.key);
      if (isFirst && this.#mayFit(to) && hasRoom(() => message.tell(to.low, to.high, payload)))
        return this.stretch.go();
      return this.#wait(to, message, payload, timeoutMs);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #wait(
    to: Receiver,
    message: CompiledMessage,
    payload: unknown,
    timeoutMs: number,
  ): Promise<void> {
    if (this.#size >= MAX_PENDING_ASKS) {
      throw new ActorsError('ACTORS_ASK_LIMIT', `${MAX_PENDING_ASKS} tells of this thread wait`);
    }
    return new Promise<void>((resolve, reject) => {
      const { clock, mail } = this.#thread;
      const { send, buffer } = this.#prepare(to, message, payload);
      const waiter: Waiter = {
        message,
        send,
        fromLow: mail.stamp.fromLow,
        fromHigh: mail.stamp.fromHigh,
        timeoutMs,
        deadlineMs: clock.monotonicMs() + timeoutMs,
        resolve,
        reject: (error) => {
          buffer?.free();
          reject(error);
        },
      };
      this.#size += 1;
      const { low, high, key } = to;
      // Only now: a getter of the payload may have begun it.
      const line = this.#lines.get(key);
      if (line === undefined)
        this.#lines.set(key, { low, high, key, call: 0, waiters: new Set([waiter]) });
      else line.waiters.add(waiter);
      this.#earliestMs = Math.min(this.#earliestMs, waiter.deadlineMs);
      this.#pauseMs = PAUSE_MIN_MS;
      this.#arm();
      if (line === undefined) this.retry();
    });
  }

  /** Copies a payload: a value once and for all as it travels (WAITING-3). */
  #prepare({ low, high }: Receiver, message: CompiledMessage, payload: unknown): Prepared {
    const { fields, index, tell, name: taker, buffer: field } = message;
    const thread = this.#thread;
    if (fields !== undefined) {
      message.checkFields(payload);
      const copy: Record<string, unknown> = {};
      for (const name of fields) {
        const given = fieldOf(payload, name);
        copy[name] = checkedGpuRef(given, thread.system) ?? given;
      }
      if (field === undefined) return { send: () => tell(low, high, copy) };
      const buffer = thread.buffers.move(fieldOf(payload, field), THREAD_OWNER, taker);
      return { send: () => tell(low, high, { ...copy, [field]: buffer }), buffer };
    }
    const before = thread.refsEncoded;
    const { parts, length } = encodeFor(thread, low, payload);
    const memory = this.#takeSpare(length);
    copyParts(parts, memory, 0);
    const encoded = { parts: [memory.subarray(0, length)], length };
    const holds = thread.refsEncoded === before ? 0 : HOLDS_REFS;
    const open = (kind: number, bytes: number): number =>
      thread.mail.open(low, high, index | kind, bytes);
    const send = (): void => {
      thread.send(low, writeEncoded(thread, encoded, holds, open));
      this.#spare = memory;
    };
    return { send };
  }

  #takeSpare(length: number): Buffer {
    const spare = this.#spare;
    this.#spare = undefined;
    return spare !== undefined && spare.length >= length ? spare : Buffer.alloc(length);
  }

  /** True if the waiter is settled. */
  #attempt(waiter: Waiter): boolean {
    const { mail } = this.#thread;
    const { fromLow, fromHigh } = mail.stamp;
    mail.handoffs.close();
    mail.stamp.setFrom(waiter.fromLow, waiter.fromHigh);
    try {
      if (!hasRoom(waiter.send)) return false;
      this.#pauseMs = PAUSE_MIN_MS;
      waiter.resolve();
    } catch (error) {
      waiter.reject(error);
    } finally {
      mail.stamp.setFrom(fromLow, fromHigh);
    }
    return true;
  }

  /** False while the mailbox is full: cheaper than a refusal. */
  #mayFit({ low, high }: Receiver): boolean {
    const { mail, memory, words } = this.#thread;
    const block = this.#thread.blockOf(low);
    if (words[block + word.idLow] !== low || words[block + word.idHigh] !== high) return true;
    const remoteHalf = memory.mailboxCapacity - mail.localHalf;
    // Room that is gone is found out by the send; only a no must not be stale (WAITING-2).
    if (words[block + word.remoteDebt] < remoteHalf) return true;
    if (Atomics.load(words, block + word.remoteDebt) < remoteHalf) return true;
    const isLocal = Atomics.load(words, block + word.owner) === this.#thread.index;
    return isLocal && words[block + plain.localDebt] < mail.localHalf;
  }

  #arm(): void {
    if (this.#timer !== undefined || this.#size === 0) return;
    const leftMs = this.#earliestMs - this.#thread.clock.monotonicMs();
    const delayMs = Math.max(PAUSE_MIN_MS, Math.min(this.#pauseMs, leftMs));
    this.#timer = this.#thread.timers.after(delayMs, () => {
      this.#timer = undefined;
      this.#pauseMs = Math.min(PAUSE_MAX_MS, this.#pauseMs * 2);
      this.#expire(this.#thread.clock.monotonicMs());
      this.retry();
      this.#arm();
    });
  }

  #expire(nowMs: number): void {
    if (nowMs < this.#earliestMs) return;
    this.#earliestMs = Infinity;
    for (const [key, { low, waiters }] of this.#lines) {
      for (const waiter of waiters) {
        if (waiter.deadlineMs > nowMs) {
          this.#earliestMs = Math.min(this.#earliestMs, waiter.deadlineMs);
          continue;
        }
        waiters.delete(waiter);
        this.#size -= 1;
        const text = `${this.#thread.describe(low)} had no room for ${waiter.message.name}`;
        waiter.reject(
          new ActorsError('ACTORS_MAILBOX_TIMEOUT', `${text} within ${waiter.timeoutMs} ms`),
        );
      }
      if (waiters.size === 0) this.#lines.delete(key);
    }
  }
}

function keyOf(low: number, high: number): string {
  return `${low} ${high}`;
}

/** True if it was sent, false if there is no room. */
function hasRoom(send: () => void): boolean {
  try {
    send();
    return true;
  } catch (error) {
    if (error instanceof ActorsError && isNoRoom(error)) return false;
    throw error;
  }
}

/** True if there may be room later. */
function isNoRoom(error: ActorsError): boolean {
  const { code } = error;
  if (code === 'ACTORS_HEAP_EXHAUSTED') return !isOverLimit(error);
  return code === 'ACTORS_MAILBOX_FULL' || code === 'ACTORS_SLOTS_EXHAUSTED';
}
