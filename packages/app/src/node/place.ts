/** A node's place in its cluster, taken on the control thread of its system. */
import { cluster, seatIn } from '@ganglion/actors';
import type { ActorCluster } from '@ganglion/actors';
import { joinCluster, nodeLoadProbe } from '@ganglion/distribution';
import { nodeStorage } from '@ganglion/runtime';

import type { NodePlace } from './options.js';
import { makePart } from './part.js';

/** Imported by name; its data is a `NodePlace`. */
export const place: ActorCluster = cluster(import.meta.url, 'place', async (components) => {
  const { clock, timers, random, data, emit } = components;
  const node = data as NodePlace;
  const { id, listen, publicAddress = listen, root } = node;
  const storage = nodeStorage({ root: node.folder });
  const warn = (text: string): void => emit({ kind: 'warning', text });
  const context = { id, listen, publicAddress, root, storage, clock, timers, random, warn };
  const { gpus = [], readUsage } = (node.gpu && await makePart(node.gpu, context)) ?? {};
  const readGpuUsage = readUsage ?? (async () => gpus.map(() => undefined));
  const member = await joinCluster({
    ...(node.consensus && await makePart(node.consensus, context)),
    ...(node.membership && { timings: await makePart(node.membership, context) }),
    id,
    reuseId: node.reuseId ?? false,
    cluster: node.cluster,
    address: listen,
    ...(node.publicAddress !== undefined && { publicAddress }),
    transport: await makePart(node.transport, context),
    discovery: await makePart(node.discovery, context),
    bootstrap: node.bootstrap,
    onWaiting: (text) => emit({ kind: 'joining', text }),
    onAdmitted: (address) => emit({ kind: 'listening', address }),
    storage,
    gpus,
    probe: await nodeLoadProbe({ clock, readGpuUsage }),
    clock,
    timers,
    random,
  });
  return seatIn(member, components, root);
});
