/**
 * The loop of a scheduler worker (ACTORS-T2): steps, lets promises run, yields to libuv at least
 * every millisecond or 10,000 messages, spins for a short while when there is nothing to do, and
 * sleeps.
 */
import { setImmediate } from 'node:timers';
import { ThreadBlock } from '../layouts.js';
import { POLL_MS } from '../poller.js';
import type { Poller } from '../poller.js';
import type { ActorThread } from '../thread.js';
import { Sleeper } from '../sleeper.js';
import type { Scheduler } from './scheduler.js';

const STEP_MESSAGES = 512;
const YIELD_MESSAGES = 10_000;
const YIELD_MS = 1;
const SPIN_MS = 0.05;
/** Looks for work between two looks at the clock: about a microsecond. */
const LOOKS = 512;
const SEQUENCE = ThreadBlock.word.turnSequence;

/** Who may spin: while not more threads are awake than CPUs. */
export interface SpinPolicy {
  mayIdleSpin(): boolean;
  /** In a cluster: goes on where spinning ends. */
  readonly poller?: Poller | undefined;
}

/** See the file's header. */
export class WorkerLoop {
  private readonly thread: ActorThread;
  private readonly scheduler: Scheduler;
  private readonly sleeper: Sleeper;
  private readonly spin: SpinPolicy;
  private running = true;
  /** Messages since libuv had its turn, and when it has the next at the latest. */
  private sinceYield = 0;
  private yieldDueMs = 0;

  constructor(thread: ActorThread, scheduler: Scheduler, spin: SpinPolicy) {
    this.thread = thread;
    this.scheduler = scheduler;
    this.sleeper = new Sleeper(thread);
    this.spin = spin;
  }

  /** Runs until `stop`. */
  async run(): Promise<void> {
    const { words, mail } = this.thread;
    const { clock, lives } = this.scheduler;
    const sequence = mail.threadBlock + SEQUENCE;
    this.yielded(clock.look());
    while (this.running) {
      // A pass, for the watchdog: this worker is not stuck (WATCHDOG-1).
      words[sequence] += 2;
      const handled = this.scheduler.step(STEP_MESSAGES, this.yieldDueMs);
      this.sinceYield += handled;
      const nowMs = clock.pass();
      this.scheduler.stealing.share(nowMs);
      if (handled === 0 && this.scheduler.idle) {
        // What the replies of this step settled goes on first, however many awaits deep.
        await (lives.isAwaiting ? tick() : Promise.resolve());
        if (this.scheduler.idle && !this.spinsToWork()) await this.wait();
      } else if (this.sinceYield >= YIELD_MESSAGES || nowMs >= this.yieldDueMs) {
        clock.leave();
        await immediate();
        this.yielded(clock.look());
      } else {
        // Handlers that wait for a reply of this thread go on here; a microtask costs 41 ns.
        await Promise.resolve();
        // The way to `spinsToWork` is longer than another worker takes for its answer.
        if (this.scheduler.idle && !lives.isAwaiting && this.spin.mayIdleSpin())
          this.sleeper.glance(LOOKS);
      }
    }
  }

  /** Ends the loop after its present step. */
  stop(): void {
    this.running = false;
    this.thread.mail.notices.wake(this.thread.index);
  }

  private yielded(nowMs: number): void {
    this.sinceYield = 0;
    this.yieldDueMs = nowMs + YIELD_MS;
  }

  /** Asks for actors, and looks for work of other threads for a while. True if some has come. */
  private spinsToWork(): boolean {
    const nowMs = this.scheduler.clock.look();
    this.scheduler.stealing.ask(nowMs);
    if (nowMs >= this.yieldDueMs || !this.spin.mayIdleSpin()) return false;
    const untilMs = nowMs + SPIN_MS;
    do {
      if (this.sleeper.glance(LOOKS)) return true;
    } while (this.thread.clock.monotonicMs() < untilMs);
    return false;
  }

  /** Polls, if it may, and then sleeps, until there is work. */
  private async wait(): Promise<void> {
    const { clock, stealing } = this.scheduler;
    const nowMs = clock.look();
    // It may have been too soon before, and who sleeps unasked is woken only in a millisecond.
    stealing.ask(nowMs);
    clock.leave();
    if (this.spin.poller !== undefined) {
      // Nothing of this thread runs while it polls, so its promises go on to their end first.
      const isLibuvDue = nowMs + POLL_MS >= this.yieldDueMs;
      if (isLibuvDue) this.yielded(nowMs);
      await (isLibuvDue ? immediate() : tick());
      if (!this.scheduler.idle || this.pollsToWork(this.spin.poller)) {
        clock.look();
        return;
      }
    }
    await this.rest();
    this.yielded(clock.look());
  }

  /** Like spinning, but for longer, and other threads may have the CPU meanwhile. */
  private pollsToWork(poller: Poller): boolean {
    this.sleeper.trim();
    while (!this.sleeper.hasWork && !this.thread.waits.isCalled) if (!poller.wait()) return false;
    poller.found();
    return true;
  }

  private async rest(): Promise<void> {
    // Promises and what waits in libuv may make actors runnable without another thread's help.
    await immediate();
    if (!this.scheduler.idle || !this.running) return;
    const { mail, waits } = this.thread;
    const { runQueue, notices } = mail;
    runQueue.onFirst = () => notices.wake(this.thread.index);
    await this.sleeper.sleep(() => !this.scheduler.idle || !this.running || waits.isCalled);
    this.scheduler.stealing.woken();
    runQueue.onFirst = undefined;
  }
}

/** Resolves when no promise reaction is left. */
function tick(): Promise<void> {
  return new Promise((resolve) => {
    process.nextTick(resolve);
  });
}

function immediate(): Promise<void> {
  return new Promise((resolve) => {
    setImmediate(resolve);
  });
}
