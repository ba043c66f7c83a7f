/** Making actors: what they start with (an image), and how that comes into a new block. */
import { idHigh, idLow, generationOfId } from './actor-id.js';
import type { AnyBehaviour } from './contract/behaviour.js';
import { setEpoch } from './epoch.js';
import { compileSpawner } from './generated/spawners.js';
import type { Spawner } from './generated/spawners.js';
import { ActorBlock } from './layouts.js';
import type { Program } from './program.js';
import { ActorRefObject } from './ref-object.js';
import type { ActorThread } from './thread.js';
import type { Placement } from './worker-threads.js';

// Read once: a struct's tables are slow objects in V8, too slow for each spawn.
const {
  argsBlock: ARGS_BLOCK, argsBytes: ARGS_BYTES, parent: PARENT, restartType: RESTART_TYPE,
} = ActorBlock.plain;

/** What an actor starts and restarts with; plain data that crosses threads. */
export interface SpawnImage {
  readonly behaviour: number;
  /** Bytes of shared state, 0 for an isolate-state actor. */
  readonly stateBytes: number;
  /** Initial shared state, or the encoded argument of init. */
  readonly bytes: Uint8Array;
}

/** Where an actor lives and who supervises it. */
export interface SpawnPlace {
  readonly placement: Placement;
  /** 0 = not supervised. */
  readonly restartType: number;
  /** Index of the supervisor's block, 0 = none. */
  readonly parent: number;
  /** Of a singleton's lease. */
  readonly epoch?: number;
  /** Control thread only: may monitor the actor, which has no owner yet. It must not throw. */
  readonly beforeStart?: (id: IdWords) => void;
}

/** An id's two words. */
export interface IdWords {
  readonly low: number;
  readonly high: number;
}

/**
 * The image of a behaviour with arguments. @throws ActorsError ACTORS_FIELD_INVALID,
 * ACTORS_VALUE_INVALID
 */
export function imageOf(thread: ActorThread, behaviour: AnyBehaviour, args: unknown): SpawnImage {
  const index = thread.programFor(behaviour);
  const program = thread.programs[index] as Program;
  const layout = program.stateLayout;
  if (layout === undefined) {
    return {
      behaviour: index,
      stateBytes: 0,
      bytes: thread.encode(args, () => `init of ${behaviour.name}`).slice(),
    };
  }
  const block = thread.heap.allocate(layout.bytes);
  try {
    program.writeState?.(thread.heap.word(block), args);
    return {
      behaviour: index,
      stateBytes: layout.bytes,
      bytes: thread.heap.load(block, layout.bytes),
    };
  } finally {
    thread.heap.free(block);
  }
}

/** What spawns unsupervised actors of a behaviour. An init runs later, on its actor's worker. */
export function compileSpawn(thread: ActorThread, behaviour: AnyBehaviour): Spawner {
  const index = thread.programFor(behaviour);
  const layout = thread.programs[index]?.stateLayout;
  if (layout !== undefined) return compileSpawner(thread, index, layout);
  return (args, placement) => {
    const place = { placement, restartType: 0, parent: 0 };
    const { low, high } = placeActor(thread, imageOf(thread, behaviour, args), place);
    return new ActorRefObject(thread, low, high, index);
  };
}

/** Spawns from an image. A supervised actor keeps it for restarts. */
export function placeActor(thread: ActorThread, image: SpawnImage, place: SpawnPlace): IdWords {
  const args = thread.heap.store(image.bytes);
  let actor: number;
  try {
    actor = thread.newBlocks.reserve(image.behaviour, image.stateBytes);
  } catch (error) {
    thread.heap.free(args);
    throw error;
  }
  const { words } = thread;
  const block = thread.blockOf(actor);
  words[block + ARGS_BLOCK] = args;
  words[block + ARGS_BYTES] = image.bytes.length;
  words[block + RESTART_TYPE] = place.restartType;
  words[block + PARENT] = place.parent;
  if (place.epoch) setEpoch(thread, actor, place.epoch);
  if (place.beforeStart !== undefined) {
    thread.relations.reopen(actor);
    place.beforeStart(thread.newBlocks.identify(actor));
  }
  return thread.newBlocks.publish(actor, place.placement, true);
}

/**
 * Makes a block for an actor of another node (remote/stand-ins.ts). Control thread only.
 * @throws ActorsError ACTORS_ACTORS_EXHAUSTED
 */
export function placeStandIn({ index, newBlocks }: ActorThread, behaviour: number): IdWords {
  const placement = { thread: index, isPinned: true };
  return newBlocks.publish(newBlocks.reserve(behaviour, 0), placement, false);
}

/** The id that follows when an actor has ended for good (ACTORS-I1). */
export function nextId(actor: number, low: number, high: number): IdWords {
  const generation = generationOfId(low, high) + 1;
  return { low: idLow(actor, generation), high: idHigh(generation, high >>> 16) };
}
