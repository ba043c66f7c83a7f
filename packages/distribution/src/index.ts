export { joinCluster } from './cluster/cluster.js';
export type { Cluster } from './cluster/cluster.js';
export { dns, seedFile, seeds } from './cluster/discovery.js';
export type { Discovery, DnsOptions, ResolveHost } from './cluster/discovery.js';
export type { RegistryDigest } from './cluster/messages.js';
export { clusterDefaults } from './cluster/options.js';
export type { Bootstrap, ClusterGroup, ClusterOptions } from './cluster/options.js';
export type { ClusterEvent, ClusterMember } from './cluster/roll.js';
export { SEEKERS_MAX } from './cluster/seekers.js';
export { topic } from './cluster/topic.js';
export { DistributionError } from './errors.js';
export type { DistributionErrorCode } from './errors.js';
export { etcd } from './etcd/etcd-consensus.js';
export { etcdDefaults, resolveEtcdOptions } from './etcd/options.js';
export type { EtcdOptions, EtcdTls, ResolvedEtcdOptions } from './etcd/options.js';
export type { LinkRefusal } from './links/arrivals.js';
export type { PortRefusal } from './links/hello.js';
export type { PortFault } from './links/visitor.js';
export { linksDefaults } from './links/links-options.js';
export type { Detours, LinksOptions } from './links/links-options.js';
export { links } from './links/links.js';
export type { Links } from './links/links.js';
export type { ReturnCause } from './links/outbox.js';
export { portDefaults } from './links/port-options.js';
export type { PortOptions } from './links/port-options.js';
export { openPort } from './links/port.js';
export type { Port } from './links/port.js';
export { nodeOperatingSystem, osCounters, procCounters } from './load/counters.js';
export type { Counters, OperatingSystem, ReadCounters } from './load/counters.js';
export { nodeLoadProbe } from './load/probe.js';
export type { LoadProbeOptions, ReadGpuUsage } from './load/probe.js';
export type { CpuQuota, CpuTime, ReadText } from './load/proc-texts.js';
export { localNode } from './local-node.js';
export type { LocalNode, LocalNodeOptions } from './local-node.js';
export type {
  MemberFact, MemberState, Outgoing, SwimBody, SwimMessage,
} from './membership/messages.js';
export { resolveSwimOptions, swimPresets } from './membership/options.js';
export type {
  ResolvedSwimOptions, SwimLimits, SwimOptions, SwimTimings,
} from './membership/options.js';
export { phiAccrual, phiAccrualDefaults } from './membership/phi-accrual.js';
export type { PhiAccrual, PhiAccrualOptions } from './membership/phi-accrual.js';
export type { SwimEvent, SwimOutput } from './membership/roster.js';
export { swimNode } from './membership/swim-node.js';
export type { SwimNode } from './membership/swim-node.js';
export { requiresConsensus } from './operations.js';
export type { RaftWitness } from './raft/contract.js';
export { raft } from './raft/raft.js';
export { raftDefaults } from './raft/raft-options.js';
export type { RaftOptions } from './raft/raft-options.js';
export { resolveSingleOptions, singleDefaults } from './single/options.js';
export type { ResolvedSingleOptions, SingleOptions } from './single/options.js';
export { single } from './single/single.js';

export { MAX_GPUS_PER_NODE } from './contract.js';
export type {
  ClusterNode, ClusterOperation, Committed, Consensus, ConsensusStatus, FailureDetector, GpuInfo,
  Lease, LoadProbe, MemberChange, NodeLoad, Topic, TopicEntry,
} from './contract.js';
