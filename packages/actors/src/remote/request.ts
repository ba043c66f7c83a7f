/**
 * Asking for an actor on another node, from any thread: its stand-in is made at once, with the
 * request in the place of arguments. The control thread goes on with it (requests.ts).
 */
import { indexOfId } from '../actor-id.js';
import type { AnyBehaviour, SpawnOptions } from '../contract/behaviour.js';
import { ActorsError } from '../errors.js';
import { nameKey } from '../names-key.js';
import { CONTROL_THREAD } from '../phases.js';
import type { ActorRefObject } from '../ref-object.js';
import { imageOf, placeActor } from '../spawn.js';
import type { ActorThread } from '../thread.js';
import { ownNode } from './id.js';
import { kinOf, LookupStack } from './lookup-stack.js';
import { setHandedOut } from './stand-in-marks.js';

/** What a stand-in asks of its node. */
export interface ActorRequest {
  /** Empty for an actor of the cluster, on whichever node it is. */
  readonly node: string;
  /** With LEAST_LOADED: the backend that the node must have a device of. */
  readonly device?: string;
  /** Of an actor that there is on the node; undefined for one to be started. */
  readonly name: string | undefined;
  /** Undefined unless it stands for whoever the cluster knows by this key. */
  readonly follows: string | undefined;
  /** Whether this node is ready to run who it follows. */
  readonly isSingleton: boolean;
  /** The type of a sharded actor, whose key `name` is; undefined for others. */
  readonly sharded: string | undefined;
  /** Index of the thread that has made it. */
  readonly maker: number;
  /** What it starts with, as in a `SpawnImage`. */
  readonly bytes: Uint8Array;
  /** Whether `bytes` is an encoded value that holds references. */
  readonly holdsRefs: boolean;
}

/**
 * What is wanted: a new actor with arguments or the one that has a name, on a node; the one of a
 * key; or whoever the cluster has once: a singleton, a child of a tree, or the actor of a name.
 */
export type WantedActor =
  | { readonly node: string; readonly device?: string | undefined; readonly args: unknown }
  | { readonly node: string; readonly name: string }
  | { readonly sharded: string; readonly key: string }
  | { readonly scope: 'singleton'; readonly name: string; readonly args: unknown }
  | { readonly scope: 'child' | 'name'; readonly name: string };

/** By what the cluster knows something that it has once. */
export function clusterKey(scope: 'singleton' | 'tree' | 'child' | 'name', name: string): string {
  return `${scope}/${name}`;
}

/** In the place of a node's id. */
export const LEAST_LOADED = 'leastLoaded';

const NOTHING = new Uint8Array(0);
const NODE_ID_LENGTH_MAX = 128;

/**
 * The reference is good at once. If there is no such actor, it has ended.
 * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster or for what is no id,
 *   ACTORS_NAME_INVALID, and as `spawn` does
 */
export function requestActor(
  thread: ActorThread,
  behaviour: AnyBehaviour,
  wanted: WantedActor,
): ActorRefObject {
  const follows = 'scope' in wanted ? clusterKey(wanted.scope, wanted.name) : undefined;
  const sharded = 'sharded' in wanted ? wanted.sharded : undefined;
  const node = 'node' in wanted ? wanted.node : '';
  if ('scope' in wanted) requireCluster(thread, `${wanted.scope} ${wanted.name}`);
  else if (sharded !== undefined) requireCluster(thread, `sharded ${sharded}`);
  else requireNode(thread, node);
  const isLookup = 'node' in wanted && 'name' in wanted;
  if (isLookup) nameKey(wanted.name);
  const before = thread.refsEncoded;
  const image = 'args' in wanted ? imageOf(thread, behaviour, wanted.args) : undefined;
  const request: ActorRequest = {
    node,
    ...('device' in wanted && wanted.device !== undefined && { device: wanted.device }),
    name: nameOf(wanted),
    follows,
    isSingleton: 'scope' in wanted && wanted.scope === 'singleton',
    sharded,
    maker: thread.index,
    bytes: image?.bytes ?? NOTHING,
    holdsRefs: thread.refsEncoded !== before,
  };
  const bytes = thread.encode(request, () => `a request to ${follows ?? `node ${node}`}`);
  const program = thread.programFor(behaviour);
  const { low, high } = placeActor(
    thread,
    { behaviour: program, stateBytes: 0, bytes },
    {
      placement: { thread: CONTROL_THREAD, isPinned: true }, restartType: 0, parent: 0,
      beforeStart(id) {
        setHandedOut(thread, id.low, false);
        if (isLookup) new LookupStack(thread).push(indexOfId(id.low), kinOf(node, program));
      },
    },
  );
  return thread.makeRef(low, high);
}

/** A `spawn` that names a node or a device. @throws ActorsError as `requestActor` does */
export function requestSpawn(
  thread: ActorThread,
  behaviour: AnyBehaviour,
  args: unknown,
  { node = LEAST_LOADED, device, worker }: SpawnOptions,
): ActorRefObject {
  if (worker !== undefined) {
    const text = `worker is ${String(worker)}; it is one of this node's, not with node or device`;
    throw new ActorsError('ACTORS_OPTION_INVALID', text);
  }
  if (device !== undefined) {
    if (typeof device !== 'string' || node !== LEAST_LOADED) {
      const text = `device is ${String(device)}; it must name a backend, without the id of a node`;
      throw new ActorsError('ACTORS_OPTION_INVALID', text);
    }
    requireCluster(thread, `device is ${device}`);
  }
  return requestActor(thread, behaviour, { node, device, args });
}

function nameOf(wanted: WantedActor): string | undefined {
  if ('sharded' in wanted) return wanted.key;
  return 'name' in wanted ? wanted.name : undefined;
}

function requireNode(thread: ActorThread, node: unknown): void {
  if (typeof node !== 'string' || node === '' || node.length > NODE_ID_LENGTH_MAX) {
    const text = `node is ${String(node)}; it must be the id of a node of the cluster`;
    throw new ActorsError('ACTORS_OPTION_INVALID', text);
  }
  requireCluster(thread, `node is ${node}`);
}

/** @throws ActorsError ACTORS_OPTION_INVALID in a system without one */
export function requireCluster(thread: ActorThread, what: string): void {
  if (ownNode(thread) !== 0) return;
  const text = `${what}: this system is in no cluster (component cluster)`;
  throw new ActorsError('ACTORS_OPTION_INVALID', text);
}
