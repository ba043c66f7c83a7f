/**
 * The loop of the control thread: steps and sleeps. In a cluster it gives libuv, where the links
 * live, a turn after each step, and polls before it sleeps (poller.ts).
 */
import { setImmediate } from 'node:timers';
import type { Poller } from '@ganglion/runtime';
import type { Sleeper } from '../sleeper.js';

/** What the loop drives. */
export interface LoopParts {
  readonly sleeper: Pick<Sleeper, 'hasWork' | 'trim' | 'sleep'>;
  readonly poller: Pick<Poller, 'wait' | 'offerCpu' | 'found'> | undefined;
  readonly hasLinks: boolean;
  readonly step: () => void;
  readonly isRunning: () => boolean;
  /** True if a step is due for what the sleeper does not see. */
  readonly isDue: () => boolean;
}

const SETTLED = Promise.resolve();

/** See the file's header. While mail flows it runs by callbacks: an `await` would delay mail. */
export class ControlLoop {
  readonly #parts: LoopParts;
  /** Ends the polling, while there is one. */
  #flow: { resolve(): void; reject(error: unknown): void } | undefined;
  #awaitsAnswer = false;

  constructor(parts: LoopParts) {
    this.#parts = parts;
  }

  /** Runs while `isRunning`. @throws what a step throws */
  async run(): Promise<void> {
    const { sleeper, hasLinks, step, isRunning, isDue } = this.#parts;
    while (isRunning()) {
      if (hasLinks) await this.#stepWhileMailFlows();
      else step();
      await sleeper.sleep(isDue);
    }
  }

  /**
   * The exchange has delivered mail. When the callback that has read it is over, its worker is
   * offered the CPU, and an answer that is there by then leaves before libuv goes on.
   */
  received(): void {
    const { poller } = this.#parts;
    poller?.found();
    if (poller === undefined || this.#awaitsAnswer) return;
    this.#awaitsAnswer = true;
    void SETTLED.then(this.#takeAnswer);
  }

  async #stepWhileMailFlows(): Promise<void> {
    try {
      await new Promise<void>((resolve, reject) => {
        this.#flow = { resolve, reject };
        this.#work();
      });
    } finally {
      this.#flow = undefined;
    }
  }

  #work(): void {
    if (this.#step()) setImmediate(this.#look);
  }

  /** False if the loop ends: it was stopped, or the step has thrown. */
  #step(): boolean {
    const { sleeper, step, isRunning } = this.#parts;
    if (!isRunning()) {
      this.#flow?.resolve();
      return false;
    }
    try {
      step();
      sleeper.trim();
      // After the reactions that write what the step has sent: its reader may need this CPU.
      void SETTLED.then(this.#offerCpu);
      return true;
    } catch (error) {
      this.#flow?.reject(error);
      return false;
    }
  }

  #isIdle(): boolean {
    return !this.#parts.sleeper.hasWork && !this.#parts.isDue();
  }

  readonly #look = (): void => {
    const { sleeper, poller } = this.#parts;
    if (this.#flow === undefined) return;
    if (!this.#isIdle()) this.#work();
    else if (poller?.wait() !== true) this.#flow.resolve();
    else if (sleeper.hasWork) this.#work();
    else setImmediate(this.#look);
  };

  readonly #offerCpu = (): void => {
    if (this.#isIdle()) this.#parts.poller?.offerCpu();
  };

  readonly #takeAnswer = (): void => {
    const { sleeper, poller } = this.#parts;
    this.#awaitsAnswer = false;
    if (this.#flow === undefined || !this.#isIdle()) return;
    poller?.offerCpu();
    if (sleeper.hasWork) this.#step();
  };
}
