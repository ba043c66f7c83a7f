/** A tree that the cluster has once, as the main thread's user holds it. See contract/tree.ts. */
import type { AnyBehaviour } from '../contract/behaviour.js';
import type { ActorRef } from '../contract/ref.js';
import type { SupervisorSpec } from '../contract/supervision.js';
import { ActorsError } from '../errors.js';
import type { ActorRefObject } from '../ref-object.js';
import { requestActor } from '../remote/request.js';
import type { ActorThread } from '../thread.js';
import { idsOfPath } from './child-names.js';

/** See the file's header. */
export class SingletonTreeHandle {
  readonly name: string;
  readonly spec: SupervisorSpec;
  readonly #thread: ActorThread;
  /** Each takes a place among the actors, so there is one for a path. */
  readonly #refs = new Map<string, ActorRefObject>();

  constructor(thread: ActorThread, name: string, spec: SupervisorSpec) {
    this.#thread = thread;
    this.name = name;
    this.spec = spec;
  }

  ref(path: string, behaviour?: AnyBehaviour): ActorRef {
    const known = this.#refs.get(path);
    const ref = known?.alive === true ? known : this.#request(path);
    this.#refs.set(path, ref);
    return behaviour === undefined ? ref : (ref.as(behaviour) as ActorRef);
  }

  #request(path: string): ActorRefObject {
    const behaviour = behaviourAt(this.spec, idsOfPath(this.name, path));
    if (behaviour === undefined) {
      const text = `the tree ${this.name} lists no actor at ${path}`;
      throw new ActorsError('ACTORS_OPTION_INVALID', text);
    }
    return requestActor(this.#thread, behaviour, { scope: 'child', name: `${this.name}/${path}` });
  }
}

function behaviourAt(
  spec: SupervisorSpec,
  [id, ...rest]: readonly string[],
): AnyBehaviour | undefined {
  if (spec.strategy === 'simpleOneForOne') return undefined;
  const subject = spec.children.find((child) => child.id === id)?.subject;
  if (subject?.kind === 'supervisor') return behaviourAt(subject.spec, rest);
  return rest.length === 0 ? subject?.behaviour : undefined;
}
