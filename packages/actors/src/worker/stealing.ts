/**
 * Actors that move between workers: an idle worker asks, a busy one hands over (ACTORS-S2).
 *
 * STEALING-1 (ACTORS-O1): the giver stores heir, then owner = NONE, and touches the actor no more;
 *   the taker moves the whole remote stack to the local list before it stores itself as the owner.
 *   Between the two everybody's mail goes to the remote stack, behind what came before. The heir
 *   stays until the actor ends: who saw no owner then finds one of the two.
 * STEALING-2: no actor moves that is pinned, awaits, or is not runnable, nor while the system
 *   stops. One with isolate state needs a snapshot, and stays while it has buffers, a lease or a
 *   pending ask, or stops.
 * STEALING-3: a worker asks one other at a time; who asks again takes back what was not answered.
 * STEALING-4: asking and waking slow down while nothing is handed over, so that actors which must
 *   stay cost the idle workers no CPU. Waking is quick again as soon as an actor that may move has
 *   a turn, and who is woken asks.
 */
import { createReturnStacks } from '@ganglion/memory';
import type { ReturnStacks } from '@ganglion/memory';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import type { Mailboxes } from '../mailbox.js';
import { FIRST_WORKER_THREAD, Phase } from '../phases.js';
import type { Program } from '../program.js';
import type { ActorThread } from '../thread.js';
import type { ActorTimers } from '../timers.js';
import type { WorkerHome } from './self.js';
import type { Starts } from './starts.js';

const BLOCK_WORDS = ActorBlock.size / 4;
const THREAD_WORDS = ThreadBlock.size / 4;
const { plain, word } = ActorBlock;
const REQUEST = ThreadBlock.word.stealRequest;
const HANDED = ThreadBlock.word.handed;
const SLEEPING = ThreadBlock.word.sleeping;
const RUNNABLE = ThreadBlock.word.runnable;
const TURN_ACTOR = ThreadBlock.word.turnActor;
const HANDED_MAX = 64;
/** Entries at the tail that a worker looks at for an answer. */
const LOOKED_MAX = 128;
const LAST_STEAL_MS = 0.05;
const WAKE_MS = 1;
const PAUSE_MAX_MS = 100;

/** One worker's end. */
export class Stealing {
  private readonly thread: ActorThread;
  private readonly mail: Mailboxes;
  private readonly timers: ActorTimers;
  private readonly words: Int32Array;
  private readonly threads: number;
  private readonly workers: number;
  private readonly threshold: number;
  private readonly handed: ReturnStacks;
  private readonly starts: Starts;
  /** Thread that was asked and has not answered as far as is known, or 0. */
  private asked = 0;
  private askMs = 0;
  private askPauseMs = LAST_STEAL_MS;
  private wakeMs = 0;
  private wakePauseMs = WAKE_MS;

  constructor({ thread, stealThreshold }: WorkerHome, starts: Starts) {
    this.threshold = stealThreshold;
    this.thread = thread;
    this.mail = thread.mail;
    this.timers = thread.actorTimers;
    this.words = thread.words;
    this.threads = thread.mail.threadBlock - thread.index * THREAD_WORDS;
    this.workers = thread.memory.sizes.workers;
    this.starts = starts;
    const link = thread.memory.region.plan.sections.handedLinks.word;
    this.handed = createReturnStacks(this.words, { link, strideWords: 1 });
  }

  /** Answers who asks for actors, at the end of a turn. */
  answer(): void {
    const request = this.mail.threadBlock + REQUEST;
    if (this.words[request] === 0) return;
    const thief = Atomics.exchange(this.words, request, 0);
    if (thief === 0) return;
    if (this.give(thief) === 0) return;
    this.wakePauseMs = WAKE_MS;
    this.mail.notices.wake(thief);
  }

  /** Takes the actors that were handed over. */
  takeHanded(): void {
    const stack = this.mail.threadBlock + HANDED;
    if (this.words[stack] === 0) return;
    this.asked = 0;
    this.askPauseMs = LAST_STEAL_MS;
    for (let index = this.handed.takeInOrder(stack); index !== 0; ) {
      const next = this.handed.next(index);
      this.take(index);
      index = next;
    }
  }

  /** Asks a worker that has many runnable actors, if there is one. */
  ask(nowMs: number): void {
    if (this.workers === 1 || nowMs < this.askMs + this.askPauseMs) return;
    if (!this.takeBack()) return;
    const victim = this.victim();
    if (victim === 0) return;
    this.askMs = nowMs;
    this.askPauseMs = Math.min(PAUSE_MAX_MS, this.askPauseMs * 2);
    const request = this.threads + victim * THREAD_WORDS + REQUEST;
    if (Atomics.compareExchange(this.words, request, 0, this.thread.index) === 0)
      this.asked = victim;
  }

  /** This worker has slept: who woke it may have actors for it. */
  woken(): void {
    this.askPauseMs = Math.min(this.askPauseMs, WAKE_MS / 2);
  }

