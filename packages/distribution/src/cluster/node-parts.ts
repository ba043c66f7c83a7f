import type { Consensus } from '../contract.js';
import type { Port } from '../links/port.js';
import type { SwimNode } from '../membership/swim-node.js';
import type { AddressBook } from './address-book.js';
import type { ClusterMessage } from './messages.js';
import type { ResolvedClusterOptions } from './options.js';
import type { NodeStart } from './registry.js';
import type { SeedList } from './seed-list.js';

/** What a `ClusterNode` is made of. */
export interface ClusterNodeParts {
  readonly options: ResolvedClusterOptions;
  /** Id of the cluster. */
  readonly cluster: string;
  readonly start: NodeStart;
  /** As in its `NodeRecord`. */
  readonly joinedIndex: number;
  readonly port: Port;
  readonly swim: SwimNode;
  /** Rejects calls when there is no leader. */
  readonly consensus: Consensus;
  /** The same for the layers above, who may stop it. */
  readonly shared: Consensus;
  readonly seedList: SeedList;
  readonly addressBook: AddressBook;
  readonly send: (address: string, message: ClusterMessage) => void;
  readonly sendAll: (addresses: readonly string[], message: ClusterMessage) => void;
  /** This start was let in; it may hear so more than once. */
  readonly admitted: () => void;
  /** Gives up its places among those who wait for leases; resolves when that is decided. */
  readonly withdraw: () => Promise<unknown> | undefined;
  /** Whether the others may be unable to decide without this node's vote. */
  readonly isNeeded: () => boolean;
  /** Ends what this node was made with. */
  readonly close: () => Promise<void>;
}
