/**
 * The actor systems of processes on simulated machines, each in the place that its node gives it.
 *
 * MEMBERS-1: no actor ends by an error that its program has not asked for.
 */
import type { SimulatedMember, SimulationScene } from '@ganglion/distribution/testing';
import type { Random, Timers } from '@ganglion/runtime/contract';
import type { AnyBehaviour } from '../../contract/behaviour.js';
import type { ClusterSeat } from '../../contract/cluster.js';
import type { SystemEvent } from '../../contract/system.js';
import { seatIn } from '../../remote/seat.js';
import type { SteppedExit, SteppedOptions } from '../stepped.js';
import { wokenSystem } from './woken-system.js';
import type { Steps, WokenSystem } from './woken-system.js';

/** Breaks what systems stand on, for tests that see the checks fail. */
export interface Breakage {
  readonly seat?: (seat: ClusterSeat) => ClusterSeat;
  readonly timers?: (timers: Timers) => Timers;
}

const ROOT = new URL('.', import.meta.url).href;
const SIZES = {
  workers: 2, maxActors: 500, slots: 2_048, heapMiB: 4, relations: 512, timers: 64, names: 16,
};
const LOOK_MS = 1_000;
export const STALL_MS_MAX = 15_000;
/** An ask's five seconds on the slowest clock, and the way to its end. */
export const ASK_MS_MAX = 5_500;
/** The message of the one error that a handler may throw (MEMBERS-1). */
export const WANTED_ERROR = 'failed on request';

/** See the file's header. */
export class MemberSystems {
  readonly #scene: SimulationScene;
  readonly #breakage: Breakage;
  readonly #steps: Steps;
  /** By node: looks at what its last process has had since the look before. */
  readonly #looks = new Map<string, () => void>();
  #preemptions = 0;

  constructor(scene: SimulationScene, breakage: Breakage, steps: Steps) {
    this.#scene = scene;
    this.#breakage = breakage;
    this.#steps = steps;
  }

  get counts(): Readonly<Record<string, number>> {
    return this.#steps === 'whole' ? {} : { preemptions: this.#preemptions };
  }

  /** With the randomness that its program goes on with. */
  async start(
    { id, start, parts, cluster }: SimulatedMember,
    behaviours: readonly AnyBehaviour[],
    sizes: Partial<SteppedOptions> = {},
  ): Promise<{ readonly woken: WokenSystem; readonly random: Random }> {
    this.#looks.get(id)?.(); // the last second of the process before
    const { seat: breakSeat, timers: breakTimers } = this.#breakage;
    const random = parts.random.fork('actors');
    const own = { ...parts, random, timers: breakTimers?.(parts.timers) ?? parts.timers };
    const seat = await seatIn(cluster, {
      ...own, timers: parts.timers, data: undefined, emit: () => undefined,
    });
    const place = { seat: breakSeat?.(seat) ?? seat, root: ROOT };
    const options = { ...SIZES, ...sizes, behaviours, place, seed: random.u32() };
    const woken = wokenSystem(own, options, this.#steps);
    const look = this.#lookAt(`${id}.${start}`, woken);
    this.#looks.set(id, look);
    void repeat(look, parts.timers);
    return { woken, random };
  }

  #lookAt(name: string, woken: WokenSystem): () => void {
    const { exits, events } = woken.system;
    let seen = { exits: 0, events: 0, preemptions: 0 };
    return () => {
      for (const news of [...exits.slice(seen.exits), ...events.slice(seen.events)]) {
        const error = errorIn(news);
        if (error !== undefined) this.#scene.violate(`${name} has an error: ${error}`);
      }
      this.#preemptions += woken.preemptions - seen.preemptions;
      seen = { exits: exits.length, events: events.length, preemptions: woken.preemptions };
    };
  }
}

/** For as long as the process of these timers runs. */
async function repeat(look: () => void, timers: Timers): Promise<void> {
  for (;;) {
    await timers.sleep(LOOK_MS);
    look();
  }
}

/** See MEMBERS-1. */
function errorIn(news: SteppedExit | SystemEvent): string | undefined {
  if (!('reason' in news)) return news.kind === 'unhandled' ? news.text : undefined;
  // A tree fails to start if its children are ended too often meanwhile.
  const isOfTree = 'kind' in news;
  const isError = news.reason === 'crashed' || (news.reason === 'startFailed' && !isOfTree);
  return isError && 'text' in news && news.text !== WANTED_ERROR ? news.text : undefined;
}

export function anyOf<T>(from: readonly T[], random: Random): T {
  return from[random.below(from.length)] as T; // there are some
}
