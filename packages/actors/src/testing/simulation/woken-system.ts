/**
 * A stepped system whose threads go on by themselves on a simulated machine: when one is woken, and
 * a little later, in an order that the machine's randomness chooses.
 *
 * WOKEN-1: nothing looks for work that was not announced, so a lost wake-up shows as a standstill.
 * WOKEN-2: a `preempted` thread may stand still before any atomic access, while the others take
 *   steps, in which those may stand still too. Neither promises nor time go on meanwhile. So that
 *   others have something to do then, wake-ups are late at times, and programs act in such a pause.
 * WOKEN-3: a worker among those often finds that another has asked it for actors. Hardly any would
 *   move else: none has many to run for long, and an idle one takes no steps.
 */
import type { Random, Timers } from '@ganglion/runtime/contract';
import type { HostParts } from '@ganglion/runtime/testing';
import { withoutSender } from '../../continuations.js';
import { ThreadBlock } from '../../layouts.js';
import { CONTROL_THREAD, MAIN_THREAD } from '../../phases.js';
import type { SteppedEnd } from '../end.js';
import { steppedSystem } from '../stepped.js';
import type { SteppedOptions, SteppedSystem } from '../stepped.js';
import { SteppedWorker } from '../stepped-worker.js';

/** Until a thread goes on that was woken, at most. */
const DELAY_MS_MAX = 0.2;
/** Messages that a worker handles in one step, at most. */
const BUDGET_MAX = 64;
/** One wake-up of so many takes up to so long (WOKEN-2). */
const LATE = Object.freeze({ share: 16, msMax: 10 });
/** Others go on at one access of so many, which each system draws, for up to so many steps. */
const PAUSE = Object.freeze({ shareMin: 2, shareMax: 32, stepsMax: 8 });
/** What a program does waits for a pause for up to so long, and is done in one of so many. */
const DEED = Object.freeze({ msMax: 200, share: 4 });

/** Whether threads take `whole` steps, or are `preempted` within them. */
export type Steps = 'whole' | 'preempted';

/** See the file's header. */
export interface WokenSystem {
  readonly system: SteppedSystem;
  /** Pauses in which another thread has gone on. */
  readonly preemptions: number;
  /** Stops the workers for a while, as a process that gets no CPU. The other threads go on. */
  stall(ms: number): void;
  /** Has the main thread do something: at once, or soon (WOKEN-2). */
  act(deed: () => void): void;
}

/** Ends with the machine's process, whose timers it has. */
export function wokenSystem(
  machine: Pick<HostParts, 'clock' | 'timers' | 'random'>,
  options: SteppedOptions,
  steps: Steps = 'whole',
): WokenSystem {
  return new Woken(machine, options, steps === 'preempted');
}

class Woken implements WokenSystem {
  readonly system: SteppedSystem;
  preemptions = 0;
  readonly #timers: Timers;
  readonly #random: Random;
  readonly #isPreempted: boolean;
  readonly #pauseShare: number;
  /** Threads that stand still within a step. */
  readonly #paused = new Set<number>();
  readonly #deeds: (() => void)[] = [];
  #isDue = false;
  #stalls = 0;
  /** Accesses are no thread's while the system is made, or asked who has work. */
  #isOutside = true;

  constructor(
    { clock, timers, random }: Pick<HostParts, 'clock' | 'timers' | 'random'>,
    options: SteppedOptions,
    isPreempted: boolean,
  ) {
    this.#timers = timers;
    this.#random = random;
    this.#isPreempted = isPreempted;
    const { shareMin, shareMax } = PAUSE;
    this.#pauseShare = isPreempted ? shareMin + random.below(shareMax - shareMin) : Infinity;
    this.system = steppedSystem({
      ...options, machine: { clock, timers }, onWake: this.#wake,
      onAccess: isPreempted ? (thread) => this.#pause(thread) : undefined,
    });
    this.#isOutside = false;
  }

  readonly stall = (ms: number): void => {
    this.#stalls += 1;
    this.#timers.after(ms, () => {
      this.#stalls -= 1;
      this.#wake();
    });
  };

  readonly act = (deed: () => void): void => {
    if (!this.#isPreempted) return deed();
    this.#deeds.push(deed);
    this.#timers.after(this.#random.below(DEED.msMax), () => this.#deeds.shift()?.());
  };

  readonly #wake = (): void => {
    if (this.#isDue) return;
    this.#isDue = true;
    const isLate = this.#isPreempted && this.#random.below(LATE.share) === 0;
    this.#timers.after(this.#random.float() * (isLate ? LATE.msMax : DELAY_MS_MAX), this.#goOn);
  };

  readonly #goOn = (): void => {
    this.#isDue = false;
    if (!this.#step()) return;
    this.#isOutside = true;
    if (this.system.ends.some(({ hasWork }) => hasWork)) this.#wake();
    this.#isOutside = false;
  };

  /** False if no thread may go on. */
  #step(): boolean {
    const ready = this.#ready();
    const chosen = ready[this.#random.below(Math.max(1, ready.length))];
    if (chosen === undefined) return false;
    if (this.#isPreempted && chosen instanceof SteppedWorker) this.#askForActors(chosen);
    const budget = this.#random.below(BUDGET_MAX);
    // A step of a single message also offers and asks for actors.
    if (chosen instanceof SteppedWorker && budget > 0) chosen.scheduler.step(budget);
    else chosen.step();
    return true;
  }

  /** See WOKEN-3. */
  #askForActors({ thread: { words, mail, index } }: SteppedWorker): void {
    const { workers } = this.system;
    const thief = workers[this.#random.below(workers.length)].thread.index;
    if (thief !== index) words[mail.threadBlock + ThreadBlock.word.stealRequest] = thief;
  }

  #ready(): readonly SteppedEnd[] {
    this.#isOutside = true;
    const ready = this.system.ends.filter((end) => end.hasWork &&
      !(this.#stalls > 0 && end instanceof SteppedWorker) && !this.#paused.has(threadOf(end)));
    this.#isOutside = false;
    return ready;
  }

  #pause(thread: number): void {
    if (this.#isOutside || this.#random.below(this.#pauseShare) !== 0) return;
    this.#paused.add(thread);
    try {
      withoutSender(() => this.#meanwhile());
    } catch (error) {
      // It is not the error of the thread that stands still.
      this.#timers.after(0, () => {
        throw error;
      });
    }
    this.#paused.delete(thread);
  }

  #meanwhile(): void {
    const random = this.#random;
    const mayAct = !this.#paused.has(MAIN_THREAD) && random.below(DEED.share) === 0;
    const deed = mayAct ? this.#deeds.shift() : undefined;
    deed?.();
    let steps = 0;
    for (const most = 1 + random.below(PAUSE.stepsMax); steps < most && this.#step();) steps += 1;
    if (deed !== undefined || steps > 0) this.preemptions += 1;
  }
}

function threadOf(end: SteppedEnd): number {
  if (end instanceof SteppedWorker) return end.thread.index;
  return end.name === 'control' ? CONTROL_THREAD : MAIN_THREAD;
}
