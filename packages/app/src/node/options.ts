/** What makes a node of a cluster: plain data, so that the control thread can be given it. */
import type { ActorSystemOptions } from '@ganglion/actors';

import { AppError } from '../errors.js';

/** How `createNode` makes a node. */
export interface NodeOptions {
  /** This node's id, unlike every other node's. */
  readonly id: string;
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
   * Addresses of nodes to get to know the others by; some of them may be down.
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
  /** Folder of what must outlive a restart. A node that lost it is another node. */
  readonly folder: string;
  /**
   * URL of a folder: nodes know behaviours by the paths of their modules below it, so it holds the
   * same program on all of them.
   */
  readonly root: string;
  /** Options of the actor system. */
  readonly system?: Omit<ActorSystemOptions, 'clusterData'>;
}

/** What the control thread needs of them. */
export type NodePlace = Required<Omit<NodeOptions, 'system' | 'secretFile' | 'publicAddress'>> &
  Pick<NodeOptions, 'secretFile' | 'publicAddress'>;

const KEYS: readonly string[] = [
  'id', 'cluster', 'listen', 'publicAddress', 'seeds', 'bootstrap', 'secretFile', 'folder', 'root',
  'system',
];
const TEXTS = ['id', 'cluster', 'listen', 'folder', 'root'] as const;

function invalid(message: string): AppError {
  return new AppError('APP_OPTION_INVALID', message);
}

/**
 * Only that everything is there; what it means is checked by the layers that use it.
 * @throws AppError APP_OPTION_INVALID
 */
export function placeOf(options: NodeOptions): NodePlace {
  for (const key of Object.keys(options)) {
    if (KEYS.includes(key)) continue;
    throw invalid(`a node has no option ${key}; known are ${KEYS.join(', ')}`);
  }
  for (const name of TEXTS) {
    const text: unknown = options[name];
    if (typeof text !== 'string' || text === '') throw invalid(`a node needs the option ${name}`);
  }
  const { system: _, ...place } = options;
  return { seeds: [], bootstrap: false, ...place };
}
