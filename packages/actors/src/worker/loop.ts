/**
 * The loop of a scheduler worker (ACTORS-T2): steps, lets promises run, yields to libuv at least
 * every millisecond or 10,000 messages, spins for a short while when there is nothing to do, and
 * sleeps.
 *
 * LOOP-1: it spins long while work comes soon, short after a rest that no spin would have saved.
 * LOOP-2: if it has woken another worker, it polls until that one has been up for a spin. Where
 *   a wake-up takes longer than a spin, two would otherwise wake each other for every answer.
 * LOOP-3: after its first microseconds a spin offers the CPU, for which another worker may wait.
 * LOOP-4: after a stream of mail from other threads it lets the next gather for a moment. Each look
 *   takes cache lines from the sender, which costs that more than a message does.
 */
import { setImmediate } from 'node:timers';
import { POLL_MS } from '@ganglion/runtime';
import type { Poller } from '@ganglion/runtime';
import { BulkTraffic } from '../bulk-traffic.js';
import { ThreadBlock } from '../layouts.js';
import { PrivateBlock } from '../private-block.js';
import type { ActorThread } from '../thread.js';
import { Sleeper } from '../sleeper.js';
import type { Scheduler } from './scheduler.js';
import { WokenWorker } from './woken.js';

const STEP_MESSAGES = 512;
const YIELD_MESSAGES = 10_000;
const YIELD_MS = 1;
const SPIN_MS = { unbroken: 0.003, short: 0.02, long: 0.05 } as const;
/** Two workers that wake each other for every answer rest for less. */
const SOON_MS = 1;
/** Looks for work between two looks at the clock: 1 to 2 µs, longer than an answer takes. */
const LOOKS = 1_024;
/** LOOP-4: so many messages in a step are a stream, and the next gather for 1 to 3 µs. */
const STREAM_MESSAGES = 4;
const GATHER_ROUNDS = 4_096;
const { arrived: ARRIVED } = PrivateBlock.plain;
const { runnable: RUNNABLE, turnSequence: SEQUENCE } = ThreadBlock.word;

/** Why passes end: there was nothing to do, or it is libuv's turn. */
type Pause = 'idle' | 'due';

/** Who may spin: while not more threads are awake than CPUs. */
export interface SpinPolicy {
  mayIdleSpin(): boolean;
  /** Goes on where spinning ends, for LOOP-2; and for LOOP-3. */
  readonly poller?: Poller | undefined;
  /** In a cluster: it does so until there is work, but for BULK-1. */
  readonly pollsForWork?: boolean;
}

/** See the file's header. */
export class WorkerLoop {
  private readonly thread: ActorThread;
  private readonly scheduler: Scheduler;
  private readonly sleeper: Sleeper;
  private readonly spin: SpinPolicy;
  private readonly woken: WokenWorker;
  private readonly bulk: BulkTraffic;
  private running = true;
  /** Messages since libuv had its turn. */
  private sinceYield = 0;
  private spinMs: number = SPIN_MS.long;

  constructor(thread: ActorThread, scheduler: Scheduler, spin: SpinPolicy) {
    this.thread = thread;
    this.scheduler = scheduler;
    this.sleeper = new Sleeper(thread);
    this.spin = spin;
    this.woken = new WokenWorker(thread);
    this.bulk = new BulkTraffic(thread);
  }

  /** Runs until `stop`. */
  async run(): Promise<void> {
    const { clock, lives } = this.scheduler;
    const passes = this.createPasses();
    clock.look();
    this.yielded();
    while (this.running) {
      if ((await passes()) === 'idle') {
        // What the replies of the last step settled goes on first, however many awaits deep.
        if (lives.isAwaiting) await tick();
        if (this.scheduler.idle && !this.spinsToWork()) await this.wait();
      } else {
        clock.leave();
        await this.immediate();
        clock.look();
        this.yielded();
      }
    }
    clock.leave();
  }

  /** Ends the loop after its present step. */
  stop(): void {
    this.running = false;
    this.thread.mail.notices.wake(this.thread.index);
  }

