/**
 * The whole of a cluster in virtual time from one seed: on each simulated machine a node, clients
 * of a store in the cluster's log, and an actor system (CLUSTER-C9). What is checked is said by
 * those who check it: PAIRS, ASKS and TURNS here, those in moves/, load/ and links/, and the
 * simulations of distribution.
 */
import { simulateCluster, steadyProgram, storeProgram } from '@ganglion/distribution/testing';
import type {
  ClusterSimulationOptions, ClusterSimulationReport, ProgramMaker, SimulationScene,
} from '@ganglion/distribution/testing';
import { withPreemption } from '../preemption.js';
import { ActorProgram } from './actor-program.js';
import { LinksProgram } from './links/links-program.js';
import { FloodProgram } from './load/flood-program.js';
import { MemberSystems } from './member-systems.js';
import type { Breakage } from './member-systems.js';
import { MovesProgram } from './moves/moves-program.js';
import type { Steps } from './woken-system.js';

export interface ActorSimulationOptions extends Omit<ClusterSimulationOptions, 'programs'> {
  /**
   * What the actors do. `pairs`: they send to each other and share a singleton. `moves`: keys, a
   * tree and a name go from node to node, and there are no clients of a store. `load`: they
   * flood one actor, and nodes call the log without a rest, also while all heals. `links`:
   * they begin and end all the time, amid mail, monitors and links.
   * @default 'pairs'
   */
  readonly workload?: 'pairs' | 'moves' | 'load' | 'links';
  /**
   * With `preempted`, other threads of a node go on before atomic accesses of one. That replaces
   * the global `Atomics` until the run has ended: one such run at a time. @default 'whole'
   */
  readonly steps?: Steps;
  /** @default nothing is broken */
  readonly breakage?: Breakage;
}

/** See the file's header. */
export async function simulateActors(
  { workload = 'pairs', steps = 'whole', breakage = {}, ...options }: ActorSimulationOptions,
): Promise<ClusterSimulationReport> {
  const systems = (scene: SimulationScene) => new MemberSystems(scene, breakage, steps);
  const programs: Readonly<Record<typeof workload, readonly ProgramMaker[]>> = {
    pairs: [storeProgram, (scene) => new ActorProgram(scene, systems(scene))],
    moves: [(scene) => new MovesProgram(scene, systems(scene))],
    load: [steadyProgram, (scene) => new FloodProgram(scene, systems(scene))],
    links: [(scene) => new LinksProgram(scene, systems(scene))],
  };
  const run = () => simulateCluster({ ...options, programs: programs[workload] });
  return steps === 'whole' ? run() : withPreemption(run);
}
