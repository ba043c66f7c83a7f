import type { Poller } from '@ganglion/runtime';
import type { ClusterSeat, Neighbour } from '../contract/cluster.js';
import type { SystemEvent } from '../contract/system.js';
import type { ActorThread } from '../thread.js';
import type { Placement } from '../worker-threads.js';
import type { Attachments } from './attachments.js';
import type { Border } from './border.js';
import type { Cargo } from './cargo.js';
import type { Shapes } from './shapes.js';
import type { PlantTree } from './singleton-trees.js';
import type { DeputyBlocks } from './watches.js';

/** What the exchange shares with the control thread. */
export interface ExchangeParts {
  readonly thread: ActorThread;
  readonly seat: ClusterSeat;
  /** URL of the folder that behaviours' modules are named relative to. */
  readonly root: string;
  readonly blocks: DeputyBlocks;
  readonly emit: (event: SystemEvent) => void;
  /** Ends the system. */
  readonly fail: (text: string) => void;
  /** Tells of other nodes. */
  readonly meet: (neighbour: Neighbour) => void;
  /** Where the next actor of another node starts. */
  readonly place: () => Placement;
  readonly plant: PlantTree;
  /** Lets the control thread look again. */
  readonly wake: () => void;
  /** Mail of a node was delivered. */
  readonly received: () => void;
  readonly poller: Poller | undefined;
  /** Lets other threads have the CPU for a moment. */
  readonly doze: () => void;
}

/** What mail out, mail in and letters share. */
export interface MailParts {
  readonly thread: ActorThread;
  readonly border: Border;
  readonly shapes: Shapes;
  readonly attachments: Attachments;
  readonly cargo: Cargo;
}
