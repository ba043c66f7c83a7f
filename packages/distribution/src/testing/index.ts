export { simulateCluster } from './cluster-simulation.js';
export type {
  ClusterSimulationOptions, ClusterSimulationReport, Fault,
} from './cluster-simulation.js';
export type {
  ClusterProgram, ProgramMaker, SimulatedMember, SimulationScene,
} from './cluster-program.js';
export { consensusConformance } from './consensus.js';
export type { ConsensusSubject } from './consensus-scene.js';
export { detectorConformance } from './detector.js';
export type { DetectorSubject } from './detector.js';
export { simulateGroup } from './group-simulation.js';
export type { GroupSimulationOptions, GroupSimulationReport } from './group-simulation.js';
export { historyRecorder } from './history.js';
export type { HistoryRecorder, Operation, Outcome, RecordedCall } from './history.js';
export { checkLinearizable, linearizabilityDefaults } from './linearizability.js';
export type {
  LinearizabilityOptions, LinearizabilityVerdict, Misfit,
} from './linearizability.js';
export { keyValueModel, registerModel } from './model.js';
export type {
  KeyValueInput, Model, RegisterInput, RegisterModel, RegisterOutput, RegisterValue,
} from './model.js';
export { steadyProgram } from './steady-program.js';
export { storeProgram } from './store-program.js';
export { swimSimulation } from './swim-simulation.js';
export type {
  SwimNetwork, SwimSimulation, SwimSimulationOptions,
} from './swim-simulation.js';
