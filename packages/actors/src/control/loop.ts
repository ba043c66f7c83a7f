/**
 * The loop of the control thread: steps and sleeps. In a cluster it gives libuv, where the links
 * live, a turn after each step, and polls before it sleeps (poller.ts).
 */
import { setImmediate } from 'node:timers';
import type { Poller } from '../poller.js';
import type { Sleeper } from '../sleeper.js';

/** What the loop drives. */
export interface LoopParts {
  readonly sleeper: Pick<Sleeper, 'hasWork' | 'trim' | 'sleep'>;
  readonly poller: Pick<Poller, 'wait'> | undefined;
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
    step();
    if (!hasLinks || !(await poll(parts))) await sleeper.sleep(isDue);
  }
}

/** Gives libuv one turn or more. True if there is work. */
function poll({ sleeper, poller, isDue }: LoopParts): Promise<boolean> {
  sleeper.trim();
  return new Promise((resolve) => {
    const yieldThenLook = (): void => {
      if (poller?.wait() !== true) resolve(false);
      else if (sleeper.hasWork) resolve(true);
      else setImmediate(look);
    };
    const look = (): void => {
      if (sleeper.hasWork || isDue()) resolve(true);
      else yieldThenLook();
    };
    setImmediate(look);
  });
}
