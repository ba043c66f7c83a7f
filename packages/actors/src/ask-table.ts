/**
 * The asks of one thread that wait for their reply. Private to the thread; a reply names its ask by
 * ticket.
 *
 * ASK-1: every ask is settled once: by a reply, a failure, its deadline, or `failAll`.
 * ASK-5: a successor of a thread goes on with its numbers, so that replies to the dead meet no ask.
 * ASK-2: a ticket is the ask's number in 32 bits, and its low bits are its place, so that a late
 *   reply meets no other ask before 2^32 asks of the thread.
 * ASK-3: asks with equal time-outs are linked in order of their deadlines, so that the next
 *   deadline is found by looking at one ask for each time-out in use.
 * ASK-4: at most half of the places are in use; an ask that finds its place taken goes to the next
 *   number.
 * ASK-6: the newest ask has its place and its line only when another follows, or the deadlines are
 *   set. Asks that wait for each other need neither.
 * ASK-7: the time of an ask runs from the next `setDeadlines`, by the clock of then. A time from
 *   before the ask, which may be a long handler old, would end it early.
 */
import type { Clock, Timer, Timers } from '@ganglion/runtime/contract';
import { ActorsError } from './errors.js';
import { MAX_PENDING_ASKS } from './limits.js';

const COARSE_MS = 1;
const PLACES_MIN = 256;
/** Time-outs that are remembered though no ask uses them, or as many as were in use. */
const LINES_KEPT = 64;

/** What an ask asks for; `Q` is the thread's own. */
export interface Questions<Q> {
  /** Who was asked for what, for errors. */
  subject(question: Q, low: number): string;
  /** Makes the result of a reply's slot. */
  decode(question: Q, slot: number): unknown;
}

interface Line<Q> {
  readonly timeoutMs: number;
  first: Placed<Q> | undefined;
  last: Placed<Q> | undefined;
}

interface Ask<Q> {
  readonly ticket: number;
  readonly low: number;
  readonly question: Q;
  readonly timeoutMs: number;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: ActorsError) => void;
}

interface Placed<Q> {
  readonly ask: Ask<Q>;
  deadlineMs: number;
  line: Line<Q>;
  previous: Placed<Q> | undefined;
  next: Placed<Q> | undefined;
}

/** How a table is made. */
export interface AskTableOptions {
  /** Asks that may wait at once. @default 65536 */
  readonly capacity?: number;
  /** The last ticket of the thread that had the index before. @default 0 */
  readonly lastTicket?: number;
}

/** The pending asks of a thread. */
export class AskTable<Q> {
  private readonly clock: Pick<Clock, 'monotonicMs'>;
  private readonly timers: Timers;
  private readonly questions: Questions<Q>;
  private readonly capacity: number;
  private places = newPlaces<Q>(PLACES_MIN);
  private newest: Ask<Q> | undefined = undefined;
  private waiting = 0;
  private number: number;
  private readonly lines = new Map<number, Line<Q>>();
  private linesMax = LINES_KEPT;
  /** Those without a deadline so far. */
  private readonly fresh: Line<Q> = { timeoutMs: 0, first: undefined, last: undefined };
  private timer: Timer | undefined = undefined;
  private timerDueMs = Infinity;
  private stopped: (() => ActorsError) | undefined;

  constructor(
    clock: Pick<Clock, 'monotonicMs'>,
    timers: Timers,
    questions: Questions<Q>,
    { capacity = MAX_PENDING_ASKS, lastTicket = 0 }: AskTableOptions = {},
  ) {
    this.number = lastTicket;
    this.clock = clock;
    this.timers = timers;
    this.questions = questions;
    this.capacity = capacity;
  }

  get pending(): number {
    return this.waiting;
  }

  /**
   * Enters an ask of an actor, named by the low word of its id, and returns its ticket (ASK-7).
   * @throws ActorsError ACTORS_ASK_LIMIT
   */
  enter(
    low: number,
    question: Q,
    timeoutMs: number,
    resolve: (result: unknown) => void,
    reject: (error: ActorsError) => void,
  ): number {
    if (this.stopped !== undefined) throw this.stopped();
    this.number = (this.number + 1) | 0;
    if (this.waiting > 0) this.makeRoom();
    const ticket = this.number;
    this.newest = { ticket, low, question, timeoutMs, resolve, reject };
    this.waiting += 1;
    return ticket;
  }

  /** Lets the time run of the asks that were entered since. Before the thread's timers may. */
  setDeadlines(): void {
    this.placeNewest();
    const { fresh } = this;
    if (fresh.first === undefined) return;
    const nowMs = this.clock.monotonicMs();
    let earliestMs = Infinity;
    while (fresh.first !== undefined) {
      const placed = fresh.first;
      unlink(placed);
      placed.deadlineMs = nowMs + placed.ask.timeoutMs;
      append(placed, this.lineOf(placed.ask.timeoutMs));
      earliestMs = Math.min(earliestMs, placed.deadlineMs);
    }
    if (earliestMs < this.timerDueMs) this.arm(earliestMs, nowMs);
  }

