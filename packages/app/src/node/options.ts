/** What makes a node of a cluster: plain data, so that the control thread can be given it. */
import type { ActorSystemOptions } from '@ganglion/actors';

import { fixedSeedsOf, seeds } from './discovery.js';
import { requirePart } from './part.js';
import type { NodePart } from './part.js';
import { invalid, requireKnown } from './refusals.js';
import { requireScheme, transportFor } from './transport.js';

/** How `createNode` makes a node. */
export interface NodeOptions {
  /** This node's id, unlike every other node's. */
  readonly id: string;
  /**
   * Takes the id of a former node with an empty folder. Only if the old one will never run again.
   * @default false
   */
  readonly reuseId?: boolean;
  /** Name of the cluster, the same on all nodes. */
  readonly cluster: string;
  /** Where this node listens: `tcp://host:port`, `ws://host:port` or `unix:/path`. */
  readonly listen: string;
  /**
   * Where the others reach it, behind a port mapping for example. Needed if it listens on all
   * addresses of its machine.
   * @default `listen`
   */
  readonly publicAddress?: string;
  /**
   * Addresses of nodes to get to know the others by, with the scheme of `listen`; some may be down.
   * @default none
   */
  readonly seeds?: readonly string[];
  /**
   * Who founds the cluster: this node, or the first so many that meet. Of no use once it is
   * founded.
   * @default false
   */
  readonly bootstrap?: boolean | { readonly expect: number };
  /**
   * File with the secret that all nodes share, at least 16 bytes without the white space at its
   * ends. Links are encrypted with it, and who does not have it can neither join, read nor send.
   * @default none: then the node listens only where no other machine reaches it
   */
  readonly secretFile?: string;
  /**
   * Folder of what must outlive a restart. A node that lost it is another node. A second process is
   * refused it; two nodes of one process are not kept apart, and must have a folder each.
   */
  readonly folder: string;
  /**
   * URL of a folder, with its last slash: nodes know behaviours by the paths of their modules below
   * it, so it holds the same program on all of them. Make it of an `import.meta.url`: the paths of
   * modules have no symbolic links.
   */
  readonly root: string;
  /** @default the one that `listen` asks for, with `secretFile` */
  readonly transport?: NodePart<'transport'>;
  /** @default `seeds` */
  readonly discovery?: NodePart<'discovery'>;
  /** @default `swim()` */
  readonly membership?: NodePart<'membership'>;
  /** @default `raft()` */
  readonly consensus?: NodePart<'consensus'>;
  /** @default the node reports no devices */
  readonly gpu?: NodePart<'gpu'>;
  /** Options of the actor system. */
  readonly system?: Omit<ActorSystemOptions, 'clusterData'>;
}

/** What the control thread needs of them. */
export type NodePlace = Omit<NodeOptions, 'system' | 'secretFile' | 'seeds'> &
  Required<Pick<NodeOptions, 'bootstrap' | 'transport' | 'discovery'>>;

const TEXTS = ['id', 'cluster', 'listen', 'folder', 'root'] as const;
const PARTS = ['transport', 'discovery', 'membership', 'consensus', 'gpu'] as const;
const KEYS = [
  ...TEXTS, 'reuseId', 'publicAddress', 'seeds', 'bootstrap', 'secretFile', ...PARTS, 'system',
];

/**
 * Only that everything is there; what it means is checked by the layers that use it.
 * @throws AppError APP_OPTION_INVALID
 */
export function placeOf(options: NodeOptions): NodePlace {
  requireKnown('a node', options, KEYS);
  for (const name of TEXTS) {
    const text: unknown = options[name];
    if (typeof text !== 'string' || text === '') throw invalid(`a node needs the option ${name}`);
  }
  requireAddresses(options);
  if (options.id === 'leastLoaded') throw invalid('leastLoaded is a placement, and no id');
  for (const kind of PARTS) if (options[kind] !== undefined) requirePart(kind, options[kind]);
  const { system: _, secretFile, seeds: addresses = [], ...place } = options;
  if (place.transport !== undefined && secretFile !== undefined) {
    throw invalid('transport and secretFile were both given: give the file to the transport');
  }
  if (place.discovery !== undefined && addresses.length > 0) {
    throw invalid('discovery and seeds were both given');
  }
  const transport = place.transport ?? transportFor(place.listen, { secretFile });
  const discovery = place.discovery ?? seeds(addresses);
  requireScheme(transport, place.listen, fixedSeedsOf(discovery));
  return { bootstrap: false, ...place, transport, discovery };
}

/** With any of these mistakes a node would start, and fail far from the cause. */
function requireAddresses({ root, publicAddress = '', seeds: list = [] }: NodeOptions): void {
  if (!/^file:.*\/$/.test(root)) {
    throw invalid(`root is ${root}, must be the file: URL of a folder with its last slash, ` +
      "such as new URL('.', import.meta.url).href");
  }
  if (!Array.isArray(list) || list.some((seed) => typeof seed !== 'string')) {
    throw invalid('seeds must be a list of addresses');
  }
  if (typeof publicAddress !== 'string') throw invalid('the public address must be a text');
  if (/:\/\/.*:0+$/.test(publicAddress)) {
    throw invalid('the public address has port 0, at which no other node reaches this one');
  }
}
