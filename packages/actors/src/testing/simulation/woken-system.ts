/**
 * A stepped system whose threads go on by themselves on a simulated machine: when one is woken, and
 * a little later, in an order that the machine's randomness chooses.
 *
 * WOKEN-1: nothing looks for work that was not announced, so a lost wake-up shows as a standstill.
 */
import type { HostParts } from '@ganglion/runtime/testing';
import type { SteppedEnd } from '../end.js';
import { steppedSystem } from '../stepped.js';
import type { SteppedOptions, SteppedSystem } from '../stepped.js';

/** Until a thread goes on that was woken, at most. */
const DELAY_MS_MAX = 0.2;
/** Messages that a worker handles in one step, at most. */
const BUDGET_MAX = 64;

/** See the file's header. */
export interface WokenSystem {
  readonly system: SteppedSystem;
  /** Stops the workers for a while, as a process that gets no CPU. The other threads go on. */
  stall(ms: number): void;
}

/** Ends with the machine's process, whose timers it has. */
export function wokenSystem(
  { clock, timers, random }: Pick<HostParts, 'clock' | 'timers' | 'random'>,
  options: SteppedOptions,
): WokenSystem {
  let isDue = false;
  let stalls = 0;
  const wake = (): void => {
    if (isDue) return;
    isDue = true;
    timers.after(random.float() * DELAY_MS_MAX, step);
  };
  const system = steppedSystem({ ...options, machine: { clock, timers }, onWake: wake });
  const { workers } = system;
  const mayGoOn = (end: SteppedEnd): boolean =>
    end.hasWork && (stalls === 0 || !workers.some((worker) => worker === end));

  function step(): void {
    isDue = false;
    const { ends } = system;
    const busy = ends.filter(mayGoOn);
    const chosen = busy[random.below(Math.max(1, busy.length))];
    if (chosen === undefined) return;
    const worker = workers.findIndex((each) => each === chosen);
    const budget = random.below(BUDGET_MAX);
    // A step of a single message also offers and asks for actors.
    if (worker === -1 || budget === 0) chosen.step();
    else system.step(worker, budget);
    if (ends.some(({ hasWork }) => hasWork)) wake();
  }
  return {
    system,
    stall: (ms) => {
      stalls += 1;
      timers.after(ms, () => {
        stalls -= 1;
        wake();
      });
    },
  };
}