  /** Removes an ask that will not be settled, because its message was never sent. */
  withdraw(ticket: number): void {
    this.take(ticket);
  }

  /** What the question makes of a reply; undefined for a late or repeated one. May throw. */
  decode(ticket: number, slot: number): unknown {
    const ask = this.newest?.ticket === ticket ? this.newest : this.find(ticket)?.ask;
    return ask && this.questions.decode(ask.question, slot);
  }

  /** Settles with a value of this thread. */
  resolveWith(ticket: number, result: unknown): void {
    this.take(ticket)?.resolve(result);
  }

  reject(ticket: number, error: (subject: string) => ActorsError): void {
    const ask = this.take(ticket);
    ask?.reject(error(this.questions.subject(ask.question, ask.low)));
  }

  /** Settles all, and refuses what is entered from now on. */
  failAll(error: () => ActorsError): void {
    this.stopped = error;
    this.timer?.cancel();
    this.placeNewest();
    for (const placed of this.places)
      if (placed !== undefined) this.reject(placed.ask.ticket, error);
  }

  /** Goes on to a number whose place is free (ASK-4). */
  private makeRoom(): void {
    if (this.waiting >= this.capacity) {
      throw new ActorsError(
        'ACTORS_ASK_LIMIT',
        `${this.capacity} asks of this thread wait for replies; that is the limit`,
      );
    }
    this.placeNewest();
    if (this.waiting * 2 >= this.places.length) this.grow();
    while (this.places[this.at(this.number)] !== undefined) this.number = (this.number + 1) | 0;
  }

  private grow(): void {
    const before = this.places;
    this.places = newPlaces(before.length * 2);
    for (const placed of before)
      if (placed !== undefined) this.places[this.at(placed.ask.ticket)] = placed;
  }

  private at(ticket: number): number {
    return ticket & (this.places.length - 1);
  }

  private find(ticket: number): Placed<Q> | undefined {
    const placed = this.places[this.at(ticket)];
    return placed?.ask.ticket === ticket ? placed : undefined;
  }

  private take(ticket: number): Ask<Q> | undefined {
    const { newest } = this;
    if (newest === undefined || newest.ticket !== ticket) return this.takePlaced(ticket);
    this.newest = undefined;
    this.waiting -= 1;
    return newest;
  }

  private takePlaced(ticket: number): Ask<Q> | undefined {
    const placed = this.find(ticket);
    if (placed === undefined) return undefined;
    unlink(placed);
    this.places[this.at(ticket)] = undefined;
    this.waiting -= 1;
    return placed.ask;
  }

  private placeNewest(): void {
    const { newest: ask, fresh: line } = this;
    if (ask === undefined) return;
    this.newest = undefined;
    const placed = { ask, deadlineMs: Infinity, line, previous: undefined, next: undefined };
    this.places[this.at(ask.ticket)] = placed;
    append(placed, line);
  }

  private lineOf(timeoutMs: number): Line<Q> {
    const known = this.lines.get(timeoutMs);
    if (known !== undefined) return known;
    if (this.lines.size >= this.linesMax) {
      for (const [key, { first }] of this.lines) if (first === undefined) this.lines.delete(key);
      this.linesMax = Math.max(LINES_KEPT, 2 * this.lines.size);
    }
    const line: Line<Q> = { timeoutMs, first: undefined, last: undefined };
    this.lines.set(timeoutMs, line);
    return line;
  }

  private arm(dueMs: number, nowMs: number): void {
    this.timer?.cancel();
    this.timer = undefined;
    this.timerDueMs = dueMs;
    if (dueMs === Infinity) return;
    this.timer = this.timers.after(Math.max(COARSE_MS, dueMs - nowMs), () => this.expire());
  }

  private expire(): void {
    const nowMs = this.clock.monotonicMs();
    let dueMs = Infinity;
    for (const [timeoutMs, line] of this.lines) {
      while (line.first !== undefined && line.first.deadlineMs <= nowMs) {
        this.reject(line.first.ask.ticket, (subject) =>
          new ActorsError('ACTORS_ASK_TIMEOUT', `${subject} did not reply within ${timeoutMs} ms`));
      }
      dueMs = Math.min(dueMs, line.first?.deadlineMs ?? Infinity);
    }
    this.arm(dueMs, nowMs);
  }
}

function append<Q>(placed: Placed<Q>, line: Line<Q>): void {
  placed.line = line;
  placed.previous = line.last;
  if (line.last === undefined) line.first = placed;
  else line.last.next = placed;
  line.last = placed;
}

function unlink<Q>(placed: Placed<Q>): void {
  const { line, previous, next } = placed;
  if (previous === undefined) line.first = next;
  else previous.next = next;
  if (next === undefined) line.last = previous;
  else next.previous = previous;
  // Or one that has grown old would keep all later ones from the collector of new objects.
  placed.next = undefined;
}

function newPlaces<Q>(count: number): (Placed<Q> | undefined)[] {
  return Array.from({ length: count }, () => undefined);
}
