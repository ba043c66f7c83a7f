/**
 * Turns of one worker. `step` does all the work that is there, within a budget; worker/loop.ts
 * decides when.
 *
 * SCHEDULER-1: an actor runs on its owner only, one turn at a time; a stale entry of the run
 *   queue does nothing.
 * SCHEDULER-2 (ACTORS-S3): a turn ends when its reductions are spent, or with the last message
 *   that had come when it began; then the actor goes to the end of the queue. So an actor yields to
 *   the others by a message to itself. It also ends with the message in which the watchdog finds
 *   it: a backlog of slow handlers holds up no signal, and is not taken for one that is stuck.
 * SCHEDULER-3: signals come before messages: they are handled when the actor becomes ready,
 *   between turns, and at the latest before its next turn, when that has taken in its mail. So no
 *   message overtakes a signal that was sent before it.
 */
import type { ExitListener } from '../exit-event.js';
import { ActorBlock, ThreadBlock } from '../layouts.js';
import { PrivateBlock } from '../private-block.js';
import type { Mailboxes } from '../mailbox.js';
import { drainInbox } from '../reply.js';
import type { ActorThread } from '../thread.js';
import { Lives } from './lives.js';
import { PacedClock } from './paced-clock.js';
import type { WorkerHome } from './self.js';
import { Stealing } from './stealing.js';
import { WorkerTurns } from './turns.js';

const BLOCK_WORDS = ActorBlock.size / 4;
// Read once: a struct's tables are slow objects in V8, too slow for each turn.
const OWNER = ActorBlock.word.owner;
const SCHEDULED = ActorBlock.plain.scheduled;
const { arrived: ARRIVED, handled: HANDLED, nextReady: NEXT_READY } = PrivateBlock.plain;
const { handed: HANDED, inbox: INBOX, readyStack: READY_STACK } = ThreadBlock.word;
/** Turns in a row of a step that looks at no clock. */
const UNTIMED_TURNS = 1_024;
/** Turns between two drains while the ring has mail: about as long as it takes to fill. */
const RING_TURNS = 64;

/** See the file's header. */
export class Scheduler {
  readonly lives: Lives;
  readonly stealing: Stealing;
  readonly clock: PacedClock;
  readonly turns: WorkerTurns;
  /**
   * Settles replies, handles ready actors, then runs turns until none is runnable, about `budget`
   * messages were handled, or, if it is timed, the clock is due. Returns how many messages were.
   */
  readonly step: (budget: number, isTimed?: boolean) => number;
  private readonly thread: ActorThread;
  private readonly mail: Mailboxes;
  private readonly words: Int32Array;

  constructor(home: WorkerHome, onExit: ExitListener) {
    this.thread = home.thread;
    this.mail = home.thread.mail;
    this.words = home.thread.words;
    this.clock = new PacedClock(home.thread);
    this.lives = new Lives(home, onExit);
    this.stealing = new Stealing(home, this.lives.starts);
    this.turns = new WorkerTurns(home, this.lives, this.stealing);
    this.step = this.createStep();
  }

  /** A closure, like those of WorkerTurns. */
  private createStep(): Scheduler['step'] {
    const { thread, words, clock, stealing, turns, mail: { own, ring, threadBlock } } = this;
    return (budget, isTimed = false) => {
      own[HANDLED] = own[ARRIVED] = 0;
      if (words[threadBlock + INBOX] !== 0) drainInbox(thread);
      if (thread.waits.size > 0) thread.waits.retry();
      if (words[threadBlock + HANDED] !== 0) stealing.takeHanded();
      if (words[threadBlock + READY_STACK] !== 0) this.drainReady();
      for (;;) {
        const most = ring.drain() ? RING_TURNS : UNTIMED_TURNS;
        const count = isTimed ? Math.min(most, clock.untilLook) : most;
        const ran = turns.run(count, budget);
        if (isTimed) clock.pass(ran);
        if (ran < count || (isTimed && clock.isDue)) return own[HANDLED];
      }
    };
  }

  get idle(): boolean {
    return this.mail.runQueue.size === 0;
  }

  /** Handles the actors that became ready. */
  drainReady(): void {
    const { posts, notices, own } = this.mail;
    for (let rest = posts.takeReady(); ;) {
      const index = posts.scheduleReady(rest);
      if (index === 0) return;
      rest = own[NEXT_READY];
      if (index < 0 || notices.receive(index)) this.lookAt(Math.abs(index));
    }
  }

  /** Handles the signals and the mail of an actor of this worker. */
  lookAt(index: number): void {
    const words = this.words;
    const block = this.mail.blocks + index * BLOCK_WORDS;
    this.lives.signals(index, block);
    // A signal may have ended the actor: its block is then free, or another thread's already.
    if (words[block + OWNER] !== this.thread.index) return;
    if (words[block + SCHEDULED] === 0 && this.mail.hasMail(block))
      this.mail.schedule(index, block);
  }
}
