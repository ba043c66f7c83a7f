import type { Timers } from '@ganglion/runtime/contract';
import type { Membership } from '../contract/collectives.js';
import { GpuError } from '../errors.js';
import { MAX_SHARDS } from '../reduction-tree.js';

/** Options of `joinGroup`. */
export interface GroupOptions extends Membership {
  readonly timers: Timers;
  /**
   * With 'fast', `allReduce` is that of the collectives where they have one, whose order of
   * additions may depend on the hardware. The same in all ranks.
   * @default 'exact'
   */
  readonly numerics?: 'exact' | 'fast';
  /**
   * How long a rank waits for the others, at least, in joining and in each exchange.
   * @default 60,000
   */
  readonly timeoutMs?: number;
}

/** @throws GpuError GPU_OPTION_INVALID */
export function resolveGroupOptions(options: GroupOptions): Required<GroupOptions> {
  const {
    group, device, rank, worldSize, timers, numerics = 'exact', timeoutMs = 60_000, ...others
  } = options;
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) refuse(`a group has no option ${unknown}`);
  if (numerics !== 'exact' && numerics !== 'fast')
    refuse(`numerics is ${String(numerics)}, must be exact or fast`);
  // Callers without types; timers would be missed only when a rank is late.
  if (!(group instanceof Uint8Array)) refuse('group must be the Uint8Array that createGroup gave');
  if (device?.info === undefined)
    refuse('device must be an open one, which a call of its factory gives');
  if (timers?.sleep === undefined) refuse('timers must be those of a runtime');
  checkInteger('worldSize', worldSize, 1, MAX_SHARDS);
  checkInteger('rank', rank, 0, worldSize - 1);
  checkInteger('timeoutMs', timeoutMs, 1, 2 ** 31 - 1);
  return { group, device, rank, worldSize, timers, numerics, timeoutMs };
}

/** @throws GpuError GPU_OPTION_INVALID */
export function checkInteger(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  const shown = typeof value === 'string' ? `'${String(value)}'` : value;
  refuse(`${name} is ${shown}, must be an integer from ${least} to ${most}`);
}

function refuse(message: string): never {
  throw new GpuError('GPU_OPTION_INVALID', message);
}
