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
  readonly poller: Pick<Poller, 'wait' | 'offerCpu'> | undefined;
  readonly hasLinks: boolean;
  readonly step: () => void;
  readonly isRunning: () => boolean;
  /** True if a step is due for what the sleeper does not see. */
  readonly isDue: () => boolean;
}

/** See the file's header. */
export async function runLoop(parts: LoopParts): Promise<void> {
  const { sleeper, hasLinks, step, isRunning, isDue } = parts;
  while (isRunning()) {
    if (hasLinks) await stepWhileMailFlows(parts);
    else step();
    await sleeper.sleep(isDue);
  }
}

/** By callbacks: a promise for each step would lie on the way of every message. */
function stepWhileMailFlows(parts: LoopParts): Promise<void> {
  const { sleeper, poller, step, isRunning, isDue } = parts;
  const isIdle = (): boolean => !sleeper.hasWork && !isDue();
  const offerCpu = (): void => {
    if (isIdle()) poller?.offerCpu();
  };
  return new Promise((resolve, reject) => {
    const work = (): void => {
      if (!isRunning()) return resolve();
      try {
        step();
        sleeper.trim();
        // After the reactions that write what the step has sent: its reader may need this CPU.
        void Promise.resolve().then(offerCpu);
        setImmediate(look);
      } catch (error) {
        reject(error);
      }
    };
    const look = (): void => {
      if (!isIdle()) work();
      else if (poller?.wait() !== true) resolve();
      else if (sleeper.hasWork) work();
      else setImmediate(look);
    };
    work();
  });
}
