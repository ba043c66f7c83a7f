/** A node's place in its cluster, taken on the control thread of its system. */
import { cluster, seatIn } from '@ganglion/actors';
import type { ActorCluster } from '@ganglion/actors';
import { joinCluster, nodeLoadProbe, seeds } from '@ganglion/distribution';
import { nodeStorage } from '@ganglion/runtime';

import type { NodePlace } from './options.js';
import { transportOf } from './transport.js';

/** Imported by name; its data is a `NodePlace`. */
export const place: ActorCluster = cluster(import.meta.url, 'place', async (components) => {
  const { clock, timers, random, data, emit } = components;
  const node = data as NodePlace;
  const member = await joinCluster({
    id: node.id,
    cluster: node.cluster,
    address: node.listen,
    ...(node.publicAddress !== undefined && { publicAddress: node.publicAddress }),
    transport: await transportOf(node),
    discovery: seeds(node.seeds),
    bootstrap: node.bootstrap,
    onWaiting: (text) => emit({ kind: 'joining', text }),
    storage: nodeStorage({ root: node.folder }),
    probe: await nodeLoadProbe({ clock }),
    clock,
    timers,
    random,
  });
  return seatIn(member, components, node.root);
});
