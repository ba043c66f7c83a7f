/** Groups of devices that exchange and add up their memory. */

export { joinGroup } from './collectives/communicator.js';
export type { GroupOptions } from './collectives/options.js';

// What moves the data
export { memory } from './collectives/memory.js';
export { nccl } from './collectives/nccl.js';
export type {
  Channel, Collectives, Communicator, GroupId, Membership, Span, Transfer,
} from './contract/collectives.js';
