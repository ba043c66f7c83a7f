/**
 * The whole of a cluster in virtual time from one seed: on each simulated machine a node, clients
 * of a store in the cluster's log, and an actor system (CLUSTER-C9). What is checked is said by
 * those who check it: PAIRS, ASKS and TURNS here, those in moves/ and load/, and the simulations of
 * distribution.
 */
import { simulateCluster, steadyProgram, storeProgram } from '@ganglion/distribution/testing';
import type {
  ClusterSimulationOptions, ClusterSimulationReport, ProgramMaker,
} from '@ganglion/distribution/testing';
import { ActorProgram } from './actor-program.js';
import { FloodProgram } from './load/flood-program.js';
import type { Breakage } from './member-system.js';
import { MovesProgram } from './moves/moves-program.js';

export interface ActorSimulationOptions extends Omit<ClusterSimulationOptions, 'programs'> {
  /**
   * What the actors do. `pairs`: they send to each other and share a singleton. `moves`: keys, a
   * tree and a name go from node to node, and there are no clients of a store. `load`: they
   * flood one actor, and nodes call the log without a rest, also while all heals.
   * @default 'pairs'
   */
  readonly workload?: 'pairs' | 'moves' | 'load';
  /** @default nothing is broken */
  readonly breakage?: Breakage;
}

/** See the file's header. */
export async function simulateActors(
  { workload = 'pairs', breakage = {}, ...options }: ActorSimulationOptions,
): Promise<ClusterSimulationReport> {
  const programs: Readonly<Record<typeof workload, readonly ProgramMaker[]>> = {
    pairs: [storeProgram, (scene) => new ActorProgram(scene, breakage)],
    moves: [(scene) => new MovesProgram(scene, breakage)],
    load: [steadyProgram, (scene) => new FloodProgram(scene, breakage)],
  };
  return simulateCluster({ ...options, programs: programs[workload] });
}
