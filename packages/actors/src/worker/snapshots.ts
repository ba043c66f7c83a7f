/**
 * The state of an isolate-state actor on its way to another worker (ARCHITECTURE A4).
 *
 * SNAPSHOT-1: from before its hand-over until it is restored, its state is an encoded value in the
 *   block of the heap that its own block names, and its instance is in transit. So it is lost with
 *   a worker that owns it, as ever, and with no other.
 * SNAPSHOT-2: it is restored as an init runs: mail, news and gentle exits wait for it (LIVES-5).
 *   Its incarnation stays, and nobody is told.
 */
import { ActorBlock } from '../layouts.js';
import type { ActorThread } from '../thread.js';
import { importAll, UnknownBehaviours } from '../unknown-behaviours.js';
import type { ActorSelf } from './self.js';
import { asTurn } from './turn-mark.js';

const { behaviour, heapBlock } = ActorBlock.plain;

/** @throws what `snapshot` throws; ActorsError ACTORS_VALUE_INVALID, ACTORS_HEAP_EXHAUSTED */
export function storeSnapshot(thread: ActorThread, index: number, state: unknown): void {
  const block = thread.blockOf(index);
  const snapshot = thread.programs[thread.words[block + behaviour]]?.code.snapshot;
  const encoded = asTurn(thread, index, () =>
    thread.encode(snapshot?.(state), () => `the snapshot of ${thread.describe(index)}`));
  // An incarnation that ended on its way has left one.
  freeSnapshot(thread, block);
  thread.words[block + heapBlock] = thread.heap.store(encoded);
}

/** Takes the stored snapshot. @returns the state, or a promise of it */
export function restoreSnapshot(thread: ActorThread, index: number, self: ActorSelf): unknown {
  const { words, heap } = thread;
  const block = thread.blockOf(index);
  const own = words[block + behaviour];
  const encoded = heap.load(words[block + heapBlock], heap.sizeBytes(words[block + heapBlock]));
  freeSnapshot(thread, block);
  const afterImport = async (behaviours: readonly number[]): Promise<unknown> => {
    await importAll(thread, behaviours, own);
    return self.isOver ? undefined : restore();
  };
  const restore = (): unknown => {
    const program = thread.programs[own];
    if (program === undefined) return afterImport([own]);
    let snapshot: unknown;
    try {
      snapshot = thread.decode(encoded);
    } catch (error) {
      if (error instanceof UnknownBehaviours) return afterImport(error.indices);
      throw error;
    }
    return asTurn(thread, index, () => program.code.restore?.(self, snapshot));
  };
  return restore();
}

function freeSnapshot({ words, heap }: ActorThread, block: number): void {
  const stored = words[block + heapBlock];
  words[block + heapBlock] = 0;
  if (stored !== 0) heap.free(stored);
}