  /** Wakes a worker that sleeps while this one has many runnable actors. */
  share(nowMs: number): void {
    const runnable = this.mail.runQueue.size;
    // A store of the same number would take the line from every worker that reads it.
    if (this.runnableOf(this.thread.index) !== runnable)
      this.words[this.mail.threadBlock + RUNNABLE] = runnable;
    if (runnable < this.threshold || this.workers === 1) return;
    const isWorthIt = this.mayMove(this.words[this.mail.threadBlock + TURN_ACTOR]);
    if (nowMs < this.wakeMs + (isWorthIt ? WAKE_MS : this.wakePauseMs)) return;
    const sleeper = this.first((at) => this.words[at + SLEEPING] !== 0);
    if (sleeper === 0) return;
    this.wakeMs = nowMs;
    this.wakePauseMs = Math.min(PAUSE_MAX_MS, this.wakePauseMs * 2);
    this.mail.notices.wake(sleeper);
  }

  /** Hands one runnable actor over. Not before its turn has ended. */
  hand(index: number, taker: number): void {
    const block = this.mail.blocks + index * BLOCK_WORDS;
    this.mail.ring.exclude(block);
    this.mail.notices.enter(index);
    this.timers.forget(index);
    Atomics.store(this.words, block + word.heir, taker);
    Atomics.store(this.words, block + word.owner, 0);
    this.handed.push(this.threads + taker * THREAD_WORDS + HANDED, index);
    this.mail.notices.leave();
  }

  /** Owns an actor that was handed over to this worker. */
  take(index: number): void {
    const block = this.mail.blocks + index * BLOCK_WORDS;
    this.mail.refill(block);
    Atomics.store(this.words, block + word.owner, this.thread.index);
    this.timers.rearm(index);
    this.starts.arrive(index, block);
  }

  /** Hands half of the runnable actors over, from the tail. Returns how many. */
  private give(taker: number): number {
    const { runQueue } = this.mail;
    const runnable = runQueue.size;
    if (runnable < this.threshold || this.thread.stopping) return 0;
    const wanted = Math.min(HANDED_MAX, runnable >> 1);
    const kept: number[] = [];
    let given = 0;
    for (let looked = 0; looked < LOOKED_MAX && given < wanted; looked++) {
      const index = runQueue.popLast();
      if (index === 0) break;
      if (!this.mayMove(index)) kept.push(index);
      else if (this.starts.depart(index)) {
        this.hand(index, taker);
        given += 1;
      }
    }
    while (kept.length > 0) runQueue.push(kept.pop() as number);
    return given;
  }

  private mayMove(index: number): boolean {
    const words = this.words;
    const block = this.mail.blocks + index * BLOCK_WORDS;
    const program: Program | undefined = this.thread.programs[words[block + plain.behaviour]];
    return (
      words[block + word.owner] === this.thread.index &&
      words[block + word.phase] === Phase.running &&
      words[block + plain.activation] === 0 &&
      words[block + plain.isPinned] === 0 &&
      program !== undefined &&
      (program.stateLayout !== undefined || this.maySnapshot(index, block, program))
    );
  }

  private maySnapshot(index: number, block: number, { code }: Program): boolean {
    if (code.snapshot === undefined || this.words[block + plain.epoch] !== 0) return false;
    if (this.thread.askers.has(this.words[block + word.idLow])) return false;
    return !this.thread.buffers.isOwner(index) && !this.starts.isEnding(block);
  }

  /** True if no request of this worker is out any more. */
  private takeBack(): boolean {
    if (this.asked === 0) return true;
    const request = this.threads + this.asked * THREAD_WORDS + REQUEST;
    Atomics.compareExchange(this.words, request, this.thread.index, 0);
    this.asked = 0;
    return this.words[this.mail.threadBlock + HANDED] === 0;
  }

  /** A random worker if it has enough, else the one that has the most; 0 if none has enough. */
  private victim(): number {
    const random = FIRST_WORKER_THREAD + Math.floor(this.thread.random.float() * this.workers);
    if (random !== this.thread.index && this.runnableOf(random) >= this.threshold) return random;
    let longest = 0;
    let most = this.threshold - 1;
    for (let thread = FIRST_WORKER_THREAD; thread < this.threadsEnd; thread++) {
      const runnable = thread === this.thread.index ? 0 : this.runnableOf(thread);
      if (runnable <= most) continue;
      most = runnable;
      longest = thread;
    }
    return longest;
  }

  private runnableOf(thread: number): number {
    return this.words[this.threads + thread * THREAD_WORDS + RUNNABLE];
  }

  /** The first worker after this one, in a ring, whose block at a word passes the test; or 0. */
  private first(test: (at: number) => boolean): number {
    for (let step = 1; step < this.workers; step++) {
      const worker = (this.thread.index - FIRST_WORKER_THREAD + step) % this.workers;
      const thread = FIRST_WORKER_THREAD + worker;
      if (test(this.threads + thread * THREAD_WORDS)) return thread;
    }
    return 0;
  }

  private get threadsEnd(): number {
    return FIRST_WORKER_THREAD + this.workers;
  }
}
