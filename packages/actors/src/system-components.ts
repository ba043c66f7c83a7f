/** The parts that a system is given, and the names by which its other threads import them. */
import type { Runtime } from '@ganglion/runtime/contract';
import { clusters } from './cluster.js';
import type { ActorCluster } from './contract/cluster.js';
import type { ActorPinning } from './contract/pinning.js';
import type { ActorScheduler } from './contract/scheduling.js';
import type { ActorTracer } from './contract/tracing.js';
import { ActorsError } from './errors.js';
import { pinnings } from './pinning.js';
import type { OutsideNames } from './protocol.js';
import { schedulers } from './scheduler.js';
import { tracers } from './tracer.js';

/** What a system is composed of. */
export interface ActorSystemComponents {
  readonly runtime?: Runtime;
  /** Decides which runnable actor of a worker runs next. @default the built-in run queue */
  readonly scheduler?: ActorScheduler;
  /** Binds each worker to a CPU. @default none: the system chooses, and may change its mind */
  readonly pinning?: ActorPinning;
  /** Told what happens, on each thread. @default none */
  readonly tracer?: ActorTracer;
  /** Makes the system a node of a cluster. @default none: it is alone */
  readonly cluster?: ActorCluster;
}

/** @throws ActorsError for what is no such component */
export function outsideNames(given: ActorSystemComponents): OutsideNames {
  const { runtime: _, pinning, scheduler, tracer, cluster, ...others } = given;
  const [other] = Object.keys(others);
  if (other !== undefined)
    throw new ActorsError('ACTORS_OPTION_INVALID', `an actor system has no component ${other}`);
  return {
    cluster: clusters.nameOf(cluster),
    pinning: pinnings.nameOf(pinning),
    scheduler: schedulers.nameOf(scheduler),
    tracer: tracers.nameOf(tracer),
  };
}
