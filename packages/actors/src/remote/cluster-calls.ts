/** What the main thread's user asks of the cluster as a whole. See contract/system.ts. */
import type { AnyBehaviour } from '../contract/behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import type { SupervisorSpec } from '../contract/supervision.js';
import { ActorsError } from '../errors.js';
import { nameKey } from '../names-key.js';
import { ActorRefObject } from '../ref-object.js';
import type { ActorThread } from '../thread.js';
import type { SingletonTreeHandle } from '../tree/singleton-handle.js';
import type { Trees } from '../tree/trees.js';
import { clusterKey, requestActor, requireCluster } from './request.js';
import type { WantedActor } from './request.js';

/** See the file's header. */
export class ClusterCalls {
  readonly #thread: ActorThread;
  readonly #trees: Trees;
  /** Each takes a place among the actors, so there is one for a key and a behaviour. */
  readonly #refs = new Map<string, ActorRefObject>();

  constructor(thread: ActorThread, trees: Trees) {
    this.#thread = thread;
    this.#trees = trees;
  }

  /** @throws ActorsError ACTORS_OPTION_INVALID, ACTORS_NAME_INVALID */
  singleton(
    name: string,
    subject: SupervisorSpec | AnyBehaviour,
    args: unknown,
  ): SingletonTreeHandle | ActorRef {
    return typeof subject === 'object' && subject !== null && 'children' in subject
      ? this.#trees.singleton(name, subject)
      : this.#refOf(subject, { scope: 'singleton', name, args });
  }

  /** @throws ActorsError ACTORS_OPTION_INVALID, ACTORS_NAME_INVALID */
  actorInCluster<B extends AnyBehaviour>(name: string, behaviour: B): ActorRef<B> {
    return this.#refOf(behaviour, { scope: 'name', name }).as(behaviour);
  }

  /** @throws ActorsError as of the contract */
  async registerInCluster(name: string, ref: ActorRef): Promise<void> {
    nameKey(name);
    requireCluster(this.#thread, `name ${name}`);
    if (!(ref instanceof ActorRefObject) || ref.home.system !== this.#thread.system) {
      const text = `the name ${name} is for a reference of another actor system`;
      throw new ActorsError('ACTORS_VALUE_INVALID', text);
    }
    await this.#trees.requests.register(name, { low: ref.low, high: ref.high });
  }

  /** @throws ActorsError as of the contract */
  async unregisterInCluster(name: string): Promise<void> {
    nameKey(name);
    requireCluster(this.#thread, `name ${name}`);
    await this.#trees.requests.unregister(name);
  }

  #refOf(
    behaviour: AnyBehaviour,
    wanted: Extract<WantedActor, { readonly scope: string }>,
  ): ActorRefObject {
    nameKey(wanted.name);
    const key = `${clusterKey(wanted.scope, wanted.name)}\n${this.#thread.programFor(behaviour)}`;
    const known = this.#refs.get(key);
    if (known?.alive === true) return known;
    const ref = requestActor(this.#thread, behaviour, wanted);
    this.#refs.set(key, ref);
    return ref;
  }
}
