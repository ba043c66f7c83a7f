// A system stepped by a test
export { steppedDefaults, steppedSystem } from './stepped.js';
export { steppedCluster } from './stepped-cluster.js';
export type { SteppedCluster } from './stepped-cluster.js';
export type { SteppedExit, SteppedOptions, SteppedSystem } from './stepped.js';
export type { SteppedEnd } from './end.js';
export type { SteppedWorker } from './stepped-worker.js';

// Many orders of one scenario
export { exploreOrders, orderDefaults, OrderError } from './orders.js';
export type { OrderExploration, OrderOptions, OrderScenario } from './orders.js';

// Whole clusters from a seed
export { simulateActors } from './simulation/simulate-actors.js';
export type { ActorSimulationOptions } from './simulation/simulate-actors.js';
export type { Breakage } from './simulation/member-systems.js';
export type { Steps } from './simulation/woken-system.js';

// Deaths on demand
export { killWorker } from './kill-worker.js';

// Conformance
export { schedulerConformance } from './scheduler-conformance.js';
export type { SchedulerSubject } from './scheduler-conformance.js';
export { seatConformance } from './seat-conformance.js';
export type { SeatGroup, SeatSubject } from './seat-scene.js';
export { mailboxConformance } from './mailbox-conformance.js';
export type { MailboxSubject } from './mailbox-conformance.js';
export type { ClosableMailbox, MailboxEnds } from '../contract/mailbox.js';
