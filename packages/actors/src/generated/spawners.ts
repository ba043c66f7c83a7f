/**
 * Spawners: one function for each behaviour with shared state, which makes an unsupervised actor
 * and its ref. One function, because calls were most of what a short life cost (decision 0032).
 */
import { ActorBlock } from '../layouts.js';
import { ACTOR_HEAP_SIZE } from '../limits.js';
import type { FieldsLayout } from '../message-layout.js';
import type { Program } from '../program.js';
import type { ActorRefObject } from '../ref-object.js';
import type { ActorThread } from '../thread.js';
import type { Placement } from '../worker-threads.js';
import { compileIn } from './compile.js';
import { actor, blockOf, own } from './places.js';
import { readStateOf, stateNames, writeStateOf } from './states.js';

const BEHAVIOUR = ActorBlock.plain.behaviour;

/**
 * Nothing is taken if a field of the state is wrong.
 * @throws ActorsError ACTORS_FIELD_INVALID, ACTORS_ACTORS_EXHAUSTED, ACTORS_HEAP_EXHAUSTED
 */
export type Spawner = (state: unknown, placement: Placement) => ActorRefObject;

/** The spawner of the behaviour with this index and this state. */
export function compileSpawner(
  thread: ActorThread,
  behaviour: number,
  layout: FieldsLayout,
): Spawner {
  const { mail, memory, programs, newBlocks } = thread;
  const { behaviour: { name }, tellTarget } = programs[behaviour] as Program;
  const { take, publish } = stepsOf(thread, behaviour, layout);
  return compileIn(
    thread,
    {
      ...stateNames(thread, name), place: mail.posts.place, publish: mail.posts.publish,
      own: mail.own, indices: memory.indices, programs, newBlocks, tellTarget,
    },
    `return function spawn(given, placement) {
      ${readStateOf(layout)}
      ${take}
      ${writeStateOf(layout)}
      const owner = placement.thread;
      const isPinned = placement.isPinned ? 1 : 0;
      const starts = ${needsStart(thread, layout)} ? 1 : 0;
      if (${publish} === 1) newBlocks.announce(index, starts === 1);
      const low = ${own.newLow};
      const high = ${own.newHigh};
      return new ActorRefObject(scope, low, high, ${behaviour}, tellTarget(low, high));
    };`,
  );
}

/** `take` declares `index`, and `at` for its state; `publish` is a call of the BlockRoutines. */
function stepsOf(
  { mail }: ActorThread,
  behaviour: number,
  { bytes }: FieldsLayout,
): { readonly take: string; readonly publish: string } {
  if (bytes <= ACTOR_HEAP_SIZE) {
    return {
      take: `const index = indices.take(${mail.thread});
        const at = ${blockOf(mail, 'index')} + ${ActorBlock.offset.heap / 4};`,
      publish: `place(index, ${behaviour}, owner, isPinned, starts)`,
    };
  }
  return {
    take: `const index = newBlocks.reserve(${behaviour}, ${bytes});
      const block = ${blockOf(mail, 'index')};
      const at = ${actor.heapWord};`,
    publish: 'publish(index, owner, isPinned, starts)',
  };
}

/** Its first message can run an actor only where the behaviours of its refs are known. */
function needsStart({ mail }: ActorThread, { fields }: FieldsLayout): string {
  const programOf = (ref: string): string =>
    `programs[words[${blockOf(mail, `${ref}.low`)} + ${BEHAVIOUR}]]`;
  const isUnknown = fields.flatMap(({ kind }, n) => {
    if (kind !== 'ref' && kind !== 'gpuRef') return [];
    const ref = kind === 'ref' ? `v${n}` : `v${n}.device`;
    return [`v${n} !== undefined && ${programOf(ref)} === undefined`];
  });
  if (isUnknown.length === 0) return 'false';
  return `(owner !== ${mail.thread} || ${isUnknown.join(' || ')})`;
}
