import { createActorSystem } from '@ganglion/actors';
import type { ActorSystem, ActorSystemComponents } from '@ganglion/actors';

import type { NodeOptions } from './options.js';

/**
 * An actor system that is a node of a cluster; resolves when it is a member. `stop` ends its
 * actors and stays a member, which the others find silent; `leave` is for good.
 * @param components parts of one's own; `cluster` replaces all that the options say of one
 * @throws AppError APP_OPTION_INVALID; ActorsError as `createActorSystem` does, with what refused
 *   the node as its text, and the code of that, if any, as `cause.code`
 */
export async function createNode(
  options: NodeOptions,
  components: ActorSystemComponents = {},
): Promise<ActorSystem> {
  // Every worker of a run imports this module, and needs no cluster (decision 0046).
  const { placeOf } = await import('./options.js');
  const { place } = await import('./place.js');
  const clusterData = placeOf(options);
  return createActorSystem({ ...options.system, clusterData }, { cluster: place, ...components });
}
