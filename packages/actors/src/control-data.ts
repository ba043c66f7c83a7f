/** What the control thread is started with, out of a system's options. */
import type { ResolvedActorSystemOptions } from './contract/system.js';
import { GENERATIONS } from './limits.js';
import type { MemorySizes, SystemMemory } from './memory.js';
import type { ControlData, OutsideNames } from './protocol.js';

/** The sizes of a system's memory. */
export function sizesOf(options: ResolvedActorSystemOptions): MemorySizes {
  const { workers, maxActors, slots, heapMiB, mailboxCapacity, names, timers, relations } = options;
  const sizes = { workers, maxActors, slots, heapMiB, mailboxCapacity, names, timers, relations };
  return { ...sizes, node: 0, generations: GENERATIONS };
}

/** See the file's header. */
export function controlDataOf(
  options: ResolvedActorSystemOptions,
  { sizes, region }: SystemMemory,
  outside: OutsideNames,
): ControlData {
  const { arenas, seed, askTimeoutMs, checks, cpus, clusterData } = options;
  const { reductions, stealThreshold } = options;
  const { turnReportMs, turnLimitMs, stackMiB, workerHeapMiB, workerYoungHeapMiB } = options;
  return {
    sizes, shared: region.memory, outside, scheduling: { reductions, stealThreshold },
    arenas, seed, askTimeoutMs, checks, cpus, clusterData,
    turnReportMs, turnLimitMs, stackMiB, workerHeapMiB, workerYoungHeapMiB,
  };
}
