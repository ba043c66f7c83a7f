/** Types of sharded actors, as one thread refers to them. Where they run: shard-holder.ts. */
import type { AnyBehaviour } from './contract/behaviour.js';
import type { ActorRef } from './contract/ref.js';
import type { KeyedBehaviour, Sharded, ShardedOptions } from './contract/sharding.js';
import { isOver } from './end-of-all.js';
import { ActorsError, requireOptions } from './errors.js';
import { KEY_BYTES_MAX } from './limits.js';
import { nameKey } from './names-key.js';
import { KeyPlaces, requireRoom } from './remote/key-places.js';
import type { KeyPlace } from './remote/key-places.js';
import { keyRefMaker } from './remote/key-ref.js';
import { LeftPlaces } from './remote/left-places.js';
import { requestActor, requireCluster } from './remote/request.js';
import type { ActorThread } from './thread.js';

const inherited = new WeakMap<ActorThread, LeftPlaces>();

/** Before a worker's successor runs any actor (PLACE-4). */
export function inheritKeyPlaces(thread: ActorThread): void {
  inherited.set(thread, new LeftPlaces(thread));
}

class ShardedActors {
  readonly name: string;
  readonly behaviour: AnyBehaviour;
  readonly #places: KeyPlaces;
  readonly #refAt: (place: KeyPlace) => ActorRef;

  constructor(thread: ActorThread, name: string, behaviour: AnyBehaviour) {
    this.name = name;
    this.behaviour = behaviour;
    const left = inherited.get(thread);
    this.#places = new KeyPlaces(thread, left, (key) => {
      checkKey(name, key);
      if (isOver(thread.memory))
        throw new ActorsError('ACTORS_SYSTEM_STOPPED', `key ${key} of ${name}: the system is over`);
      const id = left?.take({ type: name, key }, thread.programFor(behaviour));
      if (id !== undefined) return thread.makeRef(id.low, id.high);
      requireRoom(thread, name, key);
      return requestActor(thread, behaviour, { sharded: name, key });
    });
    this.#refAt = keyRefMaker(thread, this.#places, behaviour);
  }

  of(key: string): ActorRef {
    const place = this.#places.of(key);
    return place.ref ??= this.#refAt(place);
  }
}

/** By thread and name. */
const types = new WeakMap<ActorThread, Map<string, ShardedActors>>();

/**
 * The type that has a name, the same object at each call on one thread.
 * @throws ActorsError ACTORS_OPTION_INVALID in a system without a cluster, ACTORS_NAME_INVALID,
 *   ACTORS_DEFINITION_INVALID for another behaviour than before, or one without `init`
 */
export function shardedOn<B extends KeyedBehaviour>(
  thread: ActorThread,
  name: string,
  behaviour: B,
): Sharded<B> {
  requireCluster(thread, `sharded ${name}`);
  nameKey(name);
  const program = thread.programFor(behaviour);
  const ofThread = types.getOrInsertComputed(thread, () => new Map());
  const known = ofThread.get(name) ?? new ShardedActors(thread, name, behaviour);
  const isKeyed = behaviour.code.init !== undefined;
  if (!isKeyed || thread.programFor(known.behaviour) !== program) {
    const text = isKeyed ? `behave as ${known.behaviour.name}` : 'need an init that takes the key';
    const subject = `${behaviour.name}: actors of ${name}`;
    throw new ActorsError('ACTORS_DEFINITION_INVALID', `${subject} ${text}`);
  }
  ofThread.set(name, known);
  return known as Sharded<B>;
}

/** @throws ActorsError ACTORS_OPTION_INVALID */
export function isHost(options: ShardedOptions): boolean {
  requireOptions('sharded', options);
  const { hosts = true, ...others } = options;
  const [unknown] = Object.keys(others);
  if (unknown === undefined && typeof hosts === 'boolean') return hosts;
  throw new ActorsError('ACTORS_OPTION_INVALID', unknown === undefined
    ? `hosts is of type ${typeof hosts}; it must be a boolean`
    : `sharded has no option ${unknown}; it has hosts`);
}

function checkKey(type: string, key: string): void {
  if (typeof key !== 'string') {
    const text = `a key of ${type} is ${String(key)}; it must be a text`;
    throw new ActorsError('ACTORS_NAME_INVALID', text);
  }
  const bytes = new TextEncoder().encode(key).length;
  // Half of a surrogate pair has no encoding of its own, so different keys would become one.
  if (bytes > 0 && bytes <= KEY_BYTES_MAX && !/\p{Surrogate}/u.test(key)) return;
  throw new ActorsError(
    'ACTORS_NAME_INVALID',
    `a key of ${type} takes ${bytes} bytes of UTF-8; ` +
      `it must take 1 to ${KEY_BYTES_MAX}, and be well-formed Unicode`,
  );
}