  /**
   * Passes: steps with a microtask between two, in which handlers go on that wait for a reply of
   * this thread. Closures, like those of WorkerTurns; and a reaction costs less than an `await`.
   */
  private createPasses(): () => Promise<Pause> {
    const { spin, scheduler: { clock, lives, stealing, step } } = this;
    const { words, mail: { own, runQueue, threadBlock, posts: { glance, linger } } } = this.thread;
    const settled = Promise.resolve();
    let end: (pause: Pause) => void;
    let fail: (error: unknown) => void;
    const pass = (): void => {
      // For the watchdog: this worker is not stuck (WATCHDOG-1).
      words[threadBlock + SEQUENCE] += 2;
      const handled = step(STEP_MESSAGES, true);
      const runnable = runQueue.size;
      this.sinceYield += handled;
      clock.pass(1);
      if ((runnable | words[threadBlock + RUNNABLE]) !== 0) stealing.share(clock.lookedMs);
      if ((handled | runnable) === 0) end('idle');
      else if (this.sinceYield >= YIELD_MESSAGES || clock.isDue) end('due');
      else void settled.then(next);
    };
    const next = (): void => {
      try {
        // The way to `spinsToWork` is longer than another worker takes for its answer.
        if (!lives.isAwaiting && runQueue.size === 0 && spin.mayIdleSpin()) {
          if (own[ARRIVED] >= STREAM_MESSAGES) linger(GATHER_ROUNDS);
          glance(LOOKS);
        }
        if (this.running) pass();
        else end('due');
      } catch (error) {
        fail(error);
      }
    };
    return () => new Promise((resolve, reject) => {
      end = resolve;
      fail = reject;
      pass();
    });
  }

  /** Gives libuv a turn, which ends a stretch (STRETCH-1). */
  private immediate(): Promise<void> {
    const { stretch } = this.thread.waits;
    if (stretch.isOpen) setImmediate(() => stretch.end());
    return new Promise((resolve) => void setImmediate(resolve));
  }

  /** libuv has had its turn, at the last look. */
  private yielded(): void {
    this.sinceYield = 0;
    this.scheduler.clock.setDue(YIELD_MS);
  }

  /** Asks for actors, and looks for work of other threads for a while. True if some has come. */
  private spinsToWork(): boolean {
    const { clock, stealing } = this.scheduler;
    const nowMs = clock.look();
    stealing.ask(nowMs);
    if (clock.isDue || !this.spin.mayIdleSpin()) return false;
    while (this.thread.mail.posts.glance(LOOKS) === 0) {
      const spunMs = this.thread.clock.monotonicMs() - nowMs;
      if (spunMs >= this.spinMs) return false;
      if (spunMs >= SPIN_MS.unbroken) this.spin.poller?.offerCpu();
    }
    this.spinMs = SPIN_MS.long;
    return true;
  }

  /** Polls, if it may, and then sleeps, until there is work. */
  private async wait(): Promise<void> {
    const { clock, stealing } = this.scheduler;
    const nowMs = clock.look();
    // It may have been too soon before, and who sleeps unasked is woken only in a millisecond.
    stealing.ask(nowMs);
    clock.leave();
    const { poller } = this.spin;
    const pollsForWork = this.spin.pollsForWork === true && !this.bulk.isHeavy(nowMs);
    if (poller !== undefined && (pollsForWork || this.woken.exists)) {
      // Nothing of this thread runs while it polls, so its promises go on to their end first.
      const isLibuvDue = clock.leftMs <= POLL_MS;
      if (isLibuvDue) this.yielded();
      await (isLibuvDue ? this.immediate() : tick());
      const hasWork = !this.scheduler.idle || this.pollsToWork(poller, pollsForWork);
      this.woken.forget();
      if (hasWork) {
        clock.look();
        return;
      }
    }
    await this.rest();
    if (pollsForWork) poller?.found();
    this.spinMs = clock.look() - nowMs < SOON_MS ? SPIN_MS.long : SPIN_MS.short;
    this.yielded();
  }

  /** Like spinning, but for longer, and other threads may have the CPU meanwhile. */
  private pollsToWork(poller: Poller, pollsForWork: boolean): boolean {
    const { sleeper, woken, thread: { waits } } = this;
    sleeper.trim();
    while (!sleeper.hasWork && !waits.isCalled) {
      if (!pollsForWork && woken.isUpFor(SPIN_MS.long)) return poller.giveUp();
      if (!poller.wait()) return false;
    }
    poller.found();
    this.spinMs = SPIN_MS.long;
    return true;
  }

  private async rest(): Promise<void> {
    // Promises and what waits in libuv may make actors runnable without another thread's help.
    await this.immediate();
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
