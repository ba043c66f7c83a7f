/**
 * Turns a supervisor's specification into what the control thread needs: images instead of code.
 */
import type { AnyBehaviour, SpawnOptions } from './contract/behaviour.js';
import type { ChildSpec, SupervisorSpec } from './contract/supervision.js';
import { ActorsError } from './errors.js';
import type { PlannedActor, PlannedChild, SupervisorPlan } from './protocol.js';
import { imageOf } from './spawn.js';
import { checkedPolicy, checkName, resolveSupervisor } from './supervisor-spec.js';
import type { ActorThread } from './thread.js';
import { isForOtherNode, placementOf } from './worker-threads.js';
import type { Placement } from './worker-threads.js';

/** @param takeWorker the worker of a child that names none */
export function planSupervisor(
  thread: ActorThread,
  given: SupervisorSpec,
  takeWorker: () => number,
): SupervisorPlan {
  // Any object can pass for one, and what is wrong with it would end the control thread.
  const spec = resolveSupervisor(given);
  const { maxRestarts, withinMs, backoff, autoShutdown, strategy } = spec;
  const policy = { maxRestarts, withinMs, backoff, autoShutdown, strategy };
  if (spec.strategy === 'simpleOneForOne') {
    const templateBehaviour = thread.programFor(spec.children.behaviour);
    const template = checkedPolicy(`template ${spec.children.behaviour.name}`, spec.children);
    return { ...policy, children: [], template, templateBehaviour };
  }
  const children = spec.children.map((child) => planChild(thread, child, takeWorker));
  return { ...policy, children, template: undefined, templateBehaviour: 0 };
}

/** @param takeWorker the worker of a child that names none */
export function planChild(
  thread: ActorThread,
  child: ChildSpec,
  takeWorker: () => number,
): PlannedChild {
  const { id, subject } = child;
  checkName(id, 'a child');
  const policy = checkedPolicy(`child ${id}`, child);
  if (subject.kind === 'supervisor') {
    const plan = planSupervisor(thread, subject.spec, takeWorker);
    return { id, ...policy, subject: { kind: 'supervisor', plan } };
  }
  const worker = 'worker' in child ? child.worker : undefined;
  const { behaviour, args } = subject;
  return {
    id,
    ...policy,
    subject: planActor(thread, behaviour, args, placementOf(thread, worker, takeWorker)),
  };
}

/** The image of an actor is made here, on the calling thread. */
export function planActor(
  thread: ActorThread,
  behaviour: AnyBehaviour,
  args: unknown,
  placement: Placement,
): PlannedActor {
  return { kind: 'actor', image: imageOf(thread, behaviour, args), placement };
}

/** @throws ActorsError ACTORS_NOT_SUPPORTED for a child on another node */
export function refuseNode(options: SpawnOptions | undefined): void {
  if (options === undefined || !isForOtherNode(options)) return;
  const { node, device } = options;
  const other = node === undefined ? `one with ${device}` : `node ${node}`;
  const text = `a child lives on the node of its supervisor, not on ${other}`;
  throw new ActorsError('ACTORS_NOT_SUPPORTED', text);
}
