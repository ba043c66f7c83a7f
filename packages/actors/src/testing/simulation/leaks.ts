/**
 * What a system holds when all has healed and is quiet.
 *
 * LEAKS-1: no message slot, no buffer, and no more actors and stand-ins of a behaviour, nor blocks
 *   of supervisors and deputies, than the program has use for, however long it has run.
 */
import { systemStats, unsupervisedActors } from '../../inspect.js';
import { ActorBlock } from '../../layouts.js';
import { Phase } from '../../phases.js';
import type { ActorThread } from '../../thread.js';
import type { SteppedSystem } from '../stepped.js';

/** No block but a buffer of the programs is as large. */
export const BUFFER_BYTES_MIN = 3_000;

/**
 * What it holds beyond that, or undefined.
 * @param actorsMax by behaviour; of others none
 * @param deputiesMax one for each node that runs (remote/watches.ts)
 */
export function leakOf(
  { main, memory }: SteppedSystem,
  actorsMax: Readonly<Record<string, number>>,
  deputiesMax: number,
): string | undefined {
  const { used } = systemStats(main).slots;
  if (used > 0) return `${used} slots`;
  let buffers = 0;
  memory.blocks.eachLive(undefined, (block) => {
    if (memory.blocks.sizeBytes(block) >= BUFFER_BYTES_MIN) buffers += 1;
  });
  if (buffers > 0) return `${buffers} buffers`;
  const actors = unsupervisedActors(main).map(({ behaviour }) => behaviour);
  for (const behaviour of new Set(actors)) {
    const { length } = actors.filter((other) => other === behaviour);
    if (length > (actorsMax[behaviour] ?? 0)) return `${length} actors of ${behaviour}`;
  }
  const deputies = memory.indices.systemTaken - supervisorsOf(main);
  return deputies > deputiesMax ? `${deputies} deputies` : undefined;
}

/** Of the control thread's blocks only theirs have a phase. */
function supervisorsOf(thread: ActorThread): number {
  const { words, memory } = thread;
  let count = 0;
  for (let index = memory.sizes.maxActors + 1; index < memory.blockCount; index++)
    if (words[thread.blockOf(index) + ActorBlock.word.phase] !== Phase.free) count += 1;
  return count;
}
